//! The paper's custom statistic.

use harness_cell::{Check, CheckView, Run};
use harness_numerics::elementary::ln;

pub(crate) const CUSTOM_STATISTICS: &[Check] = &[Check {
    name: "error-at-equal-savings",
    evaluate: error_at_equal_savings,
}];

/// A point of a trade-off curve.
#[derive(Clone, Copy)]
struct Point {
    /// The logarithm of the reduction in multiplications.
    saving: f64,
    error: f64,
}

/// Returns SBP's test error minus group lasso's at the same saving, averaged over group lasso's runs.
fn error_at_equal_savings(view: &CheckView<'_>) -> f64 {
    let sbp = trade_off_curve(view, "sbp");
    let lasso = trade_off_curve(view, "group-lasso");
    let excess: f64 = lasso
        .iter()
        .map(|point| error_at(&sbp, point.saving) - point.error)
        .sum();
    excess / lasso.len() as f64
}

/// Returns the final point of each of a method's runs, sorted by saving.
fn trade_off_curve(view: &CheckView<'_>, method: &str) -> Vec<Point> {
    let runs = view.runs.iter().filter(|(label, _)| {
        label
            .get("method")
            .is_some_and(|value| value.to_string() == method)
    });
    let mut points: Vec<Point> = runs.map(|(_, run)| final_point(run)).collect();
    points.sort_by(|a, b| a.saving.total_cmp(&b.saving));
    points
}

fn final_point(run: &Run) -> Point {
    Point {
        saving: ln(last_value(run, "factor")),
        error: last_value(run, "error"),
    }
}

fn last_value(run: &Run, metric: &str) -> f64 {
    run.records
        .curves
        .get(metric)
        .and_then(|curve| curve.values.last())
        .copied()
        .unwrap_or(f64::NAN)
}

/// Interpolates a sorted curve linearly. It is constant below its first point, and NaN beyond its last.
fn error_at(curve: &[Point], saving: f64) -> f64 {
    match curve.iter().position(|point| point.saving >= saving) {
        None => f64::NAN,
        Some(0) => curve[0].error,
        Some(index) => {
            let (low, high) = (curve[index - 1], curve[index]);
            let weight = (saving - low.saving) / (high.saving - low.saving);
            low.error + weight * (high.error - low.error)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_curve_is_interpolated_and_never_extrapolated() {
        let curve = [(1.0, 0.25), (3.0, 0.75)].map(|(saving, error)| Point { saving, error });
        let errors = [0.0, 1.0, 1.5, 3.0].map(|saving| error_at(&curve, saving));
        harness_testkit::near(&errors, &[0.25, 0.25, 0.375, 0.75], 1e-15);
        assert!(error_at(&curve, 3.5).is_nan());
    }
}
