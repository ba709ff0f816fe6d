//! Validates the claim ids in `[[coverage]]` and `[[deviation]]`.

use super::unique;
use crate::diagnostics::Problem;
use crate::manifest::paper::Draft;
use crate::manifest::reader::Node;

/// Checks coverage and deviations.
pub(super) fn check(draft: &Draft<'_>) {
    for (covered, node) in &draft.coverage {
        claims(draft, &covered.claims, node.child("claims"));
    }
    let ids = draft.deviations.iter();
    unique(
        "deviation",
        ids.map(|(deviation, node)| (deviation.id.as_str(), node.child("id"))),
    );
    for (deviation, node) in &draft.deviations {
        let locations = node.child("claims");
        let names = deviation.claims.iter().enumerate();
        unique(
            "claim",
            names.map(|(index, id)| (id.as_str(), locations.nth(index))),
        );
        claims(draft, &deviation.claims, locations);
    }
}

/// Reports unknown claim ids.
pub(super) fn claims(draft: &Draft<'_>, named: &[String], locations: Node<'_>) {
    let known = || draft.claims.iter().map(|claim| claim.claim.id.as_str());
    for (index, id) in named.iter().enumerate() {
        if !known().any(|other| other == id) {
            let location = locations.nth(index);
            location.push(Problem::unknown(location.span, "claim", id, known()));
        }
    }
}
