//! Asks a paper's [`Source`] which files and variables its runs have read.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use harness_scheduler::Work;
use harness_scheduler::source::{Source, Task};

use super::Project;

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

/// Asks a paper's source about each of some cells; empty for other papers.
fn map_tasks<T>(
    project: &Project,
    work: &Work<'_>,
    ask: impl Fn(&dyn Source, &Task<'_>) -> T,
) -> Vec<T> {
    let (Some(source), Some(experiment)) = (
        project.source(work.paper.slug),
        work.manifest.experiments.first(),
    ) else {
        return Vec::new();
    };

    let store = project.store();
    let mut answers = Vec::new();
    for cell in &work.cells {
        let mut task = Task::new(cell, experiment, &store, work.root_seed);
        task.table = work.manifest.table.as_deref();
        answers.push(ask(source, &task));
    }
    answers
}

impl Project {
    /// Returns the source with which a plug-in replaces a paper's worker.
    pub fn source(&self, slug: &str) -> Option<&dyn Source> {
        self.papers.program(slug)?.source()
    }
}
