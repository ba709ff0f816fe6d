//! Executes plans and reads cached results.

use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::sync::atomic::Ordering;
use std::sync::{Mutex, OnceLock, PoisonError};
use std::time::Duration;

use anyhow::Result;
use harness_core::{Cell, Outcome, RunTable, Value};
use harness_engine::{Engine, Execution, Finished, Options, Plan, Progress, Work};
use kit_race::Entry;

use crate::error::{Interrupted, usage_error};
use crate::observer::{Batch, Monitor, Purpose};
use crate::project::Project;
use crate::race::journal::with_journal;
use crate::race::scores::unify_scores;
use crate::text::count;

/// CPU time by paper and experiment. Durations are integers, so sums do not depend on the order.
type Durations = BTreeMap<String, BTreeMap<String, Duration>>;

/// A finished batch.
pub struct Executed {
    /// The runs and their counts.
    pub execution: Execution,
    pub(crate) durations: Durations,
    /// Kept while reports are written, so that the run still counts as active.
    pub(crate) monitor: Box<dyn Monitor>,
}

/// Adds up durations and forwards every event to a monitor.
struct Timer<'a> {
    monitor: &'a dyn Monitor,
    durations: Mutex<Durations>,
    /// The first failure of a race entry, which stops the batch.
    entry_failure: OnceLock<String>,
}

impl Progress for Timer<'_> {
    fn started(&self, cell: &Cell) {
        self.monitor.started(cell);
    }

    fn finished(&self, finished: &Finished<'_>) {
        let cell = finished.cell;
        if let Ok(mut durations) = self.durations.lock() {
            let paper = durations.entry(cell.paper.to_string()).or_default();
            *paper.entry(cell.experiment.to_string()).or_default() += finished.duration;
        }
        if let Outcome::Failed { message } = finished.outcome
            && let Some(message) = entry_failure(cell, message)
        {
            // All other cells of the entry would fail alike.
            self.entry_failure.get_or_init(|| message);
            self.monitor.stop_flag().store(true, Ordering::Relaxed);
            return;
        }
        self.monitor.finished(finished);
    }

    fn notice(&self, message: &str) {
        self.monitor.notice(message);
    }

    fn warning(&self, message: &str) {
        self.monitor.warning(message);
    }
}

/// Executes a plan under the project's observer. `notes` are shown before the first cell starts.
pub fn execute(
    project: &Project,
    engine: &Engine,
    plan: &Plan<'_>,
    jobs: usize,
    purpose: Purpose,
    notes: &[String],
) -> Result<Executed> {
    let mut monitor = project.observer().monitor(&Batch {
        plan,
        jobs,
        purpose,
        store: &project.store(),
        notes,
    });
    let timer = Timer {
        monitor: &*monitor,
        durations: Mutex::default(),
        entry_failure: OnceLock::new(),
    };
    let options = Options {
        threads: NonZeroUsize::new(jobs).unwrap_or(NonZeroUsize::MIN),
        progress: &timer,
        share: purpose != Purpose::Verify,
        ..Options::new(monitor.stop_flag())
    };
    let execution = with_journal(project, plan, purpose, &timer, || {
        engine.execute(plan, &options)
    });
    let durations = timer.durations.into_inner();
    if let Some(message) = timer.entry_failure.into_inner() {
        let is_interrupted = true;
        monitor.end(is_interrupted);
        monitor.stop_flag().store(false, Ordering::Relaxed);
        return usage_error(message);
    }
    let remaining = execution
        .as_ref()
        .map_or(0, |done| done.summary.interrupted);
    monitor.end(remaining > 0);
    let mut execution = execution?;
    execution.tables.values_mut().for_each(unify_scores);
    let failed = execution.summary.failed;
    if failed > 1 {
        project.warn(&format!(
            "{failed} cells failed; each distinct error is shown above"
        ));
    }
    if remaining > 0 {
        return Err(Interrupted(interruption(purpose, remaining)).into());
    }
    Ok(Executed {
        execution,
        durations: durations.unwrap_or_else(PoisonError::into_inner),
        monitor,
    })
}

/// Returns the message of a failed cell if a user's file takes part in it.
fn entry_failure(cell: &Cell, message: &str) -> Option<String> {
    let ids = cell
        .axes
        .iter()
        .filter_map(|(_, value)| Value::as_text(value));
    let entries: Vec<_> = ids.filter_map(Entry::find).collect();
    let failure = entries
        .iter()
        .find_map(|entry| entry.failure())
        .map(str::to_owned);
    failure.or_else(|| Some(format!("{}: {message}", entries.last()?.file().display())))
}

fn interruption(purpose: Purpose, remaining: usize) -> String {
    const RESUME: &str = "run the same command to resume";
    match purpose {
        Purpose::Run => format!("interrupted with {remaining} cells left; {RESUME}"),
        Purpose::Shard => format!("interrupted with {remaining} cells left"),
        Purpose::Verify => "interrupted; nothing was compared".to_owned(),
        Purpose::Stability => format!("interrupted; {RESUME}"),
        Purpose::Read | Purpose::Smoke => "interrupted".to_owned(),
    }
}

/// Reads the cached results of some cells. If only some are cached, the observer is warned that
/// `command` runs the rest. If none is, that is an error.
pub fn stored(project: &Project, work: &Work<'_>, command: &str) -> Result<RunTable> {
    let engine = project.engine(project.store(), project.datasets())?;
    stored_in(project, &engine, work, command)
}

/// Like [`stored`], for an engine with other datasets.
pub(crate) fn stored_in(
    project: &Project,
    engine: &Engine,
    work: &Work<'_>,
    command: &str,
) -> Result<RunTable> {
    let _files = project.enter_file_scope();
    let slug = work.paper.slug;
    let mut plan = engine.plan([work.clone()])?;
    let missing = plan.misses().count();
    if missing > 0 {
        let cells: Vec<Cell> = plan.hits().map(|job| job.cell.clone()).collect();
        let missing = count(missing, "cell");
        let message = format!("not cached: {missing}; run `{command}` first");
        if cells.is_empty() {
            return usage_error(message);
        }
        project.warn(&message);
        let work = Work {
            cells,
            ..work.clone()
        };
        plan = engine.plan([work])?;
    }
    let mut execution =
        execute(project, engine, &plan, threads(None), Purpose::Read, &[])?.execution;
    Ok(execution.tables.remove(slug).unwrap_or_default())
}

/// Returns the requested number of jobs, or one per core.
pub fn threads(requested: Option<u32>) -> usize {
    let cores = || std::thread::available_parallelism().map_or(1, NonZeroUsize::get);
    requested.map_or_else(cores, |jobs| jobs as usize)
}
