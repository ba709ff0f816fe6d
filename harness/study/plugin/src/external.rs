//! Asks a study's [`Source`] which files and variables its runs have read, and reads its saved runs.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::Result;
use harness_project::cache::Cached;
use harness_project::plugin::{ExternalRuns, is_variable};
use harness_project::{Project, execution};
use harness_report::Report;
use harness_scheduler::source::{Source, Task, is_code};
use harness_scheduler::{Engine, Job, Program, Work};

use crate::output;

/// The runs of a script. Those of a table have no inputs of their own.
pub(crate) struct ScriptRuns;

impl ExternalRuns for ScriptRuns {
    fn fingerprints(&self, project: &Project, work: &Work<'_>) -> BTreeMap<String, String> {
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

    fn files(
        &self,
        project: &Project,
        work: &Work<'_>,
        exists: &dyn Fn(&str) -> bool,
    ) -> Option<BTreeSet<String>> {
        let traced = traced_inputs(project, work);
        // The logs are gone.
        if traced.is_empty() {
            return None;
        }

        // `FOLDER/` was listed, and `FOLDER/**` is a path in `shared`.
        let names = traced
            .keys()
            .filter(|name| !is_variable(name) || exists(name))
            .map(|name| name.trim_end_matches("**").trim_end_matches('/'));
        Some(names.map(str::to_owned).collect())
    }

    fn has_same_code(
        &self,
        fingerprints: &BTreeMap<String, String>,
        digests: &BTreeMap<String, String>,
    ) -> bool {
        let mut code = digests.iter().filter(|(name, _)| is_code(name.as_ref()));
        code.all(|(name, digest)| {
            let tracked = fingerprints.get(name);
            tracked.is_none_or(|tracked| *tracked == short_fingerprint(digest))
        })
    }

    fn has_only_other_variables(&self, project: &Project, work: &Work<'_>) -> Option<bool> {
        let answers = map_tasks(project, work, |source, task| {
            source.has_only_other_variables(task)
        });
        answers.into_iter().flatten().reduce(|a, b| a && b)
    }

    fn changed_packages(&self, project: &Project, work: &Work<'_>) -> BTreeSet<String> {
        let files = map_tasks(project, work, |source, task| source.changed_packages(task));
        files.into_iter().flatten().collect()
    }

    fn read_saved(&self, project: &Project, engine: &mut Engine, work: &Work<'_>) -> Result<()> {
        engine.set_outdated_aside([work.clone()])?;
        // That can change the cache keys. A former hit whose log is gone would then start the script.
        let plan = Cached::look_up(project, engine, work)?.plan;
        if plan.misses().all(Job::is_reused) {
            execution::read(project, engine, &plan)?;
        }
        Ok(())
    }

    fn remove_output(&self, report: &mut Report) -> bool {
        output::remove(report)
    }
}

/// Returns the fingerprint of each file and variable that the valid runs of some cells have read.
fn traced_inputs(project: &Project, work: &Work<'_>) -> BTreeMap<String, String> {
    let inputs = map_tasks(project, work, |source, task| source.tracked(task));
    inputs.into_iter().flatten().collect()
}

/// Returns the form that a fingerprint has in a report.
fn short_fingerprint(fingerprint: &str) -> String {
    // Enough to see a change, and too few to identify the value of a secret variable.
    const DIGITS: usize = 5;

    blake3::hash(fingerprint.as_bytes()).to_hex()[..DIGITS].to_owned()
}

/// Asks a paper's source about each of some cells.
fn map_tasks<T>(
    project: &Project,
    work: &Work<'_>,
    ask: impl Fn(&dyn Source, &Task<'_>) -> T,
) -> Vec<T> {
    let (Some(source), Some(experiment)) = (
        project.program(work.paper.slug).and_then(Program::source),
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
