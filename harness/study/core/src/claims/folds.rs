//! Cross-validation: all folds of all repeats count as the runs of one setting, with a corrected variance.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::claims::PartState;
use harness_core::claims::audit::{Comparison, SettingRuns};
use harness_core::{Axes, Value};

use crate::model::Study;

/// Merges the settings that differ only in their fold. Runs have the same replicate if they share repeat and fold.
pub(super) fn pool<'a>(study: &Study, settings: Vec<SettingRuns<'a>>) -> Vec<SettingRuns<'a>> {
    let Some(axis) = study.fold_axis() else {
        return settings;
    };

    let mut replicates: BTreeMap<(u32, Option<&Value>), u32> = BTreeMap::new();
    let mut pooled: BTreeMap<Axes, SettingRuns<'a>> = BTreeMap::new();
    for mut setting in settings {
        // Without a column of repeats, the rows of a fold are its repeats in order.
        if study.is_imported() && study.seed.is_none() {
            number_consecutively(&mut setting);
        }

        let point = setting.point;
        for replicate in replicates_mut(&mut setting) {
            let next = replicates.len() as u32;
            *replicate = *replicates
                .entry((*replicate, point.get(&axis.name)))
                .or_insert(next);
        }

        let key = point.without(std::slice::from_ref(&axis.name));
        let all = pooled.entry(key.clone()).or_insert_with(|| SettingRuns {
            runs: Vec::new(),
            missing: Vec::new(),
            pooled: Some((key, 0)),
            ..setting.clone()
        });
        all.runs.extend(setting.runs);
        all.missing.extend(setting.missing);
        if let Some((_, folds)) = &mut all.pooled {
            *folds += 1;
        }
    }

    for setting in pooled.values_mut() {
        setting.runs.sort_by_key(|run| run.replicate);
    }
    pooled.into_values().collect()
}

/// Returns the replicates of a setting's runs, including the missing ones.
fn replicates_mut<'s>(setting: &'s mut SettingRuns<'_>) -> impl Iterator<Item = &'s mut u32> {
    setting
        .runs
        .iter_mut()
        .map(|run| &mut run.replicate)
        .chain(&mut setting.missing)
}

/// Replaces each replicate by its rank.
fn number_consecutively(setting: &mut SettingRuns<'_>) {
    let distinct: BTreeSet<u32> = replicates_mut(setting)
        .map(|replicate| *replicate)
        .collect();
    let sorted = Vec::from_iter(distinct);
    for replicate in replicates_mut(setting) {
        *replicate = sorted.partition_point(|other| other < replicate) as u32;
    }
}

/// Completes a comparison on one dataset, if its runs are folds.
pub(super) fn annotate(mut result: Comparison, settings: &[SettingRuns<'_>]) -> Comparison {
    let chosen = result.chosen.iter().flatten().flatten();
    let Some(folds) = chosen.filter_map(|index| settings[*index].folds()).min() else {
        return result;
    };

    // Further repeats hardly narrow the corrected interval.
    result.part.needed = None;
    result.description = format!(
        "{} The Nadeau–Bengio correction for {folds}-fold cross-validation makes it cover new data.",
        result.description
    );
    if folds < 2 && result.part.state == PartState::Undecided {
        result.cause = Some("cross-validation needs at least two folds".to_owned());
    }
    result
}
