//! Builds the manifest with which a held-out problem runs.

use std::collections::BTreeSet;

use super::KEY;
use crate::axes::Axes;
use crate::claims::group::count_parts;
use crate::claims::replicate_problems;
use crate::diagnostics::{Diagnostics, Problem};
use crate::grid;
use crate::manifest::overrides::override_axis;
use crate::manifest::plugin::Plugins;
use crate::manifest::reader::Node;
use crate::manifest::validation::{Options, validate};
use crate::manifest::variation::{judge_apart, missing_cells};
use crate::model::{Choice, ExperimentSpec, HeldOutProblem, Manifest, Test, TestName};
use crate::paper::Paper;
use crate::size::{PerSize, Size};
use crate::value::Value;

const SIZE: Size = Size::Paper;

/// Returns a manifest for each held-out problem of a valid manifest, in order. It has only the problem's tests and
/// guards, on the changed grids. Each experiment lists exactly the datasets that it reads.
///
/// # Errors
/// The first obstacle of each problem that cannot run, or that could not fail.
pub fn held_out_manifests(
    paper: &Paper,
    file: &str,
    datasets: &[String],
    plugins: Plugins<'_>,
) -> Result<Vec<Manifest>, Diagnostics> {
    let mut manifests = Vec::new();
    validate(
        (file, paper.manifest),
        paper.slug,
        Options::with_plugins(plugins),
        |draft, _| {
            let whole = draft.assemble();
            for (index, problem) in whole.held_out.iter().flatten().enumerate() {
                let node = draft.node.child(KEY).nth(index);
                let builder = Builder {
                    paper,
                    datasets,
                    problem,
                    node,
                };
                match builder.build(&whole) {
                    Ok(manifest) => manifests.push(manifest),
                    Err(problem) => node.push(*problem),
                }
            }
        },
    )?;
    Ok(manifests)
}

impl Manifest {
    /// Returns a copy with only these tests and their claims, and without controls.
    #[must_use]
    pub fn with_tests(&self, names: &BTreeSet<TestName>) -> Self {
        let mut manifest = self.clone();
        for claim in &mut manifest.claims {
            let id = &claim.id;
            let is_named = |test: &Test| names.iter().any(|name| name.is(id, &test.name));
            claim.tests.retain(is_named);
            claim.controls.clear();
            claim.lead = None;
            // The result of a held-out problem stays counted.
            claim.misread_tests.clear();
        }
        manifest.claims.retain(|claim| !claim.tests.is_empty());
        manifest
    }
}

/// One problem, with what it is checked against.
struct Builder<'a> {
    paper: &'a Paper,
    datasets: &'a [String],
    problem: &'a HeldOutProblem,
    node: Node<'a>,
}

type Checked<T = ()> = Result<T, Box<Problem>>;

fn refuse<T>(location: Node<'_>, message: impl Into<String>) -> Checked<T> {
    Err(Problem::new(location.span, message).into())
}

impl Builder<'_> {
    fn build(&self, whole: &Manifest) -> Checked<Manifest> {
        let original = self.tested_part(whole);
        let mut manifest = self.with_new_values(&original)?;

        for index in 0..manifest.experiments.len() {
            let spec = &manifest.experiments[index];
            let points = read_points(&manifest, spec);
            let datasets = self.datasets_read(spec, &points)?;

            let known = read_points(&original, &original.experiments[index]);
            let is_replaced = |name: &String| self.problem.data.contains_key(name);
            let is_changed = !points.is_subset(&known) || datasets.iter().any(is_replaced);
            let spec = &mut manifest.experiments[index];
            spec.datasets = datasets;
            if let Some(count) = self.problem.replicates {
                spec.replicates.set(SIZE, count);
            }
            if !is_changed {
                // A misspelt dataset is the likelier cause.
                self.check_data(&manifest)?;
                return Err(self.unchanged(&original.experiments[index]).into());
            }
        }

        self.check_data(&manifest)?;
        self.check_replicates(&manifest)?;
        Ok(manifest)
    }

    /// Returns the paper's manifest with only the listed tests and their experiments.
    fn tested_part(&self, whole: &Manifest) -> Manifest {
        let names = &self.problem.tests | &self.problem.guards;
        let mut manifest = whole.with_tests(&names);
        manifest.forget_own_grid();
        manifest.remove_looks();

        let tests: Vec<Test> = tests(&manifest).cloned().collect();
        let is_read = |spec: &ExperimentSpec| tests.iter().any(|test| test.experiment == spec.name);
        manifest.experiments.retain(is_read);
        for spec in &mut manifest.experiments {
            spec.figures.clear();
            spec.tables.clear();
        }
        manifest
    }

    /// Applies `set`, and adapts the tests to the new grids.
    fn with_new_values(&self, original: &Manifest) -> Checked<Manifest> {
        let mut manifest = original.clone();
        let mut remaining = Vec::new();
        for spec in &original.experiments {
            if spec.waits_for(SIZE).is_some() {
                let message = format!("experiment `{}` does not run at size full", spec.name);
                return refuse(self.node.child("tests"), message);
            }
            for (axis, values) in self.problem.values_in(spec) {
                if reselect(&mut manifest, &spec.name, axis, &values) {
                    self.set(&mut manifest, &spec.name, axis, values)?;
                } else {
                    remaining.push((&spec.name, axis, values));
                }
            }
        }

        // A changed selection has no cells in the original grid, so this is the grid to compare with.
        let before = manifest.clone();
        for (experiment, axis, values) in remaining {
            self.set(&mut manifest, experiment, axis, values)?;
        }
        judge_apart(&before, &mut manifest, SIZE);

        for claim in &manifest.claims {
            let missing = claim
                .tests
                .iter()
                .find_map(|test| missing_cells(manifest.experiment(&test.experiment)?, test, SIZE));
            if let Some(reason) = missing.or_else(|| claim.untested.clone()) {
                let message = format!("claim `{}` cannot be tested here: {reason}", claim.id);
                return refuse(self.node.child("set"), message);
            }
        }
        Ok(manifest)
    }

    /// Gives an axis new values, or adds it to the grid.
    fn set(
        &self,
        manifest: &mut Manifest,
        experiment: &str,
        axis: &str,
        values: Vec<Value>,
    ) -> Checked {
        for spec in &mut manifest.experiments {
            if spec.name == experiment && !spec.axis_names().contains(&axis) {
                spec.axes
                    .insert(axis.to_owned(), PerSize::same(values.clone()));
            }
        }
        override_axis(manifest, SIZE, experiment, axis, values)
            .or_else(|message| refuse(self.entry(experiment, axis), message))
    }

    /// Returns the entry of `set` that applies to an axis, or else the whole table.
    fn entry(&self, experiment: &str, axis: &str) -> Node<'_> {
        let set = self.node.child("set");
        let own = set.get(&format!("{experiment}.{axis}"));
        own.unwrap_or_else(|| set.child(axis))
    }

    /// Checks that the code accepts these points, and returns the datasets that they read. A worker's code cannot be
    /// asked, so it reads those that it declares.
    fn datasets_read(
        &self,
        spec: &ExperimentSpec,
        points: &BTreeSet<Axes>,
    ) -> Checked<Vec<String>> {
        let Some(runner) = self.paper.runner(&spec.runs) else {
            return Ok(spec.datasets.clone());
        };

        let mut names = BTreeSet::new();
        for point in points {
            if let Err(error) = (runner.validate)(point, spec.schedule_axis()) {
                let entry = self.entry(&spec.name, error.axis.as_deref().unwrap_or_default());
                return refuse(entry, format!("experiment `{}`: {error}", spec.name));
            }
            names.extend((runner.datasets)(point, spec.schedule_axis()));
        }
        Ok(names.into_iter().map(str::to_owned).collect())
    }

    fn unchanged(&self, spec: &ExperimentSpec) -> Problem {
        let name = &spec.name;
        let message = format!("this problem leaves the experiment `{name}` as it is");
        Problem::new(self.node.child("tests").span, message).note(
            "change one of its axes or datasets, or list only the other tests, as \"CLAIM.TEST\"",
        )
    }

    /// Checks that each replaced dataset is read, and that a dataset which replaces it exists.
    fn check_data(&self, manifest: &Manifest) -> Checked {
        let specs = manifest.experiments.iter();
        let read = specs.flat_map(|spec| &spec.datasets).map(String::as_str);
        for (name, replacement) in &self.problem.data {
            let entry = self.node.child("data").child(name);
            if !read.clone().any(|other| other == name) {
                let message = format!("no tested experiment reads a dataset `{name}`");
                return Err(Problem::new(entry.key_span, message)
                    .suggest(name, read)
                    .into());
            }
            if !HeldOutProblem::is_dataset(replacement) {
                continue;
            }

            if manifest.worker.is_some() {
                let message =
                    "a worker opens a dataset's files by name, so only a file can replace it";
                let note = "give a path, such as \"wine.csv\" or \"./texts\"";
                return Err(Problem::new(entry.span, message).note(note).into());
            }
            if replacement == name {
                return refuse(entry, format!("`{name}` cannot replace itself"));
            }
            if !self.datasets.contains(replacement) {
                let known = self.datasets.iter().map(String::as_str);
                let problem = Problem::unknown(entry.span, "dataset", replacement, known);
                let note = format!("for a file or a folder, write \"./{replacement}\"");
                return Err(problem.note(note).into());
            }
        }
        Ok(())
    }

    /// Checks that every test has enough replicates to be met, and to be missed.
    fn check_replicates(&self, manifest: &Manifest) -> Checked {
        for names in [&self.problem.guards, &self.problem.tests] {
            let judged = manifest.with_tests(names);

            for claim in &judged.claims {
                let parts = count_parts(&judged, claim, SIZE);
                let problems = replicate_problems(&judged, claim, SIZE, Some(parts));
                if let Some((message, _)) = problems.first() {
                    let location = self.node.child("replicates");
                    let problem =
                        Problem::new(location.span, format!("claim `{}`: {message}", claim.id));
                    return Err(problem.note("raise `replicates` in this problem").into());
                }
            }
        }
        Ok(())
    }
}

fn tests(manifest: &Manifest) -> impl Iterator<Item = &Test> {
    manifest.claims.iter().flat_map(|claim| &claim.tests)
}

/// Returns the points of an experiment that some test reads.
fn read_points(manifest: &Manifest, spec: &ExperimentSpec) -> BTreeSet<Axes> {
    let is_read = |point: &Axes| {
        tests(manifest).any(|test| test.experiment == spec.name && test.select.takes(point))
    };
    let points = grid::points(spec, SIZE).into_iter();
    points.filter(is_read).collect()
}

/// Points the tests that select one value of an axis to its new value, if it has only one. Returns whether there were
/// any.
fn reselect(manifest: &mut Manifest, experiment: &str, axis: &str, values: &[Value]) -> bool {
    let mut has_changed = false;
    let tests = manifest
        .claims
        .iter_mut()
        .flat_map(|claim| &mut claim.tests);
    for test in tests.filter(|test| test.experiment == experiment) {
        if let Some(Choice::Values(selected)) = test.select.0.get_mut(axis)
            && selected.len() == 1
            && values.len() == 1
        {
            *selected = values.to_vec();
            has_changed = true;
        }
    }
    has_changed
}
