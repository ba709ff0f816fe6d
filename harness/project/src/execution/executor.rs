//! Runs a batch of cells under the project's observer. A paper's plug-in adds its [`Hooks`](crate::plugin::Hooks).

use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::sync::atomic::Ordering;
use std::sync::{Mutex, OnceLock, PoisonError};
use std::time::Duration;

use anyhow::Result;
use harness_core::timing::Timings;
use harness_core::{Cell, Outcome};
use harness_scheduler::{Engine, Execution, Finished, Options, Progress};

use crate::error::{Interrupted, usage_error};
use crate::workspace::Project;
use crate::workspace::observer::{Batch, Monitor, Purpose};

/// CPU time by paper and experiment. Durations are integers, so sums do not depend on the order.
type Durations = BTreeMap<String, BTreeMap<String, Duration>>;

/// A finished batch.
pub struct Executed {
    /// The runs and their counts.
    pub execution: Execution,
    pub(crate) durations: Durations,
    /// The times of a timed run, by paper.
    pub(crate) timings: BTreeMap<String, Timings>,
    /// Kept while reports are written, so that the run still counts as active.
    pub(crate) monitor: Box<dyn Monitor>,
}

/// Adds up durations and forwards every event to a monitor.
struct Timer<'a> {
    project: &'a Project,
    monitor: &'a dyn Monitor,
    durations: Mutex<Durations>,
    /// The first error that stops the batch.
    fatal_error: OnceLock<String>,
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
            && let Some(hooks) = self.project.hooks(&cell.paper)
            && let Some(message) = hooks.fatal_error(cell, message)
        {
            self.fatal_error.get_or_init(|| message);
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

/// Executes the batch's plan.
pub(crate) fn execute(
    project: &Project,
    engine: &Engine,
    batch: &Batch<'_, '_>,
) -> Result<Executed> {
    let Batch { jobs, purpose, .. } = *batch;
    let mut monitor = project.observer().monitor(batch);
    let timer = Timer {
        project,
        monitor: &*monitor,
        durations: Mutex::default(),
        fatal_error: OnceLock::new(),
    };
    let options = Options {
        threads: NonZeroUsize::new(jobs).unwrap_or(NonZeroUsize::MIN),
        progress: &timer,
        share: purpose != Purpose::Verify,
        ..Options::new(monitor.stop_flag())
    };

    let run = || engine.execute(batch.plan, &options);
    let first = batch.plan.jobs().first();
    let execution = match first.and_then(|job| project.hooks(&job.cell.paper)) {
        Some(hooks) => hooks.around(project, batch, &timer, &run),
        None => run(),
    };
    let durations = timer.durations.into_inner();

    if let Some(message) = timer.fatal_error.into_inner() {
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
    for (slug, runs) in &mut execution.tables {
        if let Some(hooks) = project.hooks(slug) {
            hooks.finish(runs);
        }
    }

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
        timings: BTreeMap::new(),
        monitor,
    })
}

fn interruption(purpose: Purpose, remaining: usize) -> String {
    const RESUME: &str = "run the same command to resume";
    match purpose {
        Purpose::Run => format!("interrupted with {remaining} cells left; {RESUME}"),
        Purpose::Shard => format!("interrupted with {remaining} cells left"),
        Purpose::Verify => "interrupted; nothing was compared".to_owned(),
        Purpose::Stability => format!("interrupted; {RESUME}"),
        Purpose::Read | Purpose::Smoke | Purpose::Timing { .. } => "interrupted".to_owned(),
    }
}
