//! Reads the recorded full-size results of claims whose experiments are `on-request`.

use std::path::{Path, PathBuf};

use harness_core::manifest::Model;
use harness_core::{Size, claims::Verdict};
use harness_report::{Context, Report, Results};

/// Returns the folder that holds these results, as a `claims.csv`.
pub(crate) fn folder(root: &Path, slug: &str) -> PathBuf {
    root.join("reports/on-request").join(slug)
}

/// Returns the model of the paper's own run, with the recorded results that its evidence page lists.
pub(super) fn own_model(root: &Path, whole: &Model<'_>) -> Model<'static> {
    let own = whole.requested(&[]);
    let Ok(measurements) = Report::read_measurements(&folder(root, &whole.paper.slug)) else {
        return own;
    };
    let report = Report {
        measurements,
        ..Report::default()
    };
    let results = Results::judge(whole, Size::Paper, report, &Context::default());
    let (mut numbers, _) = results.typed(whole).numbers_as_text();
    let listed = results.judged().filter(|(claim, finding)| {
        let id = &claim.id;
        results
            .report
            .measurements
            .iter()
            .any(|row| row.claim == *id)
            && finding.verdict != Verdict::Untested
            && own.claims.iter().all(|other| other.id != *id)
            && !whole.annotations().superseded.contains_key(id)
    });
    let rows = listed.map(|(claim, finding)| {
        let measured = numbers.remove(&claim.id).unwrap_or_default();
        (
            claim.id.clone(),
            claim.says.clone(),
            finding.verdict,
            measured,
        )
    });
    let rows = rows.collect();
    own.annotate(|annotations| annotations.recorded = rows)
}
