//! The paper's measure, recomputed from searches that `toy.rs` checks step by step.

use asng_nas::distribution::Distribution;
use asng_nas::search::{Method, Search};
use harness_numerics::statistics::median;

use super::cells;

const SETTING: &str =
    "method=adaptive initial-step=0.4 rate=0.02 variables=5 categories=3 most-steps=60";

/// Returns the steps of the first ten searches, where 60 means that one failed.
fn steps_of_each_search() -> Vec<f64> {
    let mut product = 1.0;
    let steps = (1..=10).map(|count| {
        let axes = format!(
            "{SETTING} searches={count} sizes=1 integers=0 pairs=independent floor=true noise=0 stops=true \
             released=true"
        );
        let mean = cells().run("solve", &axes, &[]).value("steps-counted");
        let steps = (libm::pow(mean, f64::from(count)) / product).round();
        product *= steps;
        steps
    });
    steps.collect()
}

#[test]
fn the_cost_is_the_median_of_the_successes_over_the_success_rate() {
    let steps = steps_of_each_search();
    let successes: Vec<f64> = steps.iter().copied().filter(|s| *s < 60.0).collect();
    assert!((2..10).contains(&successes.len()), "{steps:?}");

    let total: f64 = steps.iter().sum();
    let axes = format!("{SETTING} threshold=1.5 batch-steps={total}");
    let metrics = cells().run("figure-1", &axes, &[]);
    let rate = successes.len() as f64 / 10.0;
    metrics.assert("searches", 10.0);
    metrics.assert("success-rate", rate);
    metrics.assert("cost", median(&successes) / rate);
}

#[test]
fn a_batch_has_at_most_100_searches_and_may_never_succeed() {
    let axes = "method=fixed initial-step=1 threshold=1.5 rate=0.05 variables=30 categories=5 \
                most-steps=2 batch-steps=1000";
    let metrics = cells().run("figure-1", axes, &[]);
    metrics.assert("searches", 100.0);
    assert!(metrics.value("cost").is_infinite());
}

#[test]
fn the_threshold_divides_the_squared_signal() {
    // After one step, ‖s‖² = γ = β(2 − β), with β = δ/√N = 1/4.
    let distribution = Distribution::new(&[2; 4], 0, None);
    let pair = [0, 1].map(|row| (0..8).map(|index| f64::from(index / 4 == row)).collect());
    let mut search = Search::new(distribution, Method::Adaptive, 0.5).with_threshold(2.0);
    search.learn(&pair, [0.0, 1.0]);
    let expected = 0.5 * libm::exp(0.25 * 0.4375 * (1.0 / 2.0 - 1.0));
    assert!((search.step_size() - expected).abs() < 1e-12);
}
