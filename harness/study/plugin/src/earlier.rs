//! Recovers the values of a script's runs whose logs are gone.
//!
//! A new version that reads logs differently changes their cache keys, and reads the saved logs again. Without the logs,
//! the values that the earlier version read are the only record of those runs.

use std::collections::BTreeMap;

use anyhow::Result;
use harness_core::{Cell, Run, RunTable, Size};
use harness_project::cache::with_saved_runs;
use harness_project::plugin::{committed_folder, has_result, is_report_stale};
use harness_project::text::count;
use harness_project::{LoadedPaper, Project};
use harness_report::{CellRow, Report};
use harness_scheduler::{Component, Explanation, Reason, Work};

/// Returns the cached values behind a study's report, with a warning, if today's version cannot read them from their logs.
/// Returns `None` if it can, and if the report is stale or the cache lacks its values.
pub(crate) fn earlier_readings(
    project: &Project,
    paper: &LoadedPaper,
    size: Size,
    work: &Work<'_>,
) -> Result<Option<RunTable>> {
    if !paper.manifest.runs_script() {
        return Ok(None);
    }
    let slug = paper.slug();
    let Ok(report) = Report::read(&committed_folder(project, size, slug)) else {
        return Ok(None);
    };

    let mut engine = project.engine(project.store(), project.datasets())?;
    let plan = with_saved_runs(project, &mut engine, work)?.plan;
    // In a script's keys, the way in which its output is read takes the place of the schedule.
    let is_read_differently = |miss: &&Explanation| matches!(&miss.reason, Reason::Changed { components } if components.contains(&Component::Schedule));
    let unread = engine
        .explain(&plan)
        .iter()
        .filter(is_read_differently)
        .count();
    if unread == 0 || is_report_stale(project, paper, size)? {
        return Ok(None);
    }

    // Failed and skipped cells are never cached.
    let finished = report.cells.iter().filter(|row| has_result(&row.outcome));
    let rows: BTreeMap<Cell, &CellRow> = finished.map(|row| (row.cell(slug), row)).collect();
    let cells: Vec<Cell> = rows.keys().cloned().collect();
    let stored = engine.store().all_runs_of(&cells).into_iter();
    let runs: BTreeMap<Cell, Run> = stored
        .filter(|run| CellRow::of(run) == *rows[&run.cell])
        .map(|run| (run.cell.clone(), run))
        .collect();
    if runs.len() < rows.len() {
        return Ok(None);
    }

    project.warn(&format!(
        "the logs of {} are gone, so the export has the cached values that an earlier version read from them",
        count(unread, "run")
    ));
    Ok(Some(RunTable::new(runs.into_values().collect())))
}
