//! Papers with native arithmetic, whose results have the same bits on one processor and agree within a tolerance on
//! others.

mod gap;
mod samples;

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result};
use harness_core::RunTable;
use harness_core::manifest::{Manifest, NativeArithmetic};
use harness_report::{Context, Report, Results};

pub(crate) use self::gap::Gap;
pub(crate) use self::samples::{NATIVE_FILE, Samples};
use crate::workspace::Project;

/// Compares the verdicts and numbers of fresh results with the committed ones.
pub(crate) fn report_gap(
    committed: &Results<'_>,
    fresh: &Results<'_>,
    tolerance: NativeArithmetic,
) -> Gap {
    let gap = Gap::of_reports(&committed.report, &fresh.report, Some(tolerance));
    let mut pairs = committed.claims.iter().zip(&fresh.claims);
    match pairs.find(|(before, now)| before.verdict != now.verdict) {
        Some((before, now)) => Gap::intolerable(format!(
            "claim {} is {} instead of {}; {gap}",
            now.claim,
            now.verdict.name(),
            before.verdict.name()
        )),
        None => gap,
    }
}

/// Returns the report in `folder` if another processor computed it and this run agrees with it. Keeping it spares
/// collaborators and continuous integration a change in the last digits of every file.
pub(crate) fn equivalent_report<'a>(
    project: &Project,
    manifest: &'a Manifest,
    fresh: &Results<'_>,
    runs: &RunTable,
    folder: &Path,
    context: &Context,
) -> Option<Results<'a>> {
    let slug = &manifest.paper.slug;
    let tolerance = manifest.paper.native_arithmetic?;
    let samples = Samples::read(folder).ok()?.filter(Samples::is_foreign)?;
    let committed = project.judge(manifest, fresh.size, Report::read(folder).ok()?, context);

    let rows = committed.report.cells.iter();
    let digests: BTreeMap<_, _> = rows.map(|row| (row.cell(slug), &row.digest)).collect();
    if digests.len() != runs.runs().len() {
        return None;
    }

    let mut gap = report_gap(&committed, fresh, tolerance);
    for run in runs.runs() {
        gap = gap.max(samples.gap(digests.get(&run.cell)?, run, tolerance));
    }

    let origin = samples.processor();
    if !gap.is_tolerated() {
        project.warn(&format!(
            "{slug}: replacing the report from {origin}, because {gap}"
        ));
        return None;
    }
    project.notice(&format!(
        "{slug}: keeping the report from {origin}, since this run agrees with it within the tolerance"
    ));
    Some(committed)
}

/// Writes the samples beside a new report of a native paper, or removes those of a paper that no longer is one.
pub(crate) fn write_samples(
    results: &Results<'_>,
    runs: &RunTable,
    folder: &Path,
    is_mixed: bool,
) -> Result<()> {
    if results.manifest.has_native_arithmetic() {
        return Samples::of(runs.runs(), is_mixed).write(folder);
    }
    if let Ok(Some(_)) = Samples::read(folder) {
        let path = folder.join(NATIVE_FILE);
        fs::remove_file(&path).with_context(|| path.display().to_string())?;
    }
    Ok(())
}
