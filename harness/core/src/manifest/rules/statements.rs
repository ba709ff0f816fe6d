//! Validates statements, and the successors of claims.

use std::collections::BTreeSet;

use super::coverage::claims;
use crate::manifest::paper::Draft;
use crate::manifest::reader::forbid;
use crate::seeds::ROOT_SEED;

/// Checks the ids, and that no failed claim has left the answer without a reason.
pub(super) fn check(draft: &Draft<'_>) {
    let statements = &draft.manifest.statements;
    let nodes = draft.node.child("statement");
    for (statement, node) in nodes.zip(statements) {
        claims(draft, &statement.claims, node.child("claims"));
        let deciding = statement.lineages().concat();
        for id in &statement.authors_claims {
            if !deciding.contains(&id.as_str()) {
                let location = node.child("authors-claims");
                location.problem(format!(
                    "`{id}` does not decide this statement; name one of its `claims`"
                ));
            }
        }
    }

    let central = statements.iter().filter(|one| one.is_central).count();
    if !statements.is_empty() && central != 1 {
        let note = "give `central = true` to exactly one";
        nodes
            .nth(0)
            .reject(format!("{central} statements are central"), note);
    }

    // An extension file removes the statements from the manifest, so ask the file.
    if !draft.node.has("statement") {
        let keys = [
            "result",
            "against-baseline",
            "method-heading",
            "why",
            "discussion",
            "trust",
            "try",
        ];
        let reason = "appears only on the page of a paper with a [[statement]]; add one";
        forbid(draft.node.child("paper"), &keys, reason);
    }

    check_confirmation_seed(draft);
    check_successors(draft);
    super::misread::check(draft);
    if !statements.is_empty() {
        check_failed_claims(draft);
    }
}

/// Checks that successors exist and form no cycle.
fn check_successors(draft: &Draft<'_>) {
    for claim in &draft.claims {
        let id = &claim.claim.id;
        let Some(successor) = &claim.claim.superseded_by else {
            continue;
        };
        // The successor of a misread claim has its own rules.
        let Some(location) = claim.node.get("superseded-by") else {
            continue;
        };
        claims(draft, std::slice::from_ref(successor), location);

        if let Some(newest) = draft.lineage(id).last()
            && draft
                .claim(newest)
                .is_some_and(|newest| newest.superseded_by.as_ref() == Some(id))
        {
            let note = "remove `superseded-by` from the newest claim";
            location.reject(format!("claim `{id}` is its own successor"), note);
        }
    }
}

/// Checks that each failed main claim still decides a statement, or says why it does not.
fn check_failed_claims(draft: &Draft<'_>) {
    let deciding: BTreeSet<&str> = draft
        .manifest
        .statements
        .iter()
        .flat_map(|statement| &statement.claims)
        .flat_map(|id| draft.lineage(id))
        .collect();

    for claim in &draft.claims {
        let id = &claim.claim.id;
        let has_reason = claim.claim.withdrawn.is_some()
            || claim.claim.detached.is_some()
            || claim.claim.misread.is_some();
        let decides = draft.lineage(id).iter().any(|id| deciding.contains(id));
        if claim.claim.reclassified.is_some() && !has_reason && !decides {
            let location = claim.node.child("reclassified");
            let note = "add it to the `claims` of a [[statement]], or give `withdrawn` if its run was invalid";
            location.reject(format!("failed claim `{id}` is in no statement"), note);
        }
    }
}

/// Checks that a confirmation has statements to confirm, and new random numbers.
fn check_confirmation_seed(draft: &Draft<'_>) {
    let location = draft.node.child("paper").child("confirmation-seed");
    match draft.manifest.paper.confirmation_seed {
        Some(ROOT_SEED) => location.problem("the reports use this seed; choose another one"),
        // An extension file removes the statements from the manifest, so ask the file.
        Some(_) if !draft.node.has("statement") => {
            location.problem("`confirmation-seed` needs a [[statement]] to confirm");
        }
        _ => {}
    }
}
