//! Completes a study's one-line claims: their tasks and folds, their scale, and the wording of their scores.

use std::sync::Arc;

use harness_core::Axes;
use harness_core::manifest::plugin::{Completion, OneLineDraft, varying_axes};
use harness_core::manifest::{Rules, Scale, Statistic, Test};

use crate::model::{Checkpoint, Field, Study, StudyRules};

/// Returns a metric or a target by its name.
pub(super) fn metric<'a>(study: &'a Study, name: &str) -> Option<&'a Field> {
    let mut fields = study.metrics.iter().chain(&study.targets);
    fields.find(|field| field.name == name)
}

/// Returns whether higher values are better; `None` if that differs between the tasks of these grid points.
pub(super) fn direction(metric: &Field, points: &[&Axes]) -> Option<bool> {
    let mut directions = points.iter().map(|point| metric.is_higher_better_at(point));
    let first = directions.next().unwrap_or(metric.higher_is_better);
    directions.all(|other| other == first).then_some(first)
}

/// Pools the folds, and the tasks of a comparison that reads several.
pub(super) fn complete(
    study: &Study,
    draft: &OneLineDraft<'_>,
    test: &mut Test,
    rules: &mut Rules,
) -> Result<Completion, String> {
    let task = study.task_axis().map(|axis| &axis.name);
    let fold = study.fold_axis().map(|axis| &axis.name);
    let mut axes = task.into_iter().chain(fold);
    if let Some(axis) = axes.find(|axis| draft.tuned.contains(axis)) {
        return Err(format!(
            "`{axis}` is not a setting, so remove it from `tune`"
        ));
    }

    let mut own = StudyRules::of(rules).clone();
    let task = task.filter(|axis| compares_across(draft, test, axis));
    if task.is_some() {
        let scale = scale(study, draft)?;
        test.name.push_str(match scale {
            Scale::Relative | Scale::Both => " across tasks (%)",
            Scale::Absolute => " across tasks",
        });
        own.scale = Some(scale);
    } else {
        draft.on_one_task()?;
        check_direction(study, draft, test)?;
    }

    // A target reads the whole curve, whatever the default `at`.
    if draft.reads_target {
        own.scoring.checkpoint = None;
    }

    let judged = test.statistic.metric();
    let tuned_on = judged.and_then(|judged| own.scoring.tuning_metric(judged));
    let completion = Completion {
        pooled: task.into_iter().chain(fold).cloned().collect(),
        tuned_on: tuned_on.map(|metric| metric.column.clone()),
        scope: task.map(|_| "across tasks".to_owned()),
        reading: own.scoring.checkpoint.as_ref().map(describe),
    };
    rules.plugin = Some(Arc::new(own));
    Ok(completion)
}

/// Returns whether a test is a comparison that reads several values of an axis as one.
fn compares_across(draft: &OneLineDraft<'_>, test: &Test, axis: &str) -> bool {
    let Statistic::Compare {
        numerator,
        denominators,
        ..
    } = &test.statistic
    else {
        return false;
    };

    let selected = draft.points.iter().filter(|point| test.select.takes(point));
    let is_fixed = denominators
        .iter()
        .chain([numerator])
        .any(|side| side.get(axis).is_some());
    let is_separated = test.each.iter().any(|name| name == axis);
    varying_axes(selected).contains(axis) && !is_fixed && !is_separated
}

/// Returns the scale of a comparison across tasks: that of the claim or its margin, or else the default.
fn scale(study: &Study, draft: &OneLineDraft<'_>) -> Result<Scale, &'static str> {
    match (draft.margin, draft.table.word("differences", &Scale::WORDS)) {
        (Some(margin), Some(declared)) if margin != declared => Err(
            "a margin in % is relative, and any other is absolute; remove `differences`, or change the margin",
        ),
        (margin, declared) => Ok(margin.or(declared).or(study.scale).unwrap_or(Scale::Both)),
    }
}

/// Fails if a claim that does not compare across tasks reads a metric in both directions.
fn check_direction(
    study: &Study,
    draft: &OneLineDraft<'_>,
    test: &Test,
) -> Result<(), &'static str> {
    match test.statistic.metric().and_then(|name| metric(study, name)) {
        Some(metric) if direction(metric, draft.subject_points).is_none() => Err(
            "the metric's direction differs between these tasks; select those of one direction with `where`",
        ),
        _ => Ok(()),
    }
}

/// Says where each run is read.
fn describe(checkpoint: &Checkpoint) -> String {
    match checkpoint {
        Checkpoint::Best(metric) => format!("at each run's best {}", metric.column),
        Checkpoint::Last(count) => format!("over the last {count} values"),
    }
}
