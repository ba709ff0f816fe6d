//! Finds the run that a variant's name refers to in this folder.
//!
//! Folders that share a store may each use the same name. The report in this folder decides: its cells
//! identify the record, and its digests identify the tables, even after an upgrade or a move.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;
use harness_core::{Cell, RunTable, Size};
use harness_report::{CellRow, Provenance, Report, is_same_file, read_runs};

use super::record::{PREFIX, VariantRecord, command, folder_name, folders, recorded};
use crate::error::usage_error;
use crate::optional::own_data;
use crate::publish::latest;
use crate::run::execution::stored_in;
use crate::run::request::RunRequest;
use crate::run::request::selection::{Selected, select};
use crate::workspace::Project;

/// Separates a variant's name from the digest of its owner. No name contains it.
const SEPARATOR: char = '@';

/// Returns the folder in the store for the Parquet tables of a run's papers.
pub(crate) fn tables_folder(project: &Project, request: &RunRequest) -> PathBuf {
    let tables = project.store().join("tables").join(request.size.name());
    match folder_name(request) {
        None => tables,
        Some(name) if project.has_own_store() => tables.join(name),
        Some(name) => {
            let digest = blake3::hash(project.owner().as_bytes()).to_hex();
            tables.join(format!("{name}{SEPARATOR}{}", &digest[..12]))
        }
    }
}

/// Returns the record of this folder's variant `NAME` or `NAME/PAPER`, preferring this size. Returns
/// `None` for a paper's slug or an unknown name.
pub(crate) fn find(project: &Project, target: &str, size: Size) -> Result<Option<VariantRecord>> {
    let (name, slug) = target.split_once('/').unwrap_or((target, ""));
    if project.has_paper(name) {
        let names_a_run =
            project.has_paper(slug) && project.parsed_one(name)?.whole.experiment(slug).is_none();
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

fn has_report(project: &Project, request: &RunRequest) -> bool {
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
    find(
        project,
        &format!("{name}/{}", folder.file_name()?.display()),
        size,
    )
    .ok()?
}

/// Returns the results of one paper of a run, without running anything. If the run was sequential,
/// `selected` is advanced to its last look.
pub(crate) fn results(
    project: &Project,
    record: Option<&VariantRecord>,
    request: &RunRequest,
    selected: &mut Selected,
    root_seed: u64,
) -> Result<RunTable> {
    let slug = selected.paper.slug;
    let rows = match record {
        Some(record) if !record.has_out => report_cells(project, request, slug),
        _ => None,
    };

    // The tables outlast an edit, which changes the keys of the cached cells.
    if let Some(rows) = &rows
        && let Some(table) = from_tables(project, request, slug, rows)
    {
        let mut has_next = request.until_decided;
        while has_next {
            let look = selected.cells.iter().filter_map(|cell| table.get(cell));
            let look = RunTable::new(look.cloned().collect());
            has_next = look.runs().len() < table.runs().len() && selected.next_look(request, &look);
        }
        return Ok(table);
    }

    let table = from_store(project, request, selected, root_seed)?;
    let is_foreign = record.is_some_and(|record| !record.is_owned_by(project));
    if rows.is_some_and(|rows| !table.runs().iter().map(CellRow::of).eq(rows)) {
        let report = reports(project, request).join(slug);
        let problem = format!("the results of {} are no longer cached", report.display());
        if is_foreign {
            return usage_error(format!(
                "{problem}; run the command that its README.md shows"
            ));
        }
        project.warn(&format!(
            "{problem}; an export has the current results, which differ from that earlier report"
        ));
    }
    Ok(table)
}

/// Returns the parent of a variant's reports in this folder.
pub(crate) fn reports(project: &Project, request: &RunRequest) -> PathBuf {
    let name = folder_name(request).unwrap_or_default();
    project.scratch(request.size).join(name)
}

fn report_cells(project: &Project, request: &RunRequest, slug: &str) -> Option<Vec<CellRow>> {
    let report = Report::read(&reports(project, request).join(slug));
    report.ok().map(|report| report.cells)
}

/// Returns whether a request selects the cells that the reports of its name list.
fn has_cells_of_report(project: &Project, request: &RunRequest) -> bool {
    let Ok(selection) = select(project, request) else {
        return false;
    };

    selection.papers.iter().all(|selected| {
        let slug = selected.paper.slug;
        let rows = report_cells(project, request, slug).unwrap_or_default();
        let listed: BTreeSet<Cell> = rows.iter().map(|row| row.cell(slug)).collect();
        // A sequential run selects only its first look, and a study only its grid.
        let may_list_more =
            request.until_decided || project.model_of(&selected.manifest).study().is_some();
        (may_list_more || listed.len() == selected.cells.len())
            && selected.cells.iter().all(|cell| listed.contains(cell))
    })
}

/// Reads the tables of this name that hold the reported results, whichever folder wrote them.
fn from_tables(
    project: &Project,
    request: &RunRequest,
    slug: &str,
    rows: &[CellRow],
) -> Option<RunTable> {
    let own = tables_folder(project, request);
    let name = format!("{PREFIX}{}", request.name.as_ref()?);
    let entries = fs::read_dir(own.parent()?).ok()?.flatten();
    let others = entries.filter(|entry| {
        let folder = entry.file_name();
        folder.to_string_lossy().split(SEPARATOR).next() == Some(&name)
    });
    let others = others.map(|entry| entry.path()).filter(|path| *path != own);
    let mut folders = std::iter::once(own.clone()).chain(others);

    folders.find_map(|folder| {
        let table = read_runs(&folder.join(slug), slug, rows)?;
        let provenance = Provenance::read(&folder.join(slug));
        if provenance.is_ok_and(|stored| stored.source_digest != project.source_digest(slug)) {
            project.notice(&format!(
                "these results come from an earlier version of {slug}; claims are judged as defined today, and an export cites today's version"
            ));
        }
        Some(table)
    })
}

/// Reads a run's results from the cache.
fn from_store(
    project: &Project,
    request: &RunRequest,
    selected: &mut Selected,
    root_seed: u64,
) -> Result<RunTable> {
    let store = project.store();
    let mut engine = project.engine(&store, own_data::datasets(project, &store, request)?)?;
    let command = command(project, selected.paper.slug, request);

    // A sequential run is replayed, because only its results say how many looks it took.
    loop {
        let table = stored_in(project, &mut engine, &selected.work(root_seed), &command)?;
        let has_more = if request.until_decided {
            selected.next_look(request, &table)
        } else {
            selected.add_confirmations(project, request, &table) > 0
                && selected.cells.len() > table.runs().len()
        };
        if !has_more {
            return Ok(table);
        }
    }
}
