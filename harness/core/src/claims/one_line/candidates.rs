//! The settings among which a one-line claim chooses, for the check of tuning.

use std::ops::Sub as _;

use super::parts_of;
use super::runs::{Question, SettingRuns};
use crate::axes::Axes;
use crate::claims::finding::Measurement;
use crate::claims::looks::Design;
use crate::manifest::plugin::{PluginRules, TuningMetric};
use crate::model::{Claim, Manifest};
use crate::size::Size;

/// The choices of one part of a claim.
#[derive(Clone, Debug)]
pub struct TunedPart {
    /// The values of the test's `each` axes.
    pub group: Axes,
    /// For each task, the choices of the first side and, unless that is a number, of the second.
    pub tasks: Vec<Vec<TunedSide>>,
    /// The difference between the two sides of one task.
    pub difference: fn(f64, f64) -> f64,
    /// Whether the estimate rises as the first side gets better.
    pub rises_with_lead: bool,
    /// The metric that chooses the settings, unless it is the judged one.
    pub tuning_metric: Option<TuningMetric>,
}

/// The settings of one side on one task.
#[derive(Clone, Debug)]
pub struct TunedSide {
    /// The candidates.
    pub settings: Vec<TunedSetting>,
    /// The index of the one that the claim reads.
    pub chosen: usize,
    /// Whether higher values of the judged metric are better.
    pub is_higher_better: bool,
    /// The same for the metric that tunes, if it is another one.
    pub is_higher_score_better: Option<bool>,
}

/// The runs of one candidate. One that diverged is NaN.
#[derive(Clone, Debug)]
pub struct TunedSetting {
    /// Its axis values, without the fold.
    pub point: Axes,
    /// The judged metric.
    pub values: Vec<f64>,
    /// The metric that tunes.
    pub scores: Vec<f64>,
    /// A summary of each run's curve, if the judged metric is a target.
    pub curves: Vec<f64>,
}

/// Returns the parts of a one-line claim in which a side has several settings.
pub fn tuned_parts(
    manifest: &Manifest,
    size: Size,
    claim: &Claim,
    measurements: &[Measurement],
) -> Vec<TunedPart> {
    let rules = claim.rules.plugin.as_deref();
    let is_untuned = manifest.tunes_in_claims() && !rules.is_some_and(PluginRules::tunes);
    if !claim.is_one_line || is_untuned {
        return Vec::new();
    }

    let design = Design::new(manifest, size);
    let mut parts = Vec::new();
    for (question, all) in parts_of(&design, claim, measurements) {
        let usable = question.usable(&all);

        let sides = question.sides.iter().flatten().count();
        let task = |chosen: &[Option<usize>; 2]| -> Option<Vec<TunedSide>> {
            (0..sides)
                .map(|side| tuned_side(&question, &all, side, usable[chosen[side]?].axes()))
                .collect()
        };
        let chosen = manifest.audit().compare(&question, &usable).chosen;
        let tasks: Vec<_> = chosen.iter().filter_map(task).collect();
        if tasks.iter().flatten().any(|side| side.settings.len() > 1) {
            parts.push(TunedPart {
                group: question.empty.group.clone(),
                tasks,
                difference: rules.map_or(f64::sub, PluginRules::difference),
                rises_with_lead: question.sign > 0.0,
                tuning_metric: question.tuning_metric(),
            });
        }
    }
    parts
}

/// Returns the settings of a side on the task of its `chosen` one.
fn tuned_side(
    question: &Question<'_>,
    all: &[SettingRuns<'_>],
    side: usize,
    chosen: &Axes,
) -> Option<TunedSide> {
    let tuning_metric = question.tuning_metric();
    let sign = question.sign_at(chosen);
    let score_sign = (tuning_metric.as_ref())
        .and_then(|metric| question.declared_sign(&metric.name, chosen))
        .unwrap_or(sign);

    let task_axis = question.design.manifest.properties().task_axis;
    let is_on_task = |setting: &&SettingRuns<'_>| {
        task_axis.is_none_or(|axis| setting.point.get(axis) == chosen.get(axis))
    };
    let settings: Vec<TunedSetting> = question
        .side(all, side)
        .into_iter()
        .map(|index| &all[index])
        .filter(is_on_task)
        .filter(|setting| !setting.runs.is_empty())
        .map(|setting| {
            // A claim may leave out the runs that diverged, but a setting without any others still shows a limit.
            let kept = setting.clone().under(question.rules).runs;
            let runs = if kept.is_empty() {
                &setting.runs
            } else {
                &kept
            };
            let runs = runs.iter();
            TunedSetting {
                point: setting.axes().clone(),
                values: runs.clone().map(|run| run.value).collect(),
                curves: runs
                    .clone()
                    .map(|run| run.curve.unwrap_or(f64::NAN))
                    .collect(),
                scores: runs
                    .map(|run| score_sign * run.tuning_score(sign))
                    .collect(),
            }
        })
        .collect();

    Some(TunedSide {
        chosen: settings.iter().position(|it| it.point == *chosen)?,
        settings,
        is_higher_better: sign > 0.0,
        is_higher_score_better: tuning_metric.map(|_| score_sign > 0.0),
    })
}
