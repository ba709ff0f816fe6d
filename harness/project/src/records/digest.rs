//! Identifies the cells and numbers that a stability table belongs to.

use std::collections::BTreeSet;

use harness_core::claims::{Measured, Measurement};
use harness_core::encoding::Encode;
use harness_core::manifest::{ExperimentSpec, Manifest};
use harness_core::{Cell, Size, grid};

/// Returns the manifest without controls, which do not affect verdicts.
pub(crate) fn without_controls(manifest: &Manifest) -> Manifest {
    let mut stripped = manifest.clone();
    for claim in &mut stripped.claims {
        claim.controls.clear();
    }
    stripped
}

/// Returns the cells that any claim reads.
pub(crate) fn cells(stripped: &Manifest, size: Size) -> Vec<Cell> {
    let claims = stripped.claims.iter();
    let cells: BTreeSet<Cell> = claims
        .flat_map(|claim| grid::claim_cells(stripped, claim, size))
        .collect();
    cells.into_iter().collect()
}

/// Returns a digest of the cells and their committed measurements. A source change that alters none of
/// these is assumed to alter nothing under other seeds.
pub(crate) fn digest(stripped: &Manifest, size: Size, committed: &[Measurement]) -> String {
    let mut hasher = blake3::Hasher::new_derive_key("optimisation-claims stability v3");
    hasher.update(&first_seed(stripped).to_le_bytes());
    for cells in cells(stripped, size).chunk_by(|a, b| a.experiment == b.experiment) {
        if let Some(spec) = stripped.experiment(&cells[0].experiment) {
            hasher.update(encode_setup(spec).as_bytes());
        }
        if let Some(tuning) = stripped.tuning(&cells[0].experiment) {
            hasher.update(tuning.digest_text(size).as_bytes());
        }
        for cell in cells {
            hasher.update(&cell.id().0);
        }
    }
    let exists = |row: &&Measurement| row.is_claim() && !matches!(row.value, Measured::Absent(_));
    // Sorted, so that claims can be reordered.
    let rows: BTreeSet<String> = committed
        .iter()
        .filter(exists)
        .map(Encode::encoded)
        .collect();
    for row in rows {
        hasher.update(row.as_bytes());
    }
    hasher.finalize().to_hex()[..32].to_owned()
}

/// Returns whether a table's digest, in either format, matches a manifest and its committed measurements.
pub(crate) fn is_current(
    stored: &str,
    manifest: &Manifest,
    size: Size,
    committed: &[Measurement],
) -> bool {
    let stripped = without_controls(manifest);
    stored == digest(&stripped, size, committed)
        || stored == legacy_digest(&stripped, size, committed)
}

/// Returns the digest of earlier releases, which also covers experiments that do not run at this size.
pub(crate) fn legacy_digest(stripped: &Manifest, size: Size, committed: &[Measurement]) -> String {
    let mut hasher = blake3::Hasher::new_derive_key("optimisation-claims stability v2");
    for experiment in &stripped.experiments {
        hasher.update(encode_setup(experiment).as_bytes());
    }
    // Tables of manifests without the key keep their digests.
    if first_seed(stripped) > 0 {
        hasher.update(&first_seed(stripped).to_le_bytes());
    }
    for cell in cells(stripped, size) {
        hasher.update(&cell.id().0);
    }
    for row in committed.iter().filter(|row| row.is_claim()) {
        hasher.update(row.encoded().as_bytes());
    }
    hasher.finalize().to_hex()[..32].to_owned()
}

fn encode_setup(experiment: &ExperimentSpec) -> String {
    format!(
        "{} {}",
        experiment.streams.encoded(),
        experiment.record.encoded()
    )
}

pub(crate) fn first_seed(manifest: &Manifest) -> u64 {
    manifest.paper.first_stability_seed.into()
}
