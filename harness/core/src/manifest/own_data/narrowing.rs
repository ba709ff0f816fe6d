//! Narrows a manifest to the cells that read a user's data, so that no other result appears as theirs.

use std::collections::BTreeSet;

use crate::axes::Axes;
use crate::grid;
use crate::manifest::variation::missing_cells;
use crate::model::{Claim, Control, ExperimentSpec, Manifest, Test};
use crate::paper::Paper;
use crate::size::Size;

/// Removes the grid points that read none of `datasets` from each experiment that reads one of them. Also removes the
/// figures, tables, controls and tests that need those points or an experiment outside `kept`, and claims that have no
/// test left. The claims in `users_claims` keep their tests, so that they are reported as untested.
pub fn keep_readers(
    manifest: &mut Manifest,
    (paper, size): (&Paper, Size),
    datasets: &[String],
    (kept, users_claims): (&BTreeSet<String>, &BTreeSet<String>),
) {
    let readers = Readers {
        paper,
        size,
        datasets,
    };

    let mut experiments = Vec::new();
    for spec in &mut manifest.experiments {
        if kept.contains(&spec.name) {
            let before = spec.clone();
            let mut points = grid::points(spec, size);
            points.retain(|point| readers.reads(spec, point));
            keep_points(spec, size, &points);
            experiments.push(NarrowedExperiment {
                before,
                after: spec,
            });
        }
    }

    for claim in &mut manifest.claims {
        if !users_claims.contains(&claim.id) {
            readers.narrow_claim(claim, &experiments);
        }
    }
    manifest
        .claims
        .retain(|claim| users_claims.contains(&claim.id) || !claim.tests.is_empty());
}

/// A kept experiment, with and without the points that do not read the user's data.
struct NarrowedExperiment<'a> {
    before: ExperimentSpec,
    after: &'a ExperimentSpec,
}

/// Decides which cells read the user's data.
struct Readers<'a> {
    paper: &'a Paper,
    size: Size,
    datasets: &'a [String],
}

impl Readers<'_> {
    fn reads(&self, spec: &ExperimentSpec, point: &Axes) -> bool {
        // An external worker may read any dataset that its experiment declares.
        let Some(runner) = self.paper.runner(&spec.runs) else {
            return true;
        };
        let read = (runner.datasets)(point, spec.schedule_axis());
        self.datasets
            .iter()
            .any(|name| read.contains(&name.as_str()))
    }

    /// Returns whether every point that reads the user's data still does so under a control.
    fn reads_under(&self, spec: &ExperimentSpec, control: &Control) -> bool {
        grid::points(spec, self.size)
            .iter()
            .filter(|point| self.reads(spec, point))
            .all(|point| self.reads(spec, &control.apply(&spec.name, point)))
    }

    /// Removes the tests and controls that need other cells.
    fn narrow_claim(&self, claim: &mut Claim, experiments: &[NarrowedExperiment<'_>]) {
        let experiment_of = |test: &Test| {
            experiments
                .iter()
                .find(|experiment| experiment.after.name == test.experiment)
        };

        // A control may be meant to break only the tests of another experiment.
        if claim.tests.iter().any(|test| experiment_of(test).is_none()) {
            claim.controls.clear();
        }

        // A test that already lacked cells stays, and is reported as untested.
        claim.tests.retain(|test| {
            experiment_of(test).is_some_and(|experiment| {
                missing_cells(experiment.after, test, self.size).is_none()
                    || missing_cells(&experiment.before, test, self.size).is_some()
            })
        });

        let tests = &claim.tests;
        claim
            .lead
            .take_if(|lead| tests.iter().all(|test| test.name != *lead));
        claim.controls.retain(|control| {
            tests
                .iter()
                .filter_map(experiment_of)
                .all(|experiment| self.reads_under(experiment.after, control))
        });
    }
}

/// Reduces an experiment to the cases and axis values of some of its points, unless there are none.
fn keep_points(spec: &mut ExperimentSpec, size: Size, points: &[Axes]) {
    if points.is_empty() {
        return;
    }

    spec.cases
        .retain(|case| points.iter().any(|point| grid::has(point, case)));
    for (axis, by_size) in &mut spec.axes {
        let mut values = by_size.at(size).clone();
        values.retain(|value| points.iter().any(|point| point.get(axis) == Some(value)));
        by_size.set(size, values);
    }

    spec.figures
        .retain(|figure| points.iter().any(|point| figure.select.takes(point)));
    spec.tables
        .retain(|table| points.iter().any(|point| table.select.takes(point)));
}
