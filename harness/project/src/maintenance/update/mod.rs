//! Updates a committed full-size report by running only the cells that a change affects.

pub(crate) mod earlier;
pub(crate) mod reuse;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::{Result, bail};
use harness_core::manifest::{ExperimentSpec, Manifest};
use harness_core::seeds::ROOT_SEED;
use harness_core::{Outcome, RunTable, Size};
use harness_engine::{Engine, Plan, Work};
use harness_report::{Provenance, Report, Results};

use self::earlier::record_manifest;
use self::reuse::ReusePlan;
use crate::error::usage_error;
use crate::execution::estimates::estimate;
use crate::execution::{execute, missing_data, threads};
use crate::maintenance::overview::overview;
use crate::maintenance::smoke::{SmokeDigests, listed};
use crate::project::git;
use crate::project::observer::Purpose;
use crate::project::scratch::Scratch;
use crate::project::{ParsedPaper, Project, experiment};
use crate::reports::committed::{context, write_committed};
use crate::reports::render::render_report;
use crate::run::RunPlan;
use crate::verify::native::Samples;

/// Smaller sizes are cheap enough to run whole.
const SIZE: Size = Size::Paper;

/// The report to update.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct UpdateRequest {
    /// The paper's slug.
    pub paper: String,
    /// Experiments whose results a change to the code has altered.
    pub rerun: Vec<String>,
    /// The number of parallel jobs; one per core by default.
    pub jobs: Option<u32>,
}

impl UpdateRequest {
    /// Creates a request that follows changes to the manifest only.
    pub fn new(paper: impl Into<String>) -> Self {
        Self {
            paper: paper.into(),
            rerun: Vec::new(),
            jobs: None,
        }
    }
}

/// The result of an update.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Updated {
    /// The number of cells that were run or read from the cache.
    pub read: usize,
    /// The number of cells whose committed results were kept.
    pub kept: usize,
    /// The paper's answer to "Does it hold?".
    pub answer: String,
    /// One sentence for each error in the results, such as a control that passes.
    pub problems: Vec<String>,
}

impl Project {
    /// Updates a paper's committed full-size report to its current manifest.
    ///
    /// The report is read from git. Numbers whose definition and cells are unchanged are kept, so the
    /// result equals that of a whole run unless the code has changed outside [`UpdateRequest::rerun`].
    pub fn update(&self, request: &UpdateRequest) -> Result<Updated> {
        let _files = self.enter_file_scope();
        let update = Update::new(self, request)?;
        let plan = update.plan(self)?;
        update.engine.store().prepare_to_write()?;
        let jobs = threads(request.jobs);
        let mut executed = execute(self, &update.engine, &plan, jobs, Purpose::Run, &[])?;
        drop(plan);
        let (slug, manifest) = (update.loaded.paper.slug, &update.loaded.model);
        let runs = executed.execution.tables.remove(slug).unwrap_or_default();
        update.check(self, &runs)?;
        let smoke = SmokeDigests::compute(self, &update.loaded, request.jobs)?;
        let mut drift = smoke.drift_from(&update.smoke);
        drift.clear_covered(manifest, runs.runs());
        if update.provenance.stands_for(&self.source_digest(slug)) {
            drift
                .unknown
                .retain(|name| update.smoke.has_results_of(name));
        } else {
            update.warn_of_other_code(self);
        }

        let context = context(self, manifest, SIZE)?;
        let partial = Results::measure(manifest, update.loaded.paper.checks, SIZE, &runs, &context);
        let report = update.reuse.complete(slug, partial.report);
        let mut provenance = update.provenance;
        let (before, after) = (counts(&update.committed), counts(&report));
        let seconds = after.iter().map(|(name, cells)| {
            let earlier = provenance.experiment_seconds.get(*name);
            let scaled = earlier.filter(|_| !update.stale.contains(*name));
            let scaled = scaled.and_then(|seconds| Some(seconds * (cells / before.get(name)?)));
            let fresh = || Some(executed.durations.get(slug)?.get(*name)?.as_secs_f64());
            ((*name).to_owned(), scaled.or_else(fresh).unwrap_or(0.0))
        });
        provenance.experiment_seconds = seconds.collect();
        provenance.cells = report.cells.len();

        let results = Results::judge(manifest, SIZE, report, &context);
        let results = results.typed(manifest);
        let folder = self.reports(SIZE).join(slug);
        write_committed(self, &results, &folder, &folder)?;
        provenance.write(&folder)?;
        record_manifest(&folder, update.loaded.paper.manifest)?;
        if manifest.has_native_arithmetic() {
            let is_mixed = false;
            let mut samples = Samples::of(runs.runs(), is_mixed);
            let digests = results.report.cells.iter().map(|row| &*row.digest);
            samples.complete(&digests.collect(), update.samples.unwrap_or_default());
            samples.write(&folder)?;
        }
        self.write_smoke_digests(slug, &smoke.except(&drift, update.smoke))?;
        let check_only = false;
        if self.reports(Size::Quick).join(slug).is_dir() {
            render_report(self, &update.loaded, Size::Quick, check_only)?;
        }
        overview(self, check_only)?;
        Ok(Updated {
            read: runs.runs().len(),
            kept: provenance.cells - runs.runs().len(),
            answer: results.answer(),
            problems: results.problems(SIZE),
        })
    }

    /// Returns the cells that [`Self::update`] would read and a time estimate, without running them.
    pub fn plan_update(&self, request: &UpdateRequest) -> Result<RunPlan> {
        let _files = self.enter_file_scope();
        let update = Update::new(self, request)?;
        Ok(RunPlan::new(&update.plan(self)?, threads(request.jobs)))
    }
}

/// A committed report, compared with the current manifest.
struct Update {
    loaded: ParsedPaper,
    engine: Engine,
    committed: Report,
    provenance: Provenance,
    smoke: SmokeDigests,
    samples: Option<Samples>,
    /// Experiments of which no result is kept.
    stale: BTreeSet<String>,
    reuse: ReusePlan,
}

impl Update {
    fn new(project: &Project, request: &UpdateRequest) -> Result<Self> {
        project.require_own("update")?;
        let loaded = project.parsed_one(&request.paper)?;
        let (slug, manifest) = (loaded.paper.slug, &loaded.model);
        for name in &request.rerun {
            experiment(manifest, name)?;
        }
        let advice = format!("run `{} run {slug} --size full`", project.call());
        if manifest.race().is_some() {
            return usage_error(format!("a race cannot be updated in parts; {advice}"));
        }
        let (folder, file) = (
            format!("reports/{SIZE}/{slug}"),
            project.manifest_name(slug),
        );
        let (root, scratch) = (
            &project.root,
            Scratch::new(&project.store(), project.observer())?,
        );
        let is_data = |path: &Path| {
            path.extension()
                .is_some_and(|end| end != "md" && end != "svg")
        };
        if !git::export(root, ("HEAD", folder.as_str()), is_data, scratch.path())? {
            return usage_error(format!("{folder} is not in git; {advice}, and commit it"));
        }
        let text = match earlier::recorded(&scratch.path().join(&folder)) {
            None => earlier::from_history(root, &folder, file.as_ref())?,
            text => text,
        };
        let Some(earlier) = text.and_then(|text| earlier::parse(slug, &text)) else {
            return usage_error(format!(
                "{file} was invalid when {folder} was committed; {advice}"
            ));
        };
        let folder = scratch.path().join(folder);
        let (committed, provenance) = (Report::read(&folder)?, Provenance::read(&folder)?);

        let is_stale = |spec: &&ExperimentSpec| {
            request.rerun.contains(&spec.name) || !has_same_runs(spec, &earlier)
        };
        let stale = manifest.experiments.iter().filter(is_stale);
        let stale: BTreeSet<String> = stale.map(|spec| spec.name.clone()).collect();
        Ok(Self {
            engine: project.engine(project.store(), project.datasets())?,
            reuse: ReusePlan::new((manifest, SIZE), (&earlier, &committed), &stale),
            loaded,
            committed,
            provenance,
            smoke: SmokeDigests::read(&folder)?,
            samples: Samples::read(&folder)?,
            stale,
        })
    }

    fn plan(&self, project: &Project) -> Result<Plan<'_>> {
        let mut plan = self.engine.plan([Work {
            paper: &self.loaded.paper,
            manifest: &self.loaded.model,
            cells: self.reuse.needed.iter().cloned().collect(),
            root_seed: ROOT_SEED,
        }])?;
        estimate(project, SIZE, &mut plan)?;
        missing_data::warn(project, &self.engine, &plan);
        Ok(plan)
    }

    /// Warns if results of a worker's earlier code are kept. Unlike those of Rust code, no smoke run checks them.
    fn warn_of_other_code(&self, project: &Project) {
        let manifest = &self.loaded.model;
        let names = manifest.experiments.iter().map(|spec| spec.name.clone());
        let kept: BTreeSet<String> = names.filter(|name| !self.stale.contains(name)).collect();
        if manifest.worker.is_some() && !kept.is_empty() {
            project.warn(&format!(
                "the sources have changed since the report was run; if that alters results, add `--rerun {}`",
                listed(&kept)
            ));
        }
    }

    /// Refuses runs that would lose a committed result, or that show the kept ones to be outdated.
    fn check(&self, project: &Project, runs: &RunTable) -> Result<()> {
        let rows = self.committed.cells.iter();
        let rows: BTreeMap<_, _> = rows
            .map(|row| (row.cell(self.loaded.paper.slug), row))
            .collect();
        let foreign = self.samples.as_ref().filter(|samples| samples.is_foreign());
        let foreign = foreign.zip(self.loaded.model.annotations().native_arithmetic);
        for run in runs.runs() {
            let (cell, name) = (&run.cell, &*run.cell.experiment);
            let differs = |digest: &str| {
                let gap = foreign.map(|(samples, tolerance)| samples.gap(digest, run, tolerance));
                digest != run.records.digest(&run.outcome)
                    && !gap.is_some_and(|gap| gap.is_tolerated())
            };
            let is_changed = rows.get(cell).is_some_and(|row| differs(&row.digest));
            let problem = match &run.outcome {
                Outcome::Failed { message } => format!("failed: {message}"),
                Outcome::Skipped { reason } if is_changed => format!("was skipped: {reason}"),
                _ if is_changed && !self.stale.contains(name) => {
                    format!(
                        "differs from its committed result; add `--rerun {name}` to `{} update {}`",
                        project.call(),
                        cell.paper
                    )
                }
                _ => continue,
            };
            bail!("the report is unchanged, because {cell} {problem}");
        }
        Ok(())
    }
}

/// Returns whether a cell of this experiment runs as it did under the earlier manifest.
fn has_same_runs(spec: &ExperimentSpec, earlier: &Manifest) -> bool {
    earlier.experiment(&spec.name).is_some_and(|old| {
        (&old.runs, &old.streams, &old.record) == (&spec.runs, &spec.streams, &spec.record)
    })
}

/// Returns the number of cells of each experiment.
fn counts(report: &Report) -> BTreeMap<&str, f64> {
    let mut counts = BTreeMap::new();
    for row in &report.cells {
        *counts.entry(row.experiment.as_str()).or_default() += 1.0;
    }
    counts
}
