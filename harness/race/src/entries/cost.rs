//! Estimates the time of a race from measured costs.

use harness_core::{Cell, Value};
use kit_race::names::RECIPE;

use super::entrants::Entrants;

/// The range test's 15 runs, each with a quarter of the budget.
const RANGE_TEST_RUNS: f64 = 3.75;

/// The runs that a workload's scan of the decades adds: of about six, one counts as a trial and some stop early.
const SCAN_RUNS: f64 = 4.0;

/// Returns the value of a numeric axis.
pub fn number(cell: &Cell, axis: &str) -> Option<f64> {
    cell.axes.get(axis)?.as_f64()
}

/// Returns the value of a text axis.
pub fn text<'a>(cell: &'a Cell, axis: &str) -> Option<&'a str> {
    cell.axes.get(axis).and_then(Value::as_text)
}

/// Returns the steps of one run of a cell.
pub fn steps(cell: &Cell) -> f64 {
    let steps = number(cell, "steps").or_else(|| number(cell, "budget"));
    steps.unwrap_or(1.0) * number(cell, "factor").unwrap_or(1.0)
}

/// Returns the seconds of a cell, if its method or problem has been measured.
pub fn seconds(entrants: &Entrants, is_tuned_once: bool, cell: &Cell) -> Option<f64> {
    let method = text(cell, "method").or(entrants.reference.as_deref());
    let cost = [method, text(cell, "problem")]
        .into_iter()
        .find_map(|id| entrants.costs.get(id?))?;

    let trials = number(cell, "trials")?;
    let is_tuned = (is_tuned_once || text(cell, "tuning") == Some("once")) && cell.replicate > 0;
    let tuning_runs = match &entrants.problem {
        _ if is_tuned || method == Some(RECIPE) => 0.0,
        Some(problem) if problem.is_workload => f64::from(trials > 1.0) * (trials + SCAN_RUNS),
        Some(_) => trials + RANGE_TEST_RUNS,
        None => trials,
    };
    let scored_runs = match entrants.problem {
        Some(_) => 1.0,
        None => number(cell, "runs").unwrap_or(1.0),
    };

    Some((scored_runs + tuning_runs) * (cost.fixed + cost.per_step * steps(cell)))
}
