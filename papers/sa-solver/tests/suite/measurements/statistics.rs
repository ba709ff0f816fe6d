//! The custom statistics, on invented runs.

use harness_testkit::near;
use harness_testkit::synthetic::{run_with_scalars, statistic};
use sa_solver::PAPER;

/// Evaluates a statistic on a table of errors, whose rows are step counts and whose columns are
/// the `values` of `axis`.
fn evaluate<const N: usize>(
    name: &str,
    axis: &str,
    values: [&str; N],
    table: &[(u32, [f64; N])],
) -> f64 {
    let mut runs = Vec::new();
    for (steps, errors) in table {
        for (value, error) in values.iter().zip(errors) {
            let axes = format!("steps={steps} {axis}={value}");
            runs.push(run_with_scalars(&axes, &[("error", *error)]));
        }
    }
    statistic(&PAPER, name, &runs)
}

#[test]
fn the_best_corrector_faces_the_best_baseline_at_each_step_count() {
    let methods = ["sa-solver", "dpm-2m", "p2-c2", "dpm-3m"];
    let table = [
        (5, [6.0, 4.0, 7.0, 3.0]),
        (8, [5.0, 0.2, 3.6, 0.9]),
        (6, [1.5, 2.0, 2.5, 8.0]),
    ];

    // The ratios are 2, 18 and ¾, whose product is 3³.
    let found = evaluate("error-with-corrector", "method", methods, &table);
    near(&[found], &[3.0], 1e-12);
}

#[test]
fn each_compared_method_is_classified_by_its_corrector() {
    for corrected in ["p1-c2", "p2-c2", "p2-c3", "p3-c4", "sa-solver"] {
        for baseline in ["p1", "p2", "p3", "ddim", "dpm-2m", "dpm-3m", "heun"] {
            let (methods, table) = ([corrected, baseline], [(5, [2.0, 5.0])]);
            let found = evaluate("error-with-corrector", "method", methods, &table);
            near(&[found], &[0.4], 1e-12);
        }
    }
}

#[test]
fn the_best_noise_level_is_compared_between_the_extreme_step_counts() {
    let levels = ["0", "0.5", "1.2", "1.4"];
    let table = [
        (48, [0.9, 0.5, 0.2, 0.3]),
        (8, [3.0, 1.5, 2.0, 4.0]),
        (16, [0.1, 0.4, 0.6, 0.7]),
    ];

    let found = evaluate("shift-of-best-noise", "noise-level", levels, &table);
    near(&[found], &[1.2 - 0.5], 1e-12);
}
