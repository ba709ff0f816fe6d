//! The crate's entry point, [`Engine`].

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use tempfile::TempDir;

use crate::datasets::Datasets;
use crate::error::{EngineError, StoreError};
use crate::execute::{Execution, Options, execute};
use crate::explain::{Explanation, explain};
use crate::key::{BuildFacts, PaperFacts};
use crate::plan::{BuildInfo, DataChecks, Plan, Work};
use crate::recorded::Recorded;
use crate::replay::{ReplayError, ReplayOptions, Replays, replay};
use crate::store::{Merged, Store};
use crate::worker::Program;
use crate::worker::inputs::merge_inputs;

/// The planner and executor of cells, over a run store, a dataset directory and the build facts.
#[derive(Debug)]
pub struct Engine {
    store: Store,
    /// Whether results are written to a temporary store until the end of a run.
    uses_temporary_store: bool,
    datasets: Datasets,
    data_checks: DataChecks,
    facts: BuildFacts,
    processor: String,
    programs: Vec<Arc<Program>>,
    recorded: Vec<Recorded>,
}

impl Engine {
    /// Opens a run store and a dataset directory. Nothing is created and no dataset is loaded yet.
    ///
    /// With [`BuildFacts::UNSTATED`], the store's directory is not used, because its results cannot
    /// be matched to the current code. Results then go to a temporary store that lasts as long as
    /// the engine (see [`Store::is_temporary`]).
    ///
    /// # Errors
    /// Fails if the store is unreadable or the temporary directory cannot be created.
    pub fn open(
        store: impl Into<PathBuf>,
        datasets: impl Into<PathBuf>,
        facts: BuildFacts,
    ) -> Result<Self, StoreError> {
        Ok(Self {
            store: if facts.is_unstated() {
                Store::temporary()?
            } else {
                Store::open(store)?
            },
            uses_temporary_store: false,
            datasets: Datasets::new(datasets),
            data_checks: DataChecks::default(),
            facts,
            processor: String::new(),
            programs: Vec::new(),
            recorded: Vec::new(),
        })
    }

    /// Adds papers whose cells are run by external worker programs.
    #[must_use]
    pub fn with_programs(mut self, programs: &[Arc<Program>]) -> Self {
        self.programs = programs.to_vec();
        self.add_worker_facts();
        self
    }

    fn add_worker_facts(&mut self) {
        let worker_facts: Vec<PaperFacts> = self
            .programs
            .iter()
            .filter_map(|program| program.facts_in(&self.store))
            .collect();
        if !worker_facts.is_empty() {
            // Leaked to match the `'static` build facts. Workers come first, because a compiled-in
            // paper may have the same name.
            self.facts.papers = [worker_facts.as_slice(), self.facts.papers].concat().leak();
        }
    }

    /// Checks that external workers still give their cached results, by running a few cheap cells
    /// of `work` again. If one differs, later plans treat all of that paper's results as stale.
    /// Returns the warnings for the user.
    ///
    /// # Errors
    /// Fails like [`Self::plan`], if the store cannot record that results are stale, or if a program's packages have
    /// changed and its results cannot be checked.
    pub fn recheck_workers<'a>(
        &mut self,
        work: impl IntoIterator<Item = Work<'a>>,
    ) -> Result<Vec<String>, EngineError> {
        let repeats_sample = true;
        self.recheck(work, repeats_sample)
    }

    /// Sets aside the runs of studies whose inputs have changed. Unlike [`Self::recheck_workers`], it runs nothing.
    pub fn set_outdated_aside<'a>(
        &mut self,
        work: impl IntoIterator<Item = Work<'a>>,
    ) -> Result<Vec<String>, EngineError> {
        let repeats_sample = false;
        self.recheck(work, repeats_sample)
    }

    fn recheck<'a>(
        &mut self,
        work: impl IntoIterator<Item = Work<'a>>,
        repeats_sample: bool,
    ) -> Result<Vec<String>, EngineError> {
        let external = work
            .into_iter()
            .filter(|work| work.manifest.worker.is_some());
        let plan = self.plan(external)?;
        let _files = plan.files.enter();
        if repeats_sample && !plan.jobs().is_empty() {
            // The claimed segment tells `clean` that the store is in use. Nothing can clean a read-only one.
            drop(self.store.prepare_to_write());
        }

        let mut warnings = Vec::new();
        for program in &self.programs {
            warnings.extend(program.recheck(&plan, &self.store, &self.datasets, repeats_sample)?);
        }
        self.add_worker_facts();
        Ok(warnings)
    }

    /// Sets the results that are copied into the store when a plan lacks them. The caller checks that
    /// they hold for this build's sources.
    #[must_use]
    pub fn with_recorded(mut self, recorded: Vec<Recorded>) -> Self {
        self.recorded = recorded;
        self
    }

    /// Stops using the results of [`Self::with_recorded`].
    pub fn forget_recorded(&mut self) {
        self.recorded.clear();
    }

    /// Collects a plan's cached results for shipping; `None` unless every cell is cached.
    pub fn record(&self, plan: &Plan<'_>, sources: String) -> Option<Recorded> {
        Recorded::collect(&self.store, plan, sources)
    }

    /// Sets a human-readable origin for the results stored from now on. It is shown when stores are
    /// merged and is not part of any cache key.
    #[must_use]
    pub fn signed(mut self, origin: String) -> Self {
        self.store.origin = origin;
        self
    }

    /// Sets the processor's name, which enters the cache keys of papers with native arithmetic. The
    /// [origin](Self::signed) should end with it.
    #[must_use]
    pub fn on_processor(mut self, processor: String) -> Self {
        self.processor = processor;
        self
    }

    /// Writes results and snapshots to a temporary directory, such as a node's local disk, and
    /// merges them into the store at the end of each run, even an interrupted one.
    pub const fn keep_apart(&mut self) {
        self.uses_temporary_store = true;
    }

    /// Returns the run store.
    pub const fn store(&self) -> &Store {
        &self.store
    }

    /// Returns the datasets.
    pub const fn datasets(&self) -> &Datasets {
        &self.datasets
    }

    /// Returns the results of the papers' checks on these datasets.
    pub const fn data_checks(&self) -> &DataChecks {
        &self.data_checks
    }

    /// Looks up which cells are cached. Several papers share one plan, so that all threads stay
    /// busy until the end.
    ///
    /// # Errors
    /// Fails if a cell does not match the paper's code or manifest.
    pub fn plan<'a>(
        &self,
        work: impl IntoIterator<Item = Work<'a>>,
    ) -> Result<Plan<'a>, EngineError> {
        let work = work.into_iter().collect();
        let build = BuildInfo {
            facts: &self.facts,
            processor: &self.processor,
            programs: &self.programs,
            store: self.store.directory(),
            data_checks: &self.data_checks,
        };
        let mut plan = Plan::make(work, build, &self.datasets, &self.store.index())?;
        for recorded in &self.recorded {
            self.supply(recorded, &mut plan);
        }
        Ok(plan)
    }

    /// Copies the recorded results that a plan lacks into the store.
    pub fn supply(&self, recorded: &Recorded, plan: &mut Plan<'_>) {
        // If the store is not writable, the cells remain misses and running them reports why.
        drop(recorded.supply(&self.store, plan));
    }

    /// Reads the cached results, then runs and caches the remaining cells.
    ///
    /// # Errors
    /// Fails if the store cannot be written; cells that already finished remain cached. An error
    /// inside a cell becomes that cell's outcome.
    pub fn execute(
        &self,
        plan: &Plan<'_>,
        options: &Options<'_>,
    ) -> Result<Execution, EngineError> {
        let programs: Vec<_> = self
            .programs
            .iter()
            .filter(|program| !plan.of_paper(program.slug()).is_empty())
            .collect();
        for program in &programs {
            if let Some(text) = program.changed_files(self.store.directory()) {
                options.progress.warning(&text);
            }
            if plan
                .of_paper(program.slug())
                .iter()
                .any(|job| !job.is_hit())
            {
                program.begin_tracking(plan, self.store.directory(), self.datasets.directory())?;
            }
        }

        let execution = if self.uses_temporary_store {
            self.execute_in_temporary_store(plan, options)
        } else {
            execute(plan, &self.store, &self.store, &self.datasets, options)
        };

        for program in programs {
            // Worker processes must not outlive the cells that they were started for.
            program.end_idle_processes();
            for text in program.end_tracking() {
                options.progress.warning(&text);
            }
        }
        Ok(execution?)
    }

    /// Runs a plan's cells again, one at a time and without the cache, and adds the times of their marks to `replays`.
    /// Workers stay alive for further rounds, until [`Self::end_replays`].
    ///
    /// # Errors
    /// Fails if a cell gives another result or misuses its marks, or if the stop flag is set.
    pub fn replay(
        &self,
        plan: &Plan<'_>,
        options: ReplayOptions<'_>,
        replays: &mut Replays,
    ) -> Result<(), ReplayError> {
        replay(plan, &self.datasets, options, replays).inspect_err(|_| self.end_replays())
    }

    /// Stops the workers that have replayed cells.
    pub fn end_replays(&self) {
        for program in &self.programs {
            program.end_idle_processes();
        }
    }

    /// Runs the uncached cells into a temporary store and merges it at the end.
    fn execute_in_temporary_store(
        &self,
        plan: &Plan<'_>,
        options: &Options<'_>,
    ) -> Result<Execution, StoreError> {
        // Keep the directory, so that its results can be merged manually if this process is killed.
        let folder = tempfile::tempdir()
            .map(TempDir::keep)
            .map_err(|error| StoreError::write(&std::env::temp_dir(), &error))?;
        let path = folder.display();
        let notice = format!("results are kept in `{path}` until the end");
        options.progress.notice(&notice);

        let mut temporary = Store::open(&folder)?;
        temporary.origin.clone_from(&self.store.origin);
        let execution = execute(plan, &self.store, &temporary, &self.datasets, options);
        drop(temporary);

        self.store.merge(&folder, None)?;
        // A failure only leaves a stray directory.
        drop(std::fs::remove_dir_all(&folder));
        execution
    }

    /// Merges the results of another store that this build would reproduce, and the records of their inputs. If `mixed` is true,
    /// also merges results from other toolchains and revisions.
    ///
    /// # Errors
    /// Fails if a store cannot be read or written.
    pub fn merge(&self, other: &Path, mixed: bool) -> Result<Merged, StoreError> {
        // The records of inputs come first, so that a killed merge leaves no result without its own.
        merge_inputs(&self.programs, self.store.directory(), other)?;
        self.store.merge(other, (!mixed).then_some(&self.facts))
    }

    /// Fills the plan's cache misses with results stored by other toolchains or revisions. Returns
    /// the number of adopted results per origin.
    pub fn adopt(&self, plan: &mut Plan<'_>) -> BTreeMap<String, usize> {
        self.store.adopt(&mut plan.jobs)
    }

    /// Counts the cache misses of papers with native arithmetic that this build has computed on another processor,
    /// by origin. If `adopt` is true, those results fill the misses.
    pub fn on_other_processors(&self, plan: &mut Plan<'_>, adopt: bool) -> BTreeMap<String, usize> {
        self.store.on_other_processors(plan, &self.processor, adopt)
    }

    /// Explains, for each cache miss, how it differs from the nearest cached cell.
    pub fn explain(&self, plan: &Plan<'_>) -> Vec<Explanation> {
        explain(plan, &self.store)
    }
}
