//! Judges one-line claims. Their measurements are the values of single runs, labelled with the whole grid point,
//! because settings are chosen by their means and runs need not be paired.

use std::collections::{BTreeMap, BTreeSet};

use super::audit::{Comparison, Facts, Question, SettingRuns, flags, sides};
use super::confirm::{self, Confirmation};
use super::contrast::Contrast;
use super::{folds, tasks};
use crate::axes::Axes;
use crate::cell::Cell;
use crate::claims::finding::{Measurement, Part};
use crate::claims::looks::Design;
use crate::claims::part::Levels;
use crate::model::{Claim, Manifest, Test};
use crate::size::Size;

/// Judges the parts of a one-line claim. `settings` holds the measurements of each grid point.
pub(in crate::claims) fn judge(
    design: &Design<'_>,
    claim: &Claim,
    test: &Test,
    settings: &[&[&Measurement]],
    facts: &Facts<'_>,
) -> Vec<Comparison> {
    parts(design, claim, test, settings, facts)
        .into_iter()
        .map(|(question, settings)| {
            let mut result = judge_part(design, &question, settings);
            flags::apply(facts, &mut result);
            result
        })
        .collect()
}

/// Returns the question of each part with its settings, which are none if a run is unusable.
fn parts<'a>(
    design: &'a Design<'_>,
    claim: &'a Claim,
    test: &'a Test,
    settings: &[&[&'a Measurement]],
    facts: &Facts<'a>,
) -> Vec<(Question<'a>, Vec<SettingRuns<'a>>)> {
    // A grid point whose runs are all missing appears only in the facts.
    let mut points: BTreeMap<&Axes, &[&Measurement]> =
        facts.incomplete().map(|point| (point, &[][..])).collect();
    points.extend(settings.iter().map(|rows| (&rows[0].group, *rows)));

    let mut groups: BTreeMap<Axes, Vec<Option<SettingRuns<'a>>>> = BTreeMap::new();
    for (point, rows) in points {
        let group = point.only(test.each.iter().map(String::as_str));
        groups
            .entry(group)
            .or_default()
            .push(SettingRuns::new(point, rows, facts));
    }

    let levels = Levels::new(groups.len(), design.looks(test));
    let (study, reads_target) = (design.manifest.study(), facts.reads_target());
    let mut parts = Vec::new();
    for (group, settings) in groups {
        let question = Question::new(test, study, &claim.rules, group, levels, reads_target);
        let usable = settings.into_iter().collect::<Option<_>>();
        let settings = folds::pool(&question, usable.unwrap_or_default());
        parts.push((question, settings));
    }
    parts
}

/// Judges one part on the new seeds of its confirmation if those have run, and otherwise on the grid.
fn judge_part(
    design: &Design<'_>,
    question: &Question<'_>,
    mut settings: Vec<SettingRuns<'_>>,
) -> Comparison {
    let confirmation = plan_confirmation(design, question, &settings);
    let Some(confirmed) = confirmation.and_then(|plan| plan.finished()) else {
        return sides::audit(question, settings, Vec::new(), compare);
    };

    let tuned = settings.len();
    settings.retain(|setting| confirmed.iter().all(|chosen| chosen.point != setting.point));
    let mut result = sides::audit(question, confirmed, settings, compare);
    result.description = format!(
        "{} These are new seeds, run after the choice among {tuned} settings.",
        result.description
    );
    result
}

/// Returns the settings and runs from which [`judge_part`] estimates a part.
pub(super) fn judged_settings<'a>(
    design: &Design<'_>,
    question: &Question<'_>,
    settings: &[SettingRuns<'a>],
) -> Vec<SettingRuns<'a>> {
    let confirmed = plan_confirmation(design, question, settings).and_then(|plan| plan.finished());
    question.usable(confirmed.as_deref().unwrap_or(settings))
}

fn plan_confirmation<'a>(
    design: &Design<'_>,
    question: &Question<'_>,
    settings: &[SettingRuns<'a>],
) -> Option<Confirmation<'a>> {
    if !design.confirms(question.test) {
        return None;
    }

    let settings = question.usable(settings);
    Confirmation::plan(question, &settings, &compare(question, &settings))
}

/// Estimates one part. The audit calls this again with other values.
pub(super) fn compare(question: &Question<'_>, settings: &[SettingRuns<'_>]) -> Comparison {
    if let Some(result) = tasks::compare(question, settings) {
        return result;
    }
    if let Some(contrast) = Contrast::new(question, settings) {
        return folds::annotate(contrast.judge(), settings);
    }

    let group = &question.empty.group;
    let cause = if group.is_empty() {
        "a side has no finished runs".to_owned()
    } else {
        format!("only one side has runs at {group}; `where` selects the settings to compare")
    };
    Comparison::new(question.empty.clone(), Some(cause))
}

/// Like [`parts`], from measurements in any order.
pub(super) fn parts_of<'a>(
    design: &'a Design<'_>,
    claim: &'a Claim,
    measurements: &'a [Measurement],
) -> Vec<(Question<'a>, Vec<SettingRuns<'a>>)> {
    let Some(test) = claim.tests.first() else {
        return Vec::new();
    };

    let (mut rows, facts): (Vec<_>, Vec<_>) = measurements
        .iter()
        .filter(|row| row.claim == claim.id)
        .partition(|row| row.is_claim());
    rows.sort_by_key(|row| (&row.group, row.replicate));
    let settings: Vec<_> = rows.chunk_by(|a, b| a.group == b.group).collect();
    let facts = Facts::new(facts.into_iter());
    parts(design, claim, test, &settings, &facts)
}

/// Says which settings one part of a one-line claim compares, and by which interval.
pub fn describe_comparison(
    manifest: &Manifest,
    size: Size,
    claim: &Claim,
    part: &Part,
    measurements: &[Measurement],
) -> Option<String> {
    let design = &Design::new(manifest, size);
    let (question, settings) = parts_of(design, claim, measurements)
        .into_iter()
        .find(|(question, _)| question.empty.group == part.group)?;
    Some(judge_part(design, &question, settings).description).filter(|text| !text.is_empty())
}

/// Returns the settings that a one-line claim compares after tuning. They lack the axis of folds.
pub fn chosen_settings(
    manifest: &Manifest,
    size: Size,
    claim: &Claim,
    measurements: &[Measurement],
) -> Vec<Axes> {
    let design = Design::new(manifest, size);
    let mut chosen = Vec::new();
    for (question, mut settings) in parts_of(&design, claim, measurements) {
        settings.retain(|setting| !setting.runs.is_empty());
        let indices = compare(&question, &settings)
            .chosen
            .into_iter()
            .flatten()
            .flatten();
        chosen.extend(indices.map(|index| settings[index].axes().clone()));
    }
    chosen
}

/// Returns the [`chosen_settings`] of all claims that tune.
pub fn tuned_settings(
    manifest: &Manifest,
    size: Size,
    measurements: &[Measurement],
) -> BTreeSet<Axes> {
    manifest
        .claims
        .iter()
        .filter(|claim| claim.is_one_line && !claim.rules.tuned.is_empty())
        .flat_map(|claim| chosen_settings(manifest, size, claim, measurements))
        .collect()
}

/// Returns the runs on new seeds that these measurements of a script's grid call for, whether or not they have run.
pub fn confirmations(
    manifest: &Manifest,
    size: Size,
    measurements: &[Measurement],
) -> BTreeSet<Cell> {
    let design = Design::new(manifest, size);
    let parts = manifest
        .claims
        .iter()
        .filter(|claim| claim.is_one_line && claim.tests.iter().any(|test| design.confirms(test)))
        .flat_map(|claim| parts_of(&design, claim, measurements));

    let mut cells = BTreeSet::new();
    for (question, settings) in parts {
        let Some(plan) = plan_confirmation(&design, &question, &settings) else {
            continue;
        };
        for setting in &plan.settings {
            cells.extend(confirm::cells(
                manifest,
                setting.point,
                plan.replicates.clone(),
            ));
        }
    }
    cells
}
