//! Warns before a command shows stored results that a new run may not give.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::Result;
use harness_core::{Cell, Size};
use harness_engine::{Engine, Reason, Work};
use harness_report::{CellRow, Provenance, Report, is_same_file};

use crate::execution::{read, with_saved_runs};
use crate::maintenance::smoke::has_result;
use crate::own_data;
use crate::project::Project;
use crate::project::layout::COMMITTED;
use crate::reports::committed::{committed_folder, reported_work};
use crate::reports::inputs::{Inputs, describe_changes};
use crate::reports::latest;
use crate::request::RunRequest;
use crate::request::selection::{Selected, select};
use crate::study::script::tracked_inputs;
use crate::variant::{self, named};

/// The result of comparing a report's cells with the cache.
pub(crate) enum Evidence {
    /// The current inputs give all of them.
    Current,
    /// A new run may give other results, for this reason.
    Outdated(String),
    /// The cache lacks some of them.
    Unknown,
}

impl Project {
    /// Warns if the page of [`Self::site_page`] shows an outdated variant, or an outdated report of a study or a worker.
    #[doc(hidden)]
    pub fn warn_if_earlier(&self, target: Option<&str>) {
        let _files = self.enter_file_scope();
        let opened = latest::page(self, target).map(|(folder, _)| folder);
        for slug in self.papers().iter().map(|paper| paper.slug) {
            for size in COMMITTED {
                let is_shown = match &opened {
                    Some(folder) => is_same_file(folder, &committed_folder(self, size, slug)),
                    None => target.is_none_or(|target| target.split('/').next() == Some(slug)),
                };
                if is_shown {
                    warn_of_report(self, slug, size);
                }
            }
        }
        let record = match (&opened, target) {
            (Some(folder), _) => named::of_report(self, folder),
            (None, Some(name)) => named::find(self, name, Size::Quick).ok().flatten(),
            (None, None) => None,
        };
        if let Some(record) = record
            && let Ok(selection) = select(self, &record.request)
        {
            for selected in &selection.papers {
                let (request, slug) = (&record.request, selected.paper.slug);
                let folder = opened
                    .clone()
                    .unwrap_or_else(|| named::reports(self, request).join(slug));
                if folder.ends_with(slug)
                    && let Ok(report) = Report::read(&folder)
                {
                    warn_of_variant(
                        self,
                        request,
                        (selected, selection.root_seed),
                        (&folder, report.cells),
                    );
                }
            }
        }
    }
}

/// Compares the report of a study or a worker with the cache; `None` for a compiled paper or an unreadable report.
pub(crate) fn evidence_for_report(project: &Project, slug: &str, size: Size) -> Option<Evidence> {
    project.papers.program(slug)?;
    let (folder, sources) = (
        committed_folder(project, size, slug),
        project.source_digest(slug),
    );
    // The cached runs are older than a stamp for edited sources.
    if Provenance::read(&folder)
        .is_ok_and(|it| it.source_digest != sources && it.stands_for(&sources))
    {
        return Some(Evidence::Unknown);
    }
    let report = Report::read(&folder).ok()?;
    let loaded = project.parsed_one(slug).ok()?;
    let work = reported_work(project, &loaded, size).ok()?;
    let engine = project.engine(project.store(), project.datasets()).ok()?;
    let inputs = Inputs::cached(project, &folder).unwrap_or_default();
    evidence(project, engine, &work, (&inputs, report.cells)).ok()
}

/// Warns if the committed report of a study or a worker is outdated. `check` covers those of compiled papers.
pub(crate) fn warn_of_report(project: &Project, slug: &str, size: Size) {
    if let Some(Evidence::Outdated(cause)) = evidence_for_report(project, slug, size) {
        let (call, size) = (project.call(), size.word());
        project.warn(&format!(
            "the {size} report of {slug} shows an earlier run, and may be outdated: {cause}; `{call} run {slug} --size {size}` renews it"
        ));
    }
}

/// Warns if the variant with this folder and these rows is outdated. It stays readable even if its cells can no longer
/// be planned.
pub(super) fn warn_of_variant(
    project: &Project,
    request: &RunRequest,
    (selected, root_seed): (&Selected, u64),
    (folder, rows): (&Path, Vec<CellRow>),
) {
    let compare = || {
        let store = project.store();
        let datasets = own_data::converted(project, &store, request, |_| ())?;
        let work = Work {
            paper: &selected.paper,
            manifest: &selected.manifest,
            cells: selected.cells.clone(),
            root_seed,
        };
        let inputs = Inputs::of_variant(folder).unwrap_or_default();
        evidence(
            project,
            project.engine(&store, datasets)?,
            &work,
            (&inputs, rows),
        )
    };
    if let Ok(Evidence::Outdated(cause)) = compare() {
        let slug = selected.paper.slug;
        let name = request
            .name
            .as_ref()
            .map_or_else(|| "this".to_owned(), |name| format!("`{name}`"));
        // A recorded request names the cache's copies of the user's files.
        let typed = Provenance::read(&named::tables_folder(project, request).join(slug));
        let command = typed.map_or_else(
            |_| variant::command(project, slug, request),
            |it| it.command,
        );
        project.warn(&format!(
            "{name} is an earlier run, and may be outdated: {cause}; `{command}` renews it"
        ));
    }
}

/// Finds out, without running it, whether `work` still gives the rows that a run with these inputs reported.
fn evidence(
    project: &Project,
    mut engine: Engine,
    work: &Work<'_>,
    (inputs, rows): (&Inputs, Vec<CellRow>),
) -> Result<Evidence> {
    let outdated = |cause: &str| Ok(Evidence::Outdated(cause.to_owned()));
    if let Some(cause) = inputs.changed_files() {
        return outdated(&cause);
    }
    let rows = rows.into_iter().map(|row| (row.cell(work.paper.slug), row));
    let rows: BTreeMap<Cell, CellRow> = rows.collect();
    let mut work = work.clone();
    // Failed and skipped cells are never cached.
    work.cells
        .retain(|cell| rows.get(cell).is_none_or(|row| has_result(&row.outcome)));
    let cached = with_saved_runs(project, &mut engine, &work)?;
    if let Some(cause) = cached.cause() {
        return outdated(&cause);
    }
    if work.cells.iter().any(|cell| !rows.contains_key(cell)) {
        return outdated("it lacks cells that are now defined");
    }
    for explanation in engine.explain(&cached.plan) {
        if let Reason::Changed { components } = explanation.reason
            && !components.is_empty()
        {
            let names: Vec<String> = components.iter().map(ToString::to_string).collect();
            return outdated(&format!("its inputs have changed ({})", names.join(", ")));
        }
    }
    let current = read(project, &engine, &cached.only_hits(&engine, &work)?)?;
    let runs = current.runs();
    if runs
        .iter()
        .any(|run| rows.get(&run.cell) != Some(&CellRow::of(run)))
    {
        let cause = describe_changes(&inputs.tracked, &tracked_inputs(project, &work));
        return outdated(
            cause
                .as_deref()
                .unwrap_or("the same cells now have other results"),
        );
    }
    if runs.len() == work.cells.len() {
        return Ok(Evidence::Current);
    }
    if !inputs.code.is_empty() && inputs.code != project.source_digest(work.paper.slug) {
        return outdated("its sources have changed");
    }
    Ok(Evidence::Unknown)
}
