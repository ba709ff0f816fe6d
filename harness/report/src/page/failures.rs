//! Names the test that made a statement fail, where the statement's own phrases do not show it.

use harness_core::claims::{Claim, Finding, JudgedStatement, PartState, Verdict};
use harness_core::manifest::{Quantity, Statement};

use super::text;
use super::words::{fill_in_intervals, has_values};
use crate::figure::axes_label;
use crate::results::TypedResults;

/// Returns a phrase for the test that decided a failed statement, unless its phrases quote a failed test. An
/// inconclusive statement gets one only if it has no numbers, so that it does not seem unmeasured.
pub(super) fn unquoted_cause(
    results: &TypedResults<'_>,
    judged: &JudgedStatement,
    has_numbers: bool,
) -> Option<String> {
    let statement = &judged.statement;
    // Without phrases, a statement lists the deciding test of each claim.
    if judged.at_full_size.is_some() || statement.measured().is_empty() {
        return None;
    }

    let mut causes = standing_claims(results, statement);
    causes.retain(|(_, finding)| finding.verdict == judged.verdict);
    let is_explained = match judged.verdict {
        Verdict::NotReproduced => causes
            .iter()
            .any(|(_, finding)| quotes_failure(results, statement, finding)),
        Verdict::Inconclusive => has_numbers,
        Verdict::Reproduced | Verdict::Untested => true,
    };
    if is_explained {
        return None;
    }

    // A claim that waits for its successor may have failed long before this run.
    let superseded = &results.manifest.annotations().superseded;
    let (claim, finding) = causes
        .into_iter()
        .min_by_key(|(claim, _)| superseded.contains_key(&claim.id))?;
    describe(results, claim, finding)
}

/// Returns whether one of a statement's claims reads a cell that ended in an error.
pub(super) fn has_failed_cell(results: &TypedResults<'_>, statement: &Statement) -> bool {
    let claims = standing_claims(results, statement);
    claims.iter().any(|(_, finding)| finding.has_failed)
}

/// Returns the claims that count for a statement: those that are not withdrawn, and have no successor that passed.
fn standing_claims<'a>(
    results: &'a TypedResults<'_>,
    statement: &Statement,
) -> Vec<(&'a Claim, &'a Finding)> {
    let annotations = results.manifest.annotations();
    let mut claims = Vec::new();
    for lineage in annotations.lineages(statement) {
        let newest_first = lineage
            .into_iter()
            .rev()
            .filter(|id| !annotations.withdrawn.contains_key(*id))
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

/// Returns whether a phrase that can be shown has the number of a test that this claim missed.
fn quotes_failure(results: &TypedResults<'_>, statement: &Statement, finding: &Finding) -> bool {
    let is_missed = |quantity: &Quantity| match quantity {
        Quantity::Estimate { claim, test, group } if *claim == finding.claim => {
            finding.parts.iter().any(|part| {
                part.state == PartState::Missed
                    && part.test == *test
                    && has_values(&part.group, group)
            })
        }
        _ => false,
    };
    statement.measured().iter().any(|phrase| {
        phrase.quantities().any(is_missed) && fill_in_intervals(results, phrase).is_some()
    })
}

/// Describes the deciding test of a claim, with its estimate and its criterion.
fn describe(results: &TypedResults<'_>, claim: &Claim, finding: &Finding) -> Option<String> {
    let part = finding.deciding(claim)?;
    let mut test = format!("the test “{}” of claim {}", part.test, claim.id);
    if !part.group.is_empty() {
        test = format!("{test} ({})", axes_label(results.manifest, &part.group));
    }

    let measured = if part.estimate.is_finite() {
        text::measured(part)
    } else {
        "no finite value, as when a run diverges or misses its target".to_owned()
    };
    Some(format!(
        "{test} gave {measured} (passes if {})",
        text::criterion(part)
    ))
}
