//! The time that each method takes per step, and its code, from the cache.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::Result;
use harness_core::seeds::ROOT_SEED;
use harness_core::{Cell, Run};
use harness_project::{PaperRun, ParsedRequest, Project, own_data};
use harness_race::entries::cost::{number, text};
use harness_race::{StepTime, StepTimes};
use harness_race_core::{Race, RaceManifest as _};
use harness_scheduler::{Identity, Work};
use kit_race::names::{DIVERGED, FURTHER_RUNS, INITIAL_LOSS, Scalar, TUNED_ONCE};
use kit_race::workload::{RunResult, result_key};

use crate::journal::RunCache;
use crate::shipped;

/// Returns the scored run of a leaderboard's cell on a user's PyTorch model.
fn run_result(project: &Project, cell: &Cell) -> Option<RunResult> {
    let budget = number(cell, "budget")? as u64;
    let trials = number(cell, "trials")? as usize;
    let key = result_key(text(cell, "method")?, budget, trials, cell.replicate);
    let json = RunCache::new(project, cell.paper.as_str(), text(cell, "problem")?).read(&key)?;
    RunResult::parse(json.as_bytes()).ok()
}

/// Returns Python code that trains a user's PyTorch model with a tuned method, given by its id.
pub fn training_code(project: &Project, race: &PaperRun, method: &str) -> Option<String> {
    race.runs
        .runs()
        .iter()
        .rev()
        .filter(|run| text(&run.cell, "method") == Some(method))
        .find_map(|run| run_result(project, &run.cell))
        .map(|result| result.code)
        .filter(|code| !code.is_empty())
}

/// Returns each method's time per step in a finished race that measures speed-ups. It includes validation,
/// except on a user's PyTorch model.
pub fn step_times(
    project: &Project,
    request: &ParsedRequest,
    race: &PaperRun,
) -> Result<StepTimes> {
    if race
        .manifest
        .race()
        .is_none_or(|race| race.reference.is_none())
    {
        return Ok(StepTimes::new());
    }

    let runs: Vec<_> = race
        .runs
        .runs()
        .iter()
        .filter(|run| run.cell.experiment == Race::LEADERBOARD)
        .collect();
    let datasets = own_data::converted(project, &project.store(), request, |_| ())?;
    let plan = project.engine(project.store(), datasets)?.plan([Work {
        paper: &race.paper,
        manifest: &race.manifest,
        cells: runs.iter().map(|run| run.cell.clone()).collect(),
        root_seed: request.seed.unwrap_or(ROOT_SEED),
    }])?;
    let durations: BTreeMap<_, _> = plan
        .hits()
        .filter_map(|job| Some((&job.cell, job.estimate?)))
        .collect();
    let shipped = shipped::read(project, race.paper.slug, race.size)
        .map(|recorded| recorded.durations())
        .unwrap_or_default();

    // The fastest replicate was least disturbed, and did not wait for a shared tuning.
    let mut fastest = BTreeMap::<_, StepTime>::new();
    for run in runs {
        let Some(duration) = durations.get(&run.cell) else {
            continue;
        };
        let is_recorded = shipped.get(&Identity::from(&run.cell)) == Some(duration);
        let Some(time) = step_time(project, run, *duration, is_recorded) else {
            continue;
        };

        let axis = |name| run.cell.axes.get(name);
        let known = fastest
            .entry((axis("method"), axis("problem")))
            .or_insert(time);
        if time.seconds < known.seconds {
            *known = time;
        }
    }

    // A step of every problem counts as one.
    let mut times = StepTimes::new();
    for ((method, _), time) in fastest {
        let method = method.map(ToString::to_string).unwrap_or_default();
        let total = times
            .entry(method)
            .or_insert(StepTime::new(0.0, time.is_recorded));
        total.seconds += time.seconds;
        total.run_seconds = time.run_seconds;
    }
    Ok(times)
}

/// Returns the time per step of a cell that took `duration`; `None` if it diverged on a PyTorch model.
fn step_time(
    project: &Project,
    run: &Run,
    duration: Duration,
    is_recorded: bool,
) -> Option<StepTime> {
    let steps = number(&run.cell, "budget")?;
    if let Some(result) = run_result(project, &run.cell) {
        let mut time = StepTime::new(result.seconds / steps, is_recorded);
        time.run_seconds = Some(result.seconds);
        return Some(time);
    }

    let scalars = &run.records.scalars;
    if scalars.contains_key(DIVERGED) && scalars.contains_key(INITIAL_LOSS) {
        return None;
    }

    let trials = if scalars.contains_key(TUNED_ONCE) {
        0
    } else {
        scalars
            .keys()
            .filter(|name| matches!(Scalar::parse(name), Some(Scalar::TrialError(_))))
            .count()
    };
    let runs = (trials + 1) as f64 + scalars.get(FURTHER_RUNS).unwrap_or(&0.0);
    Some(StepTime::new(
        duration.as_secs_f64() / steps / runs,
        is_recorded,
    ))
}
