//! The reservations of a Yes: deciding tests that failed and were set aside or changed, and held-out problems that failed.

use std::collections::BTreeSet;

use harness_core::Size;
use harness_core::claims::{
    Conclusion, FailureKind, Holds, RecordedFailure, Reservations, Verdict,
};

use crate::held_out::Entry;
use crate::results::Results;

impl Results<'_> {
    /// Returns the reservations of the answer; there are none unless it is a Yes.
    pub fn reservations(&self) -> Reservations {
        let conclusion = self.conclusion();
        if conclusion.answer < Holds::YesInTheseTests {
            return Reservations::default();
        }
        // A smaller run may not repeat the test that failed.
        if let Some(full) = self.full_size() {
            return full.reservations.clone();
        }

        let failed = set_aside_failures(self, &conclusion).into_iter().cloned();
        let (replaced, removed) = failed.partition(|id| has_successor(self, id));
        let problems = self.held_out().into_iter().flat_map(|all| all.entries);
        let failed = problems.filter(Entry::has_failed);
        Reservations {
            replaced,
            removed,
            changed: changed_failures(self, &conclusion),
            unconfirmed: set_aside_confirmations(self),
            failed_problems: failed.map(|entry| entry.name).collect(),
        }
    }

    /// Returns the sign that precedes the answer. The site takes the answer's colour from it.
    pub fn answer_sign(&self) -> &'static str {
        match self.conclusion().answer {
            _ if !self.reservations().is_empty() => "☑️",
            Holds::Yes | Holds::YesOnSmallerProblems | Holds::YesInTheseTests => "✅",
            Holds::Partly => "⚠️",
            Holds::No => "❌",
            Holds::Undecided => "❔",
            _ => "➖",
        }
    }

    /// Returns the answer with its scope, as in `Yes, on smaller problems, with reservations`.
    pub fn headline(&self) -> String {
        let headline = self.conclusion().headline();
        if self.reservations().is_empty() {
            headline
        } else {
            headline + ", with reservations"
        }
    }

    /// Returns the headline with its reservations, as in `Yes, with reservations: we replaced a failed test`.
    pub fn headline_with_reasons(&self) -> String {
        match self.reasons() {
            Some(reasons) => format!("{}: {reasons}", self.headline()),
            None => self.headline(),
        }
    }

    /// Describes the reservations, as in `we replaced a failed test, and 1 of 10 new problems failed`.
    pub(crate) fn reasons(&self) -> Option<String> {
        let reservations = self.reservations();
        let problems = self.count_failed_problems(reservations.failed_problems.len());
        let tests = changes(&reservations).map(|change| format!("we {change}"));
        let reasons: Vec<String> = tests.chain(problems).collect();
        (!reasons.is_empty()).then(|| reasons.join(", and "))
    }

    fn count_failed_problems(&self, failed: usize) -> Option<String> {
        let total = self.held_out().map_or(0, |all| all.entries.len());
        match failed {
            0 => None,
            1 if total <= 1 => Some("a new problem failed".to_owned()),
            _ => Some(format!("{failed} of {total} new problems failed")),
        }
    }

    /// Ends an answer with a full stop, and says what became of the main result unless the answer implies it.
    pub fn with_main_result(&self, answer: &str) -> String {
        match self.conclusion().central_note() {
            Some(note) => format!("{answer}. {note}"),
            None => format!("{answer}."),
        }
    }

    /// Returns the answer of a paper's page. Unlike an overview's, it counts the new problems that failed.
    pub(crate) fn page_answer(&self) -> String {
        let answer = self.headline();
        let conclusion = self.conclusion();
        let problems = self.held_out().into_iter().flat_map(|all| all.entries);
        let failed = self.count_failed_problems(problems.filter(Entry::has_failed).count());
        match (conclusion.central_note(), failed) {
            (Some(_), Some(failed)) if conclusion.answer >= Holds::Partly => {
                format!("{answer}. The main result held, but {failed}.")
            }
            _ => self.with_main_result(&answer),
        }
    }

    /// Returns sentences on the failed tests behind a Yes, and on all held-out problems; may be empty.
    pub fn track_record(&self) -> String {
        let reservations = self.reservations();
        let tests = changes(&reservations).map(|change| format!("We {change}."));
        let problems = self.held_out().filter(|all| !all.entries.is_empty());
        let problems = problems.map(|all| {
            let subject = if all.has_stand_ins {
                "Our substitutes on new"
            } else {
                "New"
            };
            format!("{subject} problems: {}.", all.counts())
        });
        let sentences: Vec<String> = tests.chain(problems).collect();
        sentences.join(" ")
    }
}

/// Says what became of the failed tests, and of the inconclusive confirmations.
fn changes(reservations: &Reservations) -> impl Iterator<Item = String> {
    let confirmations = match reservations.unconfirmed.len() {
        0 => None,
        1 => Some("set aside an inconclusive second run of a test".to_owned()),
        count => Some(format!(
            "set aside inconclusive second runs of {count} tests"
        )),
    };
    changed_tests(reservations).into_iter().chain(confirmations)
}

/// Says what became of the failed tests, as in `replaced 2 failed tests`.
fn changed_tests(reservations: &Reservations) -> Option<String> {
    let mut kinds = vec![
        ("replaced", reservations.replaced.len()),
        ("removed", reservations.removed.len()),
        ("changed", reservations.changed.len()),
    ];
    kinds.retain(|(_, count)| *count > 0);
    let verb = match kinds[..] {
        [] => return None,
        [(verb, _)] => verb.to_owned(),
        [(first, _), (second, _)] => format!("{first} or {second}"),
        _ => "replaced, removed or changed".to_owned(),
    };
    Some(match kinds.iter().map(|(_, count)| count).sum::<usize>() {
        1 => format!("{verb} a failed test"),
        count => format!("{verb} {count} failed tests"),
    })
}

/// Returns whether another claim replaces the one with this id.
pub(crate) fn has_successor(results: &Results<'_>, id: &str) -> bool {
    let claim = results.manifest.claim(id);
    claim.is_some_and(|claim| claim.superseded_by.is_some())
}

/// Returns the recorded failures that the answer would otherwise ignore.
fn lost_failures<'a>(results: &'a Results<'_>) -> impl Iterator<Item = &'a RecordedFailure> {
    let confirmation = results.evidence.confirmation.as_ref();
    results.evidence.failures.iter().filter(move |failure| {
        // An edit can also keep an unchanged test from running.
        let finding = results.finding(&failure.claim);
        let is_skipped = results.size == Size::Paper
            && failure.kind != FailureKind::Declared
            && finding.is_none_or(|it| it.verdict == Verdict::Untested);
        is_skipped || !failure.still_counts(results.manifest, confirmation)
    })
}

/// Returns the ids of the claims with a lost failure: those that still give a result, and the others.
fn lost_claims<'a>(results: &'a Results<'_>) -> (Vec<&'a String>, Vec<&'a String>) {
    let failed =
        lost_failures(results).filter(|it| !matches!(it.kind, FailureKind::Unconfirmed(_)));
    failed.map(|it| &it.claim).partition(|id| {
        let claim = results.manifest.claim(id);
        claim.is_some_and(|it| results.manifest.counts(it) && it.untested.is_none())
    })
}

/// Returns the claims that were changed or removed after an inconclusive confirmation.
pub(crate) fn set_aside_confirmations(results: &Results<'_>) -> Vec<String> {
    let lost = lost_failures(results).filter(|it| matches!(it.kind, FailureKind::Unconfirmed(_)));
    let ids: BTreeSet<String> = lost.map(|it| it.claim.clone()).collect();
    ids.into_iter().collect()
}

/// Returns the claims that were changed after a declared or recorded failure, unless they count as
/// [`set_aside_failures`].
pub(crate) fn changed_failures(results: &Results<'_>, conclusion: &Conclusion) -> Vec<String> {
    let set_aside = set_aside_failures(results, conclusion);
    let claims = results.manifest.claims.iter();
    let failed = claims.filter(|claim| claim.is_changed_after_failure());
    let mut ids: BTreeSet<&String> = failed.map(|claim| &claim.id).collect();
    let earlier = results.evidence.earlier_failures();
    let changed = earlier.filter(|it| it.is_changed && !results.manifest.is_misread(&it.claim));
    ids.extend(changed.map(|it| &it.claim));
    ids.retain(|id| !results.manifest.only_matches_figure(id));
    ids.extend(lost_claims(results).0);
    ids.difference(&set_aside).map(|id| (*id).clone()).collect()
}

/// Returns the claims that failed, and were then superseded, withdrawn, reclassified or deleted. A misread one counts
/// only if its successor's result was already known.
pub(crate) fn set_aside_failures<'a>(
    results: &'a Results<'_>,
    conclusion: &'a Conclusion,
) -> BTreeSet<&'a String> {
    // A reclassified claim has failed, even if its present run does not.
    let set_aside = [
        &conclusion.superseded,
        &conclusion.withdrawn,
        &conclusion.detached,
    ];
    let has_failed = |id: &&String| {
        let finding = results.finding(id);
        finding.is_some_and(|finding| finding.verdict == Verdict::NotReproduced)
    };
    let failed = set_aside.into_iter().flatten().filter(has_failed);

    // So has one that failed in the confirmation, and has since left its statement.
    let deciding = results.manifest.deciding_claims();
    let second_run = results
        .evidence
        .confirmation
        .iter()
        .flat_map(|it| &it.verdicts);
    let lost = second_run.filter(|(id, verdict)| {
        **verdict == Verdict::NotReproduced && !deciding.contains(id.as_str())
    });
    let failed = failed.chain(lost.map(|(id, _)| id));

    // Up to version 0.16, only the table of retired claims kept a failure.
    let recorded = &results.evidence.failures;
    let retired = results.evidence.retired.iter().filter(|(id, claim)| {
        let still_fails = deciding.contains(id.as_str()) && has_failed(id);
        claim.has_failed && !still_fails && recorded.iter().all(|it| it.claim != **id)
    });
    let failed = failed.chain(retired.map(|(id, _)| id));
    let manifest = results.manifest;
    failed
        .chain(&conclusion.reclassified)
        .filter(|id| !manifest.is_misread(id) && !manifest.only_matches_figure(id))
        .chain(lost_claims(results).1)
        .collect()
}
