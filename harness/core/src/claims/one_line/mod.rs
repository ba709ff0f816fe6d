//! Judges one-line claims. Their measurements are the values of single runs, labelled with the whole grid point,
//! because settings are chosen by their means and runs need not be paired.

mod candidates;
mod contrast;
mod runs;

use std::collections::BTreeMap;

pub use self::candidates::{TunedPart, TunedSetting, TunedSide, tuned_parts};
pub use self::contrast::Contrast;
pub use self::runs::{Observation, Question, SettingRuns};
use super::comparison::Comparison;
use super::facts::Facts;
use super::finding::Measurement;
use super::looks::Design;
use super::part::Levels;
use crate::axes::Axes;
use crate::model::{Claim, Manifest, Test};
use crate::size::Size;

/// Judges the parts of a one-line claim. `settings` holds the measurements of each grid point.
pub(super) fn judge(
    design: &Design<'_>,
    claim: &Claim,
    test: &Test,
    settings: &[&[&Measurement]],
    facts: &Facts<'_>,
) -> Vec<Comparison> {
    parts(design, claim, test, settings, facts)
        .into_iter()
        .map(|(question, settings)| design.manifest.audit().judge_settings(&question, settings))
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
    let mut parts = Vec::new();
    for (group, settings) in groups {
        let question = Question::new(*design, test, &claim.rules, group, levels, facts);
        let usable = settings.into_iter().collect::<Option<_>>();
        let settings = design.manifest.audit().pool(usable.unwrap_or_default());
        parts.push((question, settings));
    }
    parts
}

/// Returns the question and the settings of each part of a one-line claim, from measurements in any order.
pub fn parts_of<'a>(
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
        let indices = manifest
            .audit()
            .compare(&question, &settings)
            .chosen
            .into_iter()
            .flatten()
            .flatten();
        chosen.extend(indices.map(|index| settings[index].axes().clone()));
    }
    chosen
}
