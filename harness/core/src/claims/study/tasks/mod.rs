//! Compares two sides across tasks, from one difference for each task that both have.

mod choice;
mod limits;
mod on_scale;
mod scores;
mod tuning;

use self::limits::Unit;
use self::on_scale::Lacking;
use self::scores::Score;
pub use self::tuning::Tuning;
use super::audit::{Comparison, Question, REMEDY, SettingRuns};
use crate::claims::finding::PartState;
use crate::model::Scale;
use crate::statistics::mean;

const NO_RATIOS: &str = "relative differences need scores of one sign, away from zero";

/// Judges one part; `None` unless its test is across tasks.
pub(super) fn compare(question: &Question<'_>, settings: &[SettingRuns<'_>]) -> Option<Comparison> {
    compare_with_worst(question, settings, None)
}

/// Returns whether a result holds if the tasks that a side lacks were its worst.
pub(super) fn survives_missing(
    question: &Question<'_>,
    settings: &[SettingRuns<'_>],
    side: usize,
    state: PartState,
) -> bool {
    compare_with_worst(question, settings, Some(side))
        .is_none_or(|result| result.part.state == state)
}

/// Like [`compare`], but the tasks that one side lacks may count as its worst.
fn compare_with_worst(
    question: &Question<'_>,
    settings: &[SettingRuns<'_>],
    side: Option<usize>,
) -> Option<Comparison> {
    let (axis, scale) = (question.study?.task_axis()?, question.rules.scale?);
    let tasks = scores::by_task(question, settings, &axis.name);
    let pairs = tasks
        .iter()
        .filter_map(|[a, b]| Some([a.as_ref()?, b.as_ref()?]));
    let pairs: Vec<[&Score; 2]> = pairs.collect();
    let lacking = side.map_or((0, 0), |side| {
        (
            side,
            tasks.iter().filter(|task| task[side].is_none()).count(),
        )
    });
    let result = if pairs.is_empty() {
        let cause = format!("the sides have no results for the same {}", axis.column);
        Comparison::new(question.empty.clone(), Some(cause))
    } else {
        judge(question, &pairs, scale, lacking)
    };
    let chosen = tasks
        .iter()
        .map(|sides| sides.each_ref().map(|side| Some(side.as_ref()?.index)));
    Some(Comparison {
        chosen: chosen.collect(),
        ..result
    })
}

fn judge(
    question: &Question<'_>,
    pairs: &[[&Score; 2]],
    scale: Scale,
    lacking: Lacking,
) -> Comparison {
    let on = |unit| {
        let (mut result, p_value) = on_scale::judge(question, pairs, unit, lacking);
        let name = if matches!(unit, Unit::Relative) {
            "Relative"
        } else {
            "Absolute"
        };
        let p_value = p_value.map(|text| format!(" {name} differences give {text}."));
        result.description.extend(p_value.clone());
        (result, p_value)
    };
    match (scale, has_ratios(pairs)) {
        (Scale::Absolute, _) => on(Unit::Fixed(1.0)).0,
        (Scale::Relative, true) => on(Unit::Relative).0,
        (Scale::Relative, false) => {
            let remedy = "give the claim a margin in the metric's units, such as `by 0`, and no `differences`";
            Comparison::new(
                question.empty.clone(),
                Some(format!("{NO_RATIOS}{REMEDY}{remedy}")),
            )
        }
        (Scale::Both, true) => {
            let ((mut result, _), (absolute, p_value)) = (on(Unit::Relative), on(Unit::Fixed(1.0)));
            result.description.extend(p_value);
            if result.part.state != absolute.part.state {
                let [absolute, relative] =
                    [&absolute, &result].map(|result| outcome(result.part.state));
                result.cause = Some(format!(
                    "the verdict depends on the scale: absolute differences {absolute} the claim, and relative ones {relative} \
                     it{REMEDY}add `differences = \"absolute\"` to the claim if one unit of the metric is worth the same on \
                     every task, and \"relative\" if not"
                ));
                (result.part.state, result.part.margin) = (PartState::Undecided, 0.0);
            }
            result
        }
        (Scale::Both, false) => {
            // The test is reported in percent. A unit that all tasks share gives the verdict of absolute differences.
            let sizes = pairs.iter().flatten().map(|score| score.best.mean.abs());
            let size = mean(&sizes.filter(|size| size.is_finite()).collect::<Vec<_>>());
            let (mut result, _) = on(Unit::Fixed(0.01 * size.max(f64::MIN_POSITIVE)));
            result.notes.push(format!(
                "{NO_RATIOS}, so the differences are absolute, and shown in percent of the mean size of all scores"
            ));
            result
        }
    }
}

/// Returns whether relative differences have a meaning: all runs have one sign, and no mean is 0 unless both are.
fn has_ratios(pairs: &[[&Score; 2]]) -> bool {
    let scores = || {
        pairs
            .iter()
            .flatten()
            .filter(|score| score.best.mean.is_finite())
    };
    let ends =
        || scores().flat_map(|score| [score.best.min, score.best.max].map(|end| score.sign * end));
    let has_one_zero = |[a, b]: &[&Score; 2]| (a.best.mean == 0.0) != (b.best.mean == 0.0);
    (ends().all(|end| end >= 0.0) || ends().all(|end| end <= 0.0))
        && !pairs.iter().any(has_one_zero)
}

const fn outcome(state: PartState) -> &'static str {
    match state {
        PartState::Met => "support",
        PartState::Missed => "contradict",
        PartState::Undecided => "do not decide",
    }
}
