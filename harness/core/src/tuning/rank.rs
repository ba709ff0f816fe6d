//! Ranks the candidates of a pool by their runs.

use std::collections::BTreeSet;

use crate::model::{Target, TuningSpec};
use crate::run::{Outcome, Run};
use crate::statistics::median;

/// A step at which every run has its final value.
const END: u64 = u64::MAX;

/// Returns the index of the candidate with the fewest lost runs, and among those the best final median.
///
/// Several step sizes often end in rounding error, so a tie goes to the candidate that led at the latest earlier
/// checkpoint. If that decides nothing, the middle candidate is the safest. If `tune-on` names a `target`, its curve
/// decides between candidates that arrive together or never.
pub(super) fn best(spec: &TuningSpec, target: Option<&Target>, candidates: &[Vec<&Run>]) -> usize {
    let lost: Vec<usize> = candidates
        .iter()
        .map(|runs| {
            runs.iter()
                .filter(|run| cost(spec, run, END).is_infinite())
                .count()
        })
        .collect();
    let fewest = lost.iter().min();
    let mut leaders: Vec<usize> = (0..candidates.len())
        .filter(|index| Some(&lost[*index]) == fewest)
        .collect();

    keep_best(spec, candidates, END, &mut leaders);
    if let [only] = leaders[..] {
        return only;
    }

    if let Some(target) = target {
        let on_curve = TuningSpec {
            metric: target.metric.clone(),
            larger_is_better: !target.is_upper,
            ..spec.clone()
        };
        let tied: Vec<_> = leaders.iter().map(|it| candidates[*it].clone()).collect();
        return leaders[best(&on_curve, None, &tied)];
    }

    let checkpoints: BTreeSet<u64> = leaders
        .iter()
        .flat_map(|index| &candidates[*index])
        .filter_map(|run| run.records.curves.get(&spec.metric))
        .flat_map(|curve| curve.steps.iter().copied())
        .collect();
    for step in checkpoints.into_iter().rev() {
        keep_best(spec, candidates, step, &mut leaders);
    }
    leaders[(leaders.len() - 1) / 2]
}

/// Keeps the leaders whose median at a step ties with the best one.
fn keep_best(spec: &TuningSpec, candidates: &[Vec<&Run>], step: u64, leaders: &mut Vec<usize>) {
    let median_cost = |index: &usize| {
        let costs: Vec<f64> = candidates[*index]
            .iter()
            .map(|run| cost(spec, run, step))
            .collect();
        median(&costs)
    };
    let lowest = leaders
        .iter()
        .map(median_cost)
        .fold(f64::INFINITY, f64::min);
    leaders.retain(|index| spec.are_tied(median_cost(index), lowest));
}

/// Returns a run's latest value up to a step, with the sign that makes lower better. A run that diverged, ran out
/// of budget or has no finite value costs +∞.
fn cost(spec: &TuningSpec, run: &Run, step: u64) -> f64 {
    if matches!(
        run.outcome,
        Outcome::Diverged { .. } | Outcome::OutOfBudget { .. }
    ) {
        return f64::INFINITY;
    }

    let value = run.records.scalars.get(&spec.metric).or_else(|| {
        let curve = run.records.curves.get(&spec.metric)?;
        let reached = curve.steps.partition_point(|recorded| *recorded <= step);
        curve.values.get(reached.checked_sub(1)?)
    });
    match value.copied().filter(|value| value.is_finite()) {
        Some(value) if spec.larger_is_better => -value,
        Some(value) => value,
        None => f64::INFINITY,
    }
}
