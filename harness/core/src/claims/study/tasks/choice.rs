//! Chooses a method's setting on each task, and the runs that played no part in that choice.

use std::collections::BTreeMap;

use crate::axes::Axes;
use crate::statistics::best::{Sample, Side};
use crate::value::Value;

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
    let chosen = tasks
        .values()
        .filter_map(|indices| Some((indices, best(candidates, indices, |_| true)?)));
    let chosen: Vec<(&Vec<usize>, usize)> = chosen.collect();
    let mut votes = BTreeMap::<&Axes, usize>::new();
    for (_, best) in &chosen {
        *votes.entry(&candidates[*best].name).or_default() += 1;
    }
    let choice = |(indices, best): (&Vec<usize>, usize)| {
        // Without independent seeds, the setting that is best on most other tasks is used.
        let by_other_tasks = || {
            let votes = |other: &&usize| {
                let all = votes.get(&candidates[**other].name);
                all.map_or(0, |all| all - usize::from(**other == best))
            };
            let index = *indices.iter().max_by_key(votes).unwrap_or(&best);
            (0..candidates[index].runs.len())
                .map(|run| (index, run))
                .collect()
        };
        let groups = if has_folds {
            1
        } else {
            candidates[best].runs.len().min(MAX_GROUPS)
        };
        let held_out = (indices.len() > 1)
            .then(|| by_other_seeds(candidates, indices, groups).unwrap_or_else(by_other_tasks));
        Choice { best, held_out }
    };
    chosen.into_iter().map(choice).collect()
}

/// Returns the best of some candidates, by their runs at some positions.
fn best(
    candidates: &[Candidate<'_>],
    indices: &[usize],
    counts: impl Fn(usize) -> bool,
) -> Option<usize> {
    let samples = indices.iter().filter_map(|index| {
        let runs = candidates[*index].runs.iter().enumerate();
        let (replicates, values): (Vec<u32>, Vec<f64>) =
            runs.filter(|run| counts(run.0)).map(|run| *run.1).unzip();
        (!values.is_empty()).then(|| (*index, Sample::new(replicates, values)))
    });
    let (indices, samples): (Vec<usize>, Vec<Sample>) = samples.unzip();
    Side::new(samples).map(|side| indices[side.chosen])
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
