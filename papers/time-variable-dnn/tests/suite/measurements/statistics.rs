//! The custom statistics, on invented runs.

use harness_cell::Run;
use harness_testkit::near;
use harness_testkit::synthetic::{run_with_curves, statistic};
use time_variable_dnn::PAPER;

/// Returns a run whose final loss is neither its lowest nor its highest.
fn run(axes: &str, loss: f64) -> Run {
    run_with_curves(axes, &[0, 1, 2], &[("loss", &[900.0, 0.001, loss])])
}

#[test]
fn the_fraction_of_the_gain_is_measured_in_log_loss() {
    let runs = [
        ("sum-kept", 0.7),
        ("learned", 0.05),
        ("fixed", 0.8),
        ("shared", 0.1),
    ]
    .map(|(step_sizes, loss)| run(&format!("step-sizes={step_sizes}"), loss));
    near(
        &[statistic(&PAPER, "share-of-gain", &runs)],
        &[3.0 / 4.0],
        1e-12,
    );
}

/// Evaluates the statistic on losses that are functions of the depth. The runs are not in order of depth.
fn depth_gain(learned: fn(f64) -> f64, frozen: fn(f64) -> f64) -> f64 {
    let mut runs = Vec::new();
    for depth in [32.0, 4.0, 100.0, 8.0, 20.0] {
        runs.push(run(&format!("depth={depth} step-rate=0"), frozen(depth)));
        runs.push(run(&format!("depth={depth} step-rate=1"), learned(depth)));
    }
    statistic(&PAPER, "depth-gain", &runs)
}

/// Interpolation on logarithmic axes is exact for power laws. These reach 1.15 at the depths 45 and 10.
#[test]
fn the_depth_gain_is_the_ratio_of_the_depths_at_half_the_chance_loss() {
    let gain = depth_gain(|depth| 1.15 * depth / 45.0, |depth| 0.0115 * depth * depth);
    near(&[gain], &[4.5], 1e-12);
}

#[test]
fn a_failure_at_a_smaller_depth_does_not_limit_the_trainable_depth() {
    let frozen = |depth| {
        if (5.0..10.0).contains(&depth) {
            2.3
        } else {
            1.15 * depth / 25.0
        }
    };
    near(
        &[depth_gain(|depth| 0.0115 * depth * depth, frozen)],
        &[0.4],
        1e-12,
    );
}

#[test]
fn the_trainable_depth_stays_within_the_grid() {
    near(&[depth_gain(|_| 0.3, |_| 2.3)], &[100.0 / 4.0], 1e-12);
}
