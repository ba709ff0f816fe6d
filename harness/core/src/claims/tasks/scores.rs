//! The result of each side on each task, with and without the bias of tuning.

use std::collections::BTreeMap;

use crate::axes::Axes;
use crate::claims::audit::{Observation, Question, Setting};
use crate::statistics::best::Sample;

/// The number of groups into which seeds are divided, to be held out in turn.
const MAX_GROUPS: usize = 5;

/// The result of one side on one task. Higher is better.
pub(super) struct Score {
    /// The index of the best setting.
    pub(super) index: usize,
    /// Its runs, which the choice flatters.
    pub(super) best: Sample,
    /// Runs that played no part in the choice of their setting, if there was a choice.
    pub(super) held_out: Option<Sample>,
}

impl Score {
    /// Returns runs whose mean is not biased upwards.
    pub(super) fn cautious(&self) -> &Sample {
        let is_worse = |runs: &&Sample| runs.diverged > 0 || runs.mean < self.best.mean;
        self.held_out
            .as_ref()
            .filter(is_worse)
            .filter(|_| self.best.diverged == 0)
            .unwrap_or(&self.best)
    }
}

/// Returns both sides' results on each task that either has.
pub(super) fn by_task(
    question: &Question<'_>,
    settings: &[Setting<'_>],
    axis: &str,
) -> Vec<[Option<Score>; 2]> {
    let mut tasks = BTreeMap::<_, [Option<Score>; 2]>::new();
    let others = [axis.to_owned()];
    let name = |index: usize| settings[index].axes().without(&others);
    for side in 0..2 {
        let mut candidates = BTreeMap::<_, Vec<usize>>::new();
        for index in question.side(settings, side) {
            candidates
                .entry(settings[index].point.get(axis))
                .or_default()
                .push(index);
        }
        let choose = |indices: &Vec<usize>| question.choose(settings, indices.iter().copied());
        let chosen: Vec<usize> = candidates.values().filter_map(choose).collect();
        let mut votes = BTreeMap::<Axes, usize>::new();
        chosen
            .iter()
            .for_each(|index| *votes.entry(name(*index)).or_default() += 1);
        for ((task, indices), index) in candidates.into_iter().zip(chosen) {
            // Without independent seeds, the other tasks choose the setting.
            let votes = |other: &&usize| {
                votes
                    .get(&name(**other))
                    .map_or(0, |all| all - usize::from(**other == index))
            };
            let by_other_tasks =
                || settings[*indices.iter().max_by_key(votes).unwrap_or(&index)].clone();
            let held_out = (indices.len() > 1).then(|| {
                question.sample(
                    &by_other_seeds(question, settings, &indices, index)
                        .unwrap_or_else(by_other_tasks),
                )
            });
            let best = question.sample(&settings[index]);
            tasks.entry(task).or_default()[side] = Some(Score {
                index,
                best,
                held_out,
            });
        }
    }
    tasks.into_values().collect()
}

/// Returns, for each group of seeds, the runs of the setting that the other seeds choose.
fn by_other_seeds<'a>(
    question: &Question<'_>,
    settings: &[Setting<'a>],
    indices: &[usize],
    best: usize,
) -> Option<Setting<'a>> {
    let groups = settings[best].runs.len().min(MAX_GROUPS);
    if groups < 2 || settings[best].folds().is_some() {
        return None;
    }
    let mut runs = Vec::new();
    for group in 0..groups {
        let part = |index: usize, is_held_out: bool| -> Vec<Observation> {
            let runs = settings[index].runs.iter().enumerate();
            runs.filter(|(position, _)| (position % groups == group) == is_held_out)
                .map(|(_, run)| *run)
                .collect()
        };
        let rest = indices.iter().map(|index| Setting {
            runs: part(*index, false),
            ..settings[*index].clone()
        });
        let rest: Vec<_> = rest.collect();
        let choice = question.choose(
            &rest,
            (0..rest.len()).filter(|index| !rest[*index].runs.is_empty()),
        )?;
        runs.extend(part(indices[choice], true));
    }
    runs.sort_by_key(|run| run.replicate);
    runs.dedup_by_key(|run| run.replicate);
    Some(Setting {
        runs,
        ..settings[best].clone()
    })
}
