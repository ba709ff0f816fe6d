//! Metrics that reach 0, or fall below it by rounding.

use harness_core::Axes;
use harness_core::claims::{Combine, Comparison, Estimand, Finding, Statistic, Test, Verdict};

use crate::claims::*;

/// Judges the claim that a curve falls tenfold at each step of a window.
fn linear_rate(values: &[f64], window: (f64, f64)) -> Finding {
    let statistic = Statistic::Slope {
        metric: "gap".into(),
        against: None,
        x_log: false,
        y_log: true,
        window,
        combine: Combine::Only,
    };
    let rate = Test {
        statistic,
        ..test(within(-2.31, -2.3), Estimand::Surely)
    };
    let steps: Vec<u64> = (0..values.len() as u64).collect();
    found_by(rate, 1, |_| {
        curves(&steps, &[("gap", &|step| values[step as usize])])
    })
}

#[test]
fn a_fit_ends_where_rounding_errors_begin() {
    for (tail, verdict) in [
        ([0.0, 0.0, 0.0], Verdict::Reproduced),
        ([1e-17, -2e-17, 1e-17], Verdict::Reproduced),
        ([0.0, 1.0, f64::INFINITY], Verdict::NotReproduced),
        ([0.0, 0.0, f64::NAN], Verdict::NotReproduced),
        ([0.0, 0.5, 1.0], Verdict::Untested),
        ([-0.1, -0.2, -0.3], Verdict::Untested),
    ] {
        let values = [&[1.0, 0.1, 0.01, 0.001][..], &tail].concat();
        assert_verdict(&linear_rate(&values, (0.0, 1.0)), verdict);
    }
    assert_verdict(
        &linear_rate(&[1.0, 0.2, 0.04, 0.008, 0.0], (0.0, 1.0)),
        Verdict::NotReproduced,
    );
}

#[test]
fn a_curve_without_a_rate_in_its_window_is_untested() {
    for (values, start) in [
        ([1.0, 1e-9, 0.0, 0.0, 0.0], 0.5),
        ([1.0, 1.0, 1.0, 0.0, 0.0], 0.0),
        ([0.0; 5], 0.0),
    ] {
        let finding = linear_rate(&values, (start, 1.0));
        assert_verdict(&finding, Verdict::Untested);
        assert!(finding.reason().contains("`window`") && !finding.has_failed);
    }
}

#[test]
fn a_baseline_whose_gap_rounds_below_zero_is_not_beaten() {
    let ratio = Test {
        select: select(&[("n", 1.into())]),
        statistic: Statistic::Compare {
            reading: reading("x"),
            numerator: Axes::new().with("method", "a"),
            denominators: vec![Axes::new().with("method", "b")],
            larger_is_better: false,
            comparison: Comparison::Ratio,
        },
        ..test(at_most(1.0), Estimand::Surely)
    };
    let finding = found_by(ratio, 1, |cell| {
        scalars(&[("x", if method(cell) == "a" { 1e-3 } else { -1e-17 })])
    });
    assert_verdict(&finding, Verdict::NotReproduced);
}
