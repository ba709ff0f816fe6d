//! The features that a run of a paper does not need: races and studies.

pub mod race;
pub(crate) mod study;

use harness_core::claims::{self, Finding};
use harness_core::manifest::Manifest;
use harness_core::{Paper, RunTable, Size};
use harness_race::RaceReport;
use harness_report::{Context, PaperReport, Report, ReportKind, Results};
use harness_study_report::StudyReport;

/// Returns the kind of a manifest's report.
pub(crate) fn report_kind(manifest: &Manifest) -> &'static dyn ReportKind {
    if manifest.race().is_some() {
        &RaceReport
    } else if manifest.study().is_some() {
        &StudyReport
    } else {
        &PaperReport
    }
}

/// Measures a paper's runs, with the tables of its kind of report.
pub(crate) fn measure<'a>(
    paper: &Paper,
    manifest: &'a Manifest,
    size: Size,
    runs: &RunTable,
    context: &Context,
) -> Results<'a> {
    let kind = report_kind(manifest);
    Results::measure(manifest, kind, paper.checks, size, runs, context)
}

/// Measures only what a paper's verdicts depend on.
pub(crate) fn measure_claims(
    paper: &Paper,
    manifest: &Manifest,
    size: Size,
    runs: &RunTable,
) -> Report {
    let measurements = claims::measure(manifest, paper.checks, size, runs);
    Report::for_verdicts(manifest, report_kind(manifest), size, runs, measurements)
}

/// Evaluates a report's claims, with the doubts of its kind.
pub(crate) fn findings(manifest: &Manifest, size: Size, report: &Report) -> Vec<Finding> {
    report.findings(manifest, report_kind(manifest), size)
}

/// Like [`findings`], and returns the whole results.
pub(crate) fn judge<'a>(
    manifest: &'a Manifest,
    size: Size,
    report: Report,
    context: &Context,
) -> Results<'a> {
    Results::judge(manifest, report_kind(manifest), size, report, context)
}
