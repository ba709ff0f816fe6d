//! Warns before a command shows stored results that a new run may not give.

use std::path::Path;

use anyhow::Result;
use harness_core::Size;
use harness_report::{CellRow, Provenance, Report, is_same_file};

use super::change::Change;
use super::compare::changes;
use super::record::Record;
use super::{Stamp, cached_runs, messages, report_changes};
use crate::error::usage_error;
use crate::own_data;
use crate::records::committed::committed_folder;
use crate::records::inputs::{Inputs, with_digest};
use crate::records::latest;
use crate::records::timings::ignore_times;
use crate::request::{self, ParsedRequest};
use crate::selection::named;
use crate::selection::refusal;
use crate::selection::{Selected, select};
use crate::variant;
use crate::workspace::layout::COMMITTED;
use crate::workspace::{Project, typed_paths};

impl Project {
    /// Returns how many cached cells of a worker or a script a run has repeated; `None` if it has made no check.
    pub fn coverage(&self, slug: &str) -> Option<harness_scheduler::Coverage> {
        self.papers.program(slug)?.coverage()
    }

    /// Warns of the stale reports of the named papers, or else of all workers and studies. Checking all Rust papers
    /// would run their smoke cells, which takes longer than the commands that call this.
    pub fn warn_if_stale(&self, slugs: &[String]) {
        let _files = self.enter_file_scope();
        for paper in self.load(slugs).unwrap_or_default() {
            if !slugs.is_empty() || paper.manifest.worker.is_some() {
                for size in COMMITTED {
                    warn_of_report(self, paper.slug(), size);
                }
            }
        }
    }

    /// Warns if the page of [`Self::site_page`] shows a stale report or an outdated variant.
    pub fn warn_if_earlier(&self, target: Option<&str>) {
        let _files = self.enter_file_scope();
        let opened = latest::page(self, target).map(|(folder, _)| folder);

        for slug in self.papers().iter().map(|paper| paper.slug) {
            let is_shown = match &opened {
                Some(folder) => COMMITTED
                    .iter()
                    .any(|size| is_same_file(folder, &committed_folder(self, *size, slug))),
                None => target.is_none_or(|target| target.split('/').next() == Some(slug)),
            };
            // The page of one size links to the other.
            if is_shown {
                for size in COMMITTED {
                    warn_of_report(self, slug, size);
                }
            }
        }

        let variant = match (&opened, target) {
            (Some(folder), _) => named::of_report(self, folder),
            (None, Some(name)) => named::find(self, name, Size::Quick).ok().flatten(),
            (None, None) => None,
        };
        if let Some(variant) = variant {
            warn_of_opened_variant(self, &variant.request, opened.as_deref());
        }
    }
}

/// Warns if a paper's own report is stale, or was run with other variables. `check` names a damaged one.
pub(crate) fn warn_of_report(project: &Project, slug: &str, size: Size) {
    let changes = project
        .load_one(slug)
        .and_then(|paper| report_changes(project, &paper, size, Stamp::Optional));
    let mut changes = changes.unwrap_or_default();
    changes.retain(|change| !matches!(change, Change::Unknown(_)));

    let message = messages::stale(project, slug, size, &changes)
        .or_else(|| messages::doubts(project, slug, &[size], &changes));
    if let Some(message) = message {
        project.warn(&message);
    }
}

/// Fails if a paper's own report is stale, because new runs would be compared with outdated verdicts.
pub(crate) fn require_current(project: &Project, slug: &str, size: Size) -> Result<()> {
    let changes = report_changes(project, &project.load_one(slug)?, size, Stamp::Optional)?;
    if let Some(message) = messages::stale(project, slug, size, &changes) {
        return usage_error(message);
    }
    warn_of_report(project, slug, size);
    Ok(())
}

/// Warns about the report in `opened`, or else about each report of a variant.
fn warn_of_opened_variant(project: &Project, request: &ParsedRequest, opened: Option<&Path>) {
    let Ok(selection) = select(project, request) else {
        return;
    };
    for selected in &selection.papers {
        let slug = selected.paper.slug;
        let folder = opened.map_or_else(
            || variant::reports(project, request).join(slug),
            Path::to_owned,
        );
        if folder.ends_with(slug)
            && let Ok(report) = Report::read(&folder)
        {
            warn_of_variant(
                project,
                request,
                selected,
                selection.root_seed,
                &folder,
                &report.cells,
            );
        }
    }
}

/// Warns if the variant with this folder and these rows is outdated. It stays readable even if its cells can no longer
/// be planned.
pub(crate) fn warn_of_variant(
    project: &Project,
    request: &ParsedRequest,
    selected: &Selected,
    root_seed: u64,
    folder: &Path,
    rows: &[CellRow],
) {
    let slug = selected.paper.slug;
    let changes =
        variant_changes(project, request, selected, root_seed, folder, rows).unwrap_or_default();
    if changes.is_empty() {
        return;
    }

    let name = request
        .name
        .as_ref()
        .map_or_else(|| "this".to_owned(), |name| format!("`{name}`"));
    // A recorded request names the cache's copies of the user's files, but the provenance has the typed command.
    let command = match Provenance::read(&variant::tables_folder(project, request).join(slug)) {
        Ok(provenance) => provenance.command,
        Err(_) => request::command(project, slug, request),
    };
    project.warn(&format!(
        "{name} is an earlier run, and may be outdated: {}; `{command}` renews it",
        messages::describe(&changes)
    ));
}

fn variant_changes(
    project: &Project,
    request: &ParsedRequest,
    selected: &Selected,
    root_seed: u64,
    folder: &Path,
    rows: &[CellRow],
) -> Result<Vec<Change>> {
    let slug = selected.paper.slug;
    let recorded = Inputs::of_variant(folder).unwrap_or_default();
    let current = Inputs {
        code: project.source_digest(slug),
        files: recorded
            .files
            .keys()
            .filter_map(|name| Some((name.clone(), with_digest(typed_paths::resolved(name))?.1)))
            .collect(),
        manifest: selected.paper.manifest.to_owned(),
        ..Inputs::default()
    };

    let [before, now] =
        [&recorded, &current].map(|inputs| Record::of_variant(project, inputs, slug, request.size));
    let mut changes = changes(&before, &now);
    changes.retain(|change| match change {
        Change::Setup(name) | Change::Measurement(name) => {
            rows.iter().any(|row| row.experiment == *name)
        }
        other => other.makes_stale(),
    });
    if changes.iter().any(|change| *change != Change::Sources) {
        return Ok(changes);
    }

    // If the cache has all cells, it shows whether other sources matter.
    let store = project.store();
    let datasets = own_data::converted(project, &store, request, |_| ())?;
    let engine = project.engine(&store, datasets)?;
    // A new run would leave out the same experiments.
    let mut selected = selected.clone();
    refusal::leave_out_refused(&mut selected, request, &engine)?;
    let work = selected.work(root_seed);
    let mut rows = rows.to_vec();
    ignore_times(folder, slug, &mut rows);
    Ok(cached_runs::of_cells(project, engine, work, &recorded, &rows)?.unwrap_or(changes))
}
