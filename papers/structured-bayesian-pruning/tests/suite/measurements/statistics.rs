//! The custom statistic, on invented runs.

use harness_testkit::near;
use harness_testkit::synthetic::{run_with_curves, statistic};
use structured_bayesian_pruning::PAPER;

/// Compares group lasso's final (factor, error) pairs with those of SBP, which are sorted by neither.
fn excess_error(lasso: &[(f64, f64)]) -> f64 {
    let sbp = [(64.0, 0.5), (128.0, 0.4), (4.0, 0.1)];
    let mut runs = Vec::new();
    for (axes, points) in [("method=group-lasso", lasso), ("method=sbp", &sbp)] {
        for &(factor, error) in points {
            let curves: [(&str, &[f64]); 2] = [
                ("factor", &[1.0, 500.0, factor]),
                ("error", &[0.9, 0.01, error]),
            ];
            runs.push(run_with_curves(axes, &[1, 2, 3], &curves));
        }
    }
    statistic(&PAPER, "error-at-equal-savings", &runs)
}

#[test]
fn the_error_of_sbp_is_interpolated_in_the_logarithm_of_the_saving() {
    // Each doubling from 4 to 64 adds 0.1, so the differences are 0.2 − 0.27 and 0.4 − 0.39.
    near(
        &[excess_error(&[(8.0, 0.27), (32.0, 0.39)])],
        &[-0.03],
        1e-12,
    );
}

#[test]
fn the_error_of_sbp_is_constant_below_its_savings_and_unknown_above() {
    near(&[excess_error(&[(2.0, 0.07)])], &[0.03], 1e-12);
    near(&[excess_error(&[(128.0, 0.3)])], &[0.1], 1e-12);
    assert!(excess_error(&[(8.0, 0.27), (130.0, 0.3)]).is_nan());
}
