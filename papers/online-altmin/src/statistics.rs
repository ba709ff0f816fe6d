//! The paper's custom statistic.

use harness_cell::{Axes, Check, CheckView, Run};

pub(crate) const CUSTOM_STATISTICS: &[Check] = &[Check {
    name: "lead-left",
    evaluate: remaining_advantage,
}];

/// Returns the fraction of alternating minimisation's advantage that remains when backpropagation
/// uses the `unit` initialisation.
fn remaining_advantage(view: &CheckView<'_>) -> f64 {
    let altmin = best_accuracy(view, |axes| has_value(axes, "method", "altmin-full"));
    let from_unit = best_accuracy(view, |axes| has_value(axes, "first-weights", "unit"));
    let baselines = best_accuracy(view, |axes| {
        has_value(axes, "first-weights", "uniform") && !has_value(axes, "method", "altmin-full")
    });
    (altmin - from_unit) / (altmin - baselines)
}

/// Returns the best final accuracy among the matching runs.
fn best_accuracy(view: &CheckView<'_>, matches: impl Fn(&Axes) -> bool) -> f64 {
    let runs = view.runs.iter().filter(|(axes, _)| matches(axes));
    // `f64::max` would ignore NaN, but accuracies are never NaN.
    runs.map(|(_, run)| accuracy(run))
        .reduce(f64::max)
        .unwrap_or(f64::NAN)
}

fn has_value(axes: &Axes, axis: &str, expected: &str) -> bool {
    axes.get(axis)
        .is_some_and(|value| value.to_string() == expected)
}

/// Returns the accuracy after the last epoch.
fn accuracy(run: &Run) -> f64 {
    let curve = run.records.curves.get("accuracy");
    let last = curve.and_then(|curve| curve.values.last());
    last.copied().unwrap_or(f64::NAN)
}
