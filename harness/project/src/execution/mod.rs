//! Executes plans and reads cached results.

pub(crate) mod estimates;
pub(crate) mod executor;

use std::num::NonZeroUsize;

use anyhow::Result;
use harness_core::{Cell, RunTable};
use harness_engine::{Engine, Plan, Work};

pub use self::executor::Executed;
use crate::error::usage_error;
use crate::project::Project;
use crate::project::observer::{Batch, Purpose};
use crate::race::entries::EntryHooks;
use crate::text::count;

/// Executes a plan under the project's observer. `notes` are shown before the first cell starts.
pub fn execute(
    project: &Project,
    engine: &Engine,
    plan: &Plan<'_>,
    jobs: usize,
    purpose: Purpose,
    notes: &[String],
) -> Result<Executed> {
    let batch = Batch {
        plan,
        jobs,
        purpose,
        store: &project.store(),
        notes,
    };
    // Any plan may have the cells of a race, whether it is run, verified or read.
    executor::execute(project, engine, &batch, &EntryHooks(project))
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
    let adopt = true;
    for (origin, count) in engine.on_other_processors(&mut plan, adopt) {
        project.warn(&format!(
            "{count} results with native arithmetic come from {origin}"
        ));
    }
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
        engine.on_other_processors(&mut plan, adopt);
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
