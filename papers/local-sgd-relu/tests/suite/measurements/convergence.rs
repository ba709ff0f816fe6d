//! The loss after each round, and the rounds that reach a target.

use std::collections::BTreeSet;

use harness_testkit::near;
use libm::log;
use local_sgd_relu::local::{Averages, Method};
use local_sgd_relu::network::Unit;

use super::cells;
use super::instance::{Instance, SHAPE, WIDTH};

#[test]
fn the_loss_is_relative_to_the_start_and_its_late_fall_covers_the_second_half() {
    let cells = cells(0);
    let instance = Instance::draw(&cells, 0, Unit::Relu, [3, WIDTH]);
    let diagonal = instance
        .wide
        .kernel(&instance.points.inputs)
        .into_iter()
        .step_by(9);
    let stochastic_step = 1.0 / (2.0 * diagonal.fold(0.0, f64::max));

    for (gradients, step_size) in [
        ("full", instance.step_size()),
        ("stochastic", stochastic_step),
    ] {
        for (name, averages) in [
            ("every-round", Averages::EveryRound),
            ("once", Averages::Once),
        ] {
            let mut training = instance.train(Method {
                step_size,
                local_steps: 3,
                momentum: 0.0,
                averages,
            });
            if gradients == "stochastic" {
                training.draw_batches(1, cells.stream("batches"));
            }
            let mut losses = vec![training.loss()];
            for _ in 0..6 {
                training.round();
                losses.push(training.loss());
            }

            let axes =
                format!("{SHAPE} depth=3 local-steps=3 gradients={gradients} averages={name}");
            let metrics = cells.run("fit", &axes, &[0, 1, 2, 3, 4, 5, 6]);
            for (round, loss) in (0..).zip(&losses) {
                metrics.assert_at(round, "loss", loss / losses[0]);
            }
            for (round, middle) in [(5, 2), (6, 3)] {
                let fall = log(losses[middle]) - log(losses[round]);
                near(
                    &[metrics.value_at(round as u64, "late-fall")],
                    &[fall],
                    1e-4,
                );
            }
        }
    }
}

/// Returns the first round whose loss is at most `fraction` of the initial one.
fn first_round(instance: &Instance, method: Method, fraction: f64, limit: u32) -> Option<u32> {
    let mut training = instance.train(method);
    let initial = training.loss();
    (1..=limit).find(|_| {
        training.round();
        training.loss() / initial <= fraction
    })
}

#[test]
fn separation_counts_the_rounds_to_three_per_cent_within_its_limit() {
    let cells = cells(0);
    for (axes, instance) in [
        ("", Instance::shallow(&cells)),
        (
            "angle=0.7 pairs=apart",
            Instance::paired(&cells, 0.7, "apart"),
        ),
    ] {
        let needed =
            first_round(&instance, Method::plain(instance.step_size(), 3), 0.03, 500).unwrap();
        assert!(needed > 5);

        for (limit, expected) in [
            (500, f64::from(needed)),
            (needed, f64::from(needed)),
            (needed - 1, f64::INFINITY),
        ] {
            let axes = format!("{SHAPE} {axes} local-steps=3 most-rounds={limit}");
            cells
                .run("separation", &axes, &[])
                .assert("rounds", expected);
        }
    }
}

/// A method's step sizes, in units of its inverse curvature, and its momenta.
struct Grid {
    local_steps: usize,
    factors: &'static [f64],
    momenta: &'static [f64],
}

impl Grid {
    /// Returns the fewest rounds to 1 % of the initial loss, and the index of the setting that takes them.
    fn best(&self, instance: &Instance, inverse_curvature: f64) -> (f64, usize) {
        let mut counts = Vec::new();
        for factor in self.factors {
            for &momentum in self.momenta {
                let method = Method {
                    momentum,
                    ..Method::plain(factor * inverse_curvature, self.local_steps)
                };
                counts.push(first_round(instance, method, 0.01, 400).unwrap_or(u32::MAX));
            }
        }
        let (rounds, index) = counts.into_iter().zip(0..).min().expect("a setting");
        (f64::from(rounds), index)
    }
}

/// Checks the race on several problems, on which different settings win.
fn check_race(momentum: bool, synchronous: &Grid, local: &Grid) {
    let mut winners = BTreeSet::new();
    for (replicate, pairs) in (0..8).zip(["together", "apart"].into_iter().cycle()) {
        let cells = cells(replicate);
        let instance = Instance::paired(&cells, 1.1, pairs);
        let whole_curvature = instance.wide.curvature(instance.points.examples(), 1);
        let (synchronous_rounds, synchronous_winner) =
            synchronous.best(&instance, 1.0 / whole_curvature);
        let (local_rounds, local_winner) = local.best(&instance, instance.step_size());
        winners.insert((synchronous_winner, local_winner));

        let run = |most_ratio: f64| {
            let limits = format!("most-rounds=400 most-ratio={most_ratio}");
            let axes = format!(
                "{SHAPE} angle=1.1 pairs={pairs} local-steps=3 momentum={momentum} {limits}"
            );
            cells.run("race", &axes, &[])
        };
        let ratio = local_rounds / synchronous_rounds;
        assert!(local_rounds.max(synchronous_rounds) <= 400.0);
        for metrics in [run(9.0), run(1.001 * ratio)] {
            metrics.assert("synchronous-rounds", synchronous_rounds);
            metrics.assert("local-rounds", local_rounds);
            metrics.assert("ratio", ratio);
        }
        run(0.999 * ratio).assert("local-rounds", f64::INFINITY);
    }
    assert!(winners.len() > 1, "{winners:?}");
}

#[test]
fn both_methods_race_at_their_best_step_size() {
    let synchronous = Grid {
        local_steps: 1,
        factors: &[1.0, 1.5, 1.9],
        momenta: &[0.0],
    };
    let local = Grid {
        local_steps: 3,
        factors: &[1.0, 1.9],
        momenta: &[0.0],
    };
    check_race(false, &synchronous, &local);
}

#[test]
fn both_methods_race_at_their_best_momentum() {
    let synchronous = Grid {
        local_steps: 1,
        factors: &[1.0, 2.0],
        momenta: &[0.5, 0.7],
    };
    let local = Grid {
        local_steps: 3,
        factors: &[1.0],
        momenta: &[0.3, 0.5, 0.7],
    };
    check_race(true, &synchronous, &local);
}
