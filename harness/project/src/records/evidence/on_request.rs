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
pub(crate) fn own_model(root: &Path, whole: &Model<'_>) -> Model<'static> {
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

    let mut rows = Vec::new();
    for (claim, finding) in results.judged() {
        let id = &claim.id;
        let is_tested = finding.verdict != Verdict::Untested
            && results
                .report
                .measurements
                .iter()
                .any(|row| row.claim == *id);
        let is_on_request = own.claims.iter().all(|other| other.id != *id);
        if is_tested && is_on_request && !whole.annotations().superseded.contains_key(id) {
            let measured = numbers.remove(id).unwrap_or_default();
            rows.push((id.clone(), claim.says.clone(), finding.verdict, measured));
        }
    }
    own.annotate(|annotations| annotations.recorded = rows)
}
