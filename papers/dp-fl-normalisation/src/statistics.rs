//! The paper's custom statistic.

use harness_cell::{Check, CheckView};
use harness_numerics::line::fit_line;
use libm::log;

pub(crate) const CUSTOM_STATISTICS: &[Check] = &[Check {
    name: "power-of-noise",
    evaluate: power_of_noise,
}];

/// Returns the log-log slope of the optimality gap against the noise level ν.
fn power_of_noise(view: &CheckView<'_>) -> f64 {
    let points: Vec<(f64, f64)> = view
        .runs
        .iter()
        .map(|(_, run)| {
            let scalars = &run.records.scalars;
            let read = |metric| scalars.get(metric).map_or(f64::NAN, |x| log(*x));
            (read("level"), read("gap"))
        })
        .collect();
    fit_line(&points).map_or(f64::NAN, |line| line.slope)
}
