//! The sources of a study's results: an unchanged script, or a table (`docs/studies.md`).

mod columns;
mod counters;
mod failure;
mod log;
mod names;
mod output;
mod pattern;
mod proposal;
mod reading;
mod run_folder;
mod script;
mod states;
mod table;
mod workspace;

use std::path::Path;

use harness_core::diagnostics::listed;
use harness_core::manifest::{ExperimentSpec, Imported, Study, Worker};
use harness_core::running::CellContext;
use harness_core::{Axes, Outcome, Run};
use harness_scheduler::source::{
    Digest, Outlook, PROTOCOL, Recheck, Source, Task, digest, output_of,
};
use harness_scheduler::{PaperFacts, RunError};
use kit_files::DecimalSign;

pub use self::proposal::Proposal;
pub use self::run_folder::{count_outputs, remove_outputs};
use self::script::Script;
use self::table::Table;
pub use self::workspace::is_code;

/// The version of the readers of tables. Raise it when they read the same bytes as other numbers.
const READERS: &str = "6";
/// The same for the output of scripts, which includes tables. Saved runs are then read again, without training.
const SCRIPT_READERS: &str = "7";
/// The usual names of a column of steps, most specific first.
const STEPS: [&str; 9] = [
    "step",
    "global-step",
    "trainer-global-step",
    "epoch",
    "iteration",
    "iter",
    "round",
    "episode",
    "timestep",
];

/// Reads the table or lists the script's files, and computes the digests that cells depend on.
///
/// # Errors
/// The table, the script's files or its versions could not be read.
pub fn open(
    slug: &'static str,
    folder: &Path,
    worker: &Worker,
    study: Study,
    is_output: &dyn Fn(&Path) -> bool,
) -> Result<(Box<dyn Source>, PaperFacts), String> {
    let facts = |sources: &str, packages: String| PaperFacts {
        slug,
        sources: sources.to_owned().leak(),
        shared: PROTOCOL,
        packages: packages.leak(),
    };

    if study.is_imported() {
        let name = study.results.clone();
        let table = Table::read(folder, study, is_output)
            .map_err(|problem| format!("{name}: {problem}"))?;
        let facts = facts(&table.digest, String::new());
        return Ok((Box::new(table), facts));
    }

    let version = match worker.version.as_slice() {
        [] => String::new(),
        command => output_of(command, &folder.join(&study.folder))?,
    };
    let script = Script::open(slug, folder, worker, study, &version, is_output)?;
    let facts = facts(&script.digest, version);
    Ok((Box::new(script), facts))
}

impl Source for Script {
    fn imported(&self) -> Option<&Imported> {
        None
    }

    /// Covers how the script's output becomes metrics.
    fn reading(
        &self,
        experiment: &ExperimentSpec,
        point: &Axes,
        study: Option<&Study>,
    ) -> Option<Digest> {
        let arguments = self.arguments(study, point, 0);
        let is_repeated = script::is_repeated(experiment, point);
        let details = format!("{arguments:?} {is_repeated} {:?}", self.study.seeds);
        let Study {
            finished,
            unfinished,
            ignore,
            has_decimal_commas,
            ..
        } = &self.study;
        let declared = format!("{:?}", (finished, unfinished, ignore, has_decimal_commas));
        Some(digest([
            &declared,
            SCRIPT_READERS,
            &details,
            &self.reading_keys(),
            &self.divergence_keys(),
        ]))
    }

    fn recheck(&self, store: &Path, tasks: &[Task<'_>], has_cached: bool) -> Recheck {
        Self::recheck(self, store, tasks, has_cached)
    }

    fn run(&self, task: &Task<'_>, context: &CellContext<'_>) -> Result<Outcome, RunError> {
        Self::run(self, task, context)
    }

    fn outlook(&self, task: &Task<'_>) -> Outlook {
        Self::outlook(self, task)
    }

    fn tracked(&self, task: &Task<'_>) -> Vec<(String, String)> {
        Self::tracked(self, task)
    }

    fn has_only_other_variables(&self, task: &Task<'_>) -> Option<bool> {
        Self::has_only_other_variables(self, task)
    }

    fn changed_packages(&self, task: &Task<'_>) -> Vec<String> {
        Self::changed_packages(self, task)
    }

    fn accept_changes(&self, store: &Path) {
        Self::accept_changes(self, store);
    }

    fn remove_outdated(&self, store: &Path) -> std::io::Result<()> {
        Self::remove_outdated(self, store)
    }

    fn list(&self, runs: &[(Task<'_>, &Run)]) -> Option<Vec<u8>> {
        Some(Self::list(self, runs))
    }
}

impl Source for Table {
    fn imported(&self) -> Option<&Imported> {
        Some(&self.imported)
    }

    fn reading(&self, _: &ExperimentSpec, _: &Axes, _: Option<&Study>) -> Option<Digest> {
        None
    }

    fn recheck(&self, _: &Path, _: &[Task<'_>], _: bool) -> Recheck {
        Recheck::default()
    }

    fn run(&self, task: &Task<'_>, context: &CellContext<'_>) -> Result<Outcome, RunError> {
        Ok(self.record(task.cell, context)?)
    }
}

fn is_natural(step: f64) -> bool {
    (0.0..1e18).contains(&step) && step.fract() == 0.0
}

/// Turns values in the order of their distinct steps into a curve. If a step is no natural number, such as epoch
/// 0.5, or if the steps start again, the values are numbered from 1.
fn curve(points: &[(f64, f64)]) -> impl Iterator<Item = (u64, f64)> {
    let keeps_steps =
        points.iter().all(|(step, _)| is_natural(*step)) && points.is_sorted_by(|a, b| a.0 < b.0);
    (1..).zip(points).map(move |(number, (step, value))| {
        (if keeps_steps { *step as u64 } else { number }, *value)
    })
}

/// Returns the decimal sign that a study declares.
fn declared_sign(study: &Study) -> Option<DecimalSign> {
    study.has_decimal_commas.map(|has_commas| {
        if has_commas {
            DecimalSign::Comma
        } else {
            DecimalSign::Point
        }
    })
}

/// Says that a column is absent, and lists those that exist.
fn unknown_column(name: &str, known: &[&str]) -> String {
    let nearest = harness_core::diagnostics::nearest(name, known.iter().copied());
    let hint = nearest.map_or_else(String::new, |other| format!(" (did you mean `{other}`?)"));
    let known = listed(known.iter().map(|name| format!("`{name}`")), 40, ", ");
    format!(
        "no column `{name}`{hint}; found: {}",
        if known.is_empty() { "none" } else { &known }
    )
}
