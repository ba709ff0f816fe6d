//! Warns before a command shows stored results that a new run may not give.

use std::collections::BTreeMap;

use anyhow::Result;
use harness_core::{Cell, RunTable, Size};
use harness_engine::{Engine, Reason, Work};
use harness_report::{CellRow, Report};

use crate::execution::cached::Cached;
use crate::execution::read;
use crate::maintenance::smoke::has_result;
use crate::own_data;
use crate::project::Project;
use crate::project::layout::COMMITTED;
use crate::reports::committed::{committed_folder, reported_work};
use crate::request::RunRequest;
use crate::request::selection::{Selected, select};
use crate::variant::{self, named};

impl Project {
    /// Warns if a named run, or the report of a study or a worker, is outdated. Without a name, checks all such reports.
    #[doc(hidden)]
    pub fn warn_if_earlier(&self, name: Option<&str>) {
        let _files = self.enter_file_scope();
        for paper in self.papers() {
            if name.is_none_or(|name| name == paper.slug) {
                for size in COMMITTED {
                    warn_of_report(self, paper.slug, size);
                }
            }
        }
        if let Some(name) = name
            && let Ok(Some(record)) = named::find(self, name, Size::Quick)
            && let Ok(selection) = select(self, &record.request)
        {
            let (request, seed) = (&record.request, selection.root_seed);
            for mut selected in selection.papers {
                if let Ok(table) = named::results(self, Some(&record), request, &mut selected, seed)
                {
                    warn_of_named_run(self, request, (&selected, seed), &table);
                }
            }
        }
    }
}

/// Warns if the committed report of a study or a worker is outdated. `check` covers those of compiled papers.
pub(super) fn warn_of_report(project: &Project, slug: &str, size: Size) {
    let cause = || {
        project.papers.program(slug)?;
        let report = Report::read(&committed_folder(project, size, slug)).ok()?;
        let loaded = project.parsed_one(slug).ok()?;
        let work = reported_work(project, &loaded, size).ok()?;
        let engine = project.engine(project.store(), project.datasets()).ok()?;
        why_earlier(project, &engine, &work, report.cells).ok()?
    };
    if let Some(cause) = cause() {
        let (call, size) = (project.call(), size.word());
        project.warn(&format!(
            "the {size} report of {slug} shows an earlier run, and may be outdated: {cause}; `{call} run {slug} --size {size}` renews it"
        ));
    }
}

/// Warns if the results of a named run are outdated. They stay readable even if its cells can no longer be planned.
pub(super) fn warn_of_named_run(
    project: &Project,
    request: &RunRequest,
    (selected, root_seed): (&Selected, u64),
    table: &RunTable,
) {
    let cause = || {
        let store = project.store();
        let datasets = own_data::converted(project, &store, request, |_| ())?;
        let work = Work {
            paper: &selected.paper,
            manifest: &selected.manifest,
            cells: selected.cells.clone(),
            root_seed,
        };
        let rows = table.runs().iter().map(CellRow::of).collect();
        why_earlier(project, &project.engine(&store, datasets)?, &work, rows)
    };
    if let Some(name) = &request.name
        && let Ok(Some(cause)) = cause()
    {
        project.warn(&format!(
            "`{name}` is an earlier run, and may be outdated: {cause}; `{}` renews it",
            variant::command(project, selected.paper.slug, request)
        ));
    }
}

/// Returns the evidence that running `work` may not give these rows. An empty cache is no such evidence.
fn why_earlier(
    project: &Project,
    engine: &Engine,
    work: &Work<'_>,
    rows: Vec<CellRow>,
) -> Result<Option<String>> {
    let rows = rows.into_iter().map(|row| (row.cell(work.paper.slug), row));
    let rows: BTreeMap<Cell, CellRow> = rows.collect();
    let mut work = work.clone();
    // Failed and skipped cells are never cached.
    work.cells
        .retain(|cell| rows.get(cell).is_none_or(|row| has_result(&row.outcome)));
    let cached = Cached::look_up(project, engine, &work)?;
    if let Some(cause) = cached.cause() {
        return Ok(Some(cause));
    }
    if work.cells.iter().any(|cell| !rows.contains_key(cell)) {
        return Ok(Some("it lacks cells that are now defined".to_owned()));
    }
    for explanation in engine.explain(&cached.plan) {
        if let Reason::Changed { components } = explanation.reason
            && !components.is_empty()
        {
            let names: Vec<String> = components.iter().map(ToString::to_string).collect();
            return Ok(Some(format!(
                "its inputs have changed ({})",
                names.join(", ")
            )));
        }
    }
    let current = read(project, engine, &cached.only_hits(engine, &work)?)?;
    let differs = current
        .runs()
        .iter()
        .any(|run| rows.get(&run.cell) != Some(&CellRow::of(run)));
    Ok(differs.then(|| "the same cells now have other results".to_owned()))
}
