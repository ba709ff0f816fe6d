//! Runs one shard of a plan.

use std::path::Path;

use anyhow::Result;
use harness_project::execution::{execute, threads};
use harness_project::selection::{select, work};
use harness_project::{Project, Purpose, own_data, usage_error};
use harness_scheduler::Summary;

use super::shards::{Shard, SubmittedPlan, id_prefix};

/// Runs the cells of one shard that are not cached. With `local_store`, results stay in the node's
/// temporary folder until the shard ends.
pub fn run_shard(
    project: &Project,
    plan: &Path,
    shard: Shard,
    jobs: Option<u32>,
    local_store: bool,
) -> Result<Summary> {
    let allow_mixed = false;
    let submitted = SubmittedPlan::read(project, plan, allow_mixed)?;
    let listed = submitted.cells(shard)?;

    let store = project.store();
    let mut engine = project.engine(
        &store,
        own_data::datasets(project, &store, &submitted.request)?,
    )?;
    if local_store {
        // Write to the temporary folder, and copy to the cache at the end.
        engine.keep_apart();
    }

    let mut selection = select(project, &submitted.request)?;
    let mut cells = selection.take_cells();
    for cells in &mut cells {
        cells.retain(|cell| listed.contains(&*id_prefix(cell)));
    }
    if cells.iter().map(Vec::len).sum::<usize>() != listed.len() {
        return usage_error("a manifest has changed since this was submitted; submit again");
    }

    let request = &submitted.request;
    let generated = request.generated.as_ref().map(|it| it.text.as_str());
    let _entries = project.restart_entries(request.entries.as_ref(), generated)?;
    let plan = engine.plan(work(&selection, cells))?;
    if plan.misses().next().is_some() {
        let machine = u32::try_from(shard.number).unwrap_or(u32::MAX);
        engine.store().prepare_to_write_apart(machine)?;
    }
    let executed = execute(project, &engine, &plan, threads(jobs), Purpose::Shard, &[])?;
    submitted.end(shard.number)?;
    Ok(executed.execution.summary)
}
