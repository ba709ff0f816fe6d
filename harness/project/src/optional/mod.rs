//! The features that a run of a paper does not need: races, studies and the user's own data.

pub mod own_data;
pub mod race;
pub(crate) mod study;

use harness_core::manifest::Manifest;
use harness_core::{Paper, RunTable, Size};
use harness_race::RaceReport;
use harness_report::{Context, PaperReport, ReportKind, Results};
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
