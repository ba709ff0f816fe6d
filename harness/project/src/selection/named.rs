//! Finds the run that a variant's name refers to in this folder.
//!
//! Folders that share a store may each use the same name. The report in this folder decides: its cells
//! identify the record, and its digests identify the tables, even after an upgrade or a move.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::Path;

use anyhow::Result;
use harness_core::{Cell, Size};
use harness_report::{CellRow, Report, is_same_file};

use crate::error::usage_error;
use crate::records::latest;
use crate::request::ParsedRequest;
use crate::selection::{Selected, select};
use crate::variant::{VariantRecord, folders, recorded, reports};
use crate::workspace::Project;

/// Returns the record of this folder's variant `NAME` or `NAME/PAPER`, preferring this size. Returns
/// `None` for a paper's slug or an unknown name.
pub(crate) fn find(project: &Project, target: &str, size: Size) -> Result<Option<VariantRecord>> {
    let (name, slug) = target.split_once('/').unwrap_or((target, ""));
    if project.has_paper(name) {
        let names_a_run = project.has_paper(slug)
            && project
                .load_whole(name)?
                .manifest
                .experiment(slug)
                .is_none();
        if !names_a_run {
            return Ok(None);
        }
    }

    let mut named = recorded(&project.store())?;
    named.retain(|record| record.request.name.as_deref() == Some(name));
    // Separate runs of several papers may share a name.
    if project.has_paper(slug) && named.iter().any(|record| record.may_have_run(slug)) {
        named.retain(|record| record.may_have_run(slug));
    }

    let has_no_reports = folders(project.scratch_parent(), name).is_empty();
    let (local, foreign): (Vec<VariantRecord>, Vec<VariantRecord>) =
        named.into_iter().partition(|record| {
            // Earlier releases did not record the owner, and a run with `--out` has no report here.
            record.is_owned_by(project)
                || has_report(project, &record.request)
                || (record.owner.is_none() && has_no_reports)
        });
    if local.is_empty()
        && let Some(owner) = foreign.into_iter().find_map(|record| record.owner)
    {
        return usage_error(format!(
            "this folder has no variant `{name}`; there is one in {owner}"
        ));
    }
    Ok(choose_record(project, local, size))
}

fn has_report(project: &Project, request: &ParsedRequest) -> bool {
    let folder = reports(project, request);
    folder.is_dir()
        && (request.papers.is_empty()
            || request.papers.iter().any(|slug| folder.join(slug).is_dir()))
}

/// Chooses among the records of one name: the one whose cells the report has, or else the latest.
fn choose_record(
    project: &Project,
    mut records: Vec<VariantRecord>,
    size: Size,
) -> Option<VariantRecord> {
    records.sort_by_cached_key(|record| {
        let written = record.path.metadata().and_then(|file| file.modified()).ok();
        Reverse((
            record.request.size == size,
            record.is_owned_by(project),
            written,
        ))
    });
    let latest = records.first()?;
    if records.len() == 1 || latest.has_out {
        return Some(records.swap_remove(0));
    }

    let reported = records.iter().position(|VariantRecord { request, .. }| {
        request.size == latest.request.size
            && request.papers == latest.request.papers
            && has_cells_of_report(project, request)
    });
    Some(records.swap_remove(reported.unwrap_or(0)))
}

/// Returns the record of the variant, named or not, whose report is in a folder.
pub(crate) fn of_report(project: &Project, folder: &Path) -> Option<VariantRecord> {
    let parent = folder.parent()?;
    let is_parent =
        |record: &VariantRecord| is_same_file(&reports(project, &record.request), parent);
    let record = recorded(&project.store()).ok()?.into_iter().find(is_parent);

    let Some(name) = latest::name_of(project, folder) else {
        return record;
    };
    let size = record.map_or(Size::Quick, |record| record.request.size);
    let target = format!("{name}/{}", folder.file_name()?.display());
    find(project, &target, size).ok()?
}

/// Returns whether a request selects the cells that the reports of its name list.
fn has_cells_of_report(project: &Project, request: &ParsedRequest) -> bool {
    select(project, request).is_ok_and(|selection| {
        selection.papers.iter().all(|selected| {
            let report = Report::read(&reports(project, request).join(selected.paper.slug));
            report.is_ok_and(|report| has_reported_cells(request, selected, &report.cells))
        })
    })
}

/// Returns whether a paper's selected cells are those of a report's rows.
pub(crate) fn has_reported_cells(
    request: &ParsedRequest,
    selected: &Selected,
    rows: &[CellRow],
) -> bool {
    let slug = selected.paper.slug;
    let listed: BTreeSet<Cell> = rows.iter().map(|row| row.cell(slug)).collect();
    // A sequential run selects only its first look, and a study only its grid.
    let may_list_more = request.until_decided || selected.manifest.has_external_runs();
    (may_list_more || listed.len() == selected.cells.len())
        && selected.cells.iter().all(|cell| listed.contains(cell))
}
