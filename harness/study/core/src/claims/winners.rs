//! The settings that a study's claims have chosen by tuning.

use std::collections::BTreeSet;

use harness_core::claims::{Claim, Measurement, chosen_settings, measure, tuned_parts};
use harness_core::manifest::{ExperimentSpec, Manifest};
use harness_core::{Axes, RunTable, Size, grid};

use crate::model::{StudyManifest as _, StudyRules};

/// Returns the [`chosen_settings`] of all claims that tune.
pub fn tuned_settings(
    manifest: &Manifest,
    size: Size,
    measurements: &[Measurement],
) -> BTreeSet<Axes> {
    manifest
        .claims
        .iter()
        .filter(|claim| claim.is_one_line && tunes(claim))
        .flat_map(|claim| chosen_settings(manifest, size, claim, measurements))
        .collect()
}

/// Returns the grid points of an experiment, without the candidates that the tuning of no claim has chosen.
/// Returns `None` if no claim tunes.
pub fn unrejected(
    manifest: &Manifest,
    size: Size,
    spec: &ExperimentSpec,
    table: &RunTable,
) -> Option<Vec<Axes>> {
    let study = manifest.study()?;
    if !manifest.claims.iter().any(tunes) {
        return None;
    }

    let measurements = measure(manifest, &[], size, table);
    let chosen = tuned_settings(manifest, size, &measurements);
    let claims = manifest.claims.iter();
    let parts = claims.flat_map(|claim| tuned_parts(manifest, size, claim, &measurements));
    let sides = parts.flat_map(|part| part.tasks).flatten();
    let candidates: BTreeSet<Axes> = sides
        .flat_map(|it| it.settings)
        .map(|it| it.point)
        .collect();

    // A setting has all folds.
    let fold = Vec::from_iter(study.fold_axis().map(|axis| axis.name.clone()));
    let mut points = grid::points(spec, size);
    points.retain(|point| {
        let setting = point.without(&fold);
        chosen.contains(&setting) || !candidates.contains(&setting)
    });
    Some(points)
}

fn tunes(claim: &Claim) -> bool {
    !StudyRules::of(&claim.rules).tuned.is_empty()
}
