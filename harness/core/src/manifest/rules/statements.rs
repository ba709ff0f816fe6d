//! Validates statements, and the successors of claims.

use std::collections::BTreeSet;

use super::coverage::claims;
use crate::diagnostics::Problem;
use crate::manifest::paper::Draft;
use crate::seeds::ROOT_SEED;

/// Checks the ids, and that no failed claim has left the answer without a reason.
pub(super) fn check(draft: &Draft<'_>) {
    let annotations = &draft.annotations;
    let (statements, nodes) = (&annotations.statements, draft.node.child("statement"));
    for (index, statement) in statements.iter().enumerate() {
        claims(draft, &statement.claims, nodes.nth(index).child("claims"));
    }
    let central = statements.iter().filter(|one| one.is_central).count();
    if !statements.is_empty() && central != 1 {
        let problem = Problem::new(
            nodes.nth(0).span,
            format!("{central} statements are central"),
        );
        nodes.push(problem.note("give `central = true` to exactly one"));
    }
    confirmation_seed(draft);
    let listed = statements.iter().flat_map(|statement| &statement.claims);
    let deciding: BTreeSet<&str> = listed.flat_map(|id| annotations.lineage(id)).collect();
    for claim in &draft.claims {
        let id = &claim.claim.id;
        let lineage = annotations.lineage(id);
        if let Some(successor) = annotations.superseded.get(id) {
            let location = claim.node.child("superseded-by");
            claims(draft, std::slice::from_ref(successor), location);
            if lineage
                .last()
                .and_then(|last| annotations.superseded.get(*last))
                == Some(id)
            {
                let problem =
                    Problem::new(location.span, format!("claim `{id}` is its own successor"));
                location.push(problem.note("remove `superseded-by` from the newest claim"));
            }
        }
        if !statements.is_empty()
            && annotations.reclassified.contains_key(id)
            && !annotations.withdrawn.contains_key(id)
            && !annotations.detached.contains_key(id)
            && !lineage.iter().any(|id| deciding.contains(id))
        {
            let location = claim.node.child("reclassified");
            let problem = Problem::new(
                location.span,
                format!("failed claim `{id}` is in no statement"),
            );
            location.push(problem.note(
                "add it to the `claims` of a [[statement]], or give `withdrawn` if its run was invalid",
            ));
        }
    }
}

/// Checks that a confirmation has statements to confirm, and new random numbers.
fn confirmation_seed(draft: &Draft<'_>) {
    let location = draft.node.child("paper").child("confirmation-seed");
    match draft.annotations.confirmation_seed {
        Some(ROOT_SEED) => location.problem("the reports use this seed; choose another one"),
        // An extension file removes the statements from the annotations, so ask the file.
        Some(_) if !draft.node.has("statement") => {
            location.problem("`confirmation-seed` needs a [[statement]] to confirm");
        }
        _ => {}
    }
}
