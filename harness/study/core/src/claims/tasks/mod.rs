//! Compares two sides across tasks, from one difference for each task that both have.

mod choice;
mod limits;
mod on_scale;
mod scores;
mod signed_rank;
mod tuning;

use harness_core::claims::PartState;
use harness_core::claims::audit::{Comparison, Question, REMEDY, SettingRuns};
use harness_core::manifest::Scale;
use harness_core::statistics::mean;

use self::limits::Unit;
use self::on_scale::Lacking;
use self::scores::Score;
pub use self::tuning::Tuning;
use crate::model::{StudyManifest as _, StudyRules};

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
    let axis = question.design.manifest.study()?.task_axis()?;
    let scale = StudyRules::of(question.rules).scale?;

    let tasks = scores::by_task(question, settings, &axis.name);
    let pairs: Vec<[&Score; 2]> = tasks
        .iter()
        .filter_map(|[a, b]| Some([a.as_ref()?, b.as_ref()?]))
        .collect();
    let lacking = match side {
        Some(side) => Lacking {
            side,
            count: tasks.iter().filter(|task| task[side].is_none()).count(),
        },
        None => Lacking::default(),
    };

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

/// Judges the tasks' pairs of scores on `scale`. If they have no ratios, a relative test cannot
/// be judged, and a test on both scales uses only absolute differences.
fn judge(
    question: &Question<'_>,
    pairs: &[[&Score; 2]],
    scale: Scale,
    lacking: Lacking,
) -> Comparison {
    match (scale, has_ratios(pairs)) {
        (Scale::Absolute, _) => judge_in_unit(question, pairs, Unit::Fixed(1.0), lacking),
        (Scale::Relative, true) => judge_in_unit(question, pairs, Unit::Relative, lacking),
        (Scale::Relative, false) => {
            let remedy = "give the claim a margin in the metric's units, such as `by 0`, and no `differences`";
            Comparison::new(
                question.empty.clone(),
                Some(format!("{NO_RATIOS}{REMEDY}{remedy}")),
            )
        }
        (Scale::Both, true) => judge_on_both_scales(question, pairs, lacking),
        (Scale::Both, false) => {
            // The test is reported in percent. A unit that all tasks share gives the verdict of absolute differences.
            let sizes: Vec<f64> = pairs
                .iter()
                .flatten()
                .map(|score| score.best.mean.abs())
                .filter(|size| size.is_finite())
                .collect();
            let unit = Unit::Fixed(0.01 * mean(&sizes).max(f64::MIN_POSITIVE));

            let mut result = judge_in_unit(question, pairs, unit, lacking);
            result.notes.push(format!(
                "{NO_RATIOS}, so the differences are absolute, and shown in percent of the mean size of all scores"
            ));
            result
        }
    }
}

fn judge_in_unit(
    question: &Question<'_>,
    pairs: &[[&Score; 2]],
    unit: Unit,
    lacking: Lacking,
) -> Comparison {
    let (mut result, p_sentence) = on_scale::judge(question, pairs, unit, lacking);
    result.description.extend(p_sentence);
    result
}

/// Returns the result of relative differences, which is undecided unless absolute differences agree.
fn judge_on_both_scales(
    question: &Question<'_>,
    pairs: &[[&Score; 2]],
    lacking: Lacking,
) -> Comparison {
    let mut result = judge_in_unit(question, pairs, Unit::Relative, lacking);
    let (absolute, p_sentence) = on_scale::judge(question, pairs, Unit::Fixed(1.0), lacking);
    result.description.extend(p_sentence);

    if result.part.state != absolute.part.state {
        let absolute = outcome(absolute.part.state);
        let relative = outcome(result.part.state);
        result.cause = Some(format!(
            "the verdict depends on the scale: absolute differences {absolute} the claim, and relative ones {relative} \
             it{REMEDY}add `differences = \"absolute\"` to the claim if one unit of the metric is worth the same on \
             every task, and \"relative\" if not"
        ));
        result.part.state = PartState::Undecided;
        result.part.margin = 0.0;
    }
    result
}

/// Returns whether relative differences have a meaning: all runs have one sign, and no mean is 0 unless both are.
fn has_ratios(pairs: &[[&Score; 2]]) -> bool {
    let ends: Vec<f64> = pairs
        .iter()
        .flatten()
        .filter(|score| score.best.mean.is_finite())
        .flat_map(|score| [score.sign * score.best.min, score.sign * score.best.max])
        .collect();
    let has_one_sign = ends.iter().all(|end| *end >= 0.0) || ends.iter().all(|end| *end <= 0.0);
    let has_lone_zero = pairs
        .iter()
        .any(|[a, b]| (a.best.mean == 0.0) != (b.best.mean == 0.0));
    has_one_sign && !has_lone_zero
}

const fn outcome(state: PartState) -> &'static str {
    match state {
        PartState::Met => "support",
        PartState::Missed => "contradict",
        PartState::Undecided => "do not decide",
    }
}
