//! Restricts a manifest to some of its experiments.

use crate::model::Manifest;

/// Keeps some experiments and the claims that read one of them.
pub fn restrict(manifest: &mut Manifest, keep: impl Fn(&str) -> bool) {
    manifest.experiments.retain(|spec| keep(&spec.name));
    manifest
        .claims
        .retain(|claim| claim.tests.iter().any(|test| keep(&test.experiment)));
    if let [only] = manifest.experiments.as_slice() {
        // The display name of `EXPERIMENT.VALUE` overrides that of `VALUE`.
        let prefix = format!("{}.", only.name);
        for (key, name) in manifest.names.clone() {
            if let Some(value) = key.strip_prefix(&prefix) {
                manifest.names.insert(value.to_owned(), name);
            }
        }
    }
}

/// Removes the coverage and deviations that refer to removed claims.
pub fn prune_references(manifest: &mut Manifest) {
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
