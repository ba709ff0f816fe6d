//! Reads the confirmation of a paper's frozen statements: a second full-size run on a new root seed.
//!
//! A criterion that was revised after its results were seen may fit their noise. The second run tests it on new random
//! numbers, which is evidence only if the criterion has not changed since. Its table therefore holds a [digest of the
//! criteria](frozen_digest), and no page quotes a table with another digest. A digest of the whole manifest would
//! demand a new run after every rewording.
//!
//! The table stores measurements, which are judged again whenever the paper is loaded. `maintenance/confirm.rs` writes
//! it, and `docs/methodology.md` explains how it enters the answer.

use std::path::{Path, PathBuf};

use harness_core::Size;
use harness_core::encoding::Encode as _;
use harness_core::manifest::{Manifest, Model};
use harness_report::{Context, Report, Results, Stability};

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

/// Gives a model the verdicts and numbers of its confirmation. A table that is damaged, or that belongs to other criteria, is
/// ignored here and named by `check`.
pub(crate) fn attach(root: &Path, model: Model<'static>) -> Model<'static> {
    let Ok(Some(table)) = Stability::read(&table_path(root, &model.paper.slug)) else {
        return model;
    };
    if !frozen_digest(&model).is_some_and(|frozen| table.cells.starts_with(&frozen)) {
        return model;
    }
    let Some(measurements) = table.seeds.first() else {
        return model;
    };

    let report = Report {
        measurements: measurements.clone(),
        ..Report::default()
    };
    let results = Results::judge(&model, Size::Paper, report, &Context::default());
    let numbers = results.typed(&model).numbers_as_text();
    let findings = results.claims.into_iter().map(|judged| judged.finding);
    let verdicts = findings
        .map(|finding| (finding.claim, finding.verdict))
        .collect();

    model.annotate(|annotations| {
        annotations.second_run = verdicts;
        annotations.second_numbers = numbers;
    })
}

/// Removes the confirmation from a variant's manifest, because it repeated only the paper's own run.
pub(crate) fn detach(manifest: &mut Manifest) {
    manifest.edit(|_, annotations| annotations.second_run.clear());
}
