//! How every command carries out its cells.

use std::num::NonZeroUsize;

use anyhow::Result;
use harness_core::{Cell, RunTable};
use harness_engine::{Engine, Execution, Options, Plan, Work};

use crate::args::Common;
use crate::interrupt::StopGuard;
use crate::progress::{Display, Mode};
use crate::project::{Project, wrong};
use crate::{output, program};

/// Carries out a plan and shows how far it is, until a signal stops it; cells may share set-ups.
///
/// The stop ends with it, so that a signal ends at once what comes after.
pub(crate) fn execute(
    engine: &Engine,
    plan: &Plan<'_>,
    jobs: usize,
    share: bool,
    display: &Display,
    stop: StopGuard,
) -> Result<Execution> {
    let threads = NonZeroUsize::new(jobs).unwrap_or(NonZeroUsize::MIN);
    let execution = engine.execute(
        plan,
        &Options {
            threads,
            progress: display,
            share,
            ..Options::new(stop.flag)
        },
    );
    drop(stop);
    let execution = execution?;
    let failed = execution.summary.failed;
    if failed > 1 {
        output::error_line(&format!(
            "{failed} cells have failed; one of each kind is named above"
        ));
    }
    Ok(execution)
}

/// What the store holds of a paper's cells, which `command` would run; `None` after a signal. While
/// they are being run, these are some of them, and it is said how many are not.
pub(crate) fn stored(
    common: &Common,
    project: &Project,
    work: &Work<'_>,
    command: &str,
) -> Result<Option<RunTable>> {
    let engine = program::engine(project.store(common.store.as_deref()), project.datasets())?;
    stored_in(&engine, work, command)
}

/// [`stored`] for an engine with data of its own.
pub(crate) fn stored_in(
    engine: &Engine,
    work: &Work<'_>,
    command: &str,
) -> Result<Option<RunTable>> {
    let slug = work.paper.slug;
    let mut plan = engine.plan([work.clone()])?;
    let missing = plan.misses().count();
    if missing > 0 {
        let cells: Vec<Cell> = plan.hits().map(|job| job.cell.clone()).collect();
        let missing = output::count(missing, "cell");
        let message = format!("not stored: {missing}; `{command}` runs what is missing");
        if cells.is_empty() {
            return wrong(message);
        }
        output::error_line(&message);
        let work = Work {
            cells,
            ..work.clone()
        };
        plan = engine.plan([work])?;
    }
    let display = Display::new(Mode::Silent);
    let stop = StopGuard::new();
    let mut execution = execute(engine, &plan, threads(None), true, &display, stop)?;
    let is_whole = execution.summary.interrupted == 0;
    let table = execution.tables.remove(slug).unwrap_or_default();
    Ok(is_whole.then_some(table))
}

/// As many as asked for, or one for each core.
pub(crate) fn threads(asked: Option<u32>) -> usize {
    let cores = || std::thread::available_parallelism().map_or(1, NonZeroUsize::get);
    asked.map_or_else(cores, |jobs| jobs as usize)
}
