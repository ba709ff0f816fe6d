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
use harness_core::manifest::{ExperimentSpec, ImportedData, PluginTable, Worker};
use harness_core::running::CellContext;
use harness_core::{Axes, Outcome};
use harness_scheduler::source::{Digest, PROTOCOL, Recheck, Source, Task, output_of};
use harness_scheduler::{PaperFacts, RunError};
use harness_study_core::Study;
use kit_files::DecimalSign;

pub use self::proposal::Proposal;
pub use self::run_folder::{count_outputs, remove_outputs};
use self::script::Script;
use self::table::Table;

/// The version of the readers of tables. Raise it when they read the same bytes as other numbers.
const READERS: &str = "7";
/// The same for the output of scripts, which includes tables. Saved runs are then read again, without training.
const SCRIPT_READERS: &str = "8";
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

impl Source for Table {
    fn imported(&self) -> Option<&ImportedData> {
        Some(&self.imported)
    }

    fn reading(&self, _: &ExperimentSpec, _: &Axes, _: Option<&dyn PluginTable>) -> Option<Digest> {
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
