//! Renders pages and figures from the committed CSV files.

use std::path::{Path, PathBuf};

use anyhow::Result;
use harness_core::Size;
use harness_report::{Files, Results};
use harness_scheduler::par_map;

use crate::error::usage_error;
use crate::publish::digests::{self, alterations, stored_files, with_digests};
use crate::publish::full_size::quote_full_size;
use crate::publish::overview::overview;
use crate::publish::performance::performance_page;
use crate::publish::{on_request, stability};
use crate::records::committed::{
    committed_folder, committed_origin, committed_results, other_seeds, write_or_check,
};
use crate::records::evidence::{failures, retired};
use crate::records::untracked::{has_untracked_pages, is_page};
use crate::workspace::layout::COMMITTED;
use crate::workspace::{LoadedPaper, Project};

impl Project {
    /// Renders the committed reports of some papers, or of all, from their CSV files. Returns the files that
    /// changed, relative to the root. With `check`, no tracked file is written.
    pub fn render(
        &self,
        slugs: &[String],
        size: Option<Size>,
        check: bool,
    ) -> Result<Vec<PathBuf>> {
        let _files = self.enter_file_scope();
        let sizes = match size {
            None => COMMITTED.to_vec(),
            Some(size) if COMMITTED.contains(&size) => vec![size],
            Some(size) => {
                return usage_error(format!(
                    "--size {size}: only quick and full reports are committed"
                ));
            }
        };
        self.require_own("report")?;

        if !check {
            for paper in &self.load(slugs)? {
                for size in &sizes {
                    on_request::take_out(self, paper, *size)?;
                }
            }
        }

        let mut changed = Vec::new();
        for files in par_map(self.load(slugs)?, |paper| {
            render_paper(self, &paper, &sizes, check)
        }) {
            changed.extend(files?);
        }
        changed.extend(overview(self, check)?);
        // These pages list every paper too.
        if !self.has_uncompiled_report() {
            changed.extend(performance_page(self, check)?);
            changed.extend(stability::pages(self, check)?);
        }

        let relative = |path: &PathBuf| path.strip_prefix(&self.root).unwrap_or(path).to_owned();
        Ok(changed.iter().map(relative).collect())
    }
}

/// Renders the reports of some papers, or of all, and the overview.
pub(crate) fn render_again(project: &Project, slugs: &[String]) -> Result<()> {
    let check_only = false;
    for paper in project.load(slugs)? {
        render_paper(project, &paper, &COMMITTED, check_only)?;
    }
    overview(project, check_only).map(drop)
}

/// Renders a paper's existing reports of these sizes, and returns the files that differ.
fn render_paper(
    project: &Project,
    paper: &LoadedPaper,
    sizes: &[Size],
    check: bool,
) -> Result<Vec<PathBuf>> {
    let mut changed = Vec::new();
    for &size in sizes {
        if committed_folder(project, size, paper.slug()).is_dir() {
            changed.extend(render_report(project, paper, size, check)?);
        }
    }
    Ok(changed)
}

/// Renders one committed report and returns the files that differ.
pub(crate) fn render_report(
    project: &Project,
    paper: &LoadedPaper,
    size: Size,
    check: bool,
) -> Result<Vec<PathBuf>> {
    let folder = &committed_folder(project, size, paper.slug());
    let (results, mut files) = rendered_report(project, paper, size)?;
    if !check {
        retired::record(project, paper.slug(), &paper.evidence)?;
        failures::record_judged_again(project, paper, &results)?;
        let synced = digests::write(&results.report, &files, folder)?;
        let names = synced.written.into_iter().chain(synced.removed);
        return Ok(names.map(|name| folder.join(name)).collect());
    }

    if has_untracked_pages(folder) {
        redraw(project, paper.slug())?;
        // Their digests are compared instead.
        files.retain(|name, _| !is_page(name));
    }
    let files = files.iter().map(|(name, bytes)| (folder.join(name), bytes));
    write_or_check(files, check)
}

/// Returns the results of a committed report, and all files that this version writes for it.
fn rendered_report<'a>(
    project: &Project,
    paper: &'a LoadedPaper,
    size: Size,
) -> Result<(Results<'a>, Files)> {
    let folder = committed_folder(project, size, paper.slug());
    let mut results = committed_results(project, paper, size)?;
    quote_full_size(project, &paper.manifest, &mut results.evidence, size);
    let files = committed_files(project, &mut results, &folder)?;
    Ok((results, files))
}

/// Returns all files of the report of a paper's own cells, with the links that it has in `folder`.
pub(crate) fn committed_files(
    project: &Project,
    results: &mut Results<'_>,
    folder: &Path,
) -> Result<Files> {
    let slug = &results.manifest.paper.slug;
    let origin = committed_origin(project, folder, slug, results.size);
    let seeds = other_seeds(project, results)?;
    results.source_files = project.source_files(results.manifest);
    let rendered = results.render(
        project.report_kind(results.manifest),
        &origin,
        seeds.as_deref(),
    )?;
    with_digests(&results.report, rendered)
}

/// Brings the untracked pages of all papers up to date.
pub(crate) fn redraw_all(project: &Project) -> Result<()> {
    let mut papers = project.papers().iter();
    papers.try_for_each(|paper| redraw(project, paper.slug))
}

/// Renders a paper's untracked pages from its tracked data, if they exist and belong to other data.
pub(crate) fn redraw(project: &Project, slug: &str) -> Result<()> {
    let folder = &committed_folder(project, Size::Quick, slug);
    let is_drawn = has_untracked_pages(folder) && folder.join("README.md").is_file();
    if !is_drawn || alterations(folder, |name| is_page(name))?.is_empty() {
        return Ok(());
    }

    let paper = project.load_one(slug)?;
    let (results, mut files) = rendered_report(project, &paper, Size::Quick)?;
    // The tracked files stay as they are, so that the checks still find their faults.
    files.retain(|name, _| is_page(name));
    files.extend(stored_files(folder, |name| !is_page(name))?);
    results.report.write_with(folder, &files)?;
    Ok(())
}
