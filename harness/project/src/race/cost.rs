//! Estimates the time of a race from measured costs, and fits a race into a time budget.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::Result;
use harness_core::{Cell, Value};
use harness_engine::Plan;
use kit_race::names::RECIPE;
use serde::{Deserialize, Serialize};

use super::entrants::Entrants;
use crate::error::usage_error;
use crate::execution::threads;
use crate::project::Project;
use crate::request::RunRequest;
use crate::selection::select;

/// The range test's 15 runs, each with a quarter of the budget.
const RANGE_TEST_RUNS: f64 = 3.75;

/// The runs that a workload's scan of the decades adds: of about six, one counts as a trial and some stop early.
const SCAN_RUNS: f64 = 4.0;

/// The seconds of one run: a fixed part, and a part for each step.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct Cost {
    pub(super) fixed: f64,
    pub(super) per_step: f64,
}

pub(super) fn number(cell: &Cell, axis: &str) -> Option<f64> {
    cell.axes.get(axis)?.as_f64()
}

pub(super) fn text<'a>(cell: &'a Cell, axis: &str) -> Option<&'a str> {
    cell.axes.get(axis).and_then(Value::as_text)
}

pub(super) fn steps(cell: &Cell) -> f64 {
    let steps = number(cell, "steps").or_else(|| number(cell, "budget"));
    steps.unwrap_or(1.0) * number(cell, "factor").unwrap_or(1.0)
}

/// Returns the seconds of a cell, if its method or problem has been measured.
fn seconds(entrants: &Entrants, is_tuned_once: bool, cell: &Cell) -> Option<f64> {
    let method = text(cell, "method").or(entrants.reference.as_deref());
    let cost = [method, text(cell, "problem")]
        .into_iter()
        .find_map(|id| entrants.costs.get(id?))?;
    let trials = number(cell, "trials")?;
    let is_tuned = (is_tuned_once || text(cell, "tuning") == Some("once")) && cell.replicate > 0;
    let tuning = match &entrants.problem {
        _ if is_tuned || method == Some(RECIPE) => 0.0,
        Some(problem) if problem.is_workload => f64::from(trials > 1.0) * (trials + SCAN_RUNS),
        Some(_) => trials + RANGE_TEST_RUNS,
        None => trials,
    };
    let runs = number(cell, "runs").filter(|_| entrants.problem.is_none());
    Some((runs.unwrap_or(1.0) + tuning) * (cost.fixed + cost.per_step * steps(cell)))
}

/// Estimates the cells of users' methods and problems from their measured cost.
pub(crate) fn estimate(entrants: &Entrants, is_tuned_once: bool, plan: &mut Plan<'_>) {
    // The store would estimate them from cells with other methods and problems.
    plan.set_estimates(|cell| {
        Duration::try_from_secs_f64(seconds(entrants, is_tuned_once, cell)?).ok()
    });
}

/// Leaves out the speed-ups, and then the slowest baselines, until a race on a workload fits into `minutes`. The
/// recipe and the first other baseline stay. Cached cells count too, so that a resumed race has the same methods.
pub(super) fn fit(
    project: &Project,
    request: &RunRequest,
    entrants: &mut Entrants,
    minutes: f64,
) -> Result<()> {
    let (mut request, mut omitted) = (request.clone(), Vec::new());
    loop {
        request.entries = Some(entrants.clone());
        let race = select(project, &request)?.papers.swap_remove(0);
        let (mut by_method, mut longest) = (BTreeMap::<Option<&str>, f64>::new(), 0.0);
        for cell in &race.cells {
            let minutes = seconds(entrants, true, cell).unwrap_or_default() / 60.0;
            *by_method.entry(text(cell, "method")).or_default() += minutes;
            longest = minutes.max(longest);
        }
        let needed = (by_method.values().sum::<f64>() / threads(request.jobs) as f64).max(longest);
        if needed <= minutes {
            break;
        }
        if by_method.contains_key(&None) && !entrants.skips_speedups {
            entrants.skips_speedups = true;
            omitted.push("the speed-ups".to_owned());
            continue;
        }
        let baselines = entrants.baselines.get_or_insert_default();
        let cost = |id: &str| by_method.get(&Some(id)).copied().unwrap_or_default();
        let optional = baselines.iter().filter(|id| *id != RECIPE).skip(1);
        let Some(slowest) = optional.max_by(|a, b| cost(a).total_cmp(&cost(b))).cloned() else {
            return usage_error(format!(
                "--minutes {minutes}: even the smallest race needs about {:.1} minutes; allow more, or lower `steps` or \
                 `--set trials=N`",
                (10.0 * needed).ceil() / 10.0
            ));
        };
        baselines.retain(|id| *id != slowest);
        omitted.push(slowest);
    }
    if !omitted.is_empty() {
        entrants.warn(
            project,
            format!(
                "Left out to fit into `--minutes {minutes}`: {}.",
                omitted.join(", ")
            ),
        );
    }
    Ok(())
}
