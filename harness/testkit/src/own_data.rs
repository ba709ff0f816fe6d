//! Checks that experiments either use all rows of a user's table or refuse it beforehand.

use std::collections::BTreeMap;

use harness_core::{Dataset, Paper, Run, Size};
use harness_scheduler::{Datasets, check_data, par_map};

use crate::conformance::{dataset, datasets_folder, valid_manifest};
use crate::probe::{Group, Point, SetupCache, digest, points, tables_for};
use crate::tables::Generated;

/// An experiment that samples rows may miss the changed ones in a replicate.
const REPLICATES: u32 = 2;
/// The most grid points that are tried at each size.
const POINTS: usize = 5;

/// Grid points by the code that they run and a dataset that they read.
type Readers<'a> = BTreeMap<(&'a str, &'static str), Vec<Point<'a>>>;

/// Runs every experiment that reads a dataset on generated tables of other sizes, scales and class
/// counts. Each table must be refused by the paper's `check-data` runner, or give a result that changes
/// when its last rows change.
///
/// # Panics
/// With every panic, failure, NaN and ignored change, and if an experiment accepts no table at all.
pub fn all_rows_are_used(papers: &[&Paper]) {
    let results = par_map(papers, |paper| check_paper(paper));
    let faults: Vec<&str> = results
        .iter()
        .flat_map(|(_, faults)| faults.iter().map(String::as_str))
        .collect();
    assert!(faults.is_empty(), "{}", faults.join("\n"));
    let checked: usize = results.iter().map(|(checked, _)| checked).sum();
    assert!(checked > 0, "no experiment reads a dataset");
}

/// Returns the number of accepted tables, and the faults.
fn check_paper(paper: &Paper) -> (usize, Vec<String>) {
    let manifest = valid_manifest(paper);

    // Experiments that run the same code on the same dataset are checked once.
    let mut readers: Readers<'_> = BTreeMap::new();
    for size in [Size::Smoke, Size::Quick] {
        for (key, all) in find_readers(&points(paper, &manifest, size)) {
            let spread = all.iter().step_by(all.len().div_ceil(POINTS));
            readers.entry(key).or_default().extend(spread.cloned());
        }
    }

    let mut faults = Vec::new();
    for point in points(paper, &manifest, Size::Paper) {
        let unchecked = point
            .datasets()
            .into_iter()
            .find(|name| !readers.contains_key(&(&point.spec.runs, name)));
        if let Some(name) = unchecked {
            faults.push(format!(
                "{}: no smaller point reads `{name}`",
                point.label()
            ));
        }
    }

    let mut checked = 0;
    for ((_, name), points) in &readers {
        let mut accepted = 0;
        for generated in tables_for(name).iter() {
            match check_table(points, generated) {
                Ok(is_accepted) => accepted += usize::from(is_accepted),
                Err(fault) => faults.push(format!(
                    "{} with {} as `{name}`: {fault}",
                    points[0].label(),
                    generated.description
                )),
            }
        }
        if accepted == 0 {
            faults.push(format!(
                "{}: runs on no table as `{name}`",
                points[0].label()
            ));
        }
        checked += accepted;
    }
    (checked, faults)
}

/// Groups points by their code and the datasets that they read. A named value may select a dataset that
/// the grid itself reads only at a larger size.
fn find_readers<'a>(points: &[Point<'a>]) -> Readers<'a> {
    let mut readers: Readers<'a> = BTreeMap::new();
    for point in points
        .iter()
        .filter(|point| !point.spec.datasets.is_empty())
    {
        let mut variants = vec![point.clone()];
        for axis in point.named_axes() {
            let values = point.offered(axis);
            let others = values.iter().filter_map(|value| point.with(axis, value));
            variants.extend(others.filter(|other| other.datasets() != point.datasets()));
        }

        for variant in variants {
            for name in variant.datasets() {
                let key = (point.spec.runs.as_str(), name);
                readers.entry(key).or_default().push(variant.clone());
            }
        }
    }
    readers
}

/// Returns whether the table is accepted. A later, larger point is tried where the first one is refused or
/// too short for its metrics to move.
fn check_table(points: &[Point<'_>], generated: &Generated) -> Result<bool, String> {
    let mut is_accepted = false;
    for point in points {
        let original = datasets_with(point, &generated.table);
        let changed = datasets_with(point, &generated.changed);
        let refusal = [&original, &changed]
            .into_iter()
            .find_map(|group| check_data(point.paper, point.spec, &point.cell(0), group).err());
        if let Some(reason) = refusal {
            if reason.is_empty() || reason.contains("panic") {
                return Err(format!("is refused without a reason: {reason}"));
            }
            continue;
        }

        is_accepted = true;
        for replicate in 0..REPLICATES {
            let first = if original.len() == 1 {
                point.run_on(replicate, generated, &SetupCache::default())?
            } else {
                point.run(replicate, &original, &SetupCache::default())?
            };
            let second = point.run(replicate, &changed, &SetupCache::default())?;
            if let Some(metric) = new_nan(point, &first) {
                return Err(format!("`{metric}` is NaN"));
            }
            if digest(&first) != digest(&second) {
                return Ok(true);
            }
        }
    }

    if is_accepted {
        return Err("changing the last rows does not change the result".to_owned());
    }
    Ok(false)
}

/// Returns a point's datasets with one replaced.
fn datasets_with(point: &Point<'_>, table: &Dataset) -> Group {
    point
        .datasets()
        .into_iter()
        .filter(|name| *name != table.name)
        .map(dataset)
        .chain([table.clone()])
        .map(|data| (data.name.clone(), data))
        .collect()
}

/// Returns a metric that is NaN in a run, but not on the shipped data.
fn new_nan(point: &Point<'_>, run: &Run) -> Option<String> {
    let nans = nan_metrics(run);
    if nans.is_empty() {
        return None;
    }

    let library = Datasets::new(datasets_folder());
    let names = point.datasets();
    let are_shipped = names
        .iter()
        .all(|name| library.meta(name).is_ok_and(|meta| !meta.optional));
    if !are_shipped {
        return None;
    }

    let shipped = names.iter().map(|name| ((*name).to_owned(), dataset(name)));
    let baseline = point.run(
        run.cell.replicate,
        &shipped.collect(),
        &SetupCache::default(),
    );
    let expected = nan_metrics(&baseline.ok()?);
    nans.into_iter().find(|name| !expected.contains(name))
}

/// Returns the metrics whose last value is NaN.
fn nan_metrics(run: &Run) -> Vec<String> {
    let ends = run
        .records
        .curves
        .iter()
        .filter_map(|(name, curve)| Some((name, curve.values.last()?)));
    run.records
        .scalars
        .iter()
        .chain(ends)
        .filter(|(_, value)| value.is_nan())
        .map(|(name, _)| name.clone())
        .collect()
}
