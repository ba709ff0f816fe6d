//! The performance page and the points of its history.

use std::fs::{self, DirEntry};
use std::path::{Path, PathBuf};

use anyhow::Result;
use harness_performance::history::{History, Point};
use harness_performance::notes::Note;
use harness_performance::page::{Input, Report, render_folder};
use harness_performance::{instructions, peers, revisions, seconds as recorded};
use harness_report::{Numbers, history_chart};

use crate::error::usage_error;
use crate::records::committed::write_or_check;
use crate::workspace::Project;
use crate::workspace::provenance::{commit_date, cpu, revision};

/// Describes the current revision and machine as a point of the benchmark history.
pub fn point(project: &Project, save: Option<&str>) -> Result<Point> {
    let (commit, dirty) = revision(&project.root);
    let short = short_revision(&commit, dirty);
    let plain = |c: char| c.is_ascii_alphanumeric() || "._+-".contains(c);
    if let Some(name) = save
        && (name.is_empty() || !name.chars().all(plain))
    {
        return usage_error(format!(
            "--save {name}: expected letters, digits and `.`, `_`, `+`, `-`"
        ));
    }
    Ok(Point {
        name: save.map_or_else(|| short.clone(), str::to_owned),
        saved: save.is_some(),
        date: commit_date(&project.root),
        revision: short,
        toolchain: project.config.facts.toolchain.to_owned(),
        cpu: cpu(),
    })
}

/// Abbreviates a commit, with `+` if the working tree was modified.
pub(super) fn short_revision(commit: &str, dirty: bool) -> String {
    let mark = if dirty { "+" } else { "" };
    format!("{}{mark}", commit.get(..10).unwrap_or("unknown"))
}

/// Returns whether a folder holds benchmark results. Without any, it is the user's own.
fn has_records(folder: &Path) -> bool {
    let files = [
        harness_performance::history::HISTORY_FILE,
        peers::PEERS_FILE,
        instructions::LIMITS_FILE,
        recorded::SECONDS_FILE,
        revisions::REVISIONS_FILE,
    ];
    files.iter().any(|name| folder.join(name).is_file())
}

/// Returns the folder to which benchmark results are added. Fails if its pages would replace the user's files.
pub fn recording_folder(project: &Project) -> Result<PathBuf> {
    let folder = project.performance_folder();
    let is_page = |entry: DirEntry| entry.path().extension() == Some("md".as_ref());
    if !has_records(&folder)
        && folder
            .read_dir()
            .into_iter()
            .flatten()
            .flatten()
            .any(is_page)
    {
        return usage_error(format!(
            "{} holds other pages and no benchmark results; move them to another folder",
            folder.display()
        ));
    }
    Ok(folder)
}

/// Regenerates the performance pages or, with `check`, only compares them. Returns the files that differ.
pub fn performance_page(project: &Project, check: bool) -> Result<Vec<PathBuf>> {
    let folder = project.performance_folder();
    if !has_records(&folder) {
        return Ok(Vec::new());
    }
    let report = page(project)?;
    let charts = charts(&report)?.into_iter();
    let charts = charts.map(|(stem, svg, _)| (format!("{stem}.svg"), svg));
    let files = report
        .files
        .into_iter()
        .map(|(name, text)| (name.to_owned(), text));
    let files = files.chain(revisions::render(&folder)?).chain(charts);
    write_or_check(files.map(|(name, text)| (folder.join(name), text)), check)
}

/// Returns the data of the charts, by their path in the repository.
pub(crate) fn pictures(project: &Project) -> Result<Vec<(String, Numbers)>> {
    let charts = charts(&page(project)?)?.into_iter();
    Ok(charts
        .map(|(stem, _, numbers)| (format!("reports/performance/{stem}"), numbers))
        .collect())
}

/// Returns the file stem, the SVG text and the data of each chart.
fn charts(report: &Report) -> Result<Vec<(String, String, Numbers)>> {
    let charts = report.charts.iter().map(|chart| {
        let (svg, numbers) = history_chart(
            [&chart.title, &chart.y_label],
            &chart.revisions,
            &chart.lines,
        )?;
        Ok((chart.stem.clone(), svg, numbers))
    });
    charts.collect()
}

pub(super) fn page(project: &Project) -> Result<Report> {
    let folder = project.performance_folder();
    let input = Input {
        history: &History::read(&folder)?,
        instructions: &instructions::read_limits(&folder)?,
        notes: &notes(project)?,
        seconds: &paper_seconds(project)?,
        peers: &peers::read(&folder)?,
    };
    Ok(render_folder(&input, &folder, &project.core_slugs())?)
}

/// Reads the benchmark notes of the scheduler and of each paper.
fn notes(project: &Project) -> Result<Vec<Note>> {
    let mut notes = Vec::new();
    let mut folders = vec!["harness/scheduler".to_owned()];
    folders.extend(
        project
            .papers()
            .iter()
            .map(|paper| format!("papers/{}", paper.slug)),
    );
    for folder in folders {
        let path = format!("{folder}/benches/notes.md");
        let file = project.root.join(&path);
        if file.is_file() {
            let text = fs::read_to_string(&file)?;
            notes.push(Note { path, text });
        }
    }
    Ok(notes)
}

/// Returns the recorded times of the papers' own runs. Those of demos serve only for estimates.
fn paper_seconds(project: &Project) -> Result<Vec<recorded::ExperimentSeconds>> {
    let mut rows = recorded::read(&project.performance_folder())?;
    rows.retain(|row| row.experiment != harness_report::Sweep::DEMO);
    Ok(rows)
}
