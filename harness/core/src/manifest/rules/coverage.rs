//! Validates the claim ids in `[[coverage]]` and `[[deviation]]`.

use super::unique;
use crate::manifest::paper::Draft;
use crate::manifest::reader::Node;

/// Checks coverage and deviations.
pub(super) fn check(draft: &Draft<'_>) {
    for (covered, node) in &draft.coverage {
        claims(draft, &covered.claims, node.child("claims"));
    }

    let ids = draft
        .deviations
        .iter()
        .map(|(deviation, node)| (deviation.id.as_str(), node.child("id")));
    unique("deviation", ids);

    for (deviation, node) in &draft.deviations {
        let locations = node.child("claims");
        let ids = deviation
            .claims
            .iter()
            .enumerate()
            .map(|(index, id)| (id.as_str(), locations.nth(index)));
        unique("claim", ids);
        claims(draft, &deviation.claims, locations);
    }
}

/// Reports unknown claim ids.
pub(super) fn claims(draft: &Draft<'_>, named: &[String], locations: Node<'_>) {
    for (index, id) in named.iter().enumerate() {
        if !draft.claims.iter().any(|claim| claim.claim.id == *id) {
            let known = draft.claims.iter().map(|claim| claim.claim.id.as_str());
            locations.nth(index).unknown("claim", id, known);
        }
    }
}
