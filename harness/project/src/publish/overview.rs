//! The pages that cover all papers: the report index and the generated parts of the documents.

use std::collections::BTreeMap;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use harness_core::Size;
use harness_core::manifest::{Quantity, Sentence};
use harness_report::{
    BeforeReading, IndexEntry, OtherReports, Overview, PaperList, ParquetTable, Provenance, Report,
    SeedsByPaper, is_free_for_page, parquet_as_csv, read_if_present, splice, write_atomically,
};
use harness_scheduler::par_map;

use crate::records::committed::{committed_folder, context_of, other_seeds, write_or_check};
use crate::workspace::layout::COMMITTED;
use crate::workspace::{LoadedPaper, Project};

/// Writes those pages or, with `check`, only compares them. Returns the files that differ.
pub(crate) fn overview(project: &Project, check: bool) -> Result<Vec<PathBuf>> {
    if project.has_uncompiled_report() {
        let program = project.call();
        if check {
            project.notice(&format!(
                "the index of all papers was not checked; `{program} report --check` includes it"
            ));
        } else {
            project.warn(&format!(
                "the index of all papers was not updated; `{program} report` includes it"
            ));
        }
        return Ok(Vec::new());
    }
    if !check {
        documents(project)?;
    }

    let papers = project.load(&[])?;
    let entries = entries(project, &papers)?;
    let mut seeds = SeedsByPaper::new();
    for entry in &entries {
        if let Some(largest) = entry.results.values().next_back()
            && let Some(judged) = other_seeds(project, largest)?
        {
            seeds.insert(entry.manifest.paper.slug.clone(), judged);
        }
    }
    let list = PaperList::new(&entries, &seeds).compared_with(before_reading(project)?);

    let [index, claims_page] = list.pages(&other_reports(project, &papers)?)?;
    let mut files = vec![
        (project.root.join("reports/README.md"), index),
        (project.root.join("reports/claims.md"), claims_page),
    ];
    let figures = project.root.join("reports/figures.md");
    if list.has_figures() || figures.exists() {
        files.push((figures, list.figures()?));
    }
    files.retain(|(path, _)| is_free_for_page(path));

    let parts: [(&str, &str, &dyn Fn() -> _); 3] = [
        ("README.md", "papers", &|| list.overview(Overview::Papers)),
        ("papers/README.md", "papers", &|| list.folders()),
        ("docs/artifact.md", "claims", &|| {
            list.overview(Overview::Claims)
        }),
    ];
    let mut spliced = Vec::new();
    for (page, name, render) in parts {
        let path = project.root.join(page);
        let text = read_page(&path)?;
        // A page without the marker is left alone.
        if !text.contains(&format!("<!-- begin {name} (")) {
            continue;
        }
        // The README counts papers that only another page lists, so all are skipped.
        if let Some(folder) = missing_report(&text, name, &entries) {
            project.notice(&format!(
                "the lists of papers outside reports/ were skipped, because {page} links to {folder}, which is \
                 missing; restore that report, or delete the lines of {page} that name missing ones"
            ));
            spliced.clear();
            break;
        }

        let mut part = render()?;
        if page.starts_with("docs/") {
            part = part.replace("](reports/", "](../reports/");
        }
        let mut text = splice(&text, name, &part)?;
        if text.contains("<!-- begin counts (") {
            text = splice(&text, "counts", &list.limits()?)?;
        }
        spliced.push((path, text));
    }
    files.extend(spliced);

    let mut changed = write_or_check(files, check)?;
    changed.extend(claims_table(project, &list, check)?);
    Ok(changed)
}

/// Writes or compares `reports/claims.parquet`, in a project that has this table. Returns it if it differs.
fn claims_table(project: &Project, list: &PaperList<'_>, check: bool) -> Result<Option<PathBuf>> {
    let path = project.root.join("reports/claims.parquet");
    let present = match fs::read(&path) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(error).with_context(|| path.display().to_string()),
    };

    let bytes = list.claims_table()?;
    if present == bytes {
        return Ok(None);
    }
    // An empty file asks for the table. Any other table of this name is the user's.
    let is_ours = present.is_empty()
        || ParquetTable::open(&present).is_ok_and(|table| {
            let names = table.names();
            names.iter().take(3).eq(["paper", "size", "claim"])
        });
    // Another version of polars may encode the same contents in other bytes.
    let has_same_contents =
        || parquet_as_csv(&present).is_ok_and(|contents| parquet_as_csv(&bytes) == Ok(contents));
    if !is_ours || has_same_contents() {
        return Ok(None);
    }
    if !check {
        write_atomically(&path, &bytes)?;
    }
    Ok(Some(path))
}

/// Returns the plug-ins' links, whether speed was recorded, and the project's own limits.
fn other_reports(project: &Project, papers: &[LoadedPaper]) -> Result<OtherReports> {
    let reports = project.root.join("reports");
    let plugins = project.plugins().iter();
    let links = plugins.filter_map(|plugin| plugin.index_links(project, papers));
    Ok(OtherReports {
        links: links.collect(),
        has_performance: reports.join("performance/README.md").is_file(),
        limits: read_page(&project.root.join("papers/LIMITS.md"))?,
    })
}

/// Reads the results that papers had before we read their texts, if the project has recorded any.
fn before_reading(project: &Project) -> Result<BeforeReading> {
    let path = project.root.join("reports/stability/before-reading.csv");
    Ok(match read_if_present(&path)? {
        Some(bytes) => BeforeReading::parse(&path, &bytes)?,
        None => BeforeReading::default(),
    })
}

/// Returns the text of a page; empty if it does not exist.
fn read_page(path: &Path) -> Result<String> {
    match fs::read_to_string(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(String::new()),
        text => text.with_context(|| path.display().to_string()),
    }
}

/// Returns a missing report to which the generated part of a page links, and without which the page would lose a
/// paper or its full-size results.
fn missing_report(text: &str, name: &str, entries: &[IndexEntry<'_>]) -> Option<String> {
    let (_, rest) = text.split_once(&format!("<!-- begin {name} ("))?;
    let (part, _) = rest.split_once(&format!("<!-- end {name} -->"))?;
    entries.iter().find_map(|entry| {
        let largest = entry.results.keys().next_back();
        let larger = COMMITTED.into_iter().filter(|size| Some(size) > largest);
        let mut folders =
            larger.map(|size| format!("reports/{size}/{}/", entry.manifest.paper.slug));
        folders.find(|folder| part.contains(folder))
    })
}

const METHODOLOGY: &str = include_str!("../../written/methodology.md");
// Several embedded files are symbolic links, which Git can be told to check out as their targets' paths.
const _: () = assert!(
    METHODOLOGY.len() > 100,
    "this clone has no symbolic links; clone it again with `git clone -c core.symlinks=true`"
);

/// The front page of a new project.
pub const FRONT_PAGE: &str = "# Papers, run again

<!-- begin papers (generated by `reproduce report`) -->
<!-- end papers -->
";

/// Creates the front page and the documents that reports link to, if they are missing.
pub(crate) fn documents(project: &Project) -> Result<()> {
    for (name, text) in [
        ("README.md", FRONT_PAGE),
        ("docs/methodology.md", METHODOLOGY),
        (
            "docs/glossary.md",
            include_str!("../../written/glossary.md"),
        ),
    ] {
        let path = project.root.join(name);
        if path.symlink_metadata().is_err() {
            write_atomically(&path, text.as_bytes())?;
        }
    }
    Ok(())
}

/// Leaves out the manifests that have a leaderboard instead of a verdict.
pub(crate) fn listed(papers: &[LoadedPaper]) -> impl Iterator<Item = &LoadedPaper> {
    papers
        .iter()
        .filter(|paper| !paper.manifest.has_leaderboard())
}

/// Evaluates the committed measurements of papers.
pub(crate) fn entries<'a>(
    project: &Project,
    papers: &'a [LoadedPaper],
) -> Result<Vec<IndexEntry<'a>>> {
    let entries = par_map(listed(papers), |paper| entry(project, paper, &|_| false));
    entries.into_iter().collect()
}

/// Evaluates the committed measurements of a paper. The results include the figures at the sizes that `is_drawn`.
pub(crate) fn entry<'a>(
    project: &Project,
    paper: &'a LoadedPaper,
    is_drawn: &dyn Fn(Size) -> bool,
) -> Result<IndexEntry<'a>> {
    // The numbers that represent a paper may come from its tables, which take longer to read.
    let explanation = &paper.manifest.paper.explanation;
    let texts = [&explanation.found, &explanation.against_baseline].into_iter();
    let quotes_table = texts.filter_map(|text| Sentence::parse(text)).any(|text| {
        let text = text.resolved(&paper.manifest);
        let mut quantities = text.quantities();
        quantities.any(|quantity| matches!(quantity, Quantity::Last { .. }))
    });
    let has_published = !paper.manifest.published.is_empty();

    let mut experiments = paper.manifest.experiments.iter();
    let is_tuned = experiments.any(|spec| spec.tuning.is_some());
    let full_size = committed_folder(project, Size::Paper, paper.slug());
    let mut results = BTreeMap::new();
    for size in COMMITTED {
        let folder = committed_folder(project, size, paper.slug());
        if folder.is_dir() {
            // The warnings about tuning need the tables too.
            let is_largest = size == Size::Paper || !full_size.is_dir();
            let is_warned = is_tuned && is_largest;
            let has_figures = is_largest && !paper.manifest.curves.is_empty();
            let is_counted =
                size == Size::Paper && (paper.manifest.paper.featured.is_some() || has_published);
            let report = if is_drawn(size) || quotes_table || is_counted || is_warned || has_figures
            {
                Report::read(&folder)?
            } else {
                Report {
                    measurements: Report::read_measurements(&folder)?,
                    ..Report::default()
                }
            };
            let rows = &report.measurements;
            let context = context_of(project, &paper.manifest, &paper.evidence, size, rows)?;
            results.insert(size, project.judge(&paper.manifest, size, report, &context));
        }
    }
    Ok(IndexEntry {
        manifest: &paper.manifest,
        results,
        // Only the durations are used here; `check` reports a damaged file.
        provenance: Provenance::read(&full_size).ok(),
    })
}
