//! Runs the claims that decide a paper's statements again, at full size and under its `confirmation-seed`.

use std::collections::BTreeSet;

use anyhow::{Result, bail};
use harness_core::Size;
use harness_core::claims::Verdict;
use harness_core::manifest::Manifest;
use harness_report::{Report, Stability, write_atomically};
use harness_scheduler::Work;

use super::stability::execution::run_cells;
use super::stability::{FragileClaim, StabilityRequest, missing_result};
use crate::error::usage_error;
use crate::publish::render::render_again;
use crate::records::committed::verdict_data;
use crate::records::digest::cells;
use crate::records::evidence::confirmation::{self, FOLDER, table_digest, table_path};
use crate::staleness::warnings::require_current;
use crate::workspace::writable::unwritable;
use crate::workspace::{LoadedPaper, Project};

const SIZE: Size = Size::Paper;

impl Project {
    /// Confirms the frozen statements of some papers, or of all that have a `confirmation-seed`, and renders their
    /// pages again. Returns the claims whose verdicts differ from the full-size report's.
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
                    differing.extend(confirm(self, &paper, seed, request.jobs)?);
                }
                None if request.papers.is_empty() => continue,
                None => return without_seed(&self.manifest_name(slug)),
            }
            self.forget(slug);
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

/// Writes a paper's confirmation, and returns the claims whose verdicts differ from the full-size report's.
fn confirm(
    project: &Project,
    paper: &LoadedPaper,
    root_seed: u64,
    jobs: Option<u32>,
) -> Result<Vec<FragileClaim>> {
    let slug = paper.slug();
    let (manifest, committed) = deciding(project, paper)?;
    if committed.measurements.is_empty() {
        let program = project.call();
        return usage_error(format!(
            "{slug} has no full-size results to confirm; run `{program} run {slug} --size full` first"
        ));
    }
    if let Some(reason) = unwritable(&project.root.join(FOLDER)) {
        bail!("cannot write into {FOLDER}: {reason}");
    }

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
    let mut measured = project.measure_claims(&paper.paper, &manifest, SIZE, &runs);
    let first_findings = project.findings(&manifest, SIZE, &committed);
    let second_findings = project.findings(&manifest, SIZE, &measured);
    let failed = second_findings
        .iter()
        .filter(|it| it.verdict == Verdict::NotReproduced);
    measured
        .measurements
        .extend(failed.map(|it| confirmation::failure(&it.claim)));

    let table = Stability {
        cells: table_digest(&paper.manifest, &manifest, &committed.measurements),
        seeds: vec![measured],
    };
    write_atomically(&table_path(&project.root, slug), &table.to_csv())?;

    let fragile = first_findings
        .into_iter()
        .zip(second_findings)
        .filter(|(first, second)| first.verdict != second.verdict)
        .map(|(first, second)| FragileClaim {
            paper: slug,
            claim: first.claim,
            verdict: first.verdict,
            flipped: "1 of 1".to_owned(),
            verdicts: second.verdict.name().to_owned(),
        });
    Ok(fragile.collect())
}

/// Returns the manifest of the deciding claims, without controls, and what their committed full-size verdicts depend on.
fn deciding(project: &Project, paper: &LoadedPaper) -> Result<(Manifest, Report)> {
    let mut committed = verdict_data(project, &paper.manifest, SIZE)?;
    let (manifest, rows) = confirmation::deciding(&paper.manifest, &committed.measurements);
    committed.measurements = rows;
    Ok((manifest, committed))
}

/// Says whether a paper will need a new confirmation once these experiments have run again; `None` if it will not.
pub(super) fn forecast(
    project: &Project,
    paper: &LoadedPaper,
    rerun: &BTreeSet<String>,
) -> Result<Option<String>> {
    let slug = paper.slug();
    if rerun.is_empty() || !table_path(&project.root, slug).exists() {
        return Ok(None);
    }

    let (manifest, _) = deciding(project, paper)?;
    let mut deciding_tests = manifest.claims.iter().flat_map(|claim| &claim.tests);
    let condition = if confirmation::problem(project, paper)?.is_some() {
        ""
    } else if deciding_tests.any(|test| rerun.contains(&test.experiment)) {
        " if the numbers behind its statements change"
    } else {
        return Ok(None);
    };
    Ok(Some(format!(
        "{slug} will then need a new confirmation{condition}: commit a new `confirmation-seed`, and run \
         `{} stability {slug} --confirm`",
        project.call()
    )))
}
