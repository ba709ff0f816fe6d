//! A user's methods and problem in the cells of a race: their record, cost, journal and scores.
//!
//! The `race` module builds the request that contains them.

pub(crate) mod cost;
pub(crate) mod entrants;
pub(crate) mod journal;
pub(crate) mod manifest;
mod prose;
mod scores;

use harness_core::{Cell, RunTable, Value};
use harness_scheduler::Progress;
use kit_race::Entry;

pub use self::entrants::{Entrant, Entrants};
use crate::run::execution::executor::Hooks;
use crate::workspace::Project;
use crate::workspace::observer::Batch;

/// The behaviour that users' entries add to a batch. Other cells are not affected.
pub(crate) struct EntryHooks<'a>(pub(crate) &'a Project);

impl Hooks for EntryHooks<'_> {
    fn around<T>(
        &self,
        batch: &Batch<'_, '_>,
        progress: &dyn Progress,
        run: impl FnOnce() -> T,
    ) -> T {
        journal::with_journal(self.0, batch.plan, batch.purpose, progress, run)
    }

    /// If a user's file takes part in a failed cell, all of its other cells would fail too.
    fn fatal_error(&self, cell: &Cell, message: &str) -> Option<String> {
        let entries: Vec<_> = cell
            .axes
            .iter()
            .filter_map(|(_, value)| Value::as_text(value))
            .filter_map(Entry::find)
            .collect();

        if let Some(failure) = entries.iter().find_map(|entry| entry.failure()) {
            return Some(failure.to_owned());
        }
        Some(format!("{}: {message}", entries.last()?.file().display()))
    }

    fn finish(&self, runs: &mut RunTable) {
        scores::unify_scores(runs);
    }
}
