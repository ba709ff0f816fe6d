//! The experiment `contest`, in which nodes may take local steps.

use std::f64::consts::PI;

use sparsified_sgd::fast::fused_classifier::FusedClassifier;

use super::naive_sgd::{Sgd, random_shards, shards};
use super::networks::{
    HIDDEN, digit_cells, gradient, initial_parameters, loss_and_accuracy, split_digits,
};
use super::vector::add;

/// Twelve epochs have 60 mini-batches, so each of the 20 rounds has three.
const AXES: &str =
    "hidden=6 epochs=12 rounds=20 percent=2 step-size=0.3 server-step=0.5 momentum=0.4";

/// The metrics after one round.
type Round = [(&'static str, f64); 6];

fn step_size(batch: usize) -> f64 {
    0.15 * (1.0 + libm::cos(PI * batch as f64 / 60.0))
}

fn train(method: &'static str, is_local: bool, shards: &[Vec<u32>]) -> Vec<Round> {
    let [training, test] = split_digits();
    let mut model = FusedClassifier::new(&training, HIDDEN);
    let mut sgd = Sgd {
        batch: 24,
        momentum: 0.4,
        ..Sgd::new(&initial_parameters(), shards, method, 9)
    };

    let mut history = Vec::new();
    for round in 0..20 {
        if is_local {
            sgd.step(0.5, &mut |v, rows| {
                let mut own = v.to_vec();
                for (index, batch) in rows.chunks(8).enumerate() {
                    let g = gradient(&mut model, &own, batch);
                    own = add(&own, -step_size(3 * round + index), &g);
                }
                add(v, -1.0, &own)
            });
        } else {
            sgd.step(0.5 * step_size(3 * round), &mut |v, rows| {
                gradient(&mut model, v, rows)
            });
        }

        history.push([
            ("loss", loss_and_accuracy(&sgd.v, &training).0),
            ("accuracy", loss_and_accuracy(&sgd.v, &test).1),
            ("kilobits-up", sgd.bits_up / 1e3),
            ("kilobits-both", (sgd.bits_up + sgd.bits_down) / 1e3),
            ("messages", sgd.steps as f64),
            ("message-bits", sgd.bits_up / sgd.steps as f64),
        ]);
    }
    history
}

fn assert_round(options: &str, expected: Round) {
    let metrics = digit_cells().run("contest", &format!("{AXES} {options}"), &[]);
    for (name, value) in expected {
        metrics.assert(name, value);
    }
}

#[test]
fn costs_and_accuracy_come_from_the_first_evaluation_that_meets_the_target() {
    for (options, method) in [
        ("method=dense compact=false", "dense"),
        ("method=topk-ef compact=false", "topk-ef"),
        ("method=topk-ef compact=true", "signs-ef"),
        ("method=qsgd-1 compact=false", "qsgd-1"),
    ] {
        for is_local in [false, true] {
            let options = format!("{options} local={is_local} split=uniform");
            let history = train(method, is_local, &random_shards(328, 8));
            assert_round(&options, history[19]);

            // The loss is evaluated after every second round.
            let loss = |round: &Round| round[0].1;
            let target = 1.0001 * loss(&history[9]);
            let mut evaluated = history.iter().skip(1).step_by(2);
            let first = evaluated.find(|round| loss(round) <= target);
            assert_round(
                &format!("{options} target-loss={target}"),
                *first.expect("the tenth round meets it"),
            );
        }
    }
}

#[test]
fn a_sorted_split_gives_each_node_few_classes() {
    let [training, _] = split_digits();
    let mut order: Vec<u32> = (0..328).collect();
    order.sort_by_key(|row| training.classes[*row as usize]);

    let history = train("dense", true, &shards(order, 8));
    assert_round(
        "method=dense compact=false local=true split=sorted",
        history[19],
    );
}

#[test]
fn a_missed_target_has_infinite_costs_and_the_final_accuracy() {
    let mut expected = train("dense", true, &random_shards(328, 8))[19];
    for (_, cost) in &mut expected[2..5] {
        *cost = f64::INFINITY;
    }
    assert_round(
        "method=dense compact=false local=true split=uniform target-loss=1e-6",
        expected,
    );
}
