//! The custom statistics, on invented sweeps.

use harness_cell::Run;
use harness_testkit::near;
use harness_testkit::synthetic::{run_with_curves, statistic};
use width_noise_scale::PAPER;

/// Returns a sweep over the noise scales 2⁻³ to 2². The untrained network has the best accuracy, but must not count.
fn sweep(batch: u32, width: u32, accuracies: [f64; 6]) -> Run {
    let scales = [0.0, 0.125, 0.25, 0.5, 1.0, 2.0, 4.0];
    let rates = scales.map(|scale| scale * f64::from(batch));
    let accuracies = [&[0.99], &accuracies[..]].concat();
    run_with_curves(
        &format!("batch={batch} width={width}"),
        &[0, 1, 2, 3, 4, 5, 6],
        &[
            ("scale", &scales),
            ("rate", &rates),
            ("accuracy", &accuracies),
        ],
    )
}

/// Returns a sweep whose best noise scale is 2^`exponent`. A half-integer gives a plateau of two points.
fn peaked(batch: u32, width: u32, exponent: f64) -> Run {
    let accuracies =
        [-3.0, -2.0, -1.0, 0.0, 1.0, 2.0].map(|point| 0.9 - 0.1 * (exponent - point).abs());
    sweep(batch, width, accuracies)
}

#[track_caller]
fn assert_statistic(name: &str, runs: &[Run], expected: f64) {
    near(&[statistic(&PAPER, name, runs)], &[expected], 1e-12);
}

#[test]
fn the_exponents_are_fitted_to_all_widths() {
    let runs = [
        peaked(2, 8, -2.0),
        peaked(2, 16, -0.5),
        peaked(2, 64, 1.0),
        peaked(32, 8, -1.0),
        peaked(32, 16, -2.0),
        peaked(32, 64, -1.5),
    ];

    // Four doublings of the batch double the best rate 5, 2.5 and 1.5 times.
    assert_statistic("power-of-batch", &runs, 3.0 / 4.0);

    // The binary logarithms of the width and the largest batch are (3, 6), (4, 3.5) and (6, 2.5).
    assert_statistic("power-of-largest-batch", &runs, -15.0 / 14.0);
}

#[test]
fn the_largest_difference_is_absolute_and_includes_the_scales_up_to_one_half() {
    for (accuracies, expected) in [
        ([0.61, 0.68, 0.85, 0.3, 0.2, 0.1], 0.05),
        ([0.53, 0.72, 0.81, 0.3, 0.2, 0.1], 0.07),
    ] {
        let mut runs = [
            sweep(2, 8, [0.6, 0.7, 0.8, 0.9, 0.7, 0.5]),
            sweep(32, 8, accuracies),
        ];
        assert_statistic("largest-difference", &runs, expected);
        runs.reverse();
        assert_statistic("largest-difference", &runs, expected);
    }
}

#[test]
fn the_gains_compare_the_widest_network_with_the_narrowest_and_the_second_widest() {
    let runs = [(4, 0.7), (8, 0.65), (16, 0.9), (32, 0.87)]
        .map(|(width, best)| sweep(4, width, [0.5, 0.6, best, 0.55, 0.4, 0.3]));
    assert_statistic("gain-of-widest", &runs, 0.17);
    assert_statistic("last-gain", &runs, -0.03);
}
