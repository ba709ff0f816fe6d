//! Finds a metric that differs between two runs of one cell. No new run could make its report current.

use anyhow::Result;
use harness_core::run::{difference, has_results};
use harness_core::{Run, Size};

use crate::run::timing::unrepeatable;
use crate::staleness::smoke::{representatives, run_uncached};
use crate::workspace::{LoadedPaper, Project};

/// Runs the cells of some fresh runs again, and describes the first difference.
pub(crate) fn after<'a>(
    project: &Project,
    paper: &LoadedPaper,
    fresh: impl Iterator<Item = &'a Run>,
) -> Result<Option<String>> {
    let fresh: Vec<&Run> = fresh.filter(|run| has_results(&run.outcome)).collect();
    // A study may log times, and has its own check.
    if fresh.is_empty() || paper.manifest.has_external_runs() {
        return Ok(None);
    }

    let cells = fresh.iter().map(|run| run.cell.clone()).collect();
    let again = run_uncached(project, paper, cells, project.datasets())?;
    Ok(fresh.into_iter().find_map(|run| {
        let what = difference(run, again.get(&run.cell)?)?;
        Some(unrepeatable(&run.cell, &what))
    }))
}

/// Runs the smoke cells of some experiments twice, and describes the first difference.
pub(crate) fn in_smoke_cells(
    project: &Project,
    paper: &LoadedPaper,
    is_suspected: impl Fn(&str) -> bool,
) -> Result<Option<String>> {
    let mut cells = representatives(&paper.manifest, Size::Paper);
    cells.retain(|experiment, _| is_suspected(experiment));
    if cells.is_empty() {
        return Ok(None);
    }
    let cells = cells.into_values().flatten().collect();
    let first = run_uncached(project, paper, cells, project.datasets())?;
    after(project, paper, first.runs().iter())
}
