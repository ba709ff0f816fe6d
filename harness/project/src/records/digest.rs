//! Identifies the cells and numbers that a claim's results under other root seeds belong to.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::claims::{Claim, Measured, Measurement};
use harness_core::encoding::Encode;
use harness_core::manifest::{ExperimentSpec, Manifest};
use harness_core::{Cell, Size, grid};

/// Digests by the index of a seed and the id of a claim.
pub(crate) type ClaimDigests = BTreeMap<(usize, String), String>;

/// Returns the manifest without controls, which do not affect verdicts.
pub(crate) fn without_controls(manifest: &Manifest) -> Manifest {
    let mut stripped = manifest.clone();
    for claim in &mut stripped.claims {
        claim.controls.clear();
    }
    stripped
}

/// Returns the manifest with only the wanted claims, and without controls.
pub(crate) fn only_claims(manifest: &Manifest, is_wanted: impl Fn(&str) -> bool) -> Manifest {
    let mut stripped = without_controls(manifest);
    stripped.claims.retain(|claim| is_wanted(&claim.id));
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

/// Returns a digest of a claim's cells and their committed measurements; `None` if it reads no cell at this size.
/// A source change that alters none of these is assumed to alter nothing under other seeds.
pub(crate) fn claim_digest(
    stripped: &Manifest,
    claim: &Claim,
    size: Size,
    committed: &[Measurement],
) -> Option<String> {
    let cells = Vec::from_iter(grid::claim_cells(stripped, claim, size));
    let rows = committed.iter().filter(|row| row.claim == claim.id);
    (!cells.is_empty()).then(|| digest_of(stripped, size, &cells, rows))
}

/// Returns a digest of a claim's committed measurements alone.
pub(crate) fn numbers_digest(stripped: &Manifest, id: &str, committed: &[Measurement]) -> String {
    let rows = committed.iter().filter(|row| row.claim == id);
    digest_of(stripped, Size::Paper, &[], rows)
}

/// Returns the [`claim_digest`] of each claim that has one, as [`Stability::digests`] holds them.
///
/// [`Stability::digests`]: harness_report::Stability::digests
pub(crate) fn claim_digests(
    manifest: &Manifest,
    size: Size,
    committed: &[Measurement],
) -> ClaimDigests {
    let stripped = without_controls(manifest);
    let digests = stripped.claims.iter().filter_map(|claim| {
        let digest = claim_digest(&stripped, claim, size, committed)?;
        Some(((0, claim.id.clone()), digest))
    });
    digests.collect()
}

/// Returns the claims whose results under other seeds are missing, or belong to other cells or numbers. `of_table` is
/// the one digest that earlier releases wrote.
pub(crate) fn outdated_claims(
    (of_table, of_claims): (&str, &ClaimDigests),
    manifest: &Manifest,
    size: Size,
    committed: &[Measurement],
) -> BTreeSet<String> {
    if is_current(of_table, manifest, size, committed) {
        return BTreeSet::new();
    }
    let current = claim_digests(manifest, size, committed).into_iter();
    let outdated = current.filter(|(key, digest)| of_claims.get(key) != Some(digest));
    outdated.map(|((_, id), _)| id).collect()
}

/// Returns the digest of all claims together, which releases up to 0.15 wrote.
pub(crate) fn digest(stripped: &Manifest, size: Size, committed: &[Measurement]) -> String {
    digest_of(stripped, size, &cells(stripped, size), committed.iter())
}

fn digest_of<'a>(
    stripped: &Manifest,
    size: Size,
    cells: &[Cell],
    committed: impl Iterator<Item = &'a Measurement>,
) -> String {
    let mut hasher = blake3::Hasher::new_derive_key("optimisation-claims stability v3");
    hasher.update(&first_seed(stripped).to_le_bytes());
    for cells in cells.chunk_by(|a, b| a.experiment == b.experiment) {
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
    let rows: BTreeSet<String> = committed.filter(exists).map(Encode::encoded).collect();
    for row in rows {
        hasher.update(row.as_bytes());
    }
    hasher.finalize().to_hex()[..32].to_owned()
}

/// Returns whether the one digest of an earlier release's table, in either format, matches a manifest and its committed measurements.
pub(crate) fn is_current(
    stored: &str,
    manifest: &Manifest,
    size: Size,
    committed: &[Measurement],
) -> bool {
    if stored.is_empty() {
        return false;
    }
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
