//! Evaluates every claim again under other root seeds.

pub(super) mod execution;

use std::time::Duration;

use anyhow::{Result, bail};
use harness_core::claims::Verdict;
use harness_core::manifest::Manifest;
use harness_core::{Outcome, Run, RunTable, Size};
use harness_report::{Report, Stability, Tally};
use harness_scheduler::{Engine, Estimate, Execution, Work};

use crate::error::usage_error;
use crate::execution::estimates::estimate;
use crate::execution::{execute, missing_data, threads};
use crate::publish::render::render_again;
use crate::publish::stability::pages;
use crate::records::committed::{committed_folder, judged_seeds, measurements, stability_table};
use crate::records::digest::{cells, digest, first_seed, is_current, without_controls};
use crate::records::evidence::stability::{
    TableState, folder, stability_entry, table_state, write_table,
};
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
    table: Stability,
}

/// Measures and writes the tables of a request, and returns the fragile claims.
fn stability(project: &Project, request: &StabilityRequest) -> Result<Vec<FragileClaim>> {
    let size = request.size;
    let papers = project.load(&request.papers)?;
    let mut engine = project.engine(project.root.join(STORE), project.datasets())?;
    let mut papers = papers
        .into_iter()
        .map(|paper| start_table(project, paper, size))
        .collect::<Result<Vec<_>>>()?;
    let out_folder = folder(project, size);
    if let Some(reason) = unwritable(&out_folder) {
        bail!("cannot write into {}: {reason}", out_folder.display());
    }

    for seed in 0..u64::from(request.seeds) {
        let mut execution = run_seed(project, &mut engine, &papers, request, seed)?;
        for SeedRuns {
            loaded,
            manifest,
            table,
        } in &mut papers
        {
            let runs = execution.tables.remove(loaded.slug()).unwrap_or_default();
            require_complete(project, loaded.slug(), size, &runs)?;

            let mut report = project.measure_claims(&loaded.paper, manifest, size, &runs);
            redact(
                project,
                &loaded.manifest,
                &folder(project, size),
                &mut report,
            );
            table.seeds.push(report);
        }
    }

    for paper in &papers {
        write_table(project, &paper.loaded, size, &paper.table)?;
    }
    let check_only = false;
    pages(project, check_only)?;

    let mut fragile = Vec::new();
    for paper in &papers {
        fragile.extend(fragile_claims(project, &paper.loaded, size)?);
    }
    Ok(fragile)
}

/// Creates an empty table that belongs to a paper's committed report.
fn start_table(project: &Project, loaded: LoadedPaper, size: Size) -> Result<SeedRuns> {
    let slug = loaded.slug();
    let committed = measurements(project, size, slug)?;
    if committed.is_empty() && COMMITTED.contains(&size) {
        let word = size.word();
        return usage_error(format!(
            "{slug} has no report of size {word} to compare with; run `{} run {slug} --size {word}` first",
            project.call()
        ));
    }

    let manifest = without_controls(&loaded.manifest);
    let table = Stability {
        cells: digest(&manifest, size, &committed),
        seeds: Vec::new(),
    };
    Ok(SeedRuns {
        loaded,
        manifest,
        table,
    })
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
            cells: cells(&paper.manifest, request.size),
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

/// The runs that measure a stability table again.
pub(super) struct RefreshCost {
    pub(super) seeds: usize,
    pub(super) estimate: Estimate,
    pub(super) missing_data: Option<missing_data::MissingData>,
}

/// Returns the runs that [`refresh`] needs; `None` if it runs nothing. `will_change` says that
/// the report is about to be replaced.
pub(super) fn refresh_cost(
    project: &Project,
    paper: &LoadedPaper,
    size: Size,
    will_change: bool,
) -> Result<Option<RefreshCost>> {
    if !will_change && !matches!(table_state(project, paper, size)?, TableState::OutOfDate(_)) {
        return Ok(None);
    }
    let Some(table) = Stability::read(&stability_table(project, size, paper.slug()))? else {
        return Ok(None);
    };

    // Each seed takes about as long as the paper's own, whose times the main cache may have.
    let stripped = without_controls(&paper.manifest);
    let engine = project.engine(project.store(), project.datasets())?;
    let mut plan = engine.plan([Work {
        manifest: &stripped,
        ..paper.work(cells(&stripped, size))
    }])?;
    estimate(project, size, &mut plan)?;

    let seeds = table.seeds.len();
    let one_seed: Duration = plan.jobs().iter().filter_map(|job| job.estimate).sum();
    let mut estimate = plan.estimate(1);
    estimate.cpu = one_seed * seeds as u32;
    estimate.wall = estimate.cpu / threads(None) as u32;
    // No cell of another seed is cached.
    let missing_data = missing_data::find(project, &engine, &plan, &Vec::from_iter(plan.jobs()));
    Ok(Some(RefreshCost {
        seeds,
        estimate,
        missing_data,
    }))
}

/// Measures an outdated table again, or converts the digest of a current one to the newest format.
pub(super) fn refresh(project: &Project, paper: &LoadedPaper, size: Size) -> Result<()> {
    let slug = paper.slug();
    let Some(mut table) = Stability::read(&stability_table(project, size, slug))? else {
        return Ok(());
    };

    if let TableState::OutOfDate(_) = table_state(project, paper, size)? {
        project.notice(&format!("{slug}: testing the claims with other seeds"));
        let mut request = StabilityRequest::new(table.seeds.len().try_into()?, size);
        request.papers.push(slug.to_owned());
        stability(project, &request)?;
        return Ok(());
    }

    let committed = measurements(project, size, slug)?;
    let newest = digest(&without_controls(&paper.manifest), size, &committed);
    if table.cells != newest && is_current(&table.cells, &paper.manifest, size, &committed) {
        table.cells = newest;
        write_table(project, paper, size, &table)?;
    }
    Ok(())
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
