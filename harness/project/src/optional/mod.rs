//! The features that a run of a paper does not need: races, studies and the user's own data.

pub mod own_data;
pub mod race;
pub(crate) mod study;

use harness_core::manifest::Manifest;
use harness_race::RaceReport;
use harness_report::{PaperReport, ReportKind};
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
