//! The paper's custom statistics. They read the curves of sweeps, whose first values describe the
//! untrained network.

use harness_cell::{Axes, Check, CheckView, Run, Value};
use harness_numerics::line::fit_line;
use libm::log;

use crate::sweep::best_setting;

pub(crate) const CUSTOM_STATISTICS: &[Check] = &[
    check("power-of-batch", batch_exponent),
    check("largest-difference", largest_difference),
    check("power-of-largest-batch", largest_batch_exponent),
    check("gain-of-widest", |view| {
        gain(view, view.runs.len().saturating_sub(1))
    }),
    check("last-gain", |view| gain(view, 1)),
];

const fn check(name: &'static str, evaluate: fn(&CheckView<'_>) -> f64) -> Check {
    Check { name, evaluate }
}

fn curve<'a>(run: &'a Run, metric: &str) -> &'a [f64] {
    run.records
        .curves
        .get(metric)
        .and_then(|curve| curve.values.get(1..))
        .unwrap_or(&[])
}

fn best_value(run: &Run, setting: &str) -> f64 {
    best_setting(curve(run, setting), curve(run, "accuracy"))
}

fn best_accuracy(run: &Run) -> f64 {
    // `f64::max` ignores the initial NaN, and accuracies are never NaN.
    curve(run, "accuracy")
        .iter()
        .copied()
        .fold(f64::NAN, f64::max)
}

fn slope(points: &[(f64, f64)]) -> f64 {
    fit_line(points).map_or(f64::NAN, |line| line.slope)
}

/// Returns the exponent with which the best learning rate grows with the batch size. Every width
/// uses the same two batch sizes, so the pooled slope is the mean of the per-width slopes.
fn batch_exponent(view: &CheckView<'_>) -> f64 {
    let points = view.runs.iter().map(|(_, run)| {
        let rate = best_value(run, "rate");
        // In the NTK parameterisation, the noise scale is the learning rate divided by the batch
        // size.
        (log(rate / best_value(run, "scale")), log(rate))
    });
    slope(&points.collect::<Vec<_>>())
}

/// Returns the largest difference in accuracy between two batch sizes at equal noise scales, up to
/// a scale of ½.
fn largest_difference(view: &CheckView<'_>) -> f64 {
    let [(_, one), (_, other)] = view.runs.as_slice() else {
        return f64::NAN;
    };

    // Accuracies are never NaN.
    let accuracies = curve(one, "accuracy").iter().zip(curve(other, "accuracy"));
    curve(one, "scale")
        .iter()
        .zip(accuracies)
        .take_while(|(scale, _)| **scale <= 0.5)
        .map(|(_, (one, other))| (one - other).abs())
        .fold(0.0, f64::max)
}

/// Returns the exponent with which the largest usable batch size grows with the width. That batch
/// size is the best full-batch learning rate divided by the best noise scale at batch size 1.
fn largest_batch_exponent(view: &CheckView<'_>) -> f64 {
    // The labels are sorted by batch size, then by width.
    let (single, full) = view.runs.split_at(view.runs.len() / 2);
    let points = single.iter().zip(full).map(|((label, single), (_, full))| {
        let largest = best_value(full, "rate") / best_value(single, "scale");
        (log(number(label, "width")), log(largest))
    });
    slope(&points.collect::<Vec<_>>())
}

fn number(label: &Axes, axis: &str) -> f64 {
    label.get(axis).and_then(Value::as_f64).unwrap_or(f64::NAN)
}

/// Returns the best accuracy of the widest network minus that of the network `offset` widths before
/// it.
fn gain(view: &CheckView<'_>, offset: usize) -> f64 {
    // The labels are sorted by width.
    let mut accuracies = view.runs.iter().rev().map(|(_, run)| best_accuracy(run));
    let widest = accuracies.next();
    let narrower = accuracies.nth(offset.saturating_sub(1));
    match (widest, narrower) {
        (Some(widest), Some(narrower)) => widest - narrower,
        _ => f64::NAN,
    }
}
