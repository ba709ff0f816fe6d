//! Validates the marks of misread claims and tests.

use std::collections::BTreeSet;

use super::coverage::claims;
use crate::manifest::claim::ClaimDraft;
use crate::manifest::paper::Draft;
use crate::manifest::reader::Node;
use crate::model::{Misreading, Statement};

/// Checks that each mark has a successor that takes its place, so that no failure can simply leave the answer.
pub(super) fn check(draft: &Draft<'_>) {
    for claim in &draft.claims {
        let Some(misreading) = &claim.claim.misread else {
            check_tests(draft, claim);
            continue;
        };
        check_successor(draft, claim, misreading, claim.node);
        for test in claim.tests.iter().filter(|test| test.node.has("misread")) {
            let location = test.node.child("misread").at_key();
            location.reject("the whole claim is misread", "remove one of the two marks");
        }
    }
}

fn check_tests(draft: &Draft<'_>, claim: &ClaimDraft<'_>) {
    let marks = &claim.claim.misread_tests;
    for test in &claim.tests {
        if let Some(misreading) = marks.get(&test.test.name) {
            check_successor(draft, claim, misreading, test.node);
        }
    }

    if !marks.is_empty() && marks.len() == claim.tests.len() {
        let location = claim.tests[0].node.child("misread").at_key();
        let message = format!("every test of claim `{}` is misread", claim.claim.id);
        location.reject(message, "move `misread` to the [[claim]]");
    }
}

/// Checks the mark of `owner`, which is the claim or one of its tests.
fn check_successor(
    draft: &Draft<'_>,
    claim: &ClaimDraft<'_>,
    misreading: &Misreading,
    owner: Node<'_>,
) {
    let (id, successor) = (&claim.claim.id, &misreading.successor);
    let Some(location) = owner.child("misread").get("successor") else {
        return;
    };
    if draft.claim(successor).is_none() {
        return claims(draft, std::slice::from_ref(successor), location);
    }
    if draft.lineage(successor).contains(&id.as_str()) {
        let note = "name a new claim that tests what the paper says";
        return location.reject(format!("claim `{id}` is its own successor"), note);
    }

    let statements = &draft.manifest.statements;
    let listed = statements.iter().flat_map(|statement| &statement.claims);
    let is_listed = listed.flat_map(|id| draft.lineage(id)).any(|it| it == id);
    let lineages = statements.iter().flat_map(Statement::lineages);
    let deciding: BTreeSet<&str> = lineages.flatten().collect();
    let mut successors = draft.lineage(successor).into_iter();
    if is_listed && !successors.any(|id| deciding.contains(id)) {
        let message = format!("`{successor}` decides no statement, so it cannot replace `{id}`");
        location.reject(message, "add it to the `claims` of a [[statement]]");
    }
}
