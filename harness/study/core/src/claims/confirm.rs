//! Confirms the tuned settings of a script on new seeds, if the grid leaves a claim undecided.
//!
//! The new runs played no part in the choice, so their interval needs no correction for it.

use std::collections::BTreeSet;
use std::ops::Range;

use harness_core::claims::audit::{Comparison, Facts, Observation, Question, SettingRuns};
use harness_core::claims::{PartState, RowKind};
use harness_core::manifest::Manifest;
use harness_core::statistics::best::MIN_RUNS;
use harness_core::{Axes, Cell, Size, grid};

use super::estimate::compare;
use crate::model::{Study, StudyRules};

/// The number of new seeds beyond which the default does not grow with the grid.
const MAX_DEFAULT: u32 = 10;

/// The runs that confirm one part of a claim.
pub(super) struct Confirmation<'a> {
    pub(super) settings: Vec<SettingRuns<'a>>,
    pub(super) replicates: Range<u32>,
}

impl<'a> Confirmation<'a> {
    /// Plans the confirmation of a part; `None` if it is decided or not tuned, or if new seeds cannot help.
    fn plan(
        question: &Question<'_>,
        settings: &[SettingRuns<'a>],
        grid: &Comparison,
    ) -> Option<Self> {
        let [pair] = grid.chosen.as_slice() else {
            return None;
        };
        let chosen: Vec<&SettingRuns<'a>> = pair
            .iter()
            .flatten()
            .map(|index| &settings[*index])
            .collect();
        let first = chosen.first()?;
        let seeds = (first.runs.len() + first.missing.len() + first.dropped.len()) as u32;

        // By default, the new runs are fewer than half of the grid's.
        let affordable = (seeds * settings.len() as u32 - 1) / (2 * chosen.len() as u32);
        let default = affordable.min(MAX_DEFAULT).max(seeds).max(MIN_RUNS as u32);
        let count = StudyRules::of(question.rules).confirm.unwrap_or(default);

        let is_open = grid.part.state == PartState::Undecided
            && (grid.cause.is_none() || seeds < MIN_RUNS as u32);
        let is_tuned = settings.len() > chosen.len();
        (is_open && is_tuned && count > 0).then(|| Self {
            settings: chosen.into_iter().cloned().collect(),
            replicates: seeds..seeds + count,
        })
    }

    /// Returns the chosen settings with only their new runs; `None` unless all of these have run.
    pub(super) fn finished(&self, facts: &Facts<'a>) -> Option<Vec<SettingRuns<'a>>> {
        let mut finished = Vec::new();
        for setting in &self.settings {
            let rows = facts.rows(&RowKind::Confirmation, setting.point).iter();
            let mut runs: Vec<_> = rows
                .filter_map(|row| Observation::new(row, facts))
                .collect();
            runs.retain(|run| self.replicates.contains(&run.replicate));
            if runs.len() != self.replicates.len() {
                return None;
            }
            finished.push(SettingRuns {
                runs,
                missing: Vec::new(),
                dropped: Vec::new(),
                ..setting.clone()
            });
        }
        Some(finished)
    }
}

/// Returns the settings and runs from which a part is estimated.
pub(super) fn judged_settings<'a>(
    study: &Study,
    question: &Question<'a>,
    settings: &[SettingRuns<'a>],
) -> Vec<SettingRuns<'a>> {
    let confirmed = plan_confirmation(study, question, settings)
        .and_then(|plan| plan.finished(&question.facts));
    question.usable(confirmed.as_deref().unwrap_or(settings))
}

/// Plans the confirmation of a part, if the design allows one.
pub(super) fn plan_confirmation<'a>(
    study: &Study,
    question: &Question<'_>,
    settings: &[SettingRuns<'a>],
) -> Option<Confirmation<'a>> {
    if !question.design.confirms(question.test) {
        return None;
    }

    let settings = question.usable(settings);
    Confirmation::plan(question, &settings, &compare(study, question, &settings))
}

pub(super) fn cells(
    manifest: &Manifest,
    point: &Axes,
    replicates: Range<u32>,
) -> impl Iterator<Item = Cell> + use<> {
    let first = Cell {
        paper: manifest.paper.slug.as_str().into(),
        experiment: Study::EXPERIMENT.into(),
        axes: point.clone(),
        replicate: 0,
    };
    replicates.map(move |replicate| Cell {
        replicate,
        ..first.clone()
    })
}

/// Returns every cell that a confirmation could run, whatever the results.
pub(super) fn possible_confirmations(manifest: &Manifest, size: Size) -> BTreeSet<Cell> {
    if !manifest.properties().can_confirm {
        return BTreeSet::new();
    }
    let Some(spec) = manifest.experiments.first() else {
        return BTreeSet::new();
    };

    let seeds = *spec.replicates.at(size);
    let declared = manifest
        .claims
        .iter()
        .filter_map(|claim| StudyRules::of(&claim.rules).confirm);
    let count = declared.fold(seeds.max(MAX_DEFAULT), u32::max);
    grid::points(spec, size)
        .into_iter()
        .flat_map(|point| cells(manifest, &point, seeds..seeds + count))
        .collect()
}
