//! Reads the recorded results of a paper's held-out problems, and finds those that are outdated.
//!
//! Every command loads them, so nothing here expands a grid, judges a claim or loads a dataset.
//! `maintenance/held_out` runs the problems.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use harness_core::claims::{Measured, Measurement};
use harness_core::encoding::Encode;
use harness_core::manifest::{
    Choice, ExperimentSpec, HeldOutChange, HeldOutProblem, HeldOutRun, Manifest, Test,
};
use harness_core::model::Target;
use harness_core::{Axes, Paper, Size, Value};
use harness_report::held_out::read_runs;
use harness_scheduler::Datasets;

use super::damaged;
use super::held_out_files::{HeldOutFiles, file_digests};
use crate::text::split;
use crate::workspace::Project;

/// The folder of the tables, relative to the project's root.
pub(crate) const FOLDER: &str = "reports/stability/held-out";

/// Returns the path of a paper's table.
pub(crate) fn table_path(root: &Path, slug: &str) -> PathBuf {
    root.join(FOLDER).join(format!("{slug}.csv"))
}

/// Reads the recorded runs, and compares them with their declarations and data.
pub(super) fn read(
    project: &Project,
    paper: &Paper,
    manifest: &Manifest,
) -> Result<Vec<HeldOutRun>, String> {
    let path = table_path(&project.root, &manifest.paper.slug);
    let mut runs = read_runs(&path).map_err(|error| damaged(project, &path, &error))?;
    if runs.is_empty() {
        return Ok(runs);
    }

    let datasets = Datasets::new(project.datasets());
    let files = HeldOutFiles::new(project, paper, manifest, &path);
    for run in &mut runs {
        run.changed = changes(&project.root, &datasets, &files, manifest, run);
    }
    Ok(runs)
}

/// Notes for each run whether it belongs to these measurements of the full-size report.
pub(crate) fn compare(manifest: &Manifest, runs: &mut [HeldOutRun], full_size: &[Measurement]) {
    for problem in manifest.held_out.iter().flatten() {
        let digest = measurements_digest(problem, full_size);
        for run in runs.iter_mut().filter(|run| run.problem == problem.name) {
            if run.digests.measurements == digest {
                run.changed.remove(&HeldOutChange::Measurements);
            } else {
                run.changed.insert(HeldOutChange::Measurements);
            }
        }
    }
}

/// Returns a digest of what the full-size report measured for a problem's tests.
pub(crate) fn measurements_digest(problem: &HeldOutProblem, full_size: &[Measurement]) -> String {
    let own = full_size.iter().filter(|row| {
        row.is_claim()
            && !matches!(row.value, Measured::Absent(_))
            && problem.reads(&row.claim, &row.test)
    });
    // Sorted, so that claims can be reordered.
    let rows: BTreeSet<String> = own.map(Encode::encoded).collect();
    let text: String = rows.into_iter().collect();
    blake3::hash(text.as_bytes()).to_hex()[..16].to_owned()
}

fn changes(
    root: &Path,
    datasets: &Datasets,
    files: &HeldOutFiles<'_>,
    manifest: &Manifest,
    run: &HeldOutRun,
) -> BTreeSet<HeldOutChange> {
    let mut problems = manifest.held_out.iter().flatten();
    let Some(problem) = problems.find(|problem| problem.name == run.problem) else {
        return [HeldOutChange::Undeclared].into();
    };

    let mut changes = BTreeSet::new();
    if run.digests.definition != definition_digest(manifest, problem) {
        changes.insert(HeldOutChange::Definition);
    }
    // A clone may lack the file, and cannot tell then.
    let data = data_digest(root, datasets, problem, &run.digests.datasets);
    if data.is_some_and(|digest| digest != run.digests.data)
        || !files.changed(problem, run).is_empty()
    {
        changes.insert(HeldOutChange::Data);
    }
    changes
}

fn digest(lines: &BTreeSet<String>) -> String {
    blake3::hash(lines.encoded().as_bytes()).to_hex()[..16].to_owned()
}

/// Returns a digest of a problem's cells, statistics and criteria. Wording and order are not part of it. Users commit
/// it, so its text is a stored format.
pub(crate) fn definition_digest(manifest: &Manifest, problem: &HeldOutProblem) -> String {
    let mut lines = BTreeSet::from([problem.data.encoded()]);
    for claim in &manifest.claims {
        for test in &claim.tests {
            let Some(spec) = manifest.experiment(&test.experiment) else {
                continue;
            };
            if !problem.reads(&claim.id, &test.name) {
                continue;
            }

            let is_guard = problem
                .guards
                .iter()
                .any(|name| name.is(&claim.id, &test.name));
            let criterion = test.criterion;
            let tuning = spec.tuning.as_ref();
            let parts = [
                (&claim.id, &test.name, is_guard).encoded(),
                (&test.statistic, &test.each, test.estimand).encoded(),
                (criterion.low, criterion.high, criterion.open).encoded(),
                (&spec.name, &spec.runs, &spec.streams, &spec.record).encoded(),
                tuning.map_or_else(String::new, |tuning| tuning.digest_text(Size::Paper)),
                grid_text(problem, spec, test),
            ];
            lines.insert(parts.join(" "));
            let read = [test.statistic.metric(), tuning.map(|it| it.metric.as_str())];
            let targets = spec
                .targets
                .iter()
                .filter(|target| read.contains(&Some(&target.name)));
            lines.extend(targets.map(Target::digest_text));
        }
    }
    digest(&lines)
}

/// Describes the cells that a test reads in a problem. Values that it does not select are left out, so that a method
/// can be added to the experiment.
fn grid_text(problem: &HeldOutProblem, spec: &ExperimentSpec, test: &Test) -> String {
    let new = problem.values_in(spec);
    let is_selected = |axis: &str, value: &Value| {
        let choice = test.select.0.get(axis);
        new.contains_key(axis) || choice.is_none_or(|choice| choice.takes(value))
    };

    let mut lines = BTreeSet::new();
    for (axis, values) in &spec.axes {
        if !new.contains_key(axis.as_str()) {
            let values = values.at(Size::Paper).iter();
            let selected: BTreeSet<&Value> =
                values.filter(|value| is_selected(axis, value)).collect();
            lines.insert((axis, selected).encoded());
        }
    }
    for (axis, values) in &new {
        let choice = test.select.0.get(*axis).map(choice_text);
        lines.insert((axis, BTreeSet::from_iter(values), choice).encoded());
    }

    let is_read = |case: &&Axes| case.iter().all(|(axis, value)| is_selected(axis, value));
    let cases: BTreeSet<&Axes> = spec.cases.iter().filter(is_read).collect();
    let replicates = problem
        .replicates
        .unwrap_or(*spec.replicates.at(Size::Paper));
    (lines, cases, replicates).encoded()
}

fn choice_text(choice: &Choice) -> String {
    match choice {
        Choice::Values(values) => values.encoded(),
        Choice::Range {
            low,
            above,
            high,
            below,
        } => (low, above, high, below).encoded(),
    }
}

/// Returns the path in a value of `data`; `None` if it names a dataset.
pub(crate) fn replacing_file(root: &Path, replacement: &str) -> Option<PathBuf> {
    let path = split(replacement).into_iter().next()?;
    (!HeldOutProblem::is_dataset(replacement)).then(|| root.join(path))
}

/// Returns a digest of the data that a problem reads under these names; `None` if a file is not available. A dataset
/// counts by the digests in its `meta.toml`, so it need not have been fetched.
pub(crate) fn data_digest(
    root: &Path,
    datasets: &Datasets,
    problem: &HeldOutProblem,
    names: &[String],
) -> Option<String> {
    let mut lines = BTreeSet::new();
    for name in names {
        let source = problem.data.get(name).unwrap_or(name);
        let digests = match replacing_file(root, source) {
            Some(path) => file_digests(&path)?,
            None => dataset_digests(datasets, source)?,
        };
        lines.insert((name, digests).encoded());
    }
    Some(digest(&lines))
}

fn dataset_digests(datasets: &Datasets, name: &str) -> Option<Vec<String>> {
    let folder = datasets.directory().join(name);
    let mut digests = Vec::new();
    for file in datasets.meta(name).ok()?.files {
        match file.sha256 {
            Some(declared) => digests.push(declared),
            None => digests.extend(file_digests(&folder.join(file.path))?),
        }
    }
    Some(digests)
}
