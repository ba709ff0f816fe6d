//! The result of each side on each task, with and without the bias of tuning.

use std::collections::BTreeMap;

use harness_core::claims::audit::{Question, SettingRuns};
use harness_core::statistics::best::Sample;

use super::choice::{Candidate, choose};

/// The result of one side on one task. Higher is better.
pub(super) struct Score {
    /// The index of the best setting.
    pub(super) index: usize,
    /// The factor that turns its values back into the metric's.
    pub(super) sign: f64,
    /// Its runs, which the choice flatters.
    pub(super) best: Sample,
    /// Runs that played no part in the choice of their setting, if there was a choice.
    pub(super) held_out: Option<Sample>,
}

impl Score {
    /// Returns runs whose mean is not biased upwards.
    pub(super) fn cautious(&self) -> &Sample {
        if self.best.diverged > 0 {
            return &self.best;
        }
        match &self.held_out {
            Some(runs) if runs.diverged > 0 || runs.mean < self.best.mean => runs,
            _ => &self.best,
        }
    }
}

/// Returns both sides' results on each task that either has.
/// Each value of `axis` is one task.
pub(super) fn by_task(
    question: &Question<'_>,
    settings: &[SettingRuns<'_>],
    axis: &str,
) -> Vec<[Option<Score>; 2]> {
    let mut tasks = BTreeMap::<_, [Option<Score>; 2]>::new();
    for side in 0..2 {
        let indices = question.side(settings, side);
        let side_settings: Vec<_> = indices.iter().map(|index| &settings[*index]).collect();
        let candidates: Vec<_> = side_settings
            .iter()
            .map(|setting| {
                let sign = question.sign_at(setting.point);
                let runs = setting
                    .runs
                    .iter()
                    .map(|run| (run.replicate, run.tuning_score(sign)));
                Candidate::new(setting.axes(), axis, runs)
            })
            .collect();
        let has_folds = side_settings
            .iter()
            .any(|setting| setting.folds().is_some());

        // There is one choice per task. Its indices refer to `side_settings`, not `settings`.
        for choice in choose(&candidates, has_folds) {
            let best = side_settings[choice.best];
            let held_out = choice.held_out.map(|positions| SettingRuns {
                runs: positions
                    .iter()
                    .map(|(setting, run)| side_settings[*setting].runs[*run])
                    .collect(),
                ..best.clone()
            });
            tasks.entry(best.point.get(axis)).or_default()[side] = Some(Score {
                index: indices[choice.best],
                sign: question.sign_at(best.point),
                best: question.sample(best),
                held_out: held_out.map(|setting| question.sample(&setting)),
            });
        }
    }
    tasks.into_values().collect()
}
