//! Audits a study's longer claims, such as ratios and medians, which have one number for each replicate.

use harness_core::claims::audit::{
    Comparison, Facts, Levels, has_enough, is_missing, judge_part, number,
};
use harness_core::claims::{Measured, Measurement, Part, PartState, RowKind};
use harness_core::manifest;
use harness_core::manifest::{Concern, Estimand, Rules, Test};
use harness_core::statistics::fold_correction;

use super::lengths::{PRINTED_NOTE, SEE_LOGS, SINGLE_VALUE, Unit, recorded_lengths};
use super::{DataChecks as _, PEAK, flags, peak_remedy, range};
use crate::model::Study;

/// Judges one part from its replicates.
pub(in crate::claims) fn audit(
    test: &Test,
    study: &Study,
    rules: &Rules,
    rows: &[&Measurement],
    facts: &Facts<'_>,
    levels: Levels,
) -> Comparison {
    let audit = Audit {
        test,
        rules,
        rows,
        facts,
        levels,
    };
    let part = audit.judge(rows, rules.accepts(Concern::DivergedRuns));
    let mut result = Comparison::new(part.clone(), None);

    result.check_folds(study, rules, part.n, |folds, _| {
        survives_folds(&part, folds)
    });
    result.check_reading(study, test);
    flags::apply(facts, &mut result);
    audit.check_missing(&mut result);
    // A target's interval allows for infinite costs, and for equal ones.
    if facts.reads_target() {
        return result;
    }
    audit.check_diverged(&mut result);
    audit.check_lengths(&mut result);
    audit.check_peak(study, &mut result);
    audit.check_constant(&mut result);
    result
}

/// The replicates of one part, which can be judged again with other values.
struct Audit<'a> {
    test: &'a Test,
    rules: &'a Rules,
    rows: &'a [&'a Measurement],
    facts: &'a Facts<'a>,
    levels: Levels,
}

impl Audit<'_> {
    /// Judges one value for each replicate. The original measurements decide which replicates are left out.
    fn judge(&self, values: &[&Measurement], drops_diverged: bool) -> Part {
        let drops_missing = has_enough(self.rows);
        let mut kept = Vec::new();
        for (value, original) in values.iter().zip(self.rows) {
            let is_dropped = (drops_missing && is_missing(original))
                || (drops_diverged && has_diverged(original));
            if !is_dropped {
                kept.push(*value);
            }
        }

        Part {
            group: self.rows[0].group.clone(),
            ..judge_part(self.test, &kept, self.levels)
        }
    }

    /// Returns the result for the values in the rows of one kind.
    fn state_under(&self, kind: &RowKind) -> PartState {
        let values = self.facts.rows(kind, &self.rows[0].group);
        self.judge(values, self.rules.accepts(Concern::DivergedRuns))
            .state
    }

    fn check_missing(&self, result: &mut Comparison) {
        let missing = self.rows.iter().filter(|row| is_missing(row)).count();
        if missing == 0 {
            return;
        }

        let all = self.rows.len();
        let fact = format!("runs are missing in {missing} of {all} replicates");
        let remedy = "supply them, or ";
        // The result must hold wherever the missing replicates lie.
        result.raise(self.rules, Concern::MissingRuns, fact, remedy, |state| {
            self.state_with_missing_at(f64::NEG_INFINITY) == state
                && self.state_with_missing_at(f64::INFINITY) == state
        });
    }

    fn state_with_missing_at(&self, value: f64) -> PartState {
        let mut filled: Vec<Measurement> = self.rows.iter().map(|row| (*row).clone()).collect();
        for row in &mut filled {
            if is_missing(row) {
                row.value = Measured::Number(value);
            }
        }

        let filled: Vec<&Measurement> = filled.iter().collect();
        judge_part(self.test, &filled, self.levels).state
    }

    fn check_diverged(&self, result: &mut Comparison) {
        let diverged = self.rows.iter().filter(|row| has_diverged(row)).count();
        if diverged == 0 {
            return;
        }

        let all = self.rows.len();
        let fact = format!("{diverged} of {all} replicates diverged or have no finite statistic");
        result.raise(self.rules, Concern::DivergedRuns, fact, "", |state| {
            state == PartState::Missed || self.judge(self.rows, true).state == state
        });
    }

    fn check_lengths(&self, result: &mut Comparison) {
        let (unit, span) = recorded_lengths(self.facts, &self.rows[0].group);
        let [common, longest] = span else { return };
        let Some((common, longest)) = number(common).zip(number(longest)) else {
            return;
        };

        let (fact, remedy) = match unit {
            Unit::Printed if common > 1.0 => return result.notes.push(PRINTED_NOTE.to_owned()),
            Unit::Printed => (SINGLE_VALUE.to_owned(), SEE_LOGS.to_owned()),
            _ => (
                format!(
                    "the runs end at different steps ({})",
                    range(common, longest)
                ),
                unit.remedy(common, " in the test"),
            ),
        };
        // Printed values have no common step.
        result.raise(self.rules, Concern::UnequalSteps, fact, &remedy, |state| {
            unit != Unit::Printed && self.state_under(&RowKind::AtCommonStep) == state
        });
    }

    fn check_peak(&self, study: &Study, result: &mut Comparison) {
        if self
            .facts
            .rows(&RowKind::OffPeak, &self.rows[0].group)
            .is_empty()
        {
            return;
        }

        let remedy = peak_remedy(study, self.test, " in [study]");
        result.raise(
            self.rules,
            Concern::Peak,
            PEAK.to_owned(),
            &remedy,
            |state| self.state_under(&RowKind::OffPeak) == state,
        );
    }

    fn check_constant(&self, result: &mut Comparison) {
        if !is_constant(self.test, result) {
            return;
        }

        let fact =
            "the sides differ by an identical amount in every replicate, which gives no interval";
        result.raise(
            self.rules,
            Concern::ConstantDifference,
            fact.to_owned(),
            "log more digits, or ",
            |_| false,
        );
    }
}

/// Returns whether a part's interval stays clear of its limits when it is widened as for so many folds.
fn survives_folds(part: &Part, folds: usize) -> bool {
    let half_width = (part.estimate - part.low).max(part.high - part.estimate);
    let widening = (fold_correction(part.n, folds) - 1.0) * half_width;
    matches!(part.estimand, Estimand::Surely | Estimand::Deterministic)
        || part.margin.is_infinite()
        || part.margin.abs() > widening
}

fn has_diverged(row: &Measurement) -> bool {
    number(row).is_some_and(f64::is_nan)
}

/// Returns whether the mean of a comparison rests on replicates that differ only by rounding errors.
fn is_constant(test: &Test, result: &Comparison) -> bool {
    let tolerance = match test.statistic.comparison() {
        Some(manifest::Comparison::Difference) => 1e-4,
        Some(manifest::Comparison::Ratio) => 1e-12,
        None => return false,
    };

    let part = &result.part;
    let is_flat = part.estimate.is_finite()
        && part.largest - part.smallest <= tolerance * part.estimate.abs();
    test.estimand == Estimand::Mean && is_flat
}
