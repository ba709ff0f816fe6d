//! Puts the runs of each setting on common steps. Otherwise a figure would jump between runs that log at different steps.

use std::collections::BTreeSet;

use harness_core::run::Curve;
use harness_core::{Run, RunTable};

use super::stored::{MAX_POINTS, Settings};

/// Returns the runs with their curves of `metric` on common steps; `None` if they already are.
pub(super) fn align(settings: &Settings<'_>, metric: &str) -> Option<RunTable> {
    let grids: Vec<_> = settings
        .values()
        .map(|runs| common_steps(runs, metric))
        .collect();
    if grids.iter().all(Option::is_none) {
        return None;
    }

    let mut aligned = Vec::new();
    for (runs, grid) in settings.values().zip(&grids) {
        for &run in runs {
            let mut run = run.clone();
            run.records.curves.retain(|name, _| name == metric);
            if let (Some(curve), Some(steps)) = (run.records.curves.get_mut(metric), grid) {
                resample(curve, steps);
            }
            aligned.push(run);
        }
    }
    Some(RunTable::new(aligned))
}

/// Returns the steps at which to draw a setting; `None` if its runs differ at most in where they end.
fn common_steps(runs: &[&Run], metric: &str) -> Option<Vec<u64>> {
    let mut curves: Vec<&Curve> = runs
        .iter()
        .filter_map(|run| run.records.curves.get(metric))
        .collect();
    let longest = curves.iter().max_by_key(|curve| curve.steps.len())?;
    if curves
        .iter()
        .all(|curve| longest.steps.starts_with(&curve.steps))
    {
        return None;
    }

    // The final results of runs that stop at different steps form no curve.
    curves.retain(|curve| curve.steps.len() > 1);
    let steps: BTreeSet<u64> = curves
        .iter()
        .flat_map(|curve| &curve.steps)
        .copied()
        .collect();
    let Some(&earliest) = steps.first() else {
        return Some(Vec::new());
    };

    // The figure starts once every run has a value, except those whose log starts much later.
    let start = curves
        .iter()
        .filter(|curve| curve.steps[0] - earliest <= longest_interval(curve))
        .map(|curve| curve.steps[0])
        .max()?;
    let stride = steps.len().div_ceil(MAX_POINTS);
    let mut grid: Vec<u64> = steps
        .range(start..)
        .rev()
        .step_by(stride)
        .copied()
        .collect();
    grid.reverse();
    Some(grid)
}

/// Replaces a curve by its latest value at each of `steps`, as claims read it. It ends where a further value was due.
fn resample(curve: &mut Curve, steps: &[u64]) {
    let (Some(&first), Some(&last)) = (curve.steps.first(), curve.steps.last()) else {
        return;
    };
    let covered = first..last.saturating_add(longest_interval(curve));

    let steps: Vec<u64> = steps
        .iter()
        .copied()
        .filter(|step| covered.contains(step))
        .collect();
    curve.values = steps
        .iter()
        .map(|step| curve.values[curve.steps.partition_point(|logged| logged <= step) - 1])
        .collect();
    curve.steps = steps;
}

fn longest_interval(curve: &Curve) -> u64 {
    curve
        .steps
        .windows(2)
        .map(|pair| pair[1] - pair[0])
        .max()
        .unwrap_or(1)
}
