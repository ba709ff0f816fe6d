//! Renders pages and figures from the committed CSV files.

use std::path::PathBuf;

use anyhow::Result;
use harness_core::Size;
use harness_scheduler::par_map;

use crate::error::usage_error;
use crate::optional::report_kind;
use crate::publish::committed::{
    committed_folder, committed_origin, committed_results, other_seeds, write_committed,
    write_or_check,
};
use crate::publish::full_size::with_full_size;
use crate::publish::overview::overview;
use crate::publish::performance::performance_page;
use crate::publish::{on_request, stability};
use crate::workspace::layout::COMMITTED;
use crate::workspace::{LoadedPaper, Project};

impl Project {
    /// Renders the committed reports of some papers, or of all, from their CSV files. Returns the files that
    /// changed, relative to the root. With `check`, nothing is written.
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
    let slug = paper.slug();
    let folder = &committed_folder(project, size, slug);
    let paper = with_full_size(project, paper, size);
    let mut results = committed_results(project, &paper, size)?;

    if !check {
        let synced = write_committed(project, &mut results, folder, folder)?;
        let names = synced.written.into_iter().chain(synced.removed);
        return Ok(names.map(|name| folder.join(name)).collect());
    }

    let mut files = results.report.files();
    let origin = committed_origin(project, folder, slug, size);
    let seeds = other_seeds(project, &results)?;
    results.source_files = project.source_files(&paper.manifest);
    files.extend(results.render(report_kind(&paper.manifest), &origin, seeds.as_deref())?);
    let files = files.iter().map(|(name, bytes)| (folder.join(name), bytes));
    write_or_check(files, check)
}
