//! Chooses a method's setting on each task, and the runs that played no part in that choice.

use std::collections::BTreeMap;

use harness_core::statistics::best::{Sample, Side};
use harness_core::{Axes, Value};

/// The number of groups into which seeds are divided, to be held out in turn.
const MAX_GROUPS: usize = 5;

/// One setting on one task.
pub(super) struct Candidate<'a> {
    task: Option<&'a Value>,
    /// Its axis values apart from the task.
    name: Axes,
    /// Each run's replicate and its value of the metric that tunes. Higher is better.
    runs: Vec<(u32, f64)>,
}

impl<'a> Candidate<'a> {
    pub(super) fn new(point: &'a Axes, axis: &str, runs: impl Iterator<Item = (u32, f64)>) -> Self {
        Self {
            task: point.get(axis),
            name: point.without(&[axis.to_owned()]),
            runs: runs.collect(),
        }
    }
}

/// The choice on one task.
pub(super) struct Choice {
    /// The index of the candidate that all runs choose.
    pub(super) best: usize,
    /// The candidate and the position of each held-out run, by replicate; `None` if there was nothing to choose.
    pub(super) held_out: Option<Vec<(usize, usize)>>,
}

/// Returns the choice on each task.
pub(super) fn choose(candidates: &[Candidate<'_>], has_folds: bool) -> Vec<Choice> {
    let mut tasks = BTreeMap::<_, Vec<usize>>::new();
    for (index, candidate) in candidates.iter().enumerate() {
        tasks.entry(candidate.task).or_default().push(index);
    }

    let chosen: Vec<(&Vec<usize>, usize)> = tasks
        .values()
        .filter_map(|indices| Some((indices, best(candidates, indices, |_| true)?)))
        .collect();
    let mut votes = BTreeMap::<&Axes, usize>::new();
    for (_, best) in &chosen {
        *votes.entry(&candidates[*best].name).or_default() += 1;
    }

    let mut choices = Vec::new();
    for (indices, best) in chosen {
        // Folds share their examples, so none can be held out.
        let groups = if has_folds {
            1
        } else {
            candidates[best].runs.len().min(MAX_GROUPS)
        };
        let held_out = (indices.len() > 1).then(|| {
            by_other_seeds(candidates, indices, groups)
                .unwrap_or_else(|| by_other_tasks(candidates, indices, best, &votes))
        });
        choices.push(Choice { best, held_out });
    }
    choices
}

/// Returns the best of some candidates, by their runs at some positions.
fn best(
    candidates: &[Candidate<'_>],
    indices: &[usize],
    is_counted: impl Fn(usize) -> bool,
) -> Option<usize> {
    let mut contenders = Vec::new();
    let mut samples = Vec::new();
    for &index in indices {
        let (replicates, values): (Vec<u32>, Vec<f64>) = candidates[index]
            .runs
            .iter()
            .enumerate()
            .filter(|(position, _)| is_counted(*position))
            .map(|(_, run)| *run)
            .unzip();
        if !values.is_empty() {
            contenders.push(index);
            samples.push(Sample::new(replicates, values));
        }
    }

    Side::new(samples).map(|side| contenders[side.chosen])
}

/// Returns the runs of the setting that is best on most other tasks. `votes` includes this task's vote for `best`.
fn by_other_tasks(
    candidates: &[Candidate<'_>],
    indices: &[usize],
    best: usize,
    votes: &BTreeMap<&Axes, usize>,
) -> Vec<(usize, usize)> {
    let index = indices
        .iter()
        .copied()
        .max_by_key(|&index| match votes.get(&candidates[index].name) {
            Some(count) => count - usize::from(index == best),
            None => 0,
        })
        .unwrap_or(best);
    (0..candidates[index].runs.len())
        .map(|run| (index, run))
        .collect()
}

/// Returns, for each group of seeds, the runs of the setting that the other groups choose.
fn by_other_seeds(
    candidates: &[Candidate<'_>],
    indices: &[usize],
    groups: usize,
) -> Option<Vec<(usize, usize)>> {
    let mut runs = Vec::new();
    for group in 0..groups {
        let index = best(candidates, indices, |run| run % groups != group)?;
        runs.extend(
            (group..candidates[index].runs.len())
                .step_by(groups)
                .map(|run| (index, run)),
        );
    }

    let replicate = |(index, run): (usize, usize)| candidates[index].runs[run].0;
    runs.sort_by_key(|run| replicate(*run));
    runs.dedup_by_key(|run| replicate(*run));
    Some(runs).filter(|runs| !runs.is_empty())
}
