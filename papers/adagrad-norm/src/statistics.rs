//! This paper's custom statistic.

use harness_cell::{Axes, Check, CheckView, Run, Value};

pub(crate) const CUSTOM_STATISTICS: &[Check] = &[Check {
    name: "shortfall",
    evaluate: shortfall,
}];

/// Returns the best accuracy of SGD with a constant or decaying step size, minus the worst accuracy of
/// the adaptive method over b₀ ≤ 1.
fn shortfall(view: &CheckView<'_>) -> f64 {
    let mut best = f64::NEG_INFINITY;
    let mut worst = f64::INFINITY;
    for (axes, run) in &view.runs {
        let accuracy = accuracy(run);
        let is = |method: &str| axes.get("method") == Some(&Value::from(method));
        if is("constant") || is("decaying") {
            best = best.max(accuracy);
        } else if start(axes) <= 1.0 {
            worst = worst.min(accuracy);
        }
    }
    best - worst
}

/// Returns the final test accuracy, which is a scalar on digits and a curve on MNIST.
fn accuracy(run: &Run) -> f64 {
    run.records
        .scalars
        .get("accuracy")
        .or_else(|| run.records.curves.get("accuracy")?.values.last())
        .copied()
        .unwrap_or(f64::NAN)
}

fn start(axes: &Axes) -> f64 {
    axes.get("start")
        .and_then(Value::as_f64)
        .unwrap_or(f64::NAN)
}
