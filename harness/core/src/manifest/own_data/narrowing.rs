//! Narrows a manifest to the cells that read a user's data, so that no other result appears as theirs.

use std::collections::BTreeSet;

use crate::axes::Axes;
use crate::grid;
use crate::manifest::variation::missing_cells;
use crate::model::{ExperimentSpec, Manifest, Test};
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
    // An external worker may read any dataset that its experiment declares.
    let reads = |spec: &ExperimentSpec, point: &Axes| {
        paper.runner(&spec.runs).is_none_or(|runner| {
            let read = (runner.datasets)(point, spec.schedule_axis());
            datasets.iter().any(|name| read.contains(&name.as_str()))
        })
    };
    let before = manifest.experiments.clone();
    for spec in &mut manifest.experiments {
        if kept.contains(&spec.name) {
            let mut points = grid::points(spec, size);
            points.retain(|point| reads(spec, point));
            keep_points(spec, size, &points);
        }
    }
    let after = &manifest.experiments;
    let specs = |test: &Test| {
        let mut pairs = before.iter().zip(after);
        pairs.find(|(spec, _)| spec.name == test.experiment && kept.contains(&spec.name))
    };
    manifest.claims.retain_mut(|claim| {
        if users_claims.contains(&claim.id) {
            return true;
        }
        // A control may be meant to break only the tests of another experiment.
        if claim.tests.iter().any(|test| specs(test).is_none()) {
            claim.controls.clear();
        }
        claim.tests.retain(|test| {
            specs(test).is_some_and(|(before, after)| {
                missing_cells(after, test, size).is_none()
                    || missing_cells(before, test, size).is_some()
            })
        });
        let tests = &claim.tests;
        claim
            .lead
            .take_if(|lead| tests.iter().all(|test| test.name != *lead));
        claim.controls.retain(|control| {
            tests.iter().filter_map(specs).all(|(_, spec)| {
                let mut points = grid::points(spec, size).into_iter();
                points.all(|point| {
                    !reads(spec, &point) || reads(spec, &control.apply(&spec.name, &point))
                })
            })
        });
        !tests.is_empty()
    });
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
