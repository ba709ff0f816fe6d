//! Requirements for claims to count as evidence. Only `reproduce check` applies them, so that an unfinished paper
//! can still run.

use crate::diagnostics::Problem;
use crate::manifest::claim::ClaimDraft;
use crate::manifest::paper::Draft;
use crate::model::{Basis, Estimand, Kind, Statistic};
use crate::size::Size;

/// Reports claims that are untraceable or that overstate their evidence, and texts that a page would not show.
pub(in crate::manifest) fn evidence(draft: &Draft<'_>) {
    for claim in &draft.claims {
        if !draft.coverage.is_empty() {
            check_coverage(draft, claim);
        }
        check_use_of_surely(draft, claim);
    }
    super::texts::check(draft);
}

/// Checks that a main claim appears in `coverage`.
fn check_coverage(draft: &Draft<'_>, claim: &ClaimDraft<'_>) {
    let id = &claim.claim.id;
    let is_covering = draft
        .coverage
        .iter()
        .any(|(covered, _)| covered.claims.contains(id));
    if claim.claim.kind == Kind::Headline && !is_covering {
        let location = claim.node.child("id");
        let note = "name it in the `claims` of a [[coverage]], or give it another `kind`";
        location.reject(format!("main claim `{id}` covers no sentence"), note);
    }
}

/// Allows `surely` only for proven statements and single runs, because one draw refutes it.
fn check_use_of_surely(paper: &Draft<'_>, claim: &ClaimDraft<'_>) {
    let is_derived = claim.claim.basis.contains(&Basis::Derived);
    if is_derived || claim.claim.kind == Kind::SelfTest {
        return;
    }

    for draft in &claim.tests {
        let is_bound = matches!(draft.test.statistic, Statistic::Bound { .. });
        let is_single_run = paper
            .experiment(&draft.test.experiment)
            .is_some_and(|experiment| *experiment.spec.replicates.at(Size::Large) == 1);
        if draft.test.estimand == Estimand::Surely && !is_bound && !is_single_run {
            let location = draft.locate("estimand");
            let message = format!(
                "test `{}` uses `surely` for an unproven statement",
                draft.test.name
            );
            let problem = Problem::new(location.span, message)
                .note("allowed: where the claim's `basis` has \"derived\"");
            location.push(problem.note("or against a recorded bound; otherwise use `share`"));
        }
    }
}
