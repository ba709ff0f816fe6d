//! Restricts a manifest to some of its experiments.

use harness_core::manifest::Manifest;

/// Keeps some experiments and the claims that read one of them.
pub(crate) fn restrict(manifest: &mut Manifest, keep: impl Fn(&str) -> bool) {
    manifest.experiments.retain(|spec| keep(&spec.name));
    manifest
        .claims
        .retain(|claim| claim.tests.iter().any(|test| keep(&test.experiment)));
}

/// Removes the coverage and deviations that refer to removed claims.
pub(crate) fn prune_references(manifest: &mut Manifest) {
    manifest.coverage.clear();
    let claims = &manifest.claims;
    manifest.deviations.retain_mut(|deviation| {
        let touched_all = deviation.claims.is_empty();
        deviation
            .claims
            .retain(|id| claims.iter().any(|claim| claim.id == *id));
        touched_all || !deviation.claims.is_empty()
    });
}
