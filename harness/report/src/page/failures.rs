//! Names the test that made a statement fail, where the statement's own phrases do not show it.

use harness_core::claims::{Claim, Finding, JudgedStatement, PartState, Verdict};
use harness_core::grid;
use harness_core::manifest::{Manifest, Quantity, Sentence, Statement};

use super::statements::StatementRow;
use super::words::{estimate_and_criterion, fill_in_intervals};
use crate::figure::axes_label;
use crate::results::Results;

/// The claims by which a statement's row explains that it did not hold.
#[derive(Default)]
pub(super) struct Cause {
    /// Their ids.
    pub(super) claims: Vec<String>,
    /// The deciding test of the only claim, if the row needs it besides the statement's own phrases.
    pub(super) test: Option<String>,
}

impl Cause {
    /// Returns that test with the id of its claim.
    pub(super) fn phrase(&self) -> Option<String> {
        let (id, test) = self.claims.first().zip(self.test.as_ref())?;
        Some(format!("in claim {id}, {test}"))
    }

    /// Returns the `texts` of a statement's phrases, with those last whose numbers do not show the failure.
    pub(super) fn failure_first(
        &self,
        results: &Results<'_>,
        statement: &Statement,
        texts: Vec<Option<String>>,
    ) -> Vec<String> {
        let phrases = &statement.measured;
        let is_beside_failure = |phrase: &Sentence| {
            let mut findings = self.claims.iter().filter_map(|id| results.finding(id));
            phrase.quantities().next().is_some()
                && !findings.any(|finding| quotes_failure(results, phrase, finding))
        };
        let mut texts: Vec<_> = texts.into_iter().enumerate().collect();
        if !self.claims.is_empty() {
            texts.sort_by_cached_key(|(index, _)| {
                phrases.get(*index).is_some_and(is_beside_failure)
            });
        }
        texts.into_iter().filter_map(|(_, text)| text).collect()
    }
}

/// Describes the test that decided a failed statement, unless its phrases quote a failed test. That of an
/// inconclusive statement is described only if it has no numbers, so that it does not seem unmeasured.
pub(super) fn cause(results: &Results<'_>, judged: &JudgedStatement, has_numbers: bool) -> Cause {
    let statement = &judged.statement;
    let verdict = match judged.verdict {
        _ if judged.has_failed_substitute => Verdict::NotReproduced,
        Verdict::NotReproduced => Verdict::NotReproduced,
        Verdict::Inconclusive if !has_numbers => Verdict::Inconclusive,
        _ => return Cause::default(),
    };
    if judged.at_full_size.is_some() {
        return Cause::default();
    }
    // Without phrases, a statement lists the deciding test of each claim.
    if statement.measured.is_empty() {
        let mut claims = statement.claims.clone();
        claims.retain(|id| {
            let finding = results.finding(id);
            finding.is_some_and(|finding| finding.verdict == Verdict::NotReproduced)
        });
        return Cause { claims, test: None };
    }

    let mut causes = standing_claims(results, statement);
    causes.retain(|(_, finding)| finding.verdict == verdict);
    let phrases = &statement.measured;
    let quoted: Vec<String> = causes
        .iter()
        .filter(|(_, finding)| {
            phrases
                .iter()
                .any(|one| quotes_failure(results, one, finding))
        })
        .map(|(claim, _)| claim.id.clone())
        .collect();
    if !quoted.is_empty() {
        return Cause {
            claims: quoted,
            test: None,
        };
    }

    // A claim that waits for its successor may have failed long before this run.

    let first = causes
        .into_iter()
        .min_by_key(|(claim, _)| claim.superseded_by.is_some());
    if let Some((claim, finding)) = first
        && let Some(test) = deciding_test(results.manifest, claim, finding)
    {
        return Cause {
            claims: vec![claim.id.clone()],
            test: Some(test),
        };
    }
    Cause::default()
}

/// Returns the tests of the implementation that failed, apart from those that were withdrawn or superseded.
pub(super) fn failed_self_tests<'a>(results: &Results<'a>) -> Vec<&'a Claim> {
    let failed = results
        .judged()
        .filter(|(claim, finding)| finding.fails_self_test(claim));
    failed.map(|(claim, _)| claim).collect()
}

/// Returns the claims that made a statement fail in this run, unless the manifest or the second run records that failure.
pub(super) fn unconfirmed_failures<'a>(
    results: &Results<'a>,
    rows: &[StatementRow],
) -> Vec<&'a Claim> {
    let failed = rows.iter().map(|row| &row.judged).filter(|judged| {
        let has_failed = judged.verdict == Verdict::NotReproduced || judged.has_failed_substitute;
        has_failed && judged.at_full_size.is_none()
    });
    let second = |id: &str| results.evidence.second_verdict(id);
    let ids: Vec<&str> = failed
        .flat_map(|judged| {
            let lineages = judged.statement.lineages();
            let mut ids: Vec<&str> = lineages
                .iter()
                .filter_map(|it| it.last().copied())
                .collect();
            // In a row that is known to fail, only a test that had passed is news.
            let mut all = lineages.iter().flatten();
            if all.any(|id| second(id) == Some(Verdict::NotReproduced)) {
                ids.retain(|id| second(id) == Some(Verdict::Reproduced));
            }
            ids
        })
        .collect();

    let claims = results.judged().filter(|(claim, finding)| {
        let is_recorded = claim.withdrawn.is_some() || claim.reclassified.is_some();
        finding.verdict == Verdict::NotReproduced
            && !is_recorded
            && ids.contains(&claim.id.as_str())
    });
    claims.map(|(claim, _)| claim).collect()
}

/// Returns whether one of a statement's claims reads a cell that ended in an error.
pub(super) fn has_failed_cell(results: &Results<'_>, statement: &Statement) -> bool {
    let claims = standing_claims(results, statement);
    claims.iter().any(|(_, finding)| finding.has_failed)
}

/// Returns the claims that count for a statement: those that are not withdrawn, and have no successor that passed.
fn standing_claims<'a>(
    results: &'a Results<'_>,
    statement: &Statement,
) -> Vec<(&'a Claim, &'a Finding)> {
    let mut claims = Vec::new();
    for lineage in statement.lineages() {
        let newest_first = lineage
            .into_iter()
            .rev()
            .filter(|id| !results.manifest.is_withdrawn(id))
            .filter_map(|id| results.judged().find(|(claim, _)| claim.id == id));
        for (claim, finding) in newest_first {
            claims.push((claim, &**finding));
            if finding.verdict == Verdict::Reproduced {
                break;
            }
        }
    }
    claims
}

/// Returns whether a phrase can be shown, and has the number of a test that this claim missed.
fn quotes_failure(results: &Results<'_>, phrase: &Sentence, finding: &Finding) -> bool {
    let is_missed = |quantity: &Quantity| match quantity {
        Quantity::Estimate { claim, test, group } if *claim == finding.claim => {
            finding.parts.iter().any(|part| {
                part.state == PartState::Missed
                    && part.test == *test
                    && grid::has(&part.group, group)
            })
        }
        _ => false,
    };
    let resolved = phrase.resolved(results.manifest);
    resolved.quantities().any(is_missed) && fill_in_intervals(results, phrase).is_some()
}

/// Describes the deciding test of a claim as plain text, with its estimate and its criterion.
pub fn deciding_test(manifest: &Manifest, claim: &Claim, finding: &Finding) -> Option<String> {
    let part = finding.deciding(claim)?;
    let test = claim.test(&part.test)?;
    let (estimate, criterion) = estimate_and_criterion(manifest, test, part);
    let group = if part.group.is_empty() {
        String::new()
    } else {
        axes_label(manifest, &test.shown_group(&part.group)) + "; "
    };
    Some(format!("{estimate} ({group}passes if {criterion})"))
}
