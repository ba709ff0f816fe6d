//! Selects the runs that a race's tables list, and the axes that identify them.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::axes::Axes;
use harness_core::grid;
use harness_core::manifest::Manifest;
use harness_core::run::{Run, RunTable, has_results};
use harness_core::size::Size;

/// Returns the runs of an experiment that have results, except those of claims' controls. Runs outside
/// the manifest's grid are kept, because an earlier release may have had another grid.
pub(super) fn finished<'a>(
    manifest: &Manifest,
    experiment: &str,
    size: Size,
    table: &'a RunTable,
) -> Vec<&'a Run> {
    let controls = control_points(manifest, experiment, size);
    table
        .runs()
        .iter()
        .filter(|run| {
            run.cell.paper == manifest.paper.slug
                && run.cell.experiment == experiment
                && !controls.contains(&run.cell.axes)
                && has_results(&run.outcome)
        })
        .collect()
}

/// Returns the points of an experiment that only controls read.
pub(super) fn control_points(manifest: &Manifest, experiment: &str, size: Size) -> BTreeSet<Axes> {
    let spec = manifest.experiment(experiment);
    let points = spec.map_or_else(Vec::new, |spec| grid::points(spec, size));
    manifest
        .claims
        .iter()
        .filter(|claim| !claim.controls.is_empty())
        .flat_map(|claim| grid::claim_cells(manifest, claim, size))
        .filter(|cell| cell.experiment == experiment && !points.contains(&cell.axes))
        .map(|cell| cell.axes)
        .collect()
}

/// Returns the axes that identify a run: the budget, `owner`, the problem, any axis that these do not
/// determine, and the replicate.
pub(super) fn key_axes(runs: &[&Run], owner: &str) -> Vec<String> {
    let keys = ["budget", owner, "problem"];
    let mut first: BTreeMap<Axes, &Axes> = BTreeMap::new();
    let mut varying = BTreeSet::new();
    for axes in runs.iter().map(|run| &run.cell.axes) {
        let other = *first.entry(axes.only(keys)).or_insert(axes);
        varying.extend(
            axes.names()
                .filter(|name| axes.get(name) != other.get(name)),
        );
    }

    let names = keys.into_iter().chain(varying).chain(["replicate"]);
    names.map(str::to_owned).collect()
}

pub(super) fn key(run: &Run, axes: &[String]) -> Axes {
    let point = run.cell.axes.only(axes.iter().map(String::as_str));
    point.with("replicate", i64::from(run.cell.replicate))
}
