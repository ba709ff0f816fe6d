//! Updates a committed full-size report by running only the cells that a change affects.

mod committed;
mod reuse;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, bail};

use harness_core::{Outcome, Run, RunTable, Size};
use harness_report::{Context, Report};
use harness_scheduler::{Engine, Plan};

use self::committed::CommittedReport;
use self::reuse::{ReusePlan, SIZE};
use crate::error::usage_error;
use crate::execution::estimates::estimate;
use crate::execution::{execute, missing_data, threads};
use crate::publish::digests;
use crate::publish::overview::overview;
use crate::publish::render::{committed_files, render_report};
use crate::records::committed::context_of;
use crate::records::evidence;
use crate::records::manifest_copy;
use crate::records::native::Samples;
use crate::run::RunPlan;
use crate::staleness::change::Change;
use crate::staleness::compare::{changes, excuse_environment};
use crate::staleness::definition::command_digest;
use crate::staleness::local::LocalRecord;
use crate::staleness::recording::record_smoke_results;
use crate::staleness::smoke::{Drift, listed};
use crate::staleness::warnings::warn_of_report;
use crate::staleness::{current, leaks, messages};
use crate::workspace::observer::Purpose;
use crate::workspace::{LoadedPaper, Project, experiment};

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
        self.limit_jobs(request.jobs);
        let updated = apply(self, request)?;
        warn_of_report(self, &request.paper, SIZE);
        Ok(updated)
    }

    /// Returns the cells that [`Self::update`] would read and a time estimate, without running them.
    pub fn plan_update(&self, request: &UpdateRequest) -> Result<RunPlan> {
        let _files = self.enter_file_scope();
        self.limit_jobs(request.jobs);
        let update = Update::new(self, request)?;
        update.warn_of_stale_results(self);
        let plan = update.plan(self)?;
        Ok(RunPlan::new(
            self,
            &update.engine,
            &plan,
            threads(request.jobs),
        ))
    }
}

/// Runs the needed cells, and writes the report and the pages that quote it.
pub(super) fn apply(project: &Project, request: &UpdateRequest) -> Result<Updated> {
    let update = Update::new(project, request)?;
    let paper = update.paper.clone();
    let slug = paper.slug();

    let plan = update.plan(project)?;
    update.engine.store().prepare_to_write()?;
    let mut executed = execute(
        project,
        &update.engine,
        &plan,
        threads(request.jobs),
        Purpose::Run,
        &[],
    )?;
    drop(plan);
    let runs = executed.execution.tables.remove(slug).unwrap_or_default();
    let durations = executed.durations.remove(slug).unwrap_or_default();

    update.check(project, &runs)?;
    update.warn_of_other_code(project);
    let updated = update.write(project, &runs, &durations)?;

    let check_only = false;
    if leaks::remove(project, &paper, SIZE)? {
        render_report(project, &paper, SIZE, check_only)?;
    }
    if project.reports(Size::Quick).join(slug).is_dir() {
        render_report(project, &paper, Size::Quick, check_only)?;
    }
    overview(project, check_only)?;
    Ok(updated)
}

/// Returns the changes since the full-size report in Git's `HEAD`, including the results of uncommitted runs.
pub(super) fn changes_since_commit(project: &Project, paper: &LoadedPaper) -> Result<Vec<Change>> {
    let slug = paper.slug();
    let Update {
        committed,
        mut changes,
        ..
    } = Update::new(project, &UpdateRequest::new(slug))?;

    let digests: BTreeMap<_, _> = committed
        .report
        .cells
        .iter()
        .map(|row| (row.cell(slug), &row.digest))
        .collect();
    for row in Report::read(&project.reports(SIZE).join(slug))?.cells {
        let differs = digests
            .get(&row.cell(slug))
            .is_some_and(|digest| **digest != row.digest);
        if differs && paper.manifest.experiment(&row.experiment).is_some() {
            changes.push(Change::Results(row.experiment));
        }
    }
    changes.dedup();
    Ok(changes)
}

/// A committed report, compared with the current manifest and code.
struct Update {
    paper: LoadedPaper,
    engine: Engine,
    committed: CommittedReport,
    changes: Vec<Change>,
    /// Experiments of which no result is kept.
    stale: BTreeSet<String>,
    reuse: ReusePlan,
}

impl Update {
    /// Plans which committed results to reuse. An experiment is stale if its setup changed or the
    /// request names it; a changed key makes all experiments stale.
    fn new(project: &Project, request: &UpdateRequest) -> Result<Self> {
        project.require_own("update")?;
        let paper = project.load_one(&request.paper)?;
        for name in &request.rerun {
            experiment(&paper.manifest, name)?;
        }
        let advice = format!("run `{} run {} --size full`", project.call(), paper.slug());
        if paper.manifest.has_leaderboard() {
            return usage_error(format!("a race cannot be updated in parts; {advice}"));
        }

        let mut committed = CommittedReport::read(project, &paper, &advice)?;
        let mut current = current::describe(
            project,
            &paper,
            SIZE,
            &mut committed.record,
            &committed.report,
        );
        current.results = current::smoke_results(project, &paper, SIZE)?;
        let mut changes = changes(&committed.record, &current);
        excuse_environment(&committed.record, &current, &mut changes);

        let mut stale: BTreeSet<String> = request.rerun.iter().cloned().collect();
        for change in &changes {
            match change {
                Change::Setup(name) => {
                    stale.insert(name.clone());
                }
                Change::Key(_) => stale.extend(current.cells.keys().cloned()),
                _ => {}
            }
        }

        Ok(Self {
            engine: project.engine(project.store(), project.datasets())?,
            reuse: ReusePlan::new(&paper.manifest, &committed, &stale),
            paper,
            committed,
            changes,
            stale,
        })
    }

    /// Writes the report from the new runs and the kept numbers, and then its record.
    fn write(
        self,
        project: &Project,
        runs: &RunTable,
        durations: &BTreeMap<String, Duration>,
    ) -> Result<Updated> {
        let drift = self.remaining_drift(runs);
        let Self {
            paper,
            committed,
            stale,
            reuse,
            ..
        } = self;
        let slug = paper.slug();
        let manifest = &paper.manifest;
        let folder = project.reports(SIZE).join(slug);

        let local = LocalRecord::read(project, &folder);
        let partial = project.measure(&paper.paper, manifest, SIZE, runs, &Context::default());
        let report = reuse.complete(slug, partial.report);
        let mut evidence = Arc::clone(&paper.evidence);
        evidence::compare(
            project,
            manifest,
            Arc::make_mut(&mut evidence),
            &report.measurements,
        );
        let context = context_of(project, manifest, &evidence, SIZE, &report.measurements)?;
        let mut results = project.judge(manifest, SIZE, report, &context);
        let files = committed_files(project, &mut results, &folder)?;
        digests::write(&results.report, &files, &folder)?;
        project.renew_evidence(slug);

        let seconds = experiment_seconds(&committed, &results.report, &stale, durations);
        let mut provenance = committed.provenance;
        provenance.experiment_seconds = seconds;
        provenance.cells = results.report.cells.len();
        provenance.write(&folder)?;

        if manifest.has_native_arithmetic() {
            let is_mixed = false;
            let mut samples = Samples::of(runs.runs(), is_mixed);
            let digests = results.report.cells.iter().map(|row| &*row.digest);
            samples.complete(&digests.collect(), committed.samples.unwrap_or_default());
            samples.write(&folder)?;
        }

        manifest_copy::write(&folder, paper.paper.manifest)?;
        if let Some(mut file) = committed.record_file {
            let is_same_command = committed.record.command == command_digest(manifest);
            file.command = if is_same_command {
                None
            } else {
                committed.record.command
            };
            file.write(&folder)?;
        }
        if let Some(local) = local {
            local.write(project, &folder);
        }

        let smoke = current::smoke_results(project, &paper, SIZE)?;
        record_smoke_results(
            project,
            slug,
            &smoke.except(&drift, committed.record.results),
        )?;

        Ok(Updated {
            read: runs.runs().len(),
            kept: provenance.cells - runs.runs().len(),
            answer: results.answer(),
            problems: results.problems(SIZE),
        })
    }

    /// Returns the experiments that stay stale, because their smoke results differ and these runs do not cover them.
    fn remaining_drift(&self, runs: &RunTable) -> Drift {
        let mut drift = Drift::default();
        for change in &self.changes {
            if let Change::Results(name) | Change::Unverified(name) = change {
                drift.changed.insert(name.clone());
            }
        }
        drift.clear_covered(&self.paper.manifest, runs.runs());
        drift
    }

    fn plan(&self, project: &Project) -> Result<Plan<'_>> {
        let cells = self.reuse.needed.iter().cloned().collect();
        let mut plan = self.engine.plan([self.paper.work(cells)])?;
        estimate(project, SIZE, &mut plan)?;
        missing_data::warn(project, &self.engine, &plan);
        Ok(plan)
    }

    /// Warns of the changes that this update would not follow.
    fn warn_of_stale_results(&self, project: &Project) {
        // `check` also sees the cache, and a report that is not committed yet.
        let mut remaining = project
            .full_size_changes(self.paper.slug())
            .unwrap_or_default();
        remaining.extend_from_slice(&self.changes);
        remaining.sort();
        remaining.dedup();

        remaining.retain(|change| match change {
            Change::Results(name) => !self.stale.contains(name),
            Change::Sources => self.paper.manifest.worker.is_some(),
            Change::File(_) | Change::Numbers(_) | Change::CachedRuns(_) => true,
            _ => false,
        });
        if let Some(message) = messages::stale(project, self.paper.slug(), SIZE, &remaining) {
            project.warn(&message);
        }
    }

    /// Warns if results of a worker's earlier code are kept. Unlike those of Rust code, no smoke run checks them.
    fn warn_of_other_code(&self, project: &Project) {
        let mut kept: BTreeSet<String> = self.committed.record.cells.keys().cloned().collect();
        kept.retain(|name| {
            !self.stale.contains(name) && self.paper.manifest.experiment(name).is_some()
        });
        if self.paper.manifest.worker.is_some()
            && self.changes.contains(&Change::Sources)
            && !kept.is_empty()
        {
            project.warn(&format!(
                "the sources have changed since the report was run; if that alters results, add `--rerun {}`",
                listed(&kept)
            ));
        }
    }

    /// Refuses runs that would lose a committed result, or that show the kept ones to be outdated.
    fn check(&self, project: &Project, runs: &RunTable) -> Result<()> {
        let slug = self.paper.slug();
        let rows: BTreeMap<_, _> = self
            .committed
            .report
            .cells
            .iter()
            .map(|row| (row.cell(slug), row))
            .collect();

        for run in runs.runs() {
            let cell = &run.cell;
            let name = &*cell.experiment;
            let is_changed = rows
                .get(cell)
                .is_some_and(|row| !self.agrees_with(run, &row.digest));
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

    /// Returns whether a run has the committed result, or one that native arithmetic tolerates on another processor.
    fn agrees_with(&self, run: &Run, digest: &str) -> bool {
        if digest == harness_formats::outcomes::digest(&run.records, &run.outcome) {
            return true;
        }
        match (
            &self.committed.samples,
            self.paper.manifest.paper.native_arithmetic,
        ) {
            (Some(samples), Some(tolerance)) => {
                samples.is_foreign() && samples.gap(digest, run, tolerance).is_tolerated()
            }
            _ => false,
        }
    }
}

/// Returns the CPU time of each experiment. That of a kept one is scaled by its new number of cells.
fn experiment_seconds(
    committed: &CommittedReport,
    report: &Report,
    stale: &BTreeSet<String>,
    durations: &BTreeMap<String, Duration>,
) -> BTreeMap<String, f64> {
    let earlier_counts = counts(&committed.report);
    let mut times = BTreeMap::new();
    for (name, cells) in counts(report) {
        let earlier = committed
            .provenance
            .experiment_seconds
            .get(name)
            .zip(earlier_counts.get(name));
        let seconds = match earlier {
            Some((seconds, earlier_cells)) if !stale.contains(name) => {
                seconds * (cells / earlier_cells)
            }
            _ => durations.get(name).map_or(0.0, Duration::as_secs_f64),
        };
        times.insert(name.to_owned(), seconds);
    }
    times
}

/// Returns the number of cells of each experiment.
fn counts(report: &Report) -> BTreeMap<&str, f64> {
    let mut counts = BTreeMap::new();
    for row in &report.cells {
        *counts.entry(row.experiment.as_str()).or_default() += 1.0;
    }
    counts
}
