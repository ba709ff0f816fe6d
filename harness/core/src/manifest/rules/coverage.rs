//! Validates the claim ids in `[[coverage]]` and `[[deviation]]`.

use super::unique;
use crate::manifest::claim::ClaimDraft;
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

/// Returns the claim with this id, or reports that it is unknown.
pub(super) fn find_claim<'a>(
    draft: &'a Draft<'a>,
    id: &str,
    location: Node<'_>,
) -> Option<&'a ClaimDraft<'a>> {
    let claim = draft.claims.iter().find(|draft| draft.claim.id == id);
    if claim.is_none() {
        let ids = draft.claims.iter().map(|draft| draft.claim.id.as_str());
        location.unknown("claim", id, ids);
    }
    claim
}
