//! Reads the confirmation of a paper's frozen statements: a second full-size run on a new root seed.
//!
//! A criterion that was revised after its results were seen may fit their noise. The second run tests it on new random
//! numbers, which is evidence only if the criterion and the experiment have not changed since. Its table therefore holds
//! a [digest of them](table_digest), and a table with another digest confirms nothing. A digest of the whole manifest
//! would demand a new run after every rewording.
//!
//! The table stores measurements, which are judged again whenever the paper is loaded, and each [`failure`].
//! `maintenance/confirm.rs` writes it, and `docs/methodology.md` explains how it enters the answer.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::Result;
use harness_core::claims::{Measured, Measurement, Verdict};
use harness_core::encoding::Encode as _;
use harness_core::manifest::{Manifest, Model};
use harness_core::{Axes, Size};
use harness_report::{Context, Report, Results, Stability};

use crate::publish::committed::measurements;
use crate::records::evidence::digest::{digest, without_controls};
use crate::workspace::{ParsedPaper, Project};

/// The folder of the confirmations' tables, relative to the project's root.
pub(crate) const FOLDER: &str = "reports/stability/confirmation";

/// Returns the path of a paper's table.
pub(crate) fn table_path(root: &Path, slug: &str) -> PathBuf {
    root.join(FOLDER).join(format!("{slug}.csv"))
}

/// Returns a digest of what is frozen: the seed, the claims of each statement and their criteria. Wording and order
/// are not part of it. `None` if the manifest has no `confirmation-seed`.
pub(crate) fn frozen_digest(model: &Model<'_>) -> Option<String> {
    let annotations = model.annotations();
    let seed = annotations.confirmation_seed?;

    let mut lines = Vec::new();
    for statement in &annotations.statements {
        let mut ids = statement.claims.clone();
        ids.sort();
        lines.push(format!("{} {}", statement.is_central, ids.join(" ")));
    }

    let deciding = annotations.deciding_claims();
    for claim in &model.claims {
        let id = claim.id.as_str();
        if !deciding.contains(id) {
            continue;
        }
        let is_withdrawn = annotations.withdrawn.contains_key(id);
        let lineage = annotations.lineage(id).join(" ");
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
            if let Some(tuning) = model.tuning(&test.experiment) {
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
pub(crate) fn deciding(model: &Model<'_>, rows: &[Measurement]) -> (Manifest, Vec<Measurement>) {
    let ids = model.annotations().deciding_claims();
    let mut manifest = without_controls(model);
    manifest.claims.retain(|claim| ids.contains(&*claim.id));
    // It is part of a table's digest, but has no effect on a confirmation.
    manifest.edit(|_, annotations| annotations.first_stability_seed = 0);

    let is_deciding = |row: &&Measurement| row.affects_verdict() && ids.contains(&*row.claim);
    (manifest, rows.iter().filter(is_deciding).cloned().collect())
}

/// Identifies the criteria, cells and first results that a table confirms.
pub(crate) fn table_digest(whole: &Model<'_>, deciding: &Manifest, rows: &[Measurement]) -> String {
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
        control: None,
        replicate: 0,
        value: Measured::Failed(String::new()),
    }
}

/// Returns whether a table confirms the full-size measurements `first` under the present criteria.
fn is_current(table: &Stability, model: &Model<'_>, first: &[Measurement]) -> bool {
    let (manifest, rows) = deciding(model, first);
    table.cells == table_digest(model, &manifest, &rows)
}

/// Returns the measurements of the second run, and whether they confirm the full-size measurements `first`; `None` if
/// the table is missing or damaged.
fn second_run(
    root: &Path,
    model: &Model<'_>,
    first: &[Measurement],
) -> Option<(Vec<Measurement>, bool)> {
    let table = Stability::read(&table_path(root, &model.paper.slug)).ok()??;
    let is_current = is_current(&table, model, first);
    Some((table.seeds.into_iter().next()?, is_current))
}

/// Returns why a paper's confirmation no longer applies, if it has one that does not.
pub(crate) fn problem(project: &Project, paper: &ParsedPaper) -> Result<Option<String>> {
    let slug = paper.slug();
    let Some(table) = Stability::read(&table_path(&project.root, slug))? else {
        return Ok(None);
    };

    let committed = measurements(project, Size::Paper, slug)?;
    Ok((!is_current(&table, &paper.model, &committed)).then(|| {
        format!(
            "{FOLDER}/{slug}.csv is out of date: a frozen statement, criterion or result has changed; undo that, \
             or commit a new `confirmation-seed` and run `{} stability {slug} --confirm`",
            project.call()
        )
    }))
}

/// Gives a model the verdicts and numbers that confirm the full-size measurements `first`, in place of any that it had.
/// Only the failures of an outdated table count. `check` names such a table, and a damaged one.
pub(super) fn attach(root: &Path, model: Model<'static>, first: &[Measurement]) -> Model<'static> {
    let mut verdicts = BTreeMap::new();
    let mut numbers = (BTreeMap::new(), Vec::new());
    if let Some((rows, is_current)) = second_run(root, &model, first) {
        let (failures, measurements): (Vec<_>, _) =
            rows.into_iter().partition(|row| row.test.is_empty());
        let report = Report {
            measurements,
            ..Report::default()
        };
        let results = Results::judge(&model, Size::Paper, report, &Context::default());
        for finding in &results.claims {
            if is_current || finding.verdict == Verdict::NotReproduced {
                verdicts.insert(finding.claim.clone(), finding.verdict);
            }
        }
        if !verdicts.is_empty() {
            numbers = results.typed(&model).numbers_as_text();
        }
        verdicts.extend(
            failures
                .into_iter()
                .map(|row| (row.claim, Verdict::NotReproduced)),
        );
    }

    model.annotate(|annotations| {
        annotations.second_run = verdicts;
        annotations.second_numbers = numbers;
    })
}

/// Removes the confirmation from a variant's manifest, because it repeated only the paper's own run.
pub(crate) fn detach(manifest: &mut Manifest) {
    manifest.edit(|_, annotations| annotations.second_run.clear());
}
