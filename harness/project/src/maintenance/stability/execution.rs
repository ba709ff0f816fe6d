//! Runs the cells of a confirmation or of a held-out problem.

use std::path::PathBuf;

use anyhow::Result;
use harness_core::RunTable;
use harness_scheduler::{Job, Work};

use super::STORE;
use crate::execution::{execute, missing_data, threads};
use crate::run::planning::recheck;
use crate::workspace::Project;
use crate::workspace::observer::Purpose;

/// Runs one paper's cells on these datasets. Their results go to a store of their own, which no report reads.
/// Also returns whether that store already had any of them.
pub(in crate::maintenance) fn run_cells(
    project: &Project,
    work: Work<'_>,
    datasets: PathBuf,
    jobs: Option<u32>,
) -> Result<(RunTable, bool)> {
    let slug = work.paper.slug;
    let mut engine = project.engine(project.root.join(STORE), datasets)?;
    recheck(project, &mut engine, [work.clone()])?;

    let plan = engine.plan([work])?;
    let has_cached = plan.of_paper(slug).iter().any(Job::is_hit);
    missing_data::warn(project, &engine, &plan);
    // This may take hours, so it shows its progress as a run does.
    let mut executed = execute(project, &engine, &plan, threads(jobs), Purpose::Run, &[])?;
    let runs = executed.execution.tables.remove(slug).unwrap_or_default();
    Ok((runs, has_cached))
}
