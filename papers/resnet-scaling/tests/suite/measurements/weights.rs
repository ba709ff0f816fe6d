//! The initial residual steps, the norms of the weights, and the page's picture of them.

use harness_numerics::normal::normal_vector;
use harness_testkit::near;
use resnet_scaling::fast::network::{Delta, Network};
use resnet_scaling::method::Summary;

use super::cell::TestCell;
use super::naive_data::synthetic;
use super::naive_training::Trainer;
use crate::seeded_rng;

#[test]
fn each_kind_of_residual_step_has_its_initial_value() {
    let steps = |delta| Network::<f64, 10>::draw(delta, 5, &mut seeded_rng(1)).scales;
    near(&steps(Delta::One), &[1.0], 0.0);
    near(&steps(Delta::Shared), &[0.2], 0.0);
    near(&steps(Delta::Held), &[0.2], 0.0);

    // The δₖ are drawn from N(0, 1/L²), after the 110 weights of each layer.
    let draws = normal_vector(&mut seeded_rng(1), 0.2, 555);
    near(&steps(Delta::Layered), &draws[550..], 1e-15);
}

#[test]
fn the_curve_follows_one_entry_through_the_layers() {
    for options in [
        "activation=tanh delta=shared steps=released max-epochs=9",
        "activation=relu delta=shared steps=released max-epochs=2",
        "activation=tanh delta=held steps=released max-epochs=2",
        "activation=nsp delta=layered steps=root max-epochs=2",
        "activation=identity delta=one steps=small max-epochs=2",
    ] {
        let axes = format!("depth=5 entry=13 tolerance=0.004 {options}");
        let cell = TestCell::run("weights", &axes);
        let samples = synthetic(1024, 10, &mut cell.stream("data"));
        let trainer = Trainer::<10, 16>::new(&cell, 5, cell.stream("init"));
        let trained = trainer.train(&samples, cell.stream("order"));

        cell.assert_steps(&[1, 2, 3, 4, 5]);
        for (k, layer) in (1..).zip(&trained.network.layers) {
            cell.assert_at(k, "weight", layer.a[13]);
        }
        cell.assert("training-loss", *trained.losses.last().unwrap());
    }
}

#[test]
fn a_summary_has_the_norms_that_are_counted_by_hand() {
    // The squared norms are 25, 100 and 52, and those of the two increments 25 and 16.
    let summary = Summary::new(-0.3, [[3.0, 4.0], [6.0, 8.0], [6.0, 4.0]]);
    let norms = summary.norms;
    assert_eq!(summary.depth, 3);
    near(&[summary.scale, norms.largest], &[0.3, 10.0], 0.0);
    near(
        &[norms.largest_increment, norms.variation],
        &[5.0, 41.0],
        0.0,
    );
    near(&[norms.root_sum_of_squares], &[f64::sqrt(177.0)], 1e-14);
    near(&[summary.sum_norm], &[libm::hypot(15.0, 16.0)], 1e-14);
}
