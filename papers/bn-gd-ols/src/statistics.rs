//! The paper's custom statistic.

use harness_cell::{Check, CheckView};
use harness_numerics::line::fit_line;

pub(crate) const CUSTOM_STATISTICS: &[Check] = &[Check {
    name: "gain-slope",
    evaluate: gain_slope,
}];

/// Returns the log-log slope of measured against predicted speed-up, or NaN if a run has no
/// speed-up.
fn gain_slope(view: &CheckView<'_>) -> f64 {
    let points: Vec<(f64, f64)> = view
        .runs
        .iter()
        .map(|(_, run)| {
            let scalars = &run.records.scalars;
            let read = |metric| scalars.get(metric).map_or(f64::NAN, |x| libm::log(*x));
            (read("predicted"), read("speed-up"))
        })
        .collect();
    fit_line(&points).map_or(f64::NAN, |line| line.slope)
}
