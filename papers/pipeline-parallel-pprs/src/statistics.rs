//! The paper's custom statistics. Each maps one replicate's runs to a number.
//!
//! Δ is the number of stages, d the dimension, ε the accuracy, T the number of sweeps and K the
//! number of points per sweep.

use harness_cell::{Axes, Check, CheckView, Run};
use harness_numerics::line::fit_line;
use libm::log;

pub(crate) const CUSTOM_STATISTICS: &[Check] = &[
    check("factor-from-law", max_factor_from_model),
    check("slope-of-points-in-accuracy", slope_of_points),
    check("price-of-depth", depth_exponent),
    check("loss-by-depth", loss_by_depth),
    check("log-ratio-to-descent", |view| {
        log_loss_ratio(view, "gradient-descent")
    }),
    check("log-ratio-to-nag", |view| log_loss_ratio(view, "nag")),
];

const fn check(name: &'static str, evaluate: fn(&CheckView<'_>) -> f64) -> Check {
    Check { name, evaluate }
}

fn scalar(run: &Run, metric: &str) -> f64 {
    run.records.scalars.get(metric).copied().unwrap_or(f64::NAN)
}

/// Returns ln(PPRS's loss / the baseline's), whose mean is the logarithm of the geometric mean ratio.
fn log_loss_ratio(view: &CheckView<'_>, baseline: &str) -> f64 {
    let loss = |method: &str| {
        let run = view.find(&Axes::new().with("method", method));
        run.map_or(f64::NAN, |run| scalar(run, "loss"))
    };
    log(loss("pprs") / loss(baseline))
}

/// Returns the largest factor between the measured times, at 1, 10, 100 and 1000 stages, and the
/// model A Δd^¼/ε + B/ε². A, B ≥ 0 are fitted by least squares on the relative error.
fn max_factor_from_model(view: &CheckView<'_>) -> f64 {
    let terms: Vec<[f64; 2]> = view
        .runs
        .iter()
        .flat_map(|(_, run)| relative_terms(run))
        .collect();
    let (depth_coefficient, work_coefficient) = fit_coefficients(&terms);

    terms.iter().fold(1.0, |worst, [a, b]| {
        let ratio = depth_coefficient * a + work_coefficient * b;
        let factor = if ratio < 1.0 { 1.0 / ratio } else { ratio };
        // `max` would ignore NaN.
        if factor <= worst { worst } else { factor }
    })
}

/// Returns the model's two terms, divided by the measured time, for each number of stages.
fn relative_terms(run: &Run) -> [[f64; 2]; 4] {
    let [depth_term, work_term, sweeps, points] =
        ["depth-term", "work-term", "sweeps", "points"].map(|metric| scalar(run, metric));
    [1.0, 10.0, 100.0, 1000.0].map(|stages| {
        let time = 2.0 * (points + sweeps * (stages - 1.0));
        [stages * depth_term / time, work_term / time]
    })
}

/// Fits A, B ≥ 0 so that Aa + Bb ≈ 1 for all terms (a, b), by alternating coordinate descent.
fn fit_coefficients(terms: &[[f64; 2]]) -> (f64, f64) {
    let sum = |term: &dyn Fn(&[f64; 2]) -> f64| terms.iter().map(term).sum::<f64>();
    let (mut depth_coefficient, mut work_coefficient) = (0.0, 0.0);
    for _ in 0..1000 {
        depth_coefficient =
            (sum(&|[a, b]| a * (1.0 - work_coefficient * b)) / sum(&|[a, _]| a * a)).max(0.0);
        work_coefficient =
            (sum(&|[a, b]| b * (1.0 - depth_coefficient * a)) / sum(&|[_, b]| b * b)).max(0.0);
    }
    (depth_coefficient, work_coefficient)
}

/// Returns the slope of ln(TK) against ln(1/ε).
fn slope_of_points(view: &CheckView<'_>) -> f64 {
    let points: Vec<_> = view
        .runs
        .iter()
        .map(|(_, run)| {
            let log_inverse_accuracy = 0.5 * log(scalar(run, "work-term"));
            (log_inverse_accuracy, log(scalar(run, "points")))
        })
        .collect();
    fit_line(&points).map_or(f64::NAN, |line| line.slope)
}

/// Returns the largest number of stages Δ.
fn most_stages(view: &CheckView<'_>) -> f64 {
    view.runs
        .iter()
        .filter_map(|(axes, _)| axes.get("stages")?.as_f64())
        .fold(1.0, f64::max)
}

/// Returns a method's metric with the given number of stages.
fn metric_at(view: &CheckView<'_>, method: &str, stages: f64, metric: &str) -> f64 {
    let run = view.find(&Axes::new().with("stages", stages).with("method", method));
    run.map_or(f64::NAN, |run| scalar(run, metric))
}

/// Returns the exponent p for which PPRS's error with Δ stages is Δ^p times that of the subgradient
/// method with one stage.
fn depth_exponent(view: &CheckView<'_>) -> f64 {
    let deepest = most_stages(view);
    let error = metric_at(view, "pprs", deepest, "error");
    let baseline = metric_at(view, "subgradient", 1.0, "error");
    log(error / baseline) / log(deepest)
}

/// Returns PPRS's error with the most stages, divided by the smaller of its one-stage error and 2 %
/// of the initial error.
fn loss_by_depth(view: &CheckView<'_>) -> f64 {
    let deepest = most_stages(view);
    let loss = metric_at(view, "pprs", deepest, "error") / metric_at(view, "pprs", 1.0, "error");
    let lower_bound = metric_at(view, "pprs", deepest, "share-left") / 0.02;

    // `max` would ignore NaN.
    if loss <= lower_bound {
        lower_bound
    } else {
        loss
    }
}
