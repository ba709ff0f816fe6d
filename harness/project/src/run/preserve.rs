//! Keeps the results that a run would otherwise destroy.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use harness_core::manifest::Manifest;
use harness_core::{Cell, Outcome, RunTable};
use harness_report::{JudgedClaim, Provenance, Report, Results, is_same_file, json_number};
use serde_json::Value;
use walkdir::WalkDir;

use super::destination::Destination;
use crate::records::committed::committed_folder;
use crate::records::latest;
use crate::staleness::smoke::has_result;
use crate::text::count;
use crate::variant::{self, PREFIX};
use crate::workspace::gitignore::ignore_scratch;
use crate::workspace::{typed_paths, versions};

impl Destination<'_> {
    /// Returns the folder of a paper's report. It is under `scratch` if failed or skipped cells would otherwise replace
    /// committed results.
    pub(super) fn report_folder(&self, manifest: &Manifest, table: &RunTable) -> PathBuf {
        let project = self.project;
        let size = self.request.size;
        let slug = &manifest.paper.slug;
        let folder = self.folder.join(slug);

        let runs = table.runs();
        let incomplete = runs.iter().filter(|run| !has_result(&run.outcome)).count();
        // A gap in a user's table is part of its data.
        let is_table = manifest.has_imported_runs() && incomplete < runs.len();
        let own = project.own_reports(size);
        let replaces_own = self.folder == own || is_same_file(&self.folder, &own);
        if incomplete == 0 || is_table || !replaces_own {
            return folder;
        }

        let committed = Report::read(&committed_folder(project, size, slug));
        if !committed.is_ok_and(|report| loses_results(slug, &report, table)) {
            return folder;
        }

        let failed = runs
            .iter()
            .filter(|run| matches!(run.outcome, Outcome::Failed { .. }));
        let cause = match failed.count() {
            0 => format!("{slug} skipped {}", count(incomplete, "cell")),
            failed if failed == runs.len() => format!("every cell of {slug} failed"),
            failed => format!("{} of {slug} failed", count(failed, "cell")),
        };
        let folder = project.scratch(size).join(slug);
        project.warn(&format!(
            "{cause}; its committed report is kept, and this one is in {}",
            folder.display()
        ));
        folder
    }

    /// Copies the report of a named run to `NAME.1`, `NAME.2` and so on, unless these results repeat it.
    pub(super) fn keep_named(&self, slug: &str, results: &Results<'_>) -> Result<()> {
        let Some(name) = &self.request.name else {
            return Ok(());
        };
        let previous = match self.request.out {
            Some(_) => latest::named(self.project, &format!("{name}/{slug}")),
            None => Some(self.folder.join(slug)),
        };
        let Some(folder) = previous.filter(|folder| !is_repeated(slug, folder, results)) else {
            return Ok(());
        };

        let mut number = 1;
        let kept = loop {
            let kept = format!("{name}.{number}");
            let folders = variant::folders(self.project.scratch_parent(), &kept);
            if !folders.iter().any(|folder| folder.join(slug).exists()) {
                break kept;
            }
            number += 1;
        };

        let copy = self
            .project
            .scratch(self.request.size)
            .join(format!("{PREFIX}{kept}"))
            .join(slug);
        ignore_scratch(self.project.scratch_parent());
        copy_folder(&folder, &copy).with_context(|| format!("cannot write {}", copy.display()))?;
        // The cache may have been emptied, in which case `compare` only knows less.
        if let Ok(mut provenance) = Provenance::read(&self.tables_folder(slug)) {
            provenance.command = typed_paths::published_command(&provenance.command);
            if let Some(command) = self.project.papers.version_command(slug) {
                provenance.toolchain = versions::publishable(&provenance.toolchain, command);
            }
            drop(provenance.write(&copy));
        }

        let what = self.request.time.map_or("results", |_| "times");
        self.project.warn(&format!(
            "the {what} of {slug} differ from the previous run named `{name}`, which is kept as `{kept}`; \
             `{} compare {kept} {name}` shows the changes",
            self.project.call()
        ));
        Ok(())
    }
}

/// Returns whether new results have all numbers and verdicts of the report in a folder, or only fill its gaps.
fn is_repeated(slug: &str, folder: &Path, results: &Results<'_>) -> bool {
    let Ok(earlier) = Report::read(folder) else {
        return true;
    };

    let before = finished_cells(slug, &earlier);
    let now = finished_cells(slug, &results.report);
    if before.len() < earlier.cells.len() {
        return before.is_subset(&now);
    }

    let text = fs::read_to_string(folder.join("claims.json")).unwrap_or_default();
    let document: Value = serde_json::from_str(&text).unwrap_or_default();
    let mut claims = document["claims"].as_array().into_iter().flatten();
    before == now && claims.all(|old| results.claims.iter().any(|new| is_same_claim(old, new)))
}

/// Returns the cells that have a result, with its digest.
fn finished_cells<'a>(slug: &str, report: &'a Report) -> BTreeSet<(Cell, &'a str)> {
    report
        .cells
        .iter()
        .filter(|row| has_result(&row.outcome))
        .map(|row| (row.cell(slug), row.digest.as_str()))
        .collect()
}

/// Returns whether an entry of `claims.json` has the id, the verdict and the estimates of a claim.
fn is_same_claim(old: &Value, new: &JudgedClaim) -> bool {
    let parts = old["parts"].as_array().into_iter().flatten();
    // serde_json can misread the last bit of a number, so both sides pass through its parser.
    let as_read = |value| {
        json_number(value)
            .to_string()
            .parse()
            .unwrap_or(Value::Null)
    };
    let estimates = new.parts.iter().map(|part| as_read(part.estimate));
    old["id"] == new.claim
        && old["verdict"] == new.verdict.name()
        && parts.map(|part| part["value"].clone()).eq(estimates)
}

/// Returns whether an experiment loses a reported result, and has a failed or skipped cell that the report lacks.
fn loses_results(slug: &str, report: &Report, table: &RunTable) -> bool {
    let (results, gaps): (Vec<_>, Vec<_>) = report
        .cells
        .iter()
        .partition(|row| has_result(&row.outcome));
    let gaps: BTreeSet<Cell> = gaps.iter().map(|row| row.cell(slug)).collect();

    let is_empty = !table.runs().iter().any(|run| has_result(&run.outcome));
    let affected: BTreeSet<&str> = table
        .runs()
        .iter()
        .filter(|run| !has_result(&run.outcome) && !gaps.contains(&run.cell))
        .map(|run| run.cell.experiment.as_str())
        .collect();

    results.iter().any(|row| {
        let is_lost = table
            .get(&row.cell(slug))
            .is_none_or(|run| !has_result(&run.outcome));
        is_lost && (is_empty || affected.contains(row.experiment.as_str()))
    })
}

fn copy_folder(from: &Path, to: &Path) -> Result<()> {
    for entry in WalkDir::new(from) {
        let entry = entry?;
        let target = to.join(entry.path().strip_prefix(from)?);
        if entry.file_type().is_dir() {
            fs::create_dir_all(target)?;
        } else if entry.file_type().is_file() {
            fs::copy(entry.path(), target)?;
        }
    }
    Ok(())
}
