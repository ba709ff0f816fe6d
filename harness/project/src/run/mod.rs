//! Runs cells, evaluates claims and writes reports.

mod conclude;
mod destination;
mod inputs;
mod last;
pub(crate) mod outcome;
mod preserve;
mod writing;

use std::collections::BTreeMap;
use std::mem::take;
use std::path::PathBuf;

use anyhow::Result;
use harness_core::Cell;
use harness_engine::{Engine, Execution, Plan, join};
use harness_report::Variant;

use self::conclude::conclude;
use self::destination::Destination;
pub use self::outcome::{PaperRun, Reference, RunOutcome, RunPlan};
use crate::error::usage_error;
use crate::execution::estimates::{estimate, estimate_from_hits};
use crate::execution::{Executed, execute, missing_data, threads};
use crate::maintenance::recorded;
use crate::project::Project;
use crate::project::observer::Purpose;
use crate::race::entries;
use crate::request::RunRequest;
use crate::request::selection::{Selection, planned, recheck_workers, select, work};
use crate::{own_data, variant};

impl Project {
    /// Runs the cells that are not cached, evaluates the claims and writes the reports.
    pub fn run(&self, request: &RunRequest) -> Result<RunOutcome> {
        let _files = self.enter_file_scope();
        let request = &request.resolved()?;
        if request.cell.is_some() {
            return usage_error("single cells have no report; use `Project::run_cells`");
        }
        let (mut runner, mut selection) = RequestRunner::open(self, request)?;
        let variants = take(&mut runner.variants);
        let mut destination = Destination::new(self, request, &selection, variants);
        destination.check_folders()?;
        if destination.is_committed {
            for selected in &selection.papers {
                let loaded = self.parsed_one(selected.paper.slug)?;
                if recorded::is_contradicted(self, &loaded, request.size) {
                    runner.engine = runner.engine.with_recorded(Vec::new());
                }
            }
        }
        let is_intact = runner.report_store();
        recheck_workers(self, &mut runner.engine, &selection, request)?;
        let cells = selection.take_cells();
        let sampled = runner.time_a_sample(&selection, &cells, &destination)?;
        let plan = runner.plan(&selection, cells)?;
        missing_data::warn(self, &runner.engine, &plan);
        destination.note_mixed(&plan);
        let mut executed = runner.execute(&plan, Some(&destination))?;
        drop(plan);
        count_as_run(&mut executed, sampled);
        if request.until_decided {
            executed = runner.more_looks(&mut selection, executed)?;
        } else {
            executed = runner.confirm(&mut selection, executed)?;
        }
        if destination.is_committed && !self.is_release() {
            for selected in &selection.papers {
                let loaded = self.parsed_one(selected.paper.slug)?;
                recorded::write(self, &runner.engine, &loaded, request.size)?;
            }
        }
        let segment = runner.engine.store().own_segment();
        // Large reports need the memory.
        drop(runner);
        let mut outcome = conclude(&destination, selection, executed)?;
        // Damage is reported again on every run.
        outcome.is_settled &= is_intact;
        outcome.segment = segment;
        Ok(outcome)
    }

    /// Runs the cells that are not cached and returns all selected runs, without judging or reporting.
    pub fn run_cells(&self, request: &RunRequest) -> Result<Execution> {
        let _files = self.enter_file_scope();
        let request = &request.resolved()?;
        let (mut runner, mut selection) = RequestRunner::open(self, request)?;
        runner.report_store();
        recheck_workers(self, &mut runner.engine, &selection, request)?;
        let cells = selection.take_cells();
        let executed = runner.execute(&runner.plan(&selection, cells)?, None)?;
        Ok(executed.execution)
    }

    /// Returns the command that adds replicates to an inconclusive claim of a finished run.
    pub fn command_to_decide(&self, request: &RunRequest, slug: &str, claim: &str) -> String {
        let mut request = request.clone();
        request.claim = Some(claim.to_owned());
        request.until_decided = true;
        request.name = None;
        variant::command(self, slug, &request)
    }

    /// Returns the cells that [`Self::run`] would run and a time estimate, without running them.
    pub fn plan(&self, request: &RunRequest) -> Result<RunPlan> {
        let _files = self.enter_file_scope();
        let request = &request.resolved()?;
        let (runner, mut selection) = RequestRunner::open(self, request)?;
        runner.report_store();
        let cells = selection.take_cells();
        let refusals = runner.variants.iter().flat_map(|(slug, variant)| {
            variant.refused.iter().map(move |(name, reason)| {
                format!("{slug}/{name} cannot use the table given with --data: {reason}")
            })
        });
        let refusals: Vec<String> = refusals.collect();
        if !refusals.is_empty() && cells.iter().all(Vec::is_empty) {
            return usage_error(refusals.join("\n"));
        }
        for refusal in &refusals {
            self.warn(refusal);
        }
        let mut plan = runner.plan(&selection, cells)?;
        plan.look_up_saved_runs(!request.allow_mixed && !request.trust_cache);
        missing_data::warn(self, &runner.engine, &plan);
        Ok(RunPlan::new(&plan, threads(request.jobs)))
    }
}

/// Counts the cells that this run computed earlier, although its last plan found them cached.
fn count_as_run(executed: &mut Executed, earlier: usize) {
    let summary = &mut executed.execution.summary;
    let earlier = earlier.min(summary.cached);
    summary.cached -= earlier;
    summary.ran += earlier;
}

/// An engine that is set up for one request.
struct RequestRunner<'a> {
    project: &'a Project,
    request: &'a RunRequest,
    engine: Engine,
    /// The datasets, including the user's replacements.
    datasets: PathBuf,
    /// The description of each paper that runs with other data or values, by slug.
    variants: BTreeMap<&'static str, Variant>,
}

impl<'a> RequestRunner<'a> {
    /// Opens the store and selects the cells, in parallel.
    fn open(project: &'a Project, request: &'a RunRequest) -> Result<(Self, Selection)> {
        project.warn_of_ignored_manifest(&request.papers);
        let open = || {
            let store = project.store();
            let warn = |summary: &str| project.warn(summary);
            let (datasets, files) = own_data::described(project, &store, request, warn)?;
            anyhow::Ok((project.engine(&store, &datasets)?, datasets, files))
        };
        let (opened, selection) = join(open, || select(project, request));
        let mut selection = selection?;
        let (engine, datasets, files) = opened?;
        let mut variants = BTreeMap::new();
        for selected in selection.papers.iter_mut().filter(|_| request.is_variant()) {
            if let Some(mut variant) = variant::page::describe(project, selected, request, &files)?
            {
                variant.refused =
                    variant::refusal::leave_out_refused(selected, request, &datasets)?;
                let model = project.model_of(&selected.manifest);
                variant.sample = own_data::sample_note(&model, request.size, &datasets)?;
                variants.insert(selected.paper.slug, variant);
            }
        }
        let runner = Self {
            project,
            request,
            engine,
            datasets,
            variants,
        };
        Ok((runner, selection))
    }

    /// Tells the observer where results go and what is damaged. Returns whether the store is intact.
    fn report_store(&self) -> bool {
        let (project, store) = (self.project, self.engine.store());
        if let Some(installed) = &project.installed {
            project.notice(
                &installed.describe(self.request.out.as_deref(), project.config.store.as_deref()),
            );
        }
        for damage in store.damages() {
            project.notice(&damage.to_string());
        }
        for problem in store.unread() {
            project.notice(&format!("{problem}; its cells will run again"));
        }
        store.damages().is_empty() && store.unread().is_empty()
    }

    fn plan<'s>(&self, selection: &'s Selection, cells: Vec<Vec<Cell>>) -> Result<Plan<'s>> {
        let mut plan = planned(self.project, &self.engine, selection, cells, self.request)?;
        if let (Some(entrants), [race]) = (&self.request.entries, selection.papers.as_slice()) {
            entries::cost::estimate(entrants, &self.project.model_of(&race.manifest), &mut plan);
        }
        if self.request.data.is_empty() {
            estimate(self.project, self.request.size, &mut plan)?;
        } else {
            estimate_from_hits(&mut plan);
        }
        Ok(plan)
    }

    /// Runs a few cells of each experiment on a user's table, so that the plan of the others has an estimate. Neither
    /// the table's size nor the times on the shipped data predict theirs. Returns the number of new results.
    fn time_a_sample(
        &self,
        selection: &Selection,
        cells: &[Vec<Cell>],
        destination: &Destination<'_>,
    ) -> Result<usize> {
        // A prime, so that the sample does not always meet the same values of the grid's axes.
        const STRIDE: usize = 23;
        if self.request.data.is_empty() {
            return Ok(0);
        }
        let sample = |cells: &Vec<Cell>| {
            let experiments = cells.chunk_by(|a, b| a.experiment == b.experiment);
            experiments
                .flat_map(|cells| cells.iter().step_by(STRIDE))
                .cloned()
                .collect()
        };
        let plan = self
            .engine
            .plan(work(selection, cells.iter().map(sample).collect()));
        // The whole plan reports an error, with its remedy.
        let Some(plan) = plan.ok().filter(|plan| plan.misses().next().is_some()) else {
            return Ok(0);
        };
        self.prepare_to_write()?;
        destination.check_writable()?;
        self.project
            .notice("timing a sample of the cells on your table");
        let jobs = threads(self.request.jobs);
        let executed = execute(self.project, &self.engine, &plan, jobs, Purpose::Smoke, &[])?;
        // Failed and skipped cells are not cached, so the whole plan runs them again.
        let summary = executed.execution.summary;
        Ok(summary.ran.saturating_sub(summary.failed + summary.skipped))
    }

    /// Runs further looks while a claim is inconclusive and no cell has failed.
    fn more_looks(&self, selection: &mut Selection, mut executed: Executed) -> Result<Executed> {
        for look in 2.. {
            let Execution {
                tables, summary, ..
            } = &executed.execution;
            let mut has_next = false;
            for paper in selection.papers.iter_mut().filter(|_| summary.failed == 0) {
                if let Some(runs) = tables.get(paper.paper.slug) {
                    has_next |= paper.next_look(self.request, runs);
                }
            }
            if !has_next {
                break;
            }
            let notice = format!("look {look}: doubling the replicates of inconclusive claims");
            executed = self.execute_more(selection, executed, &notice)?;
        }
        Ok(executed)
    }

    /// Runs a script's tuned settings on new seeds if its grid leaves a claim undecided and no cell has failed.
    fn confirm(&self, selection: &mut Selection, executed: Executed) -> Result<Executed> {
        let Execution {
            tables, summary, ..
        } = &executed.execution;
        let mut count = 0;
        for paper in selection.papers.iter_mut().filter(|_| summary.failed == 0) {
            let runs = tables.get(paper.paper.slug);
            count += runs.map_or(0, |runs| {
                paper.add_confirmations(self.project, self.request, runs)
            });
        }
        if count == 0 {
            return Ok(executed);
        }
        selection.refill_cells(self.request);
        let notice = format!("confirming the tuned settings with {count} runs on new seeds");
        self.execute_more(selection, executed, &notice)
    }

    /// Executes a selection that has grown.
    fn execute_more(
        &self,
        selection: &mut Selection,
        before: Executed,
        notice: &str,
    ) -> Result<Executed> {
        let ran = before.execution.summary.ran;
        // The next monitor takes over this one's status file.
        drop(before);
        self.project.notice(notice);
        let cells = selection.take_cells();
        let mut executed = self.execute(&self.plan(selection, cells)?, None)?;
        count_as_run(&mut executed, ran);
        Ok(executed)
    }

    fn prepare_to_write(&self) -> Result<()> {
        if let (Some(installed), None) = (&self.project.installed, &self.project.config.store) {
            installed.require_writable()?;
        }
        Ok(self.engine.store().prepare_to_write()?)
    }

    /// Checks that results and reports can be written, then executes the plan.
    fn execute(&self, plan: &Plan<'_>, destination: Option<&Destination<'_>>) -> Result<Executed> {
        let has_misses = plan.misses().next().is_some();
        if has_misses {
            self.prepare_to_write()?;
        }
        if let Some(destination) = destination {
            destination.check_writable()?;
            destination.warn_replaced();
        }
        let recorded = variant::record(self.project, &self.datasets, self.request);
        // A run that only reads the store also works on a read-only one.
        if has_misses {
            recorded?;
        }
        let jobs = threads(self.request.jobs);
        execute(self.project, &self.engine, plan, jobs, Purpose::Run, &[])
    }
}
