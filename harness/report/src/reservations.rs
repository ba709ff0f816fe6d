//! The reservations of a Yes: deciding tests that failed and were set aside or changed, and held-out problems that failed.

use std::collections::BTreeSet;

use harness_core::claims::{Conclusion, Holds, Reservations, Verdict};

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
        let (replaced, removed) = failed.partition(|id| conclusion.superseded.contains(id));
        let problems = self.held_out().into_iter().flat_map(|all| all.entries);
        let failed = problems.filter(Entry::has_failed);
        Reservations {
            replaced,
            removed,
            changed: changed_failures(self, &conclusion),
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
        let tests = changed_tests(&reservations).map(|change| format!("we {change}"));
        let reasons: Vec<String> = tests.into_iter().chain(problems).collect();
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
        let tests = changed_tests(&self.reservations()).map(|change| format!("We {change}."));
        let problems = self.held_out().filter(|all| !all.entries.is_empty());
        let problems = problems.map(|all| {
            let subject = if all.has_stand_ins {
                "Our substitutes on new"
            } else {
                "New"
            };
            format!("{subject} problems: {}.", all.counts())
        });
        let sentences: Vec<String> = tests.into_iter().chain(problems).collect();
        sentences.join(" ")
    }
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

/// Returns the claims that were changed after a failure that their revisions declare or a confirmation records, unless
/// they count as [`set_aside_failures`].
pub(crate) fn changed_failures(results: &Results<'_>, conclusion: &Conclusion) -> Vec<String> {
    let set_aside = set_aside_failures(results, conclusion);
    let claims = results.manifest.claims.iter();
    let failed = claims.filter(|claim| claim.is_changed_after_failure());
    let mut ids: BTreeSet<&String> = failed.map(|claim| &claim.id).collect();
    let earlier = results.evidence.earlier_failures();
    let changed = earlier.filter(|it| it.is_changed && !results.manifest.is_misread(&it.claim));
    ids.extend(changed.map(|it| &it.claim));
    ids.difference(&set_aside).map(|id| (*id).clone()).collect()
}

/// Returns the claims that failed, and were then superseded, withdrawn, reclassified or deleted, but not misread.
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

    // So has one that failed in the confirmation, and has since been renamed or left its statement.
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

    let retired = results.evidence.retired.iter();
    let deleted = retired.filter(|(id, it)| it.has_failed && results.manifest.claim(id).is_none());
    let failed = failed.chain(deleted.map(|(id, _)| id));
    let failed = failed.chain(&conclusion.reclassified);
    failed
        .filter(|id| !results.manifest.is_misread(id))
        .collect()
}
