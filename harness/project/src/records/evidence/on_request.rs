//! Reads the recorded full-size results of claims whose experiments are `on-request`.

use std::path::{Path, PathBuf};

use harness_core::Size;
use harness_core::claims::{RecordedClaim, Verdict};
use harness_core::manifest::Manifest;
use harness_report::{Report, measured_and_criterion};

use crate::workspace::Project;

/// Returns the folder that holds these results, as a `claims.csv` and the tables of tuning.
pub(crate) fn folder(root: &Path, slug: &str) -> PathBuf {
    root.join("reports/on-request").join(slug)
}

/// Reads the results of the claims that `whole` has beyond the paper's own run.
pub(super) fn read(project: &Project, own: &Manifest, whole: &Manifest) -> Vec<RecordedClaim> {
    if own.left_out.is_empty() {
        return Vec::new();
    }
    let Ok(report) = Report::read_for_verdicts(
        &folder(&project.root, &whole.paper.slug),
        project.report_kind(whole),
    ) else {
        return Vec::new();
    };

    let mut recorded = Vec::new();
    for (claim, finding) in whole
        .claims
        .iter()
        .zip(project.findings(whole, Size::Paper, &report))
    {
        let is_tested = finding.verdict != Verdict::Untested
            && report.measurements.iter().any(|row| row.claim == claim.id);
        if is_tested && own.claim(&claim.id).is_none() && claim.superseded_by.is_none() {
            recorded.push(RecordedClaim {
                id: claim.id.clone(),
                says: claim.says.clone(),
                verdict: finding.verdict,
                measured: measured_and_criterion(whole, claim, &finding).0,
            });
        }
    }
    recorded
}
