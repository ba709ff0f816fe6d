//! Builds the static website from the committed pages and reports.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;
use harness_engine::par_map;
use harness_report::{IndexEntry, numbers};
use harness_site::Pictures;

use crate::committed::{committed_folder, committed_results};
use crate::error::usage_error;
use crate::layout::COMMITTED;
use crate::overview::entries;
use crate::project::Project;
use crate::variant;
use crate::writable::unwritable;

impl Project {
    /// Builds the website in a folder and returns the number of files.
    pub fn build_site(&self, folder: &Path) -> Result<usize> {
        make(self, folder, None)
    }

    /// Builds the website and returns the absolute path of the page of a paper or a variant, or of
    /// the start page.
    pub fn site_page(&self, name: Option<&str>) -> Result<PathBuf> {
        let page = match name {
            None => "README.md".to_owned(),
            Some(name) => match variant_page(self.above_scratch(), name) {
                Some(page) if !self.has_paper(name) => page,
                _ => paper_page(self, name)?,
            },
        };
        let mut folder = self.site_folder();
        if unwritable(&folder).is_some() {
            // A read-only project can still be viewed.
            folder = std::env::temp_dir().join(format!("site-{}", std::process::id()));
        }
        make(self, &folder, Some(&page))?;
        Ok(std::path::absolute(
            folder.join(page.replace("README.md", "index.html")),
        )?)
    }
}

/// Writes the site into a folder, with a page to which no other need lead; gives back how many files it
/// has.
fn make(project: &Project, folder: &Path, also: Option<&str>) -> Result<usize> {
    if let Err(error) = harness_site::listed(folder) {
        return usage_error(format!("--out: {error}"));
    }
    let papers = project.load(&[])?;
    let entries = entries(project, &papers)?;
    let mut pictures = Pictures::new();
    for paper in par_map(&entries, |entry| pictures_of(project, entry)) {
        pictures.extend(paper?);
    }
    let installed = project.installed.as_ref();
    let joined = installed
        .map(|installed| installed.joined(project.observer()))
        .transpose()?;
    let root = joined.as_ref().map_or(&project.root, |(_, root)| root);
    let files = harness_site::render(root, &entries, &pictures, also)?;
    harness_site::write(folder, &files)?;
    Ok(files.len())
}

/// The numbers behind the pictures of a paper's reports, by their path in the repository.
fn pictures_of(project: &Project, entry: &IndexEntry<'_>) -> Result<Pictures> {
    let slug = &entry.manifest.paper.slug;
    let mut pictures = Pictures::new();
    for size in entry.results.keys() {
        let numbers = numbers(&committed_results(project, entry.manifest, *size)?)?;
        let place = |(name, numbers)| (format!("reports/{size}/{slug}/{name}"), numbers);
        pictures.extend(numbers.into_iter().map(place));
    }
    Ok(pictures)
}

/// A paper's page at the largest size of which there is a report.
fn paper_page(project: &Project, slug: &str) -> Result<String> {
    project.load_one(slug)?;
    let sizes = || COMMITTED.into_iter().rev();
    // What the reader has run comes before what the release holds.
    let mut own = sizes().filter(|size| project.own_reports(*size).join(slug).is_dir());
    let mut all = sizes().filter(|size| committed_folder(project, *size, slug).is_dir());
    match own.next().or_else(|| all.next()) {
        Some(size) => Ok(format!("reports/{size}/{slug}/README.md")),
        None => usage_error(format!(
            "there is no report yet; `{} run {slug}` writes one",
            project.call()
        )),
    }
}

/// The page that was written last of those of a variant, from the project's folder on.
fn variant_page(root: &Path, name: &str) -> Option<String> {
    let folders = variant::folders(root, name).into_iter();
    let papers = folders.flat_map(|folder| fs::read_dir(folder).into_iter().flatten().flatten());
    let pages = papers.map(|paper| paper.path().join("README.md"));
    let written = |page: &PathBuf| page.metadata().and_then(|file| file.modified()).ok();
    let last = pages.filter(|page| page.is_file()).max_by_key(written)?;
    Some(last.strip_prefix(root).ok()?.to_str()?.to_owned())
}
