//! Audits a study's longer claims, such as ratios and medians, which have one number for each replicate.

use super::lengths::{PRINTED_NOTE, Unit};
use super::runs::number;
use super::{AT_COMMON_STEP, Comparison, Facts, OFF_PEAK, PEAK, peak_remedy, range};
use crate::claims::finding::{Measured, Measurement, PartState};
use crate::claims::part::{self, Levels};
use crate::model::{self, Concern, Estimand, Rules, Statistic, Study, Test};
use crate::statistics::best::MIN_RUNS;

/// The start of the reason that a replicate has no number because a table lacks one of its runs.
pub(in crate::claims) const MISSING_RUN: &str = "the table has no value for ";

pub(in crate::claims) fn is_missing(row: &Measurement) -> bool {
    matches!(&row.value, Measured::Absent(reason) if reason.starts_with(MISSING_RUN))
}

/// Returns whether enough replicates are complete to judge a part without the others.
pub(in crate::claims) fn has_enough(rows: &[&Measurement]) -> bool {
    rows.iter().filter(|row| !is_missing(row)).count() >= MIN_RUNS
}

/// Judges one part from its replicates.
pub(in crate::claims) fn audit(
    test: &Test,
    (study, rules): (&Study, &Rules),
    (rows, facts): (&[&Measurement], &Facts<'_>),
    levels: Levels,
) -> Comparison {
    let has_diverged = |row: &Measurement| number(row).is_some_and(f64::is_nan);
    let drops_missing = has_enough(rows);
    let drops_diverged = rules.accepts(Concern::DivergedRuns);
    let judge = |others: &[&Measurement], drops_diverged: bool| {
        let pairs = others.iter().zip(rows);
        let kept = pairs.filter(|(_, own)| {
            !(drops_missing && is_missing(own) || drops_diverged && has_diverged(own))
        });
        let kept: Vec<&Measurement> = kept.map(|(row, _)| *row).collect();
        let mut part = part::judge(test, &kept, levels);
        part.group.clone_from(&rows[0].group);
        part
    };
    let mut result = Comparison::new(judge(rows, drops_diverged), None);
    let fact = |control| facts.rows(control, &rows[0].group);
    let holds_with = |others: &[&Measurement], state| judge(others, drops_diverged).state == state;
    let all = rows.len();
    result.check_folds(study);
    result.note_ranked_step(study, test);
    let missing = rows.iter().filter(|row| is_missing(row)).count();
    if missing > 0 {
        let text = format!("runs are missing in {missing} of {all} replicates");
        result.raise(
            rules,
            (Concern::MissingRuns, text, "supply them, or "),
            |state| survives_missing(test, rows, levels, state),
        );
    }
    let diverged = rows.iter().filter(|row| has_diverged(row)).count();
    if diverged > 0 {
        let text = format!("{diverged} of {all} replicates diverged or have no finite statistic");
        result.raise(rules, (Concern::DivergedRuns, text, ""), |state| {
            state == PartState::Missed || judge(rows, true).state == state
        });
    }
    let (unit, span) = facts.lengths(&rows[0].group);
    if unit == Unit::Printed {
        result.notes.push(PRINTED_NOTE.to_owned());
    } else if let [Some(common), Some(longest)] =
        span.iter().map(|row| number(row)).collect::<Vec<_>>()[..]
    {
        let text = format!(
            "the runs end at different steps ({})",
            range(common, longest)
        );
        let remedy = unit.remedy(common, " in the test");
        result.raise(
            rules,
            (Concern::UnequalSteps, text, remedy.as_str()),
            |state| holds_with(fact(AT_COMMON_STEP), state),
        );
    }
    if !fact(OFF_PEAK).is_empty() {
        let remedy = peak_remedy(Some(study), test, " in [study]");
        result.raise(
            rules,
            (Concern::Peak, PEAK.to_owned(), remedy.as_str()),
            |state| holds_with(fact(OFF_PEAK), state),
        );
    }
    if is_constant(test, &result) {
        let text =
            "the sides differ by an identical amount in every replicate, which gives no interval"
                .to_owned();
        result.raise(
            rules,
            (Concern::ConstantDifference, text, "log more digits, or "),
            |_| false,
        );
    }
    result
}

/// Returns whether a result holds wherever the missing replicates lie.
fn survives_missing(test: &Test, rows: &[&Measurement], levels: Levels, state: PartState) -> bool {
    [f64::NEG_INFINITY, f64::INFINITY]
        .into_iter()
        .all(|extreme| {
            let fill = |row: &&Measurement| Measurement {
                value: if is_missing(row) {
                    Measured::Number(extreme)
                } else {
                    row.value.clone()
                },
                ..(*row).clone()
            };
            let filled: Vec<Measurement> = rows.iter().map(fill).collect();
            part::judge(test, &filled.iter().collect::<Vec<_>>(), levels).state == state
        })
}

/// Returns whether the mean of a comparison rests on replicates that differ only by rounding errors.
fn is_constant(test: &Test, result: &Comparison) -> bool {
    let tolerance = match test.statistic {
        Statistic::Compare {
            comparison: model::Comparison::Difference,
            ..
        } => 1e-4,
        Statistic::Compare { .. } => 1e-12,
        _ => return false,
    };
    let part = &result.part;
    let is_flat = part.estimate.is_finite()
        && part.largest - part.smallest <= tolerance * part.estimate.abs();
    test.estimand == Estimand::Mean && is_flat
}
