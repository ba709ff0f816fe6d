//! Executes plans, and estimates how long they take.

pub(crate) mod estimates;
pub(crate) mod executor;
pub(crate) mod missing_data;

use std::num::NonZeroUsize;

use anyhow::Result;
use harness_core::RunTable;
use harness_scheduler::{Engine, Plan};

pub use self::executor::Executed;
use crate::workspace::Project;
use crate::workspace::gitignore::ignore_store;
use crate::workspace::observer::{Batch, Purpose};

/// Executes a plan under the project's observer. `notes` are shown before the first cell starts.
pub fn execute(
    project: &Project,
    engine: &Engine,
    plan: &Plan<'_>,
    jobs: usize,
    purpose: Purpose,
    notes: &[String],
) -> Result<Executed> {
    if !matches!(purpose, Purpose::Read | Purpose::Smoke | Purpose::Verify) {
        ignore_store(engine.store().directory());
    }

    let batch = Batch {
        plan,
        jobs,
        purpose,
        store: &project.store(),
        notes,
    };
    executor::execute(project, engine, &batch)
}

/// Reads the results of one paper's plan, whose cells are all cached or saved.
pub fn read(project: &Project, engine: &Engine, plan: &Plan<'_>) -> Result<RunTable> {
    let executed = execute(project, engine, plan, threads(None), Purpose::Read, &[])?;
    Ok(executed
        .execution
        .tables
        .into_values()
        .next()
        .unwrap_or_default())
}

/// Returns the requested number of jobs, or one per core.
pub fn threads(requested: Option<u32>) -> usize {
    let cores = || std::thread::available_parallelism().map_or(1, NonZeroUsize::get);
    requested.map_or_else(cores, |jobs| jobs as usize)
}
