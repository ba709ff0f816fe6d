//! Reads and writes the tables of claims under other root seeds.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::PoisonError;

use anyhow::Result;
use harness_core::Size;
use harness_core::claims::{Kind, Measurement};
use harness_core::diagnostics::listed;
use harness_core::manifest::Manifest;
use harness_core::tuning::{CANDIDATES, CHOICES};
use harness_report::{Stability, StabilityEntry, write_atomically};

use super::MAX_CLAIMS;
use crate::records::committed::{judged_seeds, measurements, stability_table, verdict_data};
use crate::records::digest::{claim_digests, is_current, outdated_claims};
use crate::workspace::{LoadedPaper, Project};

/// Returns a paper's stability results; `None` if it has none or no report.
pub(crate) fn stability_entry<'a>(
    project: &Project,
    paper: &'a LoadedPaper,
    size: Size,
) -> Result<Option<StabilityEntry<'a>>> {
    let manifest = &paper.manifest;
    let Some(other_seeds) = judged_seeds(project, manifest, size)? else {
        return Ok(None);
    };
    let committed = verdict_data(project, manifest, size)?;
    if committed.measurements.is_empty() {
        return Ok(None);
    }

    let stored = (other_seeds.cells.as_str(), &other_seeds.digests);
    Ok(Some(StabilityEntry {
        manifest,
        flips: other_seeds.flips(&project.findings(manifest, size, &committed)),
        is_out_of_date: !outdated_claims(stored, manifest, size, &committed.measurements)
            .is_empty(),
    }))
}

/// The state of a paper's stability table.
pub(crate) enum TableState {
    /// There is no table.
    Missing,
    /// The table matches the committed report, or no main claim depends on it.
    Current,
    /// Some claims are missing, or belong to an older report; holds the message.
    OutOfDate(String),
}

/// Checks whether a paper's stability table matches its committed report.
pub(crate) fn table_state(
    project: &Project,
    paper: &LoadedPaper,
    size: Size,
) -> Result<TableState> {
    let slug = paper.slug();
    let Some(stability) = Stability::read(&stability_table(project, size, slug))? else {
        return Ok(TableState::Missing);
    };

    let outdated = outdated(project, paper, size, &stability)?;
    let mut claims = paper.manifest.claims.iter();
    if outdated.is_empty() || !claims.any(|claim| claim.kind == Kind::Headline) {
        return Ok(TableState::Current);
    }

    Ok(TableState::OutOfDate(format!(
        "reports/stability/{size}/{slug}.csv is out of date: it lacks the present cells or numbers of {}; \
         `{}` measures them",
        listed(outdated.into_iter(), MAX_CLAIMS, ", "),
        project.refresh_command(slug)
    )))
}

/// Returns the claims that a table lacks, or has for other cells or numbers than the committed report's.
pub(crate) fn outdated(
    project: &Project,
    paper: &LoadedPaper,
    size: Size,
    table: &Stability,
) -> Result<BTreeSet<String>> {
    let committed = measurements(project, size, paper.slug())?;
    let stored = (table.cells.as_str(), &table.digests);
    Ok(outdated_claims(stored, &paper.manifest, size, &committed))
}

/// Gives each claim in the table of an earlier release its own digest, if the table belongs to these measurements and
/// to one of these manifests. Afterwards, a change of one claim outdates no other.
pub(crate) fn upgrade(
    table: &mut Stability,
    manifests: &[&Manifest],
    size: Size,
    committed: &[Measurement],
) {
    for manifest in manifests {
        // The report may have gained claims since.
        let mut rows = committed.to_vec();
        rows.retain(|row| manifest.claim(&row.claim).is_some());
        let is_its_manifest = |rows| is_current(&table.cells, manifest, size, rows);
        if is_its_manifest(committed) || is_its_manifest(&rows) {
            table.cells.clear();
            table.digests = claim_digests(manifest, size, committed);
        }
    }
}

/// Removes the claims that a manifest lacks, and the tables of the experiments that it lacks.
pub(crate) fn remove_other_claims(table: &mut Stability, manifest: &Manifest) {
    table
        .digests
        .retain(|(_, id), _| manifest.claim(id).is_some());
    for seed in &mut table.seeds {
        seed.measurements
            .retain(|row| manifest.claim(&row.claim).is_some());
        seed.tables.retain(|name, _| {
            let experiment = name.strip_suffix(CHOICES).or(name.strip_suffix(CANDIDATES));
            experiment.is_none_or(|name| manifest.experiment(name).is_some())
        });
    }
}

/// Keeps a table current when claims leave its report. The earlier manifest and measurements still have those claims.
pub(crate) fn narrow(
    project: &Project,
    paper: &LoadedPaper,
    size: Size,
    earlier_manifest: &Manifest,
    earlier_measurements: &[Measurement],
) -> Result<()> {
    let Some(mut table) = Stability::read(&stability_table(project, size, paper.slug()))? else {
        return Ok(());
    };
    upgrade(&mut table, &[earlier_manifest], size, earlier_measurements);
    remove_other_claims(&mut table, &paper.manifest);
    write_table(project, paper, size, &table)
}

/// Writes a table and discards the cached verdicts of the previous one.
pub(crate) fn write_table(
    project: &Project,
    paper: &LoadedPaper,
    size: Size,
    table: &Stability,
) -> Result<()> {
    let slug = paper.slug();
    write_atomically(&stability_table(project, size, slug), &table.to_csv())?;
    let cache = project.judged_seeds.lock();
    let mut cache = cache.unwrap_or_else(PoisonError::into_inner);
    cache.remove(&(slug.to_owned(), size));
    Ok(())
}

/// Returns the folder of the tables of one size.
pub(crate) fn folder(project: &Project, size: Size) -> PathBuf {
    project.root.join("reports/stability").join(size.name())
}
