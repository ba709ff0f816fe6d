//! Compares recorded failures with a manifest and its results.

use std::collections::BTreeSet;

use harness_core::claims::{
    Claim, Confirmation, FailureKind, Finding, RecordedFailure, Test, Verdict,
};
use harness_core::manifest::Manifest;

use super::digest::TestDigests;
use super::table::Row;

/// A manifest with the digests of its tests.
pub(super) struct Tests<'a> {
    manifest: &'a Manifest,
    digests: TestDigests,
}

impl<'a> Tests<'a> {
    pub(super) fn new(manifest: &'a Manifest, is_wanted: impl Fn(&str) -> bool) -> Self {
        let digests = TestDigests::new(manifest, is_wanted);
        Self { manifest, digests }
    }

    /// Finds a row's test under its present names. Of equal tests, it prefers one that counts.
    pub(super) fn locate(&self, row: &Row) -> RecordedFailure {
        let found = self.digests.find(&row.digest).max_by_key(|(id, test)| {
            let claim = self.manifest.claim(id);
            let counts = claim
                .is_some_and(|it| self.manifest.counts(it) && !it.misread_tests.contains_key(test));
            let is_declared = row.kind == FailureKind::Declared;
            (counts && !is_declared, *id == row.claim, *test == row.test)
        });
        RecordedFailure {
            claim: found.map_or(&row.claim, |(id, _)| id).clone(),
            recorded_claim: row.claim.clone(),
            test: found.map(|(_, test)| test.clone()),
            kind: row.kind,
        }
    }

    /// Returns whether a row's test is marked as misread, and each of its successors asks something new.
    pub(super) fn excuses(&self, row: &Row) -> bool {
        let manifest = self.manifest;
        let failure = self.locate(row);
        let test = failure.test.as_ref().unwrap_or(&row.test);
        let Some(mark) = manifest.claim(&failure.claim).and_then(|claim| {
            let of_test = claim.misread_tests.get(test);
            claim.misread.as_ref().or(of_test)
        }) else {
            return false;
        };

        let is_new = |claim: &Claim| {
            let mut digests = counted_tests(claim).filter_map(|it| self.digests.get(claim, it));
            digests.any(|digest| !row.passed.contains(digest))
        };
        let lineage = manifest.lineage(&mark.successor).into_iter();
        let successors = lineage.filter_map(|id| manifest.claim(id));
        successors.filter(|it| it.misread.is_none()).all(is_new)
    }
}

fn counted_tests(claim: &Claim) -> impl Iterator<Item = &Test> {
    let tests = claim.tests.iter();
    tests.filter(|test| !claim.misread_tests.contains_key(&test.name))
}

/// The results of a manifest at full size.
pub(super) struct Outcome<'a> {
    manifest: &'a Manifest,
    findings: Vec<&'a Finding>,
    confirmation: Option<&'a Confirmation>,
}

impl<'a> Outcome<'a> {
    pub(super) fn new(
        manifest: &'a Manifest,
        findings: impl IntoIterator<Item = &'a Finding>,
        confirmation: Option<&'a Confirmation>,
    ) -> Self {
        Self {
            manifest,
            findings: findings.into_iter().collect(),
            confirmation,
        }
    }

    /// Returns a claim's findings in the report and in the confirmation.
    fn runs(&self, id: &str) -> [Option<&'a Finding>; 2] {
        let mut second = self.confirmation.iter().flat_map(|it| &it.findings);
        [
            self.findings.iter().copied().find(|it| it.claim == id),
            second.find(|it| it.claim == id && it.verdict != Verdict::Untested),
        ]
    }

    /// Removes the rows whose tests still count, and pass.
    pub(super) fn remove_corrected(&self, rows: &mut Vec<Row>) {
        if rows.is_empty() {
            return;
        }
        let answering = self.manifest.answering_claims();
        let tests = Tests::new(self.manifest, |id| answering.contains(id));
        rows.retain(|row| {
            let failure = tests.locate(row);
            let claim = self.manifest.claim(&failure.claim);
            let test = claim.zip(failure.test.as_ref());
            let passes = test
                .and_then(|(claim, name)| claim.test(name))
                .is_some_and(|test| {
                    let is_met = |run: &Finding| run.verdict_of_test(test) == Verdict::Reproduced;
                    let [first, second] = self.runs(&failure.claim);
                    first.is_some_and(is_met) && second.is_none_or(is_met)
                });
            let is_corrected = passes && failure.still_counts(self.manifest, self.confirmation);
            row.kind == FailureKind::Declared || !is_corrected
        });
    }

    /// Returns the ways in which a claim has not passed, each with its test. A claim without tests can only declare one.
    fn failures(&self, claim: &'a Claim) -> Vec<(FailureKind, Option<&'a Test>)> {
        if claim.misread.is_some() || self.manifest.only_matches_figure(&claim.id) {
            return Vec::new();
        }
        let mut failures = Vec::new();
        if claim.is_changed_after_failure() || claim.reclassified.is_some() {
            failures.push((FailureKind::Declared, counted_tests(claim).next()));
        }

        let mut add = |run: Option<&Finding>, verdict: Verdict, kind: FailureKind| {
            let Some(run) = run.filter(|run| run.verdict == verdict) else {
                return;
            };
            let has_verdict = |test: &&Test| run.verdict_of_test(test) == verdict;
            // A verdict can also have a cause outside the tests, such as the edge of a tuned grid.
            let is_of_claim = !counted_tests(claim).any(|test| has_verdict(&test));
            let tests = counted_tests(claim).filter(|test| is_of_claim || has_verdict(test));
            failures.extend(tests.map(|test| (kind, Some(test))));
        };
        let [first, second] = self.runs(&claim.id);
        let counts = self.manifest.counts(claim);
        if counts || claim.is_set_aside() || claim.detached.is_some() {
            add(first, Verdict::NotReproduced, FailureKind::Measured);
        }
        if let Some(seed) = self.confirmation.and_then(|it| it.seeds.get(&claim.id))
            && counts
        {
            add(second, Verdict::NotReproduced, FailureKind::Measured);
            if first.is_some_and(|it| it.verdict == Verdict::Reproduced) {
                add(
                    second,
                    Verdict::Inconclusive,
                    FailureKind::Unconfirmed(*seed),
                );
            }
        }
        failures
    }

    /// Adds the new failures, and notes in all that stand which tests have passed.
    pub(super) fn add_to(&self, rows: &mut Vec<Row>) {
        let claims = &self.manifest.claims;
        let failures: Vec<_> = claims.iter().map(|it| (it, self.failures(it))).collect();
        if rows.is_empty() && failures.iter().all(|(_, own)| own.is_empty()) {
            return;
        }

        let tests = Tests::new(self.manifest, |_| true);
        for row in rows.iter_mut() {
            if let RecordedFailure {
                claim,
                test: Some(test),
                ..
            } = tests.locate(row)
            {
                (row.claim, row.test) = (claim, test);
            }
        }
        for (claim, own) in failures {
            for (kind, test) in own {
                let digest = test.and_then(|test| tests.digests.get(claim, test));
                let is_same = |row: &Row| match kind {
                    FailureKind::Declared => row.claim == claim.id,
                    _ => Some(&row.digest) == digest,
                };
                if !rows.iter().any(|row| row.kind == kind && is_same(row)) {
                    rows.push(Row {
                        claim: claim.id.clone(),
                        test: test.map(|it| it.name.clone()).unwrap_or_default(),
                        digest: digest.cloned().unwrap_or_default(),
                        kind,
                        passed: BTreeSet::new(),
                    });
                }
            }
        }

        let mut passed = Vec::new();
        for (claim, finding) in claims.iter().zip(&self.findings) {
            let is_met = |test: &&Test| finding.verdict_of_test(test) == Verdict::Reproduced;
            let met = claim.tests.iter().filter(is_met);
            passed.extend(met.filter_map(|test| tests.digests.get(claim, test)));
        }
        for row in rows.iter_mut().filter(|row| !tests.excuses(row)) {
            row.passed.extend(passed.iter().copied().cloned());
        }
    }
}
