//! Locates and reads committed reports.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, PoisonError};

use anyhow::Result;
use harness_core::claims::{Evidence, Measurement};
use harness_core::manifest::Manifest;
use harness_core::seeds::ROOT_SEED;
use harness_core::{Cell, Size, grid};
use harness_report::{Context, JudgedSeeds, Origin, Report, Results, Stability, write_atomically};
use harness_scheduler::Work;

use crate::records::digest::outdated_claims;
use crate::records::manifest_copy;
use crate::records::untracked::has_untracked_pages;
use crate::workspace::layout::COMMITTED;
use crate::workspace::{LoadedPaper, Project};

/// Returns the folder of a paper's committed report. In an installed program, the user's own run takes precedence.
pub fn committed_folder(project: &Project, size: Size, slug: &str) -> PathBuf {
    let own = project.own_reports(size).join(slug);
    if own.is_dir() {
        return own;
    }
    project.reports(size).join(slug)
}

/// Returns whether a report is one that an installed program embeds. It has no digests, and no untracked pages.
pub(crate) fn is_embedded(project: &Project, size: Size, slug: &str) -> bool {
    project.is_release() && !project.own_reports(size).join(slug).is_dir()
}

/// Returns the evidence, quick measurements and stability results that the committed report of this size refers to.
pub(crate) fn context(project: &Project, paper: &LoadedPaper, size: Size) -> Result<Context> {
    let rows = measurements(project, size, paper.slug())?;
    context_of(project, &paper.manifest, &paper.evidence, size, &rows)
}

/// Like [`context`], for a report with these measurements.
pub(crate) fn context_of(
    project: &Project,
    manifest: &Manifest,
    evidence: &Arc<Evidence>,
    size: Size,
    rows: &[Measurement],
) -> Result<Context> {
    let at_quick = match size {
        Size::Paper => verdict_data(project, manifest, Size::Quick)?,
        _ => Report::default(),
    };

    // A claim's other seeds are shown only beside the cells and numbers for which they were measured.
    let current = |size, rows: &[Measurement]| -> Result<_> {
        let Some(seeds) = judged_seeds(project, manifest, size)? else {
            return Ok(None);
        };
        let outdated = outdated_claims((&seeds.cells, &seeds.digests), manifest, size, rows);
        if outdated.is_empty() {
            return Ok(Some(seeds));
        }
        Ok(seeds.without(&outdated).map(Arc::new))
    };
    let other_seeds = match current(size, rows)? {
        None if !at_quick.measurements.is_empty() => current(Size::Quick, &at_quick.measurements)?,
        seeds => seeds,
    };
    Ok(Context {
        is_changed_grid: false,
        at_quick,
        other_seeds,
        evidence: Arc::clone(evidence),
    })
}

/// Returns the claims under other root seeds that these results show. The full size falls back on quick.
pub(crate) fn other_seeds(
    project: &Project,
    results: &Results<'_>,
) -> Result<Option<Arc<JudgedSeeds>>> {
    let rows = &results.report.measurements;
    Ok(context_of(
        project,
        results.manifest,
        &results.evidence,
        results.size,
        rows,
    )?
    .other_seeds)
}

/// Returns the claims evaluated under other root seeds, if that was measured. The result is cached.
pub(crate) fn judged_seeds(
    project: &Project,
    manifest: &Manifest,
    size: Size,
) -> Result<Option<Arc<JudgedSeeds>>> {
    let key = (manifest.paper.slug.clone(), size);
    let cache = || {
        let judged = project.judged_seeds.lock();
        judged.unwrap_or_else(PoisonError::into_inner)
    };
    if let Some(judged) = cache().get(&key) {
        return Ok(judged.clone());
    }
    let table = Stability::read(&stability_table(project, size, &key.0))?;
    let judged =
        table.map(|table| Arc::new(table.judge(manifest, project.report_kind(manifest), size)));
    cache().insert(key, judged.clone());
    Ok(judged)
}

/// Returns the path of a paper's measurements under other root seeds.
pub(crate) fn stability_table(project: &Project, size: Size, slug: &str) -> PathBuf {
    let folder = project.root.join("reports/stability").join(size.name());
    folder.join(format!("{slug}.csv"))
}

/// Returns a committed report's measurements; empty if there is no report.
pub(crate) fn measurements(project: &Project, size: Size, slug: &str) -> Result<Vec<Measurement>> {
    let folder = committed_folder(project, size, slug);
    Ok(if folder.is_dir() {
        Report::read_measurements(&folder)?
    } else {
        Vec::new()
    })
}

/// Returns the manifest with which a paper's full-size report was measured, if it records a valid one.
pub(crate) fn measured_manifest(project: &Project, slug: &str) -> Option<Manifest> {
    let text = manifest_copy::read(&committed_folder(project, Size::Paper, slug))?;
    Some(manifest_copy::parse(slug, &text, &project.tables())?.requested(&[]))
}

/// Returns what a committed report's verdicts depend on; empty if there is no report.
pub(crate) fn verdict_data(project: &Project, manifest: &Manifest, size: Size) -> Result<Report> {
    let folder = committed_folder(project, size, &manifest.paper.slug);
    Ok(if folder.is_dir() {
        Report::read_for_verdicts(&folder, project.report_kind(manifest))?
    } else {
        Report::default()
    })
}

/// Returns the cells that a report should have: the grid, and the confirmations that its measurements call for.
pub(crate) fn expected_cells(
    manifest: &Manifest,
    size: Size,
    measurements: &[Measurement],
) -> Vec<Cell> {
    let mut cells = grid::cells(manifest, size);
    cells.extend(manifest.audit().confirmations(manifest, size, measurements));
    cells.sort();
    cells
}

/// Selects the cells of a paper's own report.
pub(crate) fn reported_work<'a>(
    project: &Project,
    paper: &'a LoadedPaper,
    size: Size,
) -> Result<Work<'a>> {
    let mut work = Work::whole(&paper.paper, &paper.manifest, size, ROOT_SEED);
    if paper.manifest.runs_script() {
        work.cells = expected_cells(
            &paper.manifest,
            size,
            &measurements(project, size, paper.slug())?,
        );
    }
    Ok(work)
}

/// Reads a committed report, with its tables and figures.
pub(crate) fn committed_results<'a>(
    project: &Project,
    paper: &'a LoadedPaper,
    size: Size,
) -> Result<Results<'a>> {
    let report = Report::read(&committed_folder(project, size, paper.slug()))?;
    let context = context_of(
        project,
        &paper.manifest,
        &paper.evidence,
        size,
        &report.measurements,
    )?;
    Ok(project.judge(&paper.manifest, size, report, &context))
}

/// Evaluates the measurements of a committed report, without reading its figures and other tables.
pub(crate) fn committed_claims<'a>(
    project: &Project,
    paper: &'a LoadedPaper,
    size: Size,
    context: &Context,
) -> Result<Results<'a>> {
    let folder = committed_folder(project, size, paper.slug());
    let report = Report::read_for_verdicts(&folder, project.report_kind(&paper.manifest))?;
    Ok(project.judge(&paper.manifest, size, report, context))
}

/// Returns the command, seed and links that the report of a paper's own cells shows.
pub(crate) fn committed_origin(project: &Project, folder: &Path, slug: &str, size: Size) -> Origin {
    let sizes = folder.ancestors().nth(2).unwrap_or(folder);
    let mut others = COMMITTED.into_iter().filter(|other| *other != size);
    let is_linked = |report: &Path| report.is_dir() && !has_untracked_pages(report);
    Origin {
        also: others.find(|other| is_linked(&sizes.join(other.name()).join(slug))),
        command: format!("{} run {slug} --size {}", project.call(), size.word()),
        root_seed: ROOT_SEED,
        method: methodology_link(project, folder),
    }
}

/// Returns the link from a report's folder to the methodology. Outside the project, this is the
/// repository's URL, if known.
pub(crate) fn methodology_link(project: &Project, folder: &Path) -> String {
    match folder.strip_prefix(&project.root) {
        Ok(relative) => "../".repeat(relative.components().count()) + "docs/methodology.md",
        Err(_) => project
            .config
            .release
            .map_or_else(String::new, |release| release.repository.to_owned()),
    }
}

/// Undoes the CRLF line endings with which Git may have checked out a generated text.
pub(crate) fn with_line_feeds(text: &[u8]) -> Vec<u8> {
    // The tables have megabytes, and `replace` is compiled here without optimisation.
    match memchr::memchr(b'\r', text) {
        Some(_) => String::from_utf8_lossy(text)
            .replace("\r\n", "\n")
            .into_bytes(),
        None => text.to_vec(),
    }
}

/// Writes files or, with `check`, only compares them. Returns those that differ.
pub(crate) fn write_or_check<T: AsRef<[u8]>>(
    files: impl IntoIterator<Item = (PathBuf, T)>,
    check: bool,
) -> Result<Vec<PathBuf>> {
    let mut changed = Vec::new();
    for (path, bytes) in files {
        let bytes = bytes.as_ref();
        let differs = if check {
            !fs::read(&path).is_ok_and(|present| {
                present == bytes || with_line_feeds(&present) == with_line_feeds(bytes)
            })
        } else {
            write_atomically(&path, bytes)?
        };
        if differs {
            changed.push(path);
        }
    }
    Ok(changed)
}
