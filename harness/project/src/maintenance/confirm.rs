//! Runs the claims that decide a paper's statements again, at full size and under a new root seed.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, bail};
use harness_core::Size;
use harness_report::Context;
use harness_scheduler::Work;

use super::stability::execution::run_cells;
use super::stability::{FragileClaim, StabilityRequest, missing_result};
use crate::error::usage_error;
use crate::publish::render::render_again;
use crate::records::committed::{committed_claims, measured_manifest, measurements, verdict_data};
use crate::records::digest::{cells, only_claims};
use crate::records::evidence::confirmation::{Due, FOLDER, Table};
use crate::records::evidence::failures;
use crate::staleness::warnings::require_current;
use crate::workspace::writable::unwritable;
use crate::workspace::{LoadedPaper, Project};

const SIZE: Size = Size::Paper;

impl Project {
    /// Confirms the frozen statements of some papers, or of all that have a `confirmation-seed`, and renders their
    /// pages again. Only the claims run that have no confirmation in their present form. Returns the claims whose
    /// verdicts differ from the full-size report's.
    ///
    /// The request's size and number of seeds are not used.
    pub fn confirm(&self, request: &StabilityRequest) -> Result<Vec<FragileClaim>> {
        let _files = self.enter_file_scope();
        self.require_own("stability")?;
        self.limit_jobs(request.jobs);

        let mut has_confirmed = false;
        let mut differing = Vec::new();
        for paper in self.load(&request.papers)? {
            let slug = paper.slug();
            match paper.manifest.paper.confirmation_seed {
                Some(seed) => {
                    require_current(self, slug, SIZE)?;
                    let table = read(self, &paper)?.unwrap_or_default();
                    confirm(self, &paper, table, seed, request.jobs)?;
                }
                None if request.papers.is_empty() => continue,
                None => return without_seed(&self.manifest_name(slug)),
            }
            differing.extend(differing_claims(self, &self.load_one(slug)?)?);
            render_again(self, &[slug.to_owned()])?;
            has_confirmed = true;
        }

        if !has_confirmed {
            return without_seed("this project");
        }
        Ok(differing)
    }
}

fn without_seed<T>(place: &str) -> Result<T> {
    usage_error(format!(
        "{place} has no `confirmation-seed`; add an unused root seed to [paper], such as \
         `confirmation-seed = 1001`, and commit it with the statements before you run it"
    ))
}

/// Reads a paper's table, in the present format if it belongs to the full-size report.
fn read(project: &Project, paper: &LoadedPaper) -> Result<Option<Table>> {
    let slug = paper.slug();
    let mut table = Table::read(project, slug)?;
    if let Some(table) = table.as_mut().filter(|table| table.is_legacy()) {
        let earlier = measured_manifest(project, slug);
        let manifests: Vec<_> = earlier.iter().chain([&*paper.manifest]).collect();
        table.upgrade(&manifests, &measurements(project, SIZE, slug)?);
    }
    Ok(table)
}

/// Converts the table of an earlier release, while the report to which it belongs is still there.
pub(super) fn upgrade(project: &Project, paper: &LoadedPaper) -> Result<()> {
    let slug = paper.slug();
    if Table::read(project, slug)?.is_some_and(|table| table.is_legacy())
        && let Some(table) = read(project, paper)?.filter(|table| !table.is_legacy())
    {
        table.write(project, slug)?;
        project.renew_evidence(slug);
    }
    Ok(())
}

/// Returns the claims that [`renew`] would run, if the full-size numbers of the `remeasured` ones change.
pub(super) fn due(
    project: &Project,
    paper: &LoadedPaper,
    remeasured: &BTreeSet<String>,
) -> Result<BTreeSet<String>> {
    let manifest = &paper.manifest;
    let (Some(table), Some(_)) = (read(project, paper)?, manifest.paper.confirmation_seed) else {
        return Ok(BTreeSet::new());
    };
    let first = measurements(project, SIZE, paper.slug())?;
    let deciding = manifest.deciding_claims();
    let remeasured = remeasured
        .iter()
        .filter(|id| deciding.contains(id.as_str()));
    let due = table.due(manifest, &first).into_keys();
    Ok(due.chain(remeasured.cloned()).collect())
}

/// Adds the new and changed claims to a paper's confirmation, if it has one.
pub(super) fn renew(project: &Project, paper: &LoadedPaper, jobs: Option<u32>) -> Result<()> {
    let declared = paper.manifest.paper.confirmation_seed;
    let Some((table, seed)) = read(project, paper)?.zip(declared) else {
        return Ok(());
    };
    // Nobody has said that the declared seed is a new one.
    let seed = seed + u64::from(table.has_unknown_seed());
    confirm(project, paper, table, seed, jobs)
}

/// Runs the claims that a table lacks, and writes the table. New and changed ones get the first unused root seed from
/// `first_seed` on.
fn confirm(
    project: &Project,
    paper: &LoadedPaper,
    mut table: Table,
    first_seed: u64,
    jobs: Option<u32>,
) -> Result<()> {
    let slug = paper.slug();
    let first = measurements(project, SIZE, slug)?;
    if first.is_empty() {
        let program = project.call();
        return usage_error(format!(
            "{slug} has no full-size results to confirm; run `{program} run {slug} --size full` first"
        ));
    }
    let due = table.due(&paper.manifest, &first);
    if due.is_empty() {
        return Ok(());
    }
    if let Some(reason) = unwritable(&project.root.join(FOLDER)) {
        bail!("cannot write into {FOLDER}: {reason}");
    }

    let unused = table.unused_seed(first_seed);
    let mut by_seed: BTreeMap<u64, BTreeMap<String, Due>> = BTreeMap::new();
    for (id, claim) in due {
        let claims = by_seed.entry(claim.seed.unwrap_or(unused)).or_default();
        claims.insert(id, claim);
    }
    for (root_seed, claims) in &by_seed {
        add_run(project, paper, &mut table, *root_seed, claims, jobs)?;
    }
    Ok(())
}

/// Runs some claims under one root seed, and records their results.
fn add_run(
    project: &Project,
    paper: &LoadedPaper,
    table: &mut Table,
    root_seed: u64,
    claims: &BTreeMap<String, Due>,
    jobs: Option<u32>,
) -> Result<()> {
    let slug = paper.slug();
    let manifest = only_claims(&paper.manifest, |id| claims.contains_key(id));
    let work = Work {
        paper: &paper.paper,
        manifest: &manifest,
        cells: cells(&manifest, SIZE),
        root_seed,
    };
    let (runs, _) = run_cells(project, work, project.datasets(), jobs)?;
    if let Some(problem) = runs.runs().iter().find_map(missing_result) {
        bail!("{slug} is not confirmed, because {problem}");
    }

    let measured = project.measure_claims(&paper.paper, &manifest, SIZE, &runs);
    let findings = project.findings(&manifest, SIZE, &measured);
    table.push(root_seed, claims, measured, &findings);
    table.write(project, slug)?;
    project.renew_evidence(slug);

    let paper = project.load_one(slug)?;
    let context = Context::from(&paper.evidence);
    failures::record(project, &committed_claims(project, &paper, SIZE, &context)?)
}

/// Returns the deciding claims whose verdicts in the confirmation differ from the full-size report's.
pub(super) fn differing_claims(
    project: &Project,
    paper: &LoadedPaper,
) -> Result<Vec<FragileClaim>> {
    let manifest = &paper.manifest;
    let deciding = manifest.deciding_claims();
    let findings = project.findings(manifest, SIZE, &verdict_data(project, manifest, SIZE)?);
    let differing = findings.into_iter().filter_map(|first| {
        let second = paper.evidence.second_verdict(&first.claim)?;
        let differs = second != first.verdict && deciding.contains(&*first.claim);
        differs.then(|| FragileClaim {
            paper: paper.slug(),
            claim: first.claim,
            verdict: first.verdict,
            flipped: "1 of 1".to_owned(),
            verdicts: second.name().to_owned(),
        })
    });
    Ok(differing.collect())
}
