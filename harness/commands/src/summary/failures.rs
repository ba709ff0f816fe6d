//! The lines that open a summary if the implementation is broken, or if an edit has made tests fail.

use harness_core::claims::{Claim, Kind, Verdict};
use harness_project::PaperRun;

use crate::output::{self, Colour};
use crate::verdicts::Shown;

/// The number of failed tests whose sentences are printed, apart from self-tests.
const MAX_TESTS: usize = 3;

/// Says in words which self-tests failed, and which other tests fail although they did not in the baseline.
/// Each line starts with `prefix`.
pub(super) fn lines(paper: &PaperRun, prefix: &str, shown: &mut Shown) -> Option<String> {
    let changed = paper.changed_verdicts();
    let has_failed = |claim: &&Claim| {
        let mut findings = paper.claims.iter();
        findings.any(|one| one.claim == claim.id && one.verdict == Verdict::NotReproduced)
    };
    let failed = paper.manifest.claims.iter().filter(has_failed);
    let (self_tests, mut tests): (Vec<_>, Vec<_>) =
        failed.partition(|claim| claim.kind == Kind::SelfTest);
    tests.retain(|claim| paper.is_own && changed.iter().any(|(id, ..)| *id == claim.id));
    tests.sort_by_key(|claim| claim.kind != Kind::Headline);

    let line = |label: &str, claim: &Claim| {
        let says = output::one_line(&claim.says);
        format!("{prefix}{label} failed: {says} ({})", claim.id)
    };
    let mut lines = Vec::new();
    for claim in self_tests {
        shown.add_claim(paper, claim);
        lines.push(line("Self-test", claim));
    }
    let (first, others) = tests.split_at(tests.len().min(MAX_TESTS));
    lines.extend(first.iter().map(|claim| line("Test", claim)));
    if !others.is_empty() {
        let ids: Vec<&str> = others.iter().map(|claim| claim.id.as_str()).collect();
        lines.push(format!("{prefix}Also failed: {}", ids.join(", ")));
    }

    let paint = |line: &String| output::paint(Colour::Red, &output::wrapped(line)) + "\n";
    (!lines.is_empty()).then(|| lines.iter().map(paint).collect())
}
