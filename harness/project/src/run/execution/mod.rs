//! Executes plans and reads cached results.

pub(crate) mod cached;
pub(crate) mod estimates;
pub(crate) mod executor;
pub(crate) mod missing_data;

use std::num::NonZeroUsize;

use anyhow::Result;
use harness_core::RunTable;
use harness_scheduler::{Engine, Job, Plan, Work};

use self::cached::Cached;
pub use self::executor::Executed;
use crate::error::usage_error;
use crate::optional::race::entries::EntryHooks;
use crate::text::count;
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
    // Any plan may have the cells of a race, whether it is run, verified or read.
    executor::execute(project, engine, &batch, &EntryHooks(project))
}

/// Reads the cached results of some cells. If only some are cached, the observer is warned that
/// `command` runs the rest. If none is, that is an error.
pub fn stored(project: &Project, work: &Work<'_>, command: &str) -> Result<RunTable> {
    let mut engine = project.engine(project.store(), project.datasets())?;
    stored_in(project, &mut engine, work, command)
}

/// Like [`stored`], for an engine with other datasets.
pub(crate) fn stored_in(
    project: &Project,
    engine: &mut Engine,
    work: &Work<'_>,
    command: &str,
) -> Result<RunTable> {
    let _files = project.enter_file_scope();
    let cached = with_saved_runs(project, engine, work)?;
    for (origin, count) in &cached.other_processors {
        project.warn(&format!(
            "{count} results with native arithmetic come from {origin}"
        ));
    }

    let missing = cached.plan.misses().count();
    if missing > 0 {
        let cause = cached
            .cause()
            .map_or_else(String::new, |cause| format!(", because {cause}"));
        let message = format!(
            "not cached: {}{cause}; run `{command}` first",
            count(missing, "cell")
        );
        if cached.plan.hits().next().is_none() {
            return usage_error(message);
        }
        project.warn(&message);
    }

    read(project, engine, &cached.only_hits(engine, work)?)
}

/// Looks up cached results. If all others are a script's valid runs, as after an edit is undone, their output is read
/// into the cache first. The script does not start.
pub(crate) fn with_saved_runs<'a>(
    project: &Project,
    engine: &mut Engine,
    work: &Work<'a>,
) -> Result<Cached<'a>> {
    let cached = Cached::look_up(project, engine, work)?;
    if cached.plan.misses().next().is_none() || !cached.plan.misses().all(Job::is_reused) {
        return Ok(cached);
    }

    engine.set_outdated_aside([work.clone()])?;
    // That can change the cache keys. A former hit whose log is gone would then start the script.
    let plan = Cached::look_up(project, engine, work)?.plan;
    if plan.misses().all(Job::is_reused) {
        read(project, engine, &plan)?;
    }
    Cached::look_up(project, engine, work)
}

/// Reads the results of one paper's plan, whose cells are all cached or saved.
pub(crate) fn read(project: &Project, engine: &Engine, plan: &Plan<'_>) -> Result<RunTable> {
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
