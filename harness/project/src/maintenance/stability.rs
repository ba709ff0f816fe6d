//! Evaluates every claim again under other root seeds.

pub(super) mod execution;
pub(super) mod renewal;

use std::collections::BTreeSet;

use anyhow::{Result, bail};
use harness_core::claims::Verdict;
use harness_core::manifest::Manifest;
use harness_core::{Outcome, Run, RunTable, Size};
use harness_report::{Report, Stability, Tally};
use harness_scheduler::{Engine, Execution, Work};

use crate::error::usage_error;
use crate::execution::{execute, missing_data, threads};
use crate::publish::render::render_again;
use crate::publish::stability::pages;
use crate::records::committed::{committed_folder, judged_seeds, measurements, stability_table};
use crate::records::digest::{cells, claim_digests, first_seed, only_claims, without_controls};
use crate::records::evidence::stability::{folder, stability_entry, write_table};
use crate::records::privacy::redaction::redact;
use crate::run::planning::recheck;
use crate::staleness::smoke::has_result;
use crate::staleness::warnings::require_current;
use crate::workspace::layout::COMMITTED;
use crate::workspace::observer::Purpose;
use crate::workspace::writable::unwritable;
use crate::workspace::{LoadedPaper, Project};

/// The store of the cells under other root seeds, which nothing else uses.
pub(super) const STORE: &str = "scratch/stability/store";

/// A request to evaluate claims under other root seeds.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct StabilityRequest {
    /// Slugs; all papers if empty.
    pub papers: Vec<String>,
    /// The number of root seeds.
    pub seeds: u32,
    /// The problem size.
    pub size: Size,
    /// The number of parallel jobs; one per core by default.
    pub jobs: Option<u32>,
}

impl StabilityRequest {
    /// Creates a request for all papers.
    pub const fn new(seeds: u32, size: Size) -> Self {
        Self {
            papers: Vec::new(),
            seeds,
            size,
            jobs: None,
        }
    }
}

/// A claim whose verdict depends on the root seed.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct FragileClaim {
    /// The paper's slug.
    pub paper: &'static str,
    /// The claim's id.
    pub claim: String,
    /// The committed verdict.
    pub verdict: Verdict,
    /// The number of seeds that change the verdict, formatted for display.
    pub flipped: String,
    /// The counts of the seeds' verdicts, formatted for display.
    pub verdicts: String,
}

impl Project {
    /// Evaluates every claim under other root seeds, writes `reports/stability` and returns the fragile
    /// claims. The papers' reports are rendered again, since they show the result.
    pub fn stability(&self, request: &StabilityRequest) -> Result<Vec<FragileClaim>> {
        let _files = self.enter_file_scope();
        self.require_own("stability")?;
        self.limit_jobs(request.jobs);
        for paper in self.load(&request.papers)? {
            if COMMITTED.contains(&request.size) {
                require_current(self, paper.slug(), request.size)?;
            }
        }

        let fragile = stability(self, request)?;
        if COMMITTED.contains(&request.size) {
            render_again(self, &request.papers)?;
        }
        Ok(fragile)
    }
}

/// A paper, with the table that is being measured.
struct SeedRuns {
    loaded: LoadedPaper,
    /// Its manifest without controls, which do not affect verdicts.
    manifest: Manifest,
    /// The claims whose measurements are kept from the table's earlier seeds, instead of running.
    kept: BTreeSet<String>,
    table: Stability,
}

impl SeedRuns {
    /// Prepares a table that belongs to a paper's committed report, and in which every claim runs.
    fn new(project: &Project, loaded: LoadedPaper, size: Size) -> Result<Self> {
        let slug = loaded.slug();
        let committed = measurements(project, size, slug)?;
        if committed.is_empty() && COMMITTED.contains(&size) {
            let word = size.word();
            return usage_error(format!(
                "{slug} has no report of size {word} to compare with; run `{} run {slug} --size {word}` first",
                project.call()
            ));
        }

        let table = Stability {
            digests: claim_digests(&loaded.manifest, size, &committed),
            ..Stability::default()
        };
        Ok(Self {
            manifest: without_controls(&loaded.manifest),
            loaded,
            kept: BTreeSet::new(),
            table,
        })
    }

    /// Stores the results of the seed with this index, together with those that are kept.
    fn store(&mut self, seed: usize, mut report: Report) {
        let Some(earlier) = self.table.seeds.get_mut(seed) else {
            return self.table.seeds.push(report);
        };

        let new = std::mem::take(&mut report.measurements);
        let mut experiments = BTreeSet::new();
        for claim in &self.manifest.claims {
            let rows = if self.kept.contains(&claim.id) {
                experiments.extend(claim.tests.iter().map(|test| &test.experiment));
                &earlier.measurements
            } else {
                &new
            };
            let own = rows.iter().filter(|row| row.claim == claim.id);
            report.measurements.extend(own.cloned());
        }
        for experiment in experiments {
            report.add_tuning_of(earlier, experiment);
        }
        *earlier = report;
    }
}

/// Measures and writes the tables of a request, and returns the fragile claims.
fn stability(project: &Project, request: &StabilityRequest) -> Result<Vec<FragileClaim>> {
    let papers = project.load(&request.papers)?.into_iter();
    let papers = papers.map(|paper| SeedRuns::new(project, paper, request.size));
    let mut papers = papers.collect::<Result<Vec<_>>>()?;
    measure(project, &mut papers, request)?;
    let check_only = false;
    pages(project, check_only)?;

    let mut fragile = Vec::new();
    for paper in &papers {
        fragile.extend(fragile_claims(project, &paper.loaded, request.size)?);
    }
    Ok(fragile)
}

/// Runs the papers' claims under each seed, and writes their tables.
fn measure(project: &Project, papers: &mut [SeedRuns], request: &StabilityRequest) -> Result<()> {
    let size = request.size;
    let mut engine = project.engine(project.root.join(STORE), project.datasets())?;
    let out_folder = folder(project, size);
    if let Some(reason) = unwritable(&out_folder) {
        bail!("cannot write into {}: {reason}", out_folder.display());
    }

    for seed in 0..request.seeds {
        let mut execution = run_seed(project, &mut engine, papers, request, seed.into())?;
        for paper in papers.iter_mut() {
            let loaded = &paper.loaded;
            let runs = execution.tables.remove(loaded.slug()).unwrap_or_default();
            require_complete(project, loaded.slug(), size, &runs)?;

            let mut report = project.measure_claims(&loaded.paper, &paper.manifest, size, &runs);
            redact(project, &loaded.manifest, &out_folder, &mut report);
            paper.store(seed as usize, report);
        }
    }

    let mut papers = papers.iter();
    papers.try_for_each(|paper| write_table(project, &paper.loaded, size, &paper.table))
}

/// Runs the cells that the papers' claims read, under the root seed with this index.
fn run_seed(
    project: &Project,
    engine: &mut Engine,
    papers: &[SeedRuns],
    request: &StabilityRequest,
    seed: u64,
) -> Result<Execution> {
    let work: Vec<Work<'_>> = papers
        .iter()
        .map(|paper| Work {
            paper: &paper.loaded.paper,
            manifest: &paper.manifest,
            cells: cells(
                &only_claims(&paper.manifest, |id| !paper.kept.contains(id)),
                request.size,
            ),
            root_seed: root_seed(first_seed(&paper.manifest) + seed),
        })
        .collect();
    recheck(project, engine, work.iter().cloned())?;

    let plan = engine.plan(work)?;
    if seed == 0 {
        missing_data::warn(project, engine, &plan);
    }
    let notes = [format!(
        "seed {seed}: {} of {} cells to run",
        plan.misses().count(),
        plan.jobs().len()
    )];
    let jobs = threads(request.jobs);
    Ok(execute(project, engine, &plan, jobs, Purpose::Stability, &notes)?.execution)
}

/// Returns the claims whose verdicts differ too often in a paper's table.
fn fragile_claims(project: &Project, paper: &LoadedPaper, size: Size) -> Result<Vec<FragileClaim>> {
    let Some(entry) = stability_entry(project, paper, size)? else {
        return Ok(Vec::new());
    };
    let seeds = judged_seeds(project, &paper.manifest, size)?;

    let mut fragile = Vec::new();
    for flips in entry.flips.iter().filter(|flips| flips.seeds.is_fragile()) {
        let tally = seeds
            .as_ref()
            .and_then(|seeds| Tally::of_claim(&paper.manifest, seeds, &flips.claim));
        fragile.push(FragileClaim {
            paper: paper.slug(),
            claim: flips.claim.clone(),
            verdict: flips.committed,
            flipped: flips.words(),
            verdicts: tally.map(|tally| tally.words()).unwrap_or_default(),
        });
    }
    Ok(fragile)
}

/// Fails if a table exists, and a cell with a reported result has failed or was skipped under another seed.
fn require_complete(project: &Project, slug: &str, size: Size, table: &RunTable) -> Result<()> {
    if table.runs().iter().all(|run| has_result(&run.outcome))
        || !COMMITTED.contains(&size)
        || !stability_table(project, size, slug).exists()
    {
        return Ok(());
    }

    let rows = Report::read(&committed_folder(project, size, slug))?.cells;
    let reported = rows.iter().filter(|row| has_result(&row.outcome));
    let mut runs = reported.filter_map(|row| table.get(&row.cell(slug)));
    if let Some(problem) = runs.find_map(missing_result) {
        bail!(
            "reports/stability/{size}/{slug}.csv is unchanged, because {problem}; fix that, or delete the file to record it"
        );
    }
    Ok(())
}

/// Says why a run has no result, if it has none.
pub(super) fn missing_result(run: &Run) -> Option<String> {
    match &run.outcome {
        Outcome::Failed { message } => Some(format!("{} failed: {message}", run.cell)),
        Outcome::Skipped { reason } => Some(format!("{} was skipped: {reason}", run.cell)),
        _ => None,
    }
}

/// Returns the root seed with this index: the first eight bytes of BLAKE3 of `stability` and the index.
fn root_seed(number: u64) -> u64 {
    let mut hasher = blake3::Hasher::new();
    hasher.update(b"stability");
    hasher.update(&number.to_le_bytes());
    let mut bytes = [0; 8];
    bytes.copy_from_slice(&hasher.finalize().as_bytes()[..8]);
    u64::from_le_bytes(bytes)
}
