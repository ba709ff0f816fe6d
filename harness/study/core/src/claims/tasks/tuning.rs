//! The choices of a claim across tasks that the report's tables and figures follow.

use harness_core::manifest::Manifest;
use harness_core::{Axes, Run};

use super::choice::{Candidate, choose};
use crate::model::{Field, Study, StudyManifest as _, StudyRules};

/// How a study's report compares methods across tasks: as its first claim across tasks does, or else untuned on its first
/// metric.
#[derive(Clone, Debug)]
pub struct Tuning {
    /// The metric that is compared.
    pub metric: Field,
    /// The axes on which each method gets its best value for each task.
    pub axes: Vec<String>,
    /// The metric that chooses these values.
    pub on: Field,
}

impl Tuning {
    /// Returns `None` for a paper that is no study.
    pub fn new(manifest: &Manifest) -> Option<Self> {
        let study = manifest.study()?;
        let claim = manifest
            .claims
            .iter()
            .find(|claim| StudyRules::of(&claim.rules).scale.is_some());

        let name = claim.and_then(|claim| claim.tests.first()?.statistic.metric());
        let metric = study
            .metrics
            .iter()
            .find(|metric| name.is_none_or(|name| metric.name == name))?;

        let rules = claim
            .map(|claim| StudyRules::of(&claim.rules).clone())
            .unwrap_or_default();
        let on = rules
            .scoring
            .tuning_metric(&metric.name)
            .unwrap_or(metric)
            .clone();
        Some(Self {
            metric: metric.clone(),
            axes: rules.tuned,
            on,
        })
    }

    /// Takes one method's settings on all tasks, each with its runs. Returns the index of the best setting on each task,
    /// with the runs that a claim holds out: those of the setting that the other seeds or tasks choose.
    pub fn held_out<'r>(
        &self,
        study: &Study,
        settings: &[(&Axes, Vec<&'r Run>)],
    ) -> Vec<(usize, Vec<&'r Run>)> {
        let axis = study.task_axis().map_or("", |axis| axis.name.as_str());
        let mut candidates = Vec::new();
        for (point, runs) in settings {
            let scores = runs.iter().map(|run| {
                let score = study.score(run, &self.on).unwrap_or(f64::NAN);
                (run.cell.replicate, self.on.sign_at(point) * score)
            });
            candidates.push(Candidate::new(point, axis, scores));
        }

        let mut chosen = Vec::new();
        for choice in choose(&candidates, study.folds.is_some()) {
            let runs = match choice.held_out {
                Some(runs) => runs
                    .iter()
                    .map(|(setting, run)| settings[*setting].1[*run])
                    .collect(),
                None => settings[choice.best].1.clone(),
            };
            chosen.push((choice.best, runs));
        }
        chosen
    }
}
