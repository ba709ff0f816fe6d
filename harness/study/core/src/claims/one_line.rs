//! Judges a study's one-line claims, across tasks and folds, and on the new seeds that confirm them.

use std::collections::BTreeSet;

use harness_core::claims::audit::{Comparison, Design, Question, SettingRuns, parts_of};
use harness_core::claims::{Claim, Measurement, Part};
use harness_core::manifest::Manifest;
use harness_core::{Cell, Size};

use super::audit::sides;
use super::confirm::{self, plan_confirmation};
use crate::model::{Study, StudyManifest as _};

/// Judges one part on the new seeds of its confirmation if those have run, and otherwise on the grid.
pub(super) fn judge_part<'a>(
    study: &Study,
    question: &Question<'a>,
    mut settings: Vec<SettingRuns<'a>>,
) -> Comparison {
    let confirmation = plan_confirmation(study, question, &settings);
    let Some(confirmed) = confirmation.and_then(|plan| plan.finished(&question.facts)) else {
        return sides::audit(study, question, settings, Vec::new());
    };

    let tuned = settings.len();
    settings.retain(|setting| confirmed.iter().all(|chosen| chosen.point != setting.point));
    let mut result = sides::audit(study, question, confirmed, settings);
    result.description = format!(
        "{} These are new seeds, run after the choice among {tuned} settings.",
        result.description
    );
    result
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
    Some(judge_part(manifest.study()?, &question, settings).description)
        .filter(|text| !text.is_empty())
}

/// Returns the runs on new seeds that these measurements of a script's grid call for, whether or not they have run.
pub(super) fn confirmations(
    study: &Study,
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
        let Some(plan) = plan_confirmation(study, &question, &settings) else {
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
