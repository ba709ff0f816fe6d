//! Runs the cells of a user's methods and problem: their record, failures, journal, warnings and estimated time.

use std::any::Any;
use std::time::Duration;

use anyhow::Result;
use harness_core::manifest::Manifest;
use harness_core::{Cell, RunTable, Size, Value};
use harness_project::plugin::{Entries, EntryInputs, EntrySupport, Hooks};
use harness_project::{Batch, Project, usage_error};
use harness_race::entries::cost::seconds;
use harness_race::entries::{Entrants, unify_scores};
use harness_race_core::RaceManifest as _;
use harness_scheduler::{EngineError, Execution, Plan, Progress};
use kit_race::Entry;

use crate::journal;
use crate::restart::load_entries;

/// Converts entrants to the form that a request holds.
pub(crate) fn pack(entrants: &Entrants) -> Result<Entries> {
    Ok(Entries {
        command: entrants.command.clone(),
        record: serde_json::to_string(entrants)?,
        measurements: serde_json::to_string(&(&entrants.costs, &entrants.reference))?,
    })
}

/// Reverses [`pack`].
fn unpack(entries: &Entries) -> Result<Entrants> {
    let mut entrants: Entrants = serde_json::from_str(&entries.record)
        .or_else(|error| usage_error(format!("--entries: {error}")))?;
    // A stored request has no measurements, and then no estimate.
    (entrants.costs, entrants.reference) =
        serde_json::from_str(&entries.measurements).unwrap_or_default();
    Ok(entrants)
}

/// The behaviour that users' entries add to a run. A race's other cells are not affected.
pub(crate) struct UserEntries;

impl Hooks for UserEntries {
    fn around(
        &self,
        project: &Project,
        batch: &Batch<'_, '_>,
        progress: &dyn Progress,
        run: &dyn Fn() -> Result<Execution, EngineError>,
    ) -> Result<Execution, EngineError> {
        journal::with_journal(project, batch.plan, batch.purpose, progress, run)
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

impl EntrySupport for UserEntries {
    fn enter(
        &self,
        entries: &Entries,
        manifest: &mut Manifest,
        size: Size,
        data: &[String],
    ) -> Result<()> {
        unpack(entries)?
            .enter(manifest, size, data)
            .or_else(usage_error)
    }

    fn estimate(&self, entries: &Entries, race: &Manifest, plan: &mut Plan<'_>) -> Result<()> {
        let entrants = unpack(entries)?;
        let economy = race.race().and_then(|race| race.own_problem);
        let is_tuned_once = economy.is_some() && entrants.problem.is_some();
        // The store would estimate them from cells with other methods and problems.
        plan.set_estimates(|cell| {
            Duration::try_from_secs_f64(seconds(&entrants, is_tuned_once, cell)?).ok()
        });
        Ok(())
    }

    fn inputs(&self, entries: &Entries) -> Result<EntryInputs> {
        let entrants = unpack(entries)?;
        let mut inputs = EntryInputs::default();
        for entrant in entrants.all() {
            inputs.options.push(entrant.name.clone());
            inputs
                .fingerprints
                .insert(entrant.name.clone(), entrant.id.clone());
        }
        if let Some(names) = entrants.baselines {
            inputs
                .options
                .push(format!("--baselines {}", names.join(",")));
        }
        inputs.files = entrants.files;
        Ok(inputs)
    }

    fn restart(&self, entries: Option<&Entries>, generated: Option<&str>) -> Result<Box<dyn Any>> {
        let entrants = entries.map(unpack).transpose()?;
        Ok(Box::new(load_entries(entrants.as_ref(), generated)?))
    }
}

/// Warns the observer, and keeps the warning for the report.
pub(crate) fn warn(project: &Project, entrants: &mut Entrants, warning: String) {
    project.warn(&warning);
    entrants.warnings.push(warning);
}
