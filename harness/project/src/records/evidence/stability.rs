//! Reads and writes the tables of claims under other root seeds.

use std::path::PathBuf;
use std::sync::PoisonError;

use anyhow::Result;
use harness_core::Size;
use harness_core::claims::{self, Kind};
use harness_core::manifest::Manifest;
use harness_report::{Stability, StabilityEntry, write_atomically};

use crate::records::committed::{judged_seeds, measurements, stability_table, verdict_data};
use crate::records::digest::{digest, is_current, without_controls};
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

    Ok(Some(StabilityEntry {
        manifest,
        flips: other_seeds.flips(&project.findings(manifest, size, &committed)),
        is_out_of_date: !is_current(&other_seeds.cells, manifest, size, &committed.measurements),
    }))
}

/// The state of a paper's stability table.
pub(crate) enum TableState {
    /// There is no table.
    Missing,
    /// The table matches the committed report, or no main claim depends on it.
    Current,
    /// The table belongs to an older report; holds the message.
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

    let committed = measurements(project, size, slug)?;
    let mut claims = paper.manifest.claims.iter();
    let has_headline = claims.any(|claim| claim.kind == Kind::Headline);
    if !has_headline || is_current(&stability.cells, &paper.manifest, size, &committed) {
        return Ok(TableState::Current);
    }

    Ok(TableState::OutOfDate(format!(
        "reports/stability/{size}/{slug}.csv is out of date: cells or their numbers have changed; \
         `{}` measures it again",
        project.refresh_command(slug)
    )))
}

/// Keeps a table current when claims leave its report. The earlier manifest and measurements still have those claims.
pub(crate) fn narrow(
    project: &Project,
    paper: &LoadedPaper,
    size: Size,
    earlier_manifest: &Manifest,
    earlier_measurements: &[claims::Measurement],
    kept: &[claims::Measurement],
) -> Result<()> {
    let Some(mut table) = Stability::read(&stability_table(project, size, paper.slug()))? else {
        return Ok(());
    };
    if !is_current(&table.cells, earlier_manifest, size, earlier_measurements) {
        return Ok(());
    }

    table.cells = digest(&without_controls(&paper.manifest), size, kept);
    for seed in &mut table.seeds {
        seed.measurements.retain(|row| {
            paper
                .manifest
                .claims
                .iter()
                .any(|claim| claim.id == row.claim)
        });
    }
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
