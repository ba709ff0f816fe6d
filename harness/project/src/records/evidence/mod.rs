//! The evidence that is recorded beside the reports: confirmations, held-out runs, other seeds, failures and
//! retired claims. This module reads it, and decides whether it is current. `maintenance` runs what renews it.

pub(crate) mod confirmation;
pub(crate) mod failures;
pub(crate) mod held_out;
pub(crate) mod held_out_files;
pub(crate) mod on_request;
pub(crate) mod retired;
pub(crate) mod stability;

use std::fs;
use std::path::Path;

use harness_core::Size;
use harness_core::claims::{Evidence, Measurement};
use harness_core::manifest::Manifest;
use harness_core::shell::quoted;
use harness_report::ReportError;

use crate::records::committed::measurements;
use crate::workspace::{LoadedPaper, Project};

/// The maximum number of claims that a message names.
const MAX_CLAIMS: usize = 8;

/// Reads a paper's evidence, and compares it with the full-size report on disk. `whole` also has the experiments that
/// run only on request. Fails if a table that can hold a failure is damaged, since the answer would lose its rows.
pub(crate) fn read(
    project: &Project,
    paper: &LoadedPaper,
    whole: &Manifest,
) -> Result<Evidence, String> {
    let failures = failures::read(project, paper)?;
    let mut evidence = Evidence {
        held_out: held_out::read(project, &paper.paper, &paper.manifest)?,
        on_request: on_request::read(project, &paper.manifest, whole),
        retired: retired::read(project, &paper.manifest, &failures)?,
        failures,
        ..Evidence::default()
    };
    compare_with_report(project, &paper.manifest, &mut evidence);
    if evidence.confirmation.is_none()
        && let Err(error) = confirmation::Table::read(project, paper.slug())
    {
        let path = confirmation::table_path(&project.root, paper.slug());
        return Err(damaged(project, &path, &error));
    }
    Ok(evidence)
}

/// Says how to repair a table that cannot be read. No run can write it again, since it records the past.
fn damaged(project: &Project, path: &Path, error: &ReportError) -> String {
    let text = fs::read_to_string(path).unwrap_or_default();
    let (name, file) = (path.display(), quoted(&path.to_string_lossy()));
    if let Some(index) = text.lines().position(|line| line.starts_with("<<<<<<< ")) {
        return format!(
            "{name}:{}: the table has a merge conflict; every result counts, so keep the rows of both sides:\n  \
             sed -i -E '/^[<|=>]{{7}}/d' {file} && {} report",
            index + 1,
            project.call()
        );
    }
    let problem = match error {
        ReportError::Damaged { line, message, .. } => format!("{name}:{line}: {message}"),
        other => other.to_string(),
    };
    format!("{problem}; restore the table:\n  git checkout HEAD -- {file}")
}

/// Like [`compare`], with the full-size report on disk. A damaged one is named by `check`.
pub(crate) fn compare_with_report(project: &Project, manifest: &Manifest, evidence: &mut Evidence) {
    let slug = &manifest.paper.slug;
    if confirmation::table_path(&project.root, slug).exists() || !evidence.held_out.is_empty() {
        let full_size = measurements(project, Size::Paper, slug).unwrap_or_default();
        compare(project, manifest, evidence, &full_size);
    }
}

/// Decides whether the confirmation and each held-out run belong to these full-size measurements.
pub(crate) fn compare(
    project: &Project,
    manifest: &Manifest,
    evidence: &mut Evidence,
    full_size: &[Measurement],
) {
    held_out::compare(manifest, &mut evidence.held_out, full_size);
    evidence.confirmation = confirmation::read(project, manifest, full_size);
}
