//! Brings an existing table of other seeds up to date, by running only its new and changed claims.

use std::collections::BTreeSet;

use anyhow::Result;
use harness_core::Size;
use harness_report::Stability;

use super::{SeedRuns, StabilityRequest, measure};
use crate::records::committed::{measured_manifest, measurements, stability_table};
use crate::records::evidence::stability::{self, outdated, remove_other_claims, write_table};
use crate::workspace::{LoadedPaper, Project};

/// The claims that must run under other seeds.
#[derive(Default)]
pub(in crate::maintenance) struct Due {
    pub(in crate::maintenance) claims: BTreeSet<String>,
    pub(in crate::maintenance) seeds: u32,
}

/// Reads a paper's table, in the present format if it belongs to the committed report.
fn read(project: &Project, paper: &LoadedPaper, size: Size) -> Result<Option<Stability>> {
    let slug = paper.slug();
    let mut table = Stability::read(&stability_table(project, size, slug))?;
    if let Some(table) = table.as_mut().filter(|table| !table.cells.is_empty()) {
        let earlier = measured_manifest(project, slug);
        let manifests: Vec<_> = [&*paper.manifest].into_iter().chain(&earlier).collect();
        stability::upgrade(table, &manifests, size, &measurements(project, size, slug)?);
    }
    Ok(table)
}

/// Converts the table of an earlier release, while the report to which it belongs is still there. It also drops the
/// claims that the manifest has lost.
pub(in crate::maintenance) fn upgrade(
    project: &Project,
    paper: &LoadedPaper,
    size: Size,
) -> Result<()> {
    let Some(mut table) = read(project, paper, size)?.filter(|it| it.cells.is_empty()) else {
        return Ok(());
    };
    remove_other_claims(&mut table, &paper.manifest);
    // A table without rows would forget its number of seeds.
    if table.digests.is_empty() {
        return Ok(());
    }
    write_table(project, paper, size, &table)
}

/// Returns what [`renew`] would run, if the committed numbers of the `remeasured` claims change.
pub(in crate::maintenance) fn due(
    project: &Project,
    paper: &LoadedPaper,
    size: Size,
    remeasured: &BTreeSet<String>,
) -> Result<Due> {
    let Some(table) = read(project, paper, size)? else {
        return Ok(Due::default());
    };
    let claims = &outdated(project, paper, size, &table)? | remeasured;
    Ok(Due {
        claims: claims_to_run(paper, claims),
        seeds: table.seeds.len().try_into()?,
    })
}

/// Measures the claims that a paper's table lacks, or has for other cells or numbers.
pub(in crate::maintenance) fn renew(
    project: &Project,
    paper: &LoadedPaper,
    size: Size,
    jobs: Option<u32>,
) -> Result<()> {
    let Some(table) = read(project, paper, size)? else {
        return Ok(());
    };
    let due = claims_to_run(paper, outdated(project, paper, size, &table)?);
    if due.is_empty() {
        return Ok(());
    }

    project.notice(&format!(
        "{}: testing the claims with other seeds",
        paper.slug()
    ));
    let mut request = StabilityRequest::new(table.seeds.len().try_into()?, size);
    request.jobs = jobs;
    let mut runs = SeedRuns::new(project, paper.clone(), size)?;
    let measured = runs.table.digests.keys().map(|(_, id)| id);
    runs.kept = measured.filter(|id| !due.contains(*id)).cloned().collect();
    runs.table.seeds = table.seeds;
    measure(project, &mut [runs], &request)
}

/// Returns all claims of a race or a study if any is outdated, because they share their tables of tuning.
fn claims_to_run(paper: &LoadedPaper, outdated: BTreeSet<String>) -> BTreeSet<String> {
    if paper.manifest.is_paper() || outdated.is_empty() {
        return outdated;
    }
    let claims = paper.manifest.claims.iter();
    claims.map(|claim| claim.id.clone()).collect()
}
