//! Builds the static website from the committed pages and reports.

mod stamp;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;
use harness_core::Size;
use harness_report::{numbers, passages_quote_tables};
use harness_scheduler::par_map;
use harness_site::{Paper, Pictures};

use self::stamp::{Inputs, SHARED, section, source};
use crate::error::usage_error;
use crate::publish::overview::{documents, entry};
use crate::publish::performance;
use crate::publish::render::redraw_all;
use crate::records::committed::committed_folder;
use crate::records::latest;
use crate::variant;
use crate::workspace::layout::COMMITTED;
use crate::workspace::writable::unwritable;
use crate::workspace::{LoadedPaper, Project, experiment};

/// The reports whose figures a build draws. Git does not hold the pages of every quick report, but a full-size
/// figure can be shown beside the quick one.
#[derive(Clone, Copy)]
enum Drawn {
    EveryReport,
    ReportsWithPages,
    None,
}

impl Project {
    /// Builds the website in a folder and returns the number of files.
    pub fn build_site(&self, folder: &Path) -> Result<usize> {
        listed(folder)?;
        redraw_all(self)?;
        build(self, folder, &[], &BTreeSet::new(), Drawn::EveryReport)
    }

    /// Returns the absolute path of the page of a paper's latest run or of a variant, or of the start page. A project
    /// with one paper starts at that paper. Builds the outdated parts of the website first.
    pub fn site_page(&self, name: Option<&str>) -> Result<PathBuf> {
        redraw_all(self)?;
        let page = match (latest::page(self, name), name) {
            (Some((folder, file)), _) => match folder_in_site(self, &folder) {
                Some(folder) => format!("{folder}/{file}"),
                // A report under `--out` is no part of the website.
                None => return Ok(folder.join(file)),
            },
            (None, None) => "README.md".to_owned(),
            (None, Some(name)) => match variant_page(self.scratch_parent(), name) {
                Some(page) if !self.has_paper(name) => page,
                _ => paper_page(self, name)?,
            },
        };

        let mut folder = self.site_folder();
        if unwritable(&folder).is_some() {
            // A read-only project can still be viewed.
            folder = std::env::temp_dir().join(format!("site-{}", std::process::id()));
        }
        let html = Path::new(&page.replace("README.md", "index.md")).with_extension("html");

        // Taken before the build, so that a report that changes meanwhile causes another one.
        let inputs = Inputs::read(self);
        let mut changed = inputs.changed(self, &folder);
        if !folder.join(&html).is_file() {
            changed.insert(section(&page));
        }
        if !changed.is_empty() {
            self.notice("building the website");
            update(self, &folder, &page, changed)?;
            inputs.stamp(self, &folder);
        }
        Ok(std::path::absolute(folder.join(html))?)
    }
}

/// Builds the changed sections again, and `page` even if nothing links to it.
fn update(
    project: &Project,
    folder: &Path,
    page: &str,
    mut changed: BTreeSet<String>,
) -> Result<usize> {
    // The start page shows every paper's answer, but no variant.
    if changed.iter().any(|name| !name.starts_with("scratch/")) {
        changed.insert(SHARED.to_owned());
    }

    let names = listed(folder)?.into_iter();
    let (stale, kept): (BTreeSet<String>, _) =
        names.partition(|name| changed.contains(&section(name)));
    // A kept page may hold the only link to a stale file.
    let sources = stale.iter().map(|name| source(name));
    let also: Vec<String> = sources.chain([page.to_owned()]).collect();
    build(project, folder, &also, &kept, Drawn::ReportsWithPages)
}

/// Returns the files of the site in a folder.
fn listed(folder: &Path) -> Result<Vec<String>> {
    match harness_site::listed(folder) {
        Ok(files) => Ok(files.into_iter().map(|(name, _)| name).collect()),
        Err(error) => usage_error(format!("--out: {error}")),
    }
}

/// Builds the site and the sources in `also`, except for the `kept` files. Returns the number of files built.
fn build(
    project: &Project,
    folder: &Path,
    also: &[String],
    kept: &BTreeSet<String>,
    drawn: Drawn,
) -> Result<usize> {
    // A project that has only run variants has no front page yet.
    if !project.is_release() && !project.root.join("README.md").exists() {
        documents(project)?;
    }

    let papers = if kept.contains("index.html") {
        Vec::new()
    } else {
        project.load(&[])?
    };
    let installed = project.installed.as_ref();
    let merged = installed
        .map(|installed| installed.merged_tree(project.observer()))
        .transpose()?;
    let root = merged.as_ref().map_or(&project.root, |(_, root)| root);

    let shared_pages = ["README.md", harness_site::FIGURES_PAGE];
    let shared = shared_pages.map(|page| fs::read_to_string(root.join(page)).unwrap_or_default());
    let shared = shared.concat();
    let kept_sections: BTreeSet<String> = kept.iter().map(|name| section(name)).collect();
    let loaded = par_map(&papers, |paper| {
        let slug = paper.slug();
        let is_built =
            !kept_sections.contains(slug) || shared.contains(&format!("/{slug}/figures/"));
        // A race is loaded for the list of claims.
        let is_drawn = is_built && !paper.manifest.has_leaderboard();
        let drawn = if is_drawn { drawn } else { Drawn::None };
        load(project, root, paper, drawn)
    });

    let mut summaries = Vec::new();
    let mut pictures = Pictures::new();
    for paper in loaded {
        let (summary, own_pictures) = paper?;
        summaries.push(summary);
        pictures.extend(own_pictures);
    }
    if !kept.contains("index.html") {
        pictures.extend(performance::pictures(project)?);
    }

    let also = also.iter().map(String::as_str);
    let also: Vec<&str> = also.filter(|path| root.join(path).is_file()).collect();
    let is_kept = |name: &str| kept.contains(name);
    harness_site::build(root, folder, &summaries, &pictures, &also, &is_kept)
}

/// Reads a paper's reports, and returns only what the site needs of them: its summary, and the data of its
/// figures by their path in the repository.
fn load<'a>(
    project: &Project,
    root: &Path,
    paper: &'a LoadedPaper,
    drawn: Drawn,
) -> Result<(Paper<'a>, Pictures)> {
    let report = |size: Size| format!("reports/{size}/{}", paper.slug());
    let is_drawn = |size| match drawn {
        Drawn::EveryReport => true,
        Drawn::ReportsWithPages => root.join(report(size)).join("README.md").is_file(),
        Drawn::None => false,
    };
    let needs_tables = passages_quote_tables(&paper.manifest);
    let entry = entry(project, paper, &|size| needs_tables || is_drawn(size))?;

    let mut pictures = Pictures::new();
    for (&size, results) in entry.results.iter().filter(|(size, _)| is_drawn(**size)) {
        let with_path = |(name, numbers)| (format!("{}/{name}", report(size)), numbers);
        let numbers = numbers(results, project.report_kind(&paper.manifest))?;
        pictures.extend(numbers.into_iter().map(with_path));
    }
    Ok((Paper::new(root, &entry), pictures))
}

/// Returns the relative path of a report's absolute folder, if that is under `reports` or `scratch`.
fn folder_in_site(project: &Project, folder: &Path) -> Option<String> {
    let below = |parent: PathBuf| {
        folder
            .strip_prefix(std::path::absolute(parent).ok()?)
            .ok()?
            .to_str()
    };
    Size::ALL.into_iter().find_map(|size| {
        let scratch = below(project.scratch(size)).map(|path| ("scratch", path));
        let (top, path) =
            scratch.or_else(|| Some(("reports", below(project.own_reports(size))?)))?;
        Some(format!("{top}/{size}/{path}"))
    })
}

/// Returns the page of `PAPER` or `PAPER/EXPERIMENT` at the largest size that has a report.
fn paper_page(project: &Project, target: &str) -> Result<String> {
    let (slug, page) = match target.split_once('/') {
        Some((slug, name)) => {
            experiment(&project.load_whole(slug)?.manifest, name)?;
            (slug, format!("experiments/{name}.md"))
        }
        None => (project.load_one(target)?.paper.slug, "README.md".to_owned()),
    };
    let sizes = || COMMITTED.into_iter().rev();
    // The user's own runs take precedence over the release's.
    let mut own =
        sizes().filter(|size| project.own_reports(*size).join(slug).join(&page).is_file());
    let mut all =
        sizes().filter(|size| committed_folder(project, *size, slug).join(&page).is_file());
    match own.next().or_else(|| all.next()) {
        Some(size) => Ok(format!("reports/{size}/{slug}/{page}")),
        None => usage_error(format!(
            "there is no report yet; `{} run {target}` writes one",
            project.call()
        )),
    }
}

/// Returns a variant's most recently written page, relative to `root`.
fn variant_page(root: &Path, name: &str) -> Option<String> {
    let folders = variant::folders(root, name).into_iter();
    let papers = folders.flat_map(|folder| fs::read_dir(folder).into_iter().flatten().flatten());
    let pages = papers.map(|paper| paper.path().join("README.md"));
    let written = |page: &PathBuf| page.metadata().and_then(|file| file.modified()).ok();
    let last = pages.filter(|page| page.is_file()).max_by_key(written)?;
    Some(last.strip_prefix(root).ok()?.to_str()?.to_owned())
}
