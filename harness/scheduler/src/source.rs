//! The interface to `harness-study`, whose scripts and tables replace a paper's cells.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::path::Path;
use std::time::Duration;

use harness_core::manifest::{ExperimentSpec, ImportedData, PluginTable};
use harness_core::running::CellContext;
use harness_core::seeds::Streams;
use harness_core::{Axes, Cell, Outcome, Run};
pub use kit_tracker::matches_pattern;

pub use crate::clock::now;
use crate::failure::RunError;
pub use crate::key::{Digest, PROTOCOL, digest, short_digest};
use crate::plan::Plan;
use crate::progress::{Progress, Quiet};
pub use crate::worker::process::output_of;
use crate::worker::protocol::seed_from;
pub use crate::worker::recheck::{Recheck, budget, is_neutral};
pub use crate::worker::sources::Sources;

/// Returns whether a file has the extension of a scripting language.
pub fn is_code(name: &Path) -> bool {
    const CODE: [&str; 8] = ["py", "sh", "r", "R", "jl", "m", "lua", "js"];
    name.extension()
        .is_some_and(|extension| CODE.iter().any(|code| extension == *code))
}

/// A source of results that replaces a worker's processes.
pub trait Source: Debug + Send + Sync + RefUnwindSafe + UnwindSafe {
    /// Returns the runs of a table, which are read directly and never stored.
    fn imported(&self) -> Option<&ImportedData>;

    /// Returns the digest that replaces the recording schedule in a grid point's cache keys. See [`Task::table`].
    fn reading(
        &self,
        experiment: &ExperimentSpec,
        point: &Axes,
        table: Option<&dyn PluginTable>,
    ) -> Option<Digest>;

    /// Finds out whether the results in the folder `store` are outdated, before `tasks` run.
    fn recheck(&self, store: &Path, tasks: &[Task<'_>], has_cached: bool) -> Recheck;

    /// Copies the saved runs that the folder `store` lacks from the store `other`.
    fn merge_runs(&self, _store: &Path, _other: &Path) -> std::io::Result<()> {
        Ok(())
    }

    /// Runs or reads one cell, and records its metrics.
    fn run(&self, task: &Task<'_>, context: &CellContext<'_>) -> Result<Outcome, RunError>;

    /// Returns whether a cell's script has to start.
    fn outlook(&self, _task: &Task<'_>) -> Outlook {
        Outlook::New
    }

    /// Returns the names and fingerprints of the files and variables that a cell's valid run has read.
    fn tracked(&self, _task: &Task<'_>) -> Vec<(String, String)> {
        Vec::new()
    }

    /// Returns whether environment variables are the only changed inputs of a cell's run; `None` unless it is outdated.
    fn has_only_other_variables(&self, _task: &Task<'_>) -> Option<bool> {
        None
    }

    /// Returns the files of installed packages that have changed since a cell's valid run, formatted for a message.
    fn changed_packages(&self, _task: &Task<'_>) -> Vec<String> {
        Vec::new()
    }

    /// Declares the saved runs in the folder `store` valid under the present packages and their settings.
    fn accept_changes(&self, _store: &Path) {}

    /// Removes the saved runs of earlier code from the folder `store`.
    fn remove_outdated(&self, _store: &Path) -> std::io::Result<()> {
        Ok(())
    }

    /// Returns a CSV file with one row for each of a script's runs; `None` for a table.
    fn list(&self, _runs: &[(Task<'_>, &Run)]) -> Option<Vec<u8>> {
        None
    }
}

/// Whether a cell's script has to start.
#[derive(Debug)]
pub enum Outlook {
    /// It has already run for this long, so only its output has to be read.
    Saved(Duration),
    /// Like `Saved`, but the run had been set aside, so a cached result comes from another run.
    SetAside(Duration),
    /// It has no saved run.
    New,
    /// It runs again for this reason, and took this long before.
    Outdated(String, Option<Duration>),
}

/// A cell for a [`Source`] to run.
#[non_exhaustive]
pub struct Task<'a> {
    /// The cell.
    pub cell: &'a Cell,
    /// Its experiment.
    pub experiment: &'a ExperimentSpec,
    /// The store's folder.
    pub store: &'a Path,
    /// The receiver of messages for the user.
    pub progress: &'a dyn Progress,
    /// The seed from which the cell's streams derive.
    pub root_seed: u64,
    /// The plug-in's table with the request's changes, which spells the axis values as the user typed them.
    pub table: Option<&'a dyn PluginTable>,
    /// Whether the store has its result. Only [`Source::recheck`] is told.
    pub is_cached: bool,
}

impl<'a> Task<'a> {
    /// Describes a cell that is only looked up.
    pub const fn new(
        cell: &'a Cell,
        experiment: &'a ExperimentSpec,
        store: &'a Path,
        root_seed: u64,
    ) -> Self {
        Self {
            cell,
            experiment,
            store,
            progress: &Quiet,
            root_seed,
            table: None,
            is_cached: false,
        }
    }

    /// Returns a worker's seed for a stream and a replicate of the cell; `None` if the stream is not declared.
    pub fn seed(&self, label: &str, replicate: u32) -> Option<u64> {
        let streams = Streams {
            root: self.root_seed,
            cell: &Cell {
                replicate,
                ..self.cell.clone()
            },
            scopes: &self.experiment.streams,
        };
        Some(seed_from(streams.stream(label, "")?.get_seed()))
    }
}

impl Plan<'_> {
    /// Looks up the saved runs of the scripts' uncached cells. If `checks_hits`, cached cells whose runs are outdated
    /// count as uncached, as they will after [`Engine::recheck_workers`](crate::Engine::recheck_workers). Returns why
    /// each outdated cell has to run again, by its index in [`Self::jobs`].
    pub fn look_up_saved_runs(&mut self, checks_hits: bool) -> BTreeMap<usize, String> {
        self.reasons.clear();
        let mut new_runs = 0;
        let mut outdated = BTreeMap::new();
        let mut changed_files = BTreeMap::new();

        for (index, job) in self.jobs.iter_mut().enumerate() {
            if job.is_hit() && !checks_hits {
                continue;
            }
            let point = &self.points[job.point];
            let Some(program) = &point.program else {
                continue;
            };

            let outlook = if let Some(source) = program.source() {
                source.outlook(&point.task(&job.cell))
            } else if job.is_hit()
                && let Some(names) = changed_files
                    .entry(program.slug())
                    .or_insert_with(|| program.changed_unlisted(&point.store))
            {
                Outlook::Outdated(format!("{names} changed"), None)
            } else {
                continue;
            };

            if matches!(outlook, Outlook::SetAside(_) | Outlook::Outdated(..)) {
                job.location = None;
            }
            match outlook {
                Outlook::Saved(duration) | Outlook::SetAside(duration) => {
                    job.saved = Some(duration);
                    job.estimate = Some(Duration::ZERO);
                }
                Outlook::Outdated(reason, duration) => {
                    *self.reasons.entry(reason.clone()).or_default() += 1;
                    job.estimate = duration.or(job.estimate);
                    outdated.insert(index, reason);
                }
                Outlook::New if job.is_hit() => {}
                Outlook::New => new_runs += 1,
            }
        }

        if new_runs > 0 && new_runs < self.jobs.len() {
            let reason = "the setting or seed has no finished run";
            self.reasons.insert(reason.to_owned(), new_runs);
        }
        outdated
    }

    /// Returns the number of cells that start a script, for each reason.
    pub const fn reasons(&self) -> &BTreeMap<String, usize> {
        &self.reasons
    }
}
