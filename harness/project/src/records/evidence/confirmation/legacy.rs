//! The one digest that releases up to 0.15 wrote for a whole confirmation.

use harness_core::Size;
use harness_core::claims::Measurement;
use harness_core::manifest::Manifest;

use super::stamp::criteria;
use crate::records::digest::{digest, without_controls};

/// Returns whether a table with this digest confirms the full-size measurements `first` under a manifest.
pub(super) fn is_current(stored: &str, whole: &Manifest, first: &[Measurement]) -> bool {
    !stored.is_empty() && {
        let (manifest, rows) = deciding(whole, first);
        stored == table_digest(whole, &manifest, &rows)
    }
}

/// Returns a digest of what is frozen: the seed, the claims of each statement and their criteria. Wording and order
/// are not part of it. `None` if the manifest has no `confirmation-seed`.
pub(crate) fn frozen_digest(manifest: &Manifest) -> Option<String> {
    let seed = manifest.paper.confirmation_seed?;

    let mut lines = Vec::new();
    for statement in &manifest.statements {
        let mut ids = statement.claims.clone();
        ids.sort();
        lines.push(format!("{} {}", statement.is_central, ids.join(" ")));
    }

    let deciding = manifest.deciding_claims();
    for claim in &manifest.claims {
        let id = claim.id.as_str();
        if !deciding.contains(id) {
            continue;
        }
        let is_withdrawn = claim.withdrawn.is_some();
        let lineage = manifest.lineage(id).join(" ");
        lines.push(format!("{lineage} {is_withdrawn}"));
        lines.extend(criteria(manifest, claim));
    }

    lines.sort();
    let digest = blake3::hash(format!("{seed}\n{}", lines.join("\n")).as_bytes());
    Some(digest.to_hex()[..16].to_owned())
}

/// Returns the manifest of the deciding claims, without controls, and their rows of a full-size report.
fn deciding(whole: &Manifest, rows: &[Measurement]) -> (Manifest, Vec<Measurement>) {
    let ids = whole.deciding_claims();
    let mut manifest = without_controls(whole);
    manifest.claims.retain(|claim| ids.contains(&*claim.id));
    // It is part of a table's digest, but has no effect on a confirmation.
    manifest.paper.first_stability_seed = 0;

    let is_deciding = |row: &&Measurement| row.kind.affects_verdict() && ids.contains(&*row.claim);
    (manifest, rows.iter().filter(is_deciding).cloned().collect())
}

/// Identifies the criteria, cells and first results that a table confirms.
fn table_digest(whole: &Manifest, deciding: &Manifest, rows: &[Measurement]) -> String {
    let frozen = frozen_digest(whole).unwrap_or_default();
    format!("{frozen}-{}", digest(deciding, Size::Paper, rows))
}
