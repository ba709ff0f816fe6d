//! Records that a report holds for the current sources.

use std::collections::BTreeSet;

use anyhow::Result;
use harness_core::{Run, Size};
use harness_report::{PROVENANCE_FILE, Provenance, Report, Verified};

use crate::records::committed::committed_folder;
use crate::staleness::recording::{record_smoke_results, stamp_files};
use crate::staleness::smoke::{SmokeDigests, has_result, listed};
use crate::workspace::{LoadedPaper, Project};

/// Stamps a report from which none of these runs differs. Returns the reason if too little was compared.
pub(super) fn stamp(
    project: &Project,
    paper: &LoadedPaper,
    size: Size,
    runs: &[Run],
) -> Result<Option<String>> {
    let slug = paper.slug();
    let folder = committed_folder(project, size, slug);
    let has_provenance = folder.join(PROVENANCE_FILE).exists();
    let shipped = project.shipped_results(&paper.manifest);
    if !has_provenance && !shipped.exist(project, slug, size) {
        return Ok(Some("a report of this size has no provenance".into()));
    }

    let report = Report::read(&folder)?;
    let missing = not_compared(slug, &report, runs);
    if !missing.is_empty() {
        return Ok(Some(format!(
            "cells of `{}` were not compared; `{} data fetch` downloads missing datasets",
            listed(&missing),
            project.call()
        )));
    }
    let cells = runs.iter().filter(|run| has_result(&run.outcome)).count();
    if cells == 0 {
        return Ok(Some("no cell was compared".into()));
    }

    // At size quick, only shipped results have a stamp.
    if !has_provenance {
        shipped.stamp(project, slug, size)?;
        return Ok(None);
    }

    let fresh = SmokeDigests::compute(project, paper)?;
    let mut drift = fresh.drift_from(&SmokeDigests::read(&folder)?);
    drift.clear_covered(&paper.manifest, runs);
    if !drift.changed.is_empty() {
        return Ok(Some(format!(
            "the smoke results of `{}` have changed, so a sample is not enough; omit --minutes",
            listed(&drift.changed)
        )));
    }

    shipped.stamp(project, slug, size)?;
    record_smoke_results(project, slug, &fresh)?;
    stamp_files(project, paper, &folder)?;

    let mut provenance = Provenance::read(&folder)?;
    provenance.verified = Some(Verified {
        source_digest: project.source_digest(slug),
        revision: project.revision().0,
        cells,
        of: report.cells.len(),
    });
    provenance.write(&folder)?;
    Ok(None)
}

/// Returns the experiments with reported results of which none was recomputed, or one was skipped.
fn not_compared(slug: &str, report: &Report, runs: &[Run]) -> BTreeSet<String> {
    let mut compared = BTreeSet::new();
    let mut skipped = BTreeSet::new();
    for run in runs {
        if has_result(&run.outcome) {
            compared.insert(run.cell.experiment.as_str());
        } else {
            skipped.insert(&run.cell);
        }
    }
    let rows = report.cells.iter().filter(|row| has_result(&row.outcome));
    rows.map(|row| row.cell(slug))
        .filter(|cell| !compared.contains(cell.experiment.as_str()) || skipped.contains(cell))
        .map(|cell| cell.experiment.to_string())
        .collect()
}
