//! Updates one committed report by running only the cells that a change affects.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, bail};
use harness_core::{Outcome, Run, RunTable, Size};
use harness_report::{Provenance, Report};
use harness_scheduler::{Engine, Plan};

use super::committed::CommittedReport;
use super::reuse::ReusePlan;
use crate::execution::estimates::estimate;
use crate::execution::{execute, missing_data, threads};
use crate::publish::digests;
use crate::publish::render::{committed_files, render_report};
use crate::records::committed::context_of;
use crate::records::evidence::{self, failures};
use crate::records::manifest_copy;
use crate::records::native::Samples;
use crate::run::RunPlan;
use crate::staleness::change::{Change, Unknown};
use crate::staleness::compare::{changes, excuse_environment};
use crate::staleness::definition::{Definition, command_digest};
use crate::staleness::local::LocalRecord;
use crate::staleness::recording::{record_run, record_smoke_results, rewrite_report};
use crate::staleness::smoke::{Drift, listed};
use crate::staleness::{Stamp, current, leaks, messages, report_changes};
use crate::workspace::observer::Purpose;
use crate::workspace::{LoadedPaper, Project};

/// The numbers of a report's cells, by their origin.
#[derive(Clone, Copy, Default)]
pub(super) struct CellCounts {
    /// Those that were run or read from the cache.
    pub(super) read: usize,
    /// Those whose committed results were kept.
    pub(super) kept: usize,
}

/// Returns the changes since the full-size report in Git's `HEAD`, including the results of uncommitted runs.
pub(super) fn changes_since_commit(project: &Project, paper: &LoadedPaper) -> Result<Vec<Change>> {
    let slug = paper.slug();
    let mut committed = CommittedReport::read(project, paper, Size::Paper)?;
    let mut changes = full_size_changes(project, paper, &mut committed)?;

    let digests: BTreeMap<_, _> = committed
        .report
        .cells
        .iter()
        .map(|row| (row.cell(slug), &row.digest))
        .collect();
    for row in Report::read(&project.reports(Size::Paper).join(slug))?.cells {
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

fn full_size_changes(
    project: &Project,
    paper: &LoadedPaper,
    committed: &mut CommittedReport,
) -> Result<Vec<Change>> {
    let (size, record) = (Size::Paper, &mut committed.record);
    let mut current = current::describe(project, paper, size, record, &committed.report);
    current.results = current::smoke_results(project, paper, size)?;
    let mut changes = changes(record, &current);
    excuse_environment(record, &current, &mut changes);
    Ok(changes)
}

/// Returns the experiments of a quick report that have changed in any way. Its record cannot tell their parts apart.
fn changed_experiments(
    paper: &LoadedPaper,
    committed: &CommittedReport,
    changes: &[Change],
) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for change in changes {
        if let Change::Grid(name)
        | Change::Results(name)
        | Change::Measurement(name)
        | Change::Unknown(Unknown::Results(name)) = change
        {
            names.insert(name.clone());
        }
    }

    // The tables of tuning also change if a test is removed.
    let present = Definition::of(&paper.manifest, Size::Quick);
    if let Some((now, before)) = present.as_ref().zip(committed.record.definition.as_ref()) {
        let differing = now.other_measurements(before);
        let tuned = differing.filter(|name| paper.manifest.tuning(name).is_some());
        names.extend(tuned.map(str::to_owned));
    }
    names
}

/// A committed report, compared with the current manifest and code.
pub(super) struct ReportUpdate {
    paper: LoadedPaper,
    size: Size,
    engine: Engine,
    committed: CommittedReport,
    changes: Vec<Change>,
    /// Experiments of which no result is kept.
    stale: BTreeSet<String>,
    reuse: ReusePlan,
}

impl ReportUpdate {
    /// Plans which committed results to reuse. An experiment is stale if its setup changed or `rerun` names it; a
    /// changed key makes all experiments stale.
    pub(super) fn new(
        project: &Project,
        paper: &LoadedPaper,
        size: Size,
        rerun: &BTreeSet<String>,
    ) -> Result<Self> {
        let mut committed = CommittedReport::read(project, paper, size)?;
        let mut stale = rerun.clone();
        let changes = if size == Size::Paper {
            full_size_changes(project, paper, &mut committed)?
        } else {
            let changes = report_changes(project, paper, size, Stamp::Optional)?;
            stale.extend(changed_experiments(paper, &committed, &changes));
            changes
        };

        let experiments = &paper.manifest.experiments;
        for change in &changes {
            match change {
                Change::Setup(name) => {
                    stale.insert(name.clone());
                }
                Change::Key(_) => stale.extend(experiments.iter().map(|spec| spec.name.clone())),
                _ => {}
            }
        }

        Ok(Self {
            engine: project.engine(project.store(), project.datasets())?,
            reuse: ReusePlan::new(&paper.manifest, size, &committed, &stale),
            paper: paper.clone(),
            size,
            committed,
            changes,
            stale,
        })
    }

    /// Returns the cells that it would read, with a time estimate.
    pub(super) fn run_plan(&self, project: &Project, jobs: Option<u32>) -> Result<RunPlan> {
        let plan = self.plan(project)?;
        Ok(RunPlan::new(project, &self.engine, &plan, threads(jobs)))
    }

    /// Returns the claims whose numbers may change.
    pub(super) const fn remeasured(&self) -> &BTreeSet<String> {
        &self.reuse.remeasured
    }

    /// Runs the needed cells, and writes the report.
    pub(super) fn apply(self, project: &Project, jobs: Option<u32>) -> Result<CellCounts> {
        let (paper, size) = (self.paper.clone(), self.size);
        let slug = paper.slug();

        let plan = self.plan(project)?;
        missing_data::warn(project, &self.engine, &plan);
        self.engine.store().prepare_to_write()?;
        let jobs = threads(jobs);
        let mut executed = execute(project, &self.engine, &plan, jobs, Purpose::Run, &[])?;
        drop(plan);
        let runs = executed.execution.tables.remove(slug).unwrap_or_default();
        let durations = executed.durations.remove(slug).unwrap_or_default();
        self.check(project, &runs)?;

        let cells = if size == Size::Paper {
            self.warn_of_other_code(project);
            self.write_full_size(project, &runs, &durations)?
        } else {
            self.write_quick(project, &runs)?
        };
        if leaks::remove(project, &paper, size)? || size != Size::Paper {
            let check_only = false;
            render_report(project, &project.load_one(slug)?, size, check_only)?;
        }
        let read = runs.runs().len();
        Ok(CellCounts {
            read,
            kept: cells - read,
        })
    }

    /// Combines the new runs with the kept numbers.
    fn report(&self, project: &Project, runs: &RunTable) -> Report {
        let LoadedPaper {
            paper, manifest, ..
        } = &self.paper;
        let kind = project.report_kind(manifest);
        let is_changed_grid = false;
        let partial = Report::measure(
            manifest,
            kind,
            paper.checks,
            self.size,
            runs,
            is_changed_grid,
        );
        self.reuse.complete(manifest, partial)
    }

    /// Writes the data of the quick report and its record, and returns its number of cells.
    fn write_quick(self, project: &Project, runs: &RunTable) -> Result<usize> {
        let folder = project.reports(self.size).join(self.paper.slug());
        let report = self.report(project, runs);
        rewrite_report(project, &report, &folder)?;
        record_run(
            project,
            &self.paper.work(Vec::new()),
            self.size,
            runs,
            &folder,
        )?;
        write_samples(&self.paper, self.committed.samples, &report, runs, &folder)?;
        Ok(report.cells.len())
    }

    /// Writes the full-size report and then its record, and returns its number of cells.
    fn write_full_size(
        self,
        project: &Project,
        runs: &RunTable,
        durations: &BTreeMap<String, Duration>,
    ) -> Result<usize> {
        let drift = self.remaining_drift(runs);
        let report = self.report(project, runs);
        let Self {
            paper,
            size,
            committed,
            stale,
            ..
        } = self;
        let slug = paper.slug();
        let manifest = &paper.manifest;
        let folder = project.reports(size).join(slug);

        let local = LocalRecord::read(project, &folder);
        let mut evidence = Arc::clone(&paper.evidence);
        evidence::compare(
            project,
            manifest,
            Arc::make_mut(&mut evidence),
            &report.measurements,
        );
        let context = context_of(project, manifest, &evidence, size, &report.measurements)?;
        let mut results = project.judge(manifest, size, report, &context);
        let files = committed_files(project, &mut results, &folder)?;
        failures::record(project, &results)?;
        let report = &results.report;
        digests::write(report, &files, &folder)?;
        project.renew_evidence(slug);

        if let Some(mut provenance) = committed.provenance {
            let earlier = (&provenance, &committed.report);
            provenance.experiment_seconds = experiment_seconds(earlier, report, &stale, durations);
            provenance.cells = report.cells.len();
            provenance.write(&folder)?;
        }
        write_samples(&paper, committed.samples, report, runs, &folder)?;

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

        let smoke = current::smoke_results(project, &paper, size)?;
        record_smoke_results(
            project,
            slug,
            &smoke.except(&drift, committed.record.results),
        )?;
        Ok(report.cells.len())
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
        estimate(project, self.size, &mut plan)?;
        Ok(plan)
    }

    /// Warns of the changes that this update would not follow.
    pub(super) fn warn_of_stale_results(&self, project: &Project) {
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
        if let Some(message) = messages::stale(project, self.paper.slug(), self.size, &remaining) {
            project.warn(&message);
        }
    }

    /// Warns if `--rerun` keeps results of a worker's earlier code. Unlike those of Rust code, no smoke run checks them.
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

/// Writes the samples of a paper with native arithmetic: those of the new runs, and the `earlier` ones of kept cells.
fn write_samples(
    paper: &LoadedPaper,
    earlier: Option<Samples>,
    report: &Report,
    runs: &RunTable,
    folder: &Path,
) -> Result<()> {
    if !paper.manifest.has_native_arithmetic() {
        return Ok(());
    }
    let is_mixed = false;
    let mut samples = Samples::of(runs.runs(), is_mixed);
    let digests = report.cells.iter().map(|row| &*row.digest);
    samples.complete(&digests.collect(), earlier.unwrap_or_default());
    samples.write(folder)
}

/// Returns the CPU time of each experiment. That of a kept one is scaled by its new number of cells.
fn experiment_seconds(
    (provenance, earlier): (&Provenance, &Report),
    report: &Report,
    stale: &BTreeSet<String>,
    durations: &BTreeMap<String, Duration>,
) -> BTreeMap<String, f64> {
    let earlier_counts = counts(earlier);
    let mut times = BTreeMap::new();
    for (name, cells) in counts(report) {
        let earlier = provenance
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
