//! The custom statistics, on invented runs with known answers.

use harness_testkit::synthetic::{run_with_scalars, statistic};
use libm::{log, pow};
use pipeline_parallel_pprs::PAPER;

use super::max;
use crate::near;

#[test]
fn a_log_ratio_compares_pprs_with_the_named_baseline() {
    let runs = [("nag", 2.0), ("pprs", 3.0), ("gradient-descent", 12.0)]
        .map(|(method, loss)| run_with_scalars(&format!("method={method}"), &[("loss", loss)]));

    near(
        statistic(&PAPER, "log-ratio-to-nag", &runs),
        log(1.5),
        1e-12,
    );
    near(
        statistic(&PAPER, "log-ratio-to-descent", &runs),
        log(0.25),
        1e-12,
    );
    assert!(statistic(&PAPER, "log-ratio-to-nag", &runs[1..]).is_nan());
}

#[test]
fn the_slope_of_the_work_is_its_least_squares_exponent_in_the_inverse_accuracy() {
    // The outlier in the middle has no leverage, unless another point is left out.
    let runs = [(2.0, 5.0), (6.0, 9.0), (18.0, 5.0)].map(|(inverse, factor)| {
        let scalars = [
            ("work-term", inverse * inverse),
            ("points", factor * pow(inverse, 1.7)),
        ];
        run_with_scalars("", &scalars)
    });
    near(
        statistic(&PAPER, "slope-of-points-in-accuracy", &runs),
        1.7,
        1e-12,
    );
}

#[test]
fn the_depth_statistics_compare_the_deepest_pipeline_with_one_stage() {
    // With the smaller initial error, 2 % of it is below the error with one stage.
    for (initial_error, expected) in [(50.0, 0.8 / 0.32), (10.0, 0.8 / 0.2)] {
        let runs = [
            ("method=subgradient stages=1", 0.1),
            ("method=subgradient stages=16", 3.0),
            ("method=pprs stages=16", 0.8),
            ("method=pprs stages=1", 0.32),
            ("method=pprs stages=5", 0.9),
        ]
        .map(|(axes, error)| {
            run_with_scalars(
                axes,
                &[("error", error), ("share-left", error / initial_error)],
            )
        });

        // 0.8/0.1 = 16^¾.
        near(statistic(&PAPER, "price-of-depth", &runs), 0.75, 1e-12);
        near(statistic(&PAPER, "loss-by-depth", &runs), expected, 1e-12);
    }
}

/// The metrics that the two-term fit reads.
const FITTED: [&str; 4] = ["depth-term", "work-term", "sweeps", "points"];

/// Returns the fitted over the measured times, from the normal equations.
fn fitted_over_measured(rows: &[[f64; 4]]) -> Vec<f64> {
    let mut terms = Vec::new();
    for [depth, work, sweeps, points] in rows {
        for stages in [1.0, 10.0, 100.0, 1000.0] {
            let time = sweeps * 2.0 * (points / sweeps + stages - 1.0);
            terms.push([stages * depth / time, work / time, 1.0]);
        }
    }

    let moment = |i: usize, j: usize| terms.iter().map(|term| term[i] * term[j]).sum::<f64>();
    let determinant = moment(0, 0) * moment(1, 1) - moment(0, 1) * moment(0, 1);
    let a = (moment(0, 2) * moment(1, 1) - moment(1, 2) * moment(0, 1)) / determinant;
    let b = (moment(1, 2) * moment(0, 0) - moment(0, 2) * moment(0, 1)) / determinant;
    assert!(a > 0.0 && b > 0.0);
    terms.iter().map(|term| a * term[0] + b * term[1]).collect()
}

#[test]
fn the_factor_from_the_law_is_the_worst_misfit_in_either_direction() {
    for (outlier, is_underestimated) in [(1.4, true), (0.8, false)] {
        let rows = [
            [10.0, 40.0, 13.0, 65.0],
            [30.0, 300.0, 39.0 * outlier, 429.0 * outlier],
            [90.0, 1500.0, 117.0, 2106.0],
        ];
        let ratios = fitted_over_measured(&rows);
        let inverses: Vec<f64> = ratios.iter().map(|ratio| 1.0 / ratio).collect();
        assert_eq!(max(&inverses) > max(&ratios), is_underestimated);

        let runs = rows.map(|row| run_with_scalars("", &[0, 1, 2, 3].map(|i| (FITTED[i], row[i]))));
        let expected = max(&ratios).max(max(&inverses));
        near(statistic(&PAPER, "factor-from-law", &runs), expected, 1e-9);
    }
}
