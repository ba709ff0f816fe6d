//! Keeps every failure at full size that bears on a paper's answer, so that no edit turns it into a plain Yes.
//!
//! A failure is recorded with a digest of what its test asks, so ids, names, kinds and order play no part. It gives a
//! reservation once that test no longer counts. Only two things clear it: the same test passes, which means that the
//! code was corrected, or it is marked as misread, with a successor whose result was not yet known.
//!
//! The failures of the full-size report on disk count too, under the manifest with which it was measured. A report of
//! an earlier release therefore needs no conversion.

mod digest;
mod outcome;
mod table;

use anyhow::Result;
use harness_core::Size;
use harness_core::claims::RecordedFailure;
use harness_report::Results;

use self::outcome::{Outcome, Tests};
use self::table::Row;
use super::{confirmation, damaged};
use crate::records::committed::{committed_folder, measured_manifest, verdict_data};
use crate::records::manifest_copy;
use crate::workspace::{LoadedPaper, Project};

/// Returns a paper's failures, apart from those that a misreading excuses.
pub(super) fn read(project: &Project, paper: &LoadedPaper) -> Result<Vec<RecordedFailure>, String> {
    let (manifest, slug) = (&*paper.manifest, paper.slug());
    if !manifest.is_paper() {
        return Ok(Vec::new());
    }
    let mut rows = read_table(project, slug)?;
    if is_edited(project, paper) {
        add_measured_report(project, slug, &mut rows);
    }
    if rows.is_empty() {
        return Ok(Vec::new());
    }

    let mut wanted = manifest.answering_claims();
    wanted.extend(rows.iter().map(|row| row.claim.as_str()));
    let tests = Tests::new(manifest, |id| wanted.contains(id));
    let standing = rows.iter().filter(|row| !tests.excuses(row));
    Ok(standing.map(|row| tests.locate(row)).collect())
}

/// Records the failures of these full-size results, and of the report on disk. Call it before they replace that report.
pub(crate) fn record(project: &Project, results: &Results<'_>) -> Result<()> {
    record_with(project, results, |outcome, rows| {
        outcome.remove_corrected(rows);
        outcome.add_to(rows);
        true
    })
}

/// Records the failures that an edit of the manifest has given the numbers on disk. These may be stale, so their passes
/// correct nothing.
pub(crate) fn record_judged_again(
    project: &Project,
    paper: &LoadedPaper,
    results: &Results<'_>,
) -> Result<()> {
    if !is_edited(project, paper) {
        return Ok(());
    }
    record_with(project, results, |outcome, rows| {
        let known = rows.len();
        outcome.add_to(rows);
        rows.len() > known
    })
}

/// Records the failures of the full-size report on disk. Call it before claims leave that report.
pub(crate) fn record_report(project: &Project, slug: &str) -> Result<()> {
    let rows = known_rows(project, slug)?;
    Ok(table::write(&table::path(&project.root, slug), &rows)?)
}

/// Returns the rows of the table, and those of the report on disk.
fn known_rows(project: &Project, slug: &str) -> Result<Vec<Row>> {
    let mut rows = read_table(project, slug).map_err(anyhow::Error::msg)?;
    add_measured_report(project, slug, &mut rows);
    Ok(rows)
}

/// Writes the table if `update` returns true.
fn record_with(
    project: &Project,
    results: &Results<'_>,
    update: impl FnOnce(&Outcome<'_>, &mut Vec<Row>) -> bool,
) -> Result<()> {
    let manifest = results.manifest;
    if results.size != Size::Paper || !manifest.is_paper() || project.is_release() {
        return Ok(());
    }
    let slug = &manifest.paper.slug;
    let mut rows = known_rows(project, slug)?;

    let findings = results.claims.iter().map(|claim| &claim.finding);
    let outcome = Outcome::new(manifest, findings, results.evidence.confirmation.as_ref());
    if update(&outcome, &mut rows) {
        table::write(&table::path(&project.root, slug), &rows)?;
    }
    Ok(())
}

/// Returns whether the full-size report was measured with another manifest.
fn is_edited(project: &Project, paper: &LoadedPaper) -> bool {
    let folder = committed_folder(project, Size::Paper, paper.slug());
    !manifest_copy::has_text(&folder, paper.paper.manifest)
}

fn read_table(project: &Project, slug: &str) -> Result<Vec<Row>, String> {
    let path = table::path(&project.root, slug);
    table::read(&path).map_err(|error| damaged(project, &path, &error))
}

/// Takes in the full-size report on disk, as it was measured. It may be missing, and `check` names a damaged one.
fn add_measured_report(project: &Project, slug: &str, rows: &mut Vec<Row>) {
    if let Some(manifest) = measured_manifest(project, slug)
        && let Ok(report) = verdict_data(project, &manifest, Size::Paper)
    {
        let findings = project.findings(&manifest, Size::Paper, &report);
        let second = confirmation::read(project, &manifest, &report.measurements);
        let outcome = Outcome::new(&manifest, &findings, second.as_ref());
        outcome.remove_corrected(rows);
        outcome.add_to(rows);
    }
}
