//! Runs the cells of a user's methods and problem: their failures, journal, warnings and estimated time.
//!
//! The `race` module builds the request that contains them.

pub(crate) mod journal;

use std::time::Duration;

use harness_core::manifest::Manifest;
use harness_core::{Cell, RunTable, Value};
use harness_race::entries::cost::seconds;
use harness_race::entries::{Entrants, unify_scores};
use harness_scheduler::{Plan, Progress};
use kit_race::Entry;

use crate::execution::executor::Hooks;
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
        unify_scores(runs);
    }
}

/// Estimates the cells of users' methods and problems from their measured cost.
pub(crate) fn estimate(entrants: &Entrants, race: &Manifest, plan: &mut Plan<'_>) {
    let economy = race.race().and_then(|race| race.own_problem);
    let is_tuned_once = economy.is_some() && entrants.problem.is_some();
    // The store would estimate them from cells with other methods and problems.
    plan.set_estimates(|cell| {
        Duration::try_from_secs_f64(seconds(entrants, is_tuned_once, cell)?).ok()
    });
}

/// Warns the observer, and keeps the warning for the report.
pub(super) fn warn(project: &Project, entrants: &mut Entrants, warning: String) {
    project.warn(&warning);
    entrants.warnings.push(warning);
}
