//! Reads the confirmation of a paper's frozen statements: a second full-size run on a new root seed.
//!
//! A criterion that was revised after its results were seen may fit their noise. The second run tests it on new random
//! numbers, which is evidence only if the criterion and the experiment have not changed since. Its table therefore holds
//! a [digest of them](table_digest), and a table with another digest confirms nothing. A digest of the whole manifest
//! would demand a new run after every rewording.
//!
//! The table stores measurements and tuning results, which are judged again whenever the paper is loaded, and each [`failure`].
//! `maintenance/confirm.rs` writes it, and `docs/methodology.md` explains how it enters the answer.

use std::path::{Path, PathBuf};

use anyhow::Result;
use harness_core::claims::{Confirmation, Measured, Measurement, RowKind, Verdict};
use harness_core::encoding::Encode as _;
use harness_core::manifest::Manifest;
use harness_core::{Axes, Size};
use harness_report::Stability;

use crate::records::committed::measurements;
use crate::records::digest::{digest, without_controls};
use crate::workspace::{LoadedPaper, Project};

/// The folder of the confirmations' tables, relative to the project's root.
pub(crate) const FOLDER: &str = "reports/stability/confirmation";

/// Returns the path of a paper's table.
pub(crate) fn table_path(root: &Path, slug: &str) -> PathBuf {
    root.join(FOLDER).join(format!("{slug}.csv"))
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
        for test in &claim.tests {
            let criterion = test.criterion;
            lines.push(format!(
                "{id} {} {} {} {} {}",
                test.name,
                criterion.low,
                criterion.high,
                criterion.open,
                test.estimand.encoded()
            ));
            if let Some(tuning) = manifest.tuning(&test.experiment) {
                lines.push(format!(
                    "{id} {}{}",
                    test.name,
                    tuning.digest_text(Size::Paper)
                ));
            }
        }
    }

    lines.sort();
    let digest = blake3::hash(format!("{seed}\n{}", lines.join("\n")).as_bytes());
    Some(digest.to_hex()[..16].to_owned())
}

/// Returns the manifest of the deciding claims, without controls, and their rows of a full-size report.
pub(crate) fn deciding(whole: &Manifest, rows: &[Measurement]) -> (Manifest, Vec<Measurement>) {
    let ids = whole.deciding_claims();
    let mut manifest = without_controls(whole);
    manifest.claims.retain(|claim| ids.contains(&*claim.id));
    // It is part of a table's digest, but has no effect on a confirmation.
    manifest.paper.first_stability_seed = 0;

    let is_deciding = |row: &&Measurement| row.kind.affects_verdict() && ids.contains(&*row.claim);
    (manifest, rows.iter().filter(is_deciding).cloned().collect())
}

/// Identifies the criteria, cells and first results that a table confirms.
pub(crate) fn table_digest(whole: &Manifest, deciding: &Manifest, rows: &[Measurement]) -> String {
    let frozen = frozen_digest(whole).unwrap_or_default();
    format!("{frozen}-{}", digest(deciding, Size::Paper, rows))
}

/// Returns the row without a test that records a claim's failure, so that no later edit of the claim can hide it.
/// Version 0.12 wrote no such rows.
pub(crate) fn failure(claim: &str) -> Measurement {
    Measurement {
        claim: claim.to_owned(),
        test: String::new(),
        group: Axes::new(),
        kind: RowKind::Claim,
        replicate: 0,
        value: Measured::Failed(String::new()),
    }
}

/// Returns whether a table confirms the full-size measurements `first` under the present criteria.
fn is_current(table: &Stability, whole: &Manifest, first: &[Measurement]) -> bool {
    let (manifest, rows) = deciding(whole, first);
    table.cells == table_digest(whole, &manifest, &rows)
}

/// Returns why a paper's confirmation no longer applies, if it has one that does not.
pub(crate) fn problem(project: &Project, paper: &LoadedPaper) -> Result<Option<String>> {
    let slug = paper.slug();
    let Some(table) = Stability::read(&table_path(&project.root, slug))? else {
        return Ok(None);
    };

    let committed = measurements(project, Size::Paper, slug)?;
    Ok((!is_current(&table, &paper.manifest, &committed)).then(|| {
        format!(
            "{FOLDER}/{slug}.csv is out of date: a frozen statement, criterion or result has changed; undo that, \
             or commit a new `confirmation-seed` and run `{} stability {slug} --confirm`",
            project.call()
        )
    }))
}

/// Reads the confirmation of the full-size measurements `first`; `None` if none of its verdicts counts. Only the failures
/// of an outdated table do. `check` names such a table, and a damaged one.
pub(super) fn read(
    project: &Project,
    manifest: &Manifest,
    first: &[Measurement],
) -> Option<Confirmation> {
    let table = Stability::read(&table_path(&project.root, &manifest.paper.slug)).ok()??;
    let is_current = is_current(&table, manifest, first);
    let mut report = table.seeds.into_iter().next()?;
    let rows = report.measurements.into_iter();
    let (failures, measurements): (Vec<_>, Vec<_>) = rows.partition(|row| row.test.is_empty());
    report.measurements = measurements;

    let mut confirmation = Confirmation::default();
    let findings = project.findings(manifest, Size::Paper, &report);
    for finding in &findings {
        if is_current || finding.verdict == Verdict::NotReproduced {
            confirmation
                .verdicts
                .insert(finding.claim.clone(), finding.verdict);
        }
    }
    if !confirmation.verdicts.is_empty() {
        confirmation.findings = findings;
    }
    let failures = failures
        .into_iter()
        .map(|row| (row.claim, Verdict::NotReproduced));
    confirmation.verdicts.extend(failures);
    (!confirmation.verdicts.is_empty()).then_some(confirmation)
}
