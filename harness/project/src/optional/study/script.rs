//! Describes the runs of a study's script: a table with one row for each, and the inputs that they read.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use harness_core::RunTable;
use harness_report::ReportError;
use harness_scheduler::Work;
use harness_scheduler::source::{Source, Task};

use crate::request::ParsedRequest;
use crate::selection::Selected;
use crate::variant::tables_folder;
use crate::workspace::Project;

/// The name of that table. It lies beside the Parquet tables rather than in the report, because it holds this machine's paths.
const RUNS_FILE: &str = "runs.csv";

impl Project {
    /// Returns the CSV file with each run's settings, seed, metrics and folder, if a request has run a script.
    pub fn runs_table(&self, request: &ParsedRequest, slug: &str) -> Option<PathBuf> {
        Some(tables_folder(self, request).join(slug).join(RUNS_FILE)).filter(|file| file.is_file())
    }
}

/// Writes the table into a folder that exists, if the paper is a study of a script.
pub(crate) fn write_runs(
    project: &Project,
    selected: &Selected,
    root_seed: u64,
    table: &RunTable,
    folder: &Path,
) -> Result<(), ReportError> {
    let file = folder.join(RUNS_FILE);
    match list_runs(project, selected, root_seed, table) {
        Some(bytes) => fs::write(&file, bytes).map_err(ReportError::io("write", &file)),
        // An earlier run of this name started a script.
        None if file.is_file() => fs::remove_file(&file).map_err(ReportError::io("remove", &file)),
        None => Ok(()),
    }
}

/// Returns the table as CSV; `None` unless the paper is a study of a script.
fn list_runs(
    project: &Project,
    selected: &Selected,
    root_seed: u64,
    table: &RunTable,
) -> Option<Vec<u8>> {
    let source = source(project, selected.paper.slug)?;
    let experiment = selected.manifest.experiments.first()?;
    let store = project.store();

    let runs = table.runs().iter().map(|run| {
        let mut task = Task::new(&run.cell, experiment, &store, root_seed);
        task.study = selected.manifest.study();
        (task, run)
    });
    source.list(&runs.collect::<Vec<_>>())
}

/// Returns the fingerprint of each file and variable that the valid runs of some cells have read; empty for other papers.
pub(crate) fn traced_inputs(project: &Project, work: &Work<'_>) -> BTreeMap<String, String> {
    let inputs = map_tasks(project, work, |source, task| source.tracked(task));
    inputs.into_iter().flatten().collect()
}

/// Returns the [`traced_inputs`] in a form that a report can hold.
pub(crate) fn tracked_inputs(project: &Project, work: &Work<'_>) -> BTreeMap<String, String> {
    let mut inputs = BTreeMap::new();
    for (name, fingerprint) in traced_inputs(project, work) {
        // A report names no folder of this machine.
        let name = match Path::new(&name).file_name() {
            Some(last) if name.starts_with('/') => format!("…/{}", last.display()),
            _ => name,
        };
        inputs.insert(name, short_fingerprint(&fingerprint));
    }
    inputs
}

/// Returns the form that a fingerprint has in [`tracked_inputs`].
pub(crate) fn short_fingerprint(fingerprint: &str) -> String {
    // Enough to see a change, and too few to identify the value of a secret variable.
    const DIGITS: usize = 5;

    blake3::hash(fingerprint.as_bytes()).to_hex()[..DIGITS].to_owned()
}

/// Returns whether a name in [`tracked_inputs`] is that of an environment variable.
pub(crate) fn is_variable(name: &str) -> bool {
    name.starts_with('$')
}

/// Returns whether a script's outdated runs differ only in environment variables; `None` if no run is outdated.
pub(crate) fn has_only_other_variables(project: &Project, work: &Work<'_>) -> Option<bool> {
    let answers = map_tasks(project, work, |source, task| {
        source.has_only_other_variables(task)
    });
    answers.into_iter().flatten().reduce(|a, b| a && b)
}

/// Returns the files of installed packages that have changed since a script's valid runs, formatted for a message.
pub(crate) fn changed_packages(project: &Project, work: &Work<'_>) -> BTreeSet<String> {
    let files = map_tasks(project, work, |source, task| source.changed_packages(task));
    files.into_iter().flatten().collect()
}

/// Asks a study's source about each of some cells; empty for other papers.
fn map_tasks<T>(
    project: &Project,
    work: &Work<'_>,
    ask: impl Fn(&dyn Source, &Task<'_>) -> T,
) -> Vec<T> {
    let (Some(source), Some(experiment)) = (
        source(project, work.paper.slug),
        work.manifest.experiments.first(),
    ) else {
        return Vec::new();
    };

    let store = project.store();
    let mut answers = Vec::new();
    for cell in &work.cells {
        let mut task = Task::new(cell, experiment, &store, work.root_seed);
        task.study = work.manifest.study();
        answers.push(ask(source, &task));
    }
    answers
}

fn source<'a>(project: &'a Project, slug: &str) -> Option<&'a dyn Source> {
    project.papers.program(slug)?.source()
}
