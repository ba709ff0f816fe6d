//! Validates the claim ids in `[[coverage]]` and `[[deviation]]`.

use super::answers::find_claim;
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
        unique("claim", locations.zip(&deviation.claims));
        claims(draft, &deviation.claims, locations);
    }
}

/// Reports unknown claim ids.
pub(super) fn claims(draft: &Draft<'_>, named: &[String], locations: Node<'_>) {
    for (id, location) in locations.zip(named) {
        find_claim(draft, id, location);
    }
}
