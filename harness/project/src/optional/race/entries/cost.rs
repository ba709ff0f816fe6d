//! Estimates the time of a race from measured costs.

use std::time::Duration;

use harness_core::manifest::Manifest;
use harness_core::{Cell, Value};
use harness_scheduler::Plan;
use kit_race::names::RECIPE;

use super::entrants::Entrants;

/// The range test's 15 runs, each with a quarter of the budget.
const RANGE_TEST_RUNS: f64 = 3.75;

/// The runs that a workload's scan of the decades adds: of about six, one counts as a trial and some stop early.
const SCAN_RUNS: f64 = 4.0;

pub(crate) fn number(cell: &Cell, axis: &str) -> Option<f64> {
    cell.axes.get(axis)?.as_f64()
}

pub(crate) fn text<'a>(cell: &'a Cell, axis: &str) -> Option<&'a str> {
    cell.axes.get(axis).and_then(Value::as_text)
}

pub(crate) fn steps(cell: &Cell) -> f64 {
    let steps = number(cell, "steps").or_else(|| number(cell, "budget"));
    steps.unwrap_or(1.0) * number(cell, "factor").unwrap_or(1.0)
}

/// Returns the seconds of a cell, if its method or problem has been measured.
pub(crate) fn seconds(entrants: &Entrants, is_tuned_once: bool, cell: &Cell) -> Option<f64> {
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

/// Estimates the cells of users' methods and problems from their measured cost.
pub(crate) fn estimate(entrants: &Entrants, race: &Manifest, plan: &mut Plan<'_>) {
    let economy = race.race().and_then(|race| race.own_problem);
    let is_tuned_once = economy.is_some() && entrants.problem.is_some();
    // The store would estimate them from cells with other methods and problems.
    plan.set_estimates(|cell| {
        Duration::try_from_secs_f64(seconds(entrants, is_tuned_once, cell)?).ok()
    });
}
