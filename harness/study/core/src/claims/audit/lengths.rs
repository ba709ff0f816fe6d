//! Compares the lengths of runs in the unit that they were trained by, and recognises early stopping.

use std::collections::BTreeSet;

use harness_core::claims::audit::{Facts, Observation};
use harness_core::claims::{Measurement, RowKind};
use harness_core::run::Curve;
use harness_core::{Axes, Run, Value, stored_names};

use crate::claims::score::best_step;
use crate::model::Study;

/// The fraction of a run's whole improvement below which further improvement counts as a plateau.
const PLATEAU: f64 = 0.03;
/// The number of short runs from which a common rule for stopping can be told from chance.
const MIN_STOPPED: usize = 3;

/// Returns whether a run is shorter than another by at least 1 %. Episodes and batches rarely end at the same step.
pub(super) fn is_shorter(length: f64, other: f64) -> bool {
    length < other && (other - length) * 100.0 >= other
}

/// Returns the minimum and the maximum; `None` if there are no values.
pub(super) fn extremes(values: impl Iterator<Item = f64> + Clone) -> Option<(f64, f64)> {
    values.clone().reduce(f64::min).zip(values.reduce(f64::max))
}

/// The unit of a run's length.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Unit<'a> {
    /// The steps of its curves.
    #[default]
    Step,
    /// Another counter that it logs, such as the epoch.
    Counter(&'a str),
    /// The values that it printed, which say nothing about the amount of training.
    Printed,
}

impl<'a> Unit<'a> {
    /// Returns the kind of the rows that hold lengths in this unit.
    pub(super) fn row_kind(self) -> RowKind {
        match self {
            Self::Step => RowKind::Steps,
            Self::Counter(name) => RowKind::InCounter(name.to_owned()),
            Self::Printed => RowKind::Printed,
        }
    }

    /// Inverts [`Self::row_kind`]; `None` for any other kind.
    pub(super) fn of(kind: &'a RowKind) -> Option<Self> {
        match kind {
            RowKind::Steps => Some(Self::Step),
            RowKind::InCounter(name) => Some(Self::Counter(name)),
            RowKind::Printed => Some(Self::Printed),
            _ => None,
        }
    }

    fn is_epoch(self) -> bool {
        matches!(self, Self::Counter(name) if name.eq_ignore_ascii_case("epoch"))
    }

    /// Returns the keys that read all runs at a length, followed by "or"; empty if there are none. `place` says where
    /// `at` goes.
    pub(super) fn remedy(self, common: f64, place: &str) -> String {
        match self {
            Self::Step => format!("use `at = {{ step = {common} }}`{place}, or "),
            Self::Counter(name) if common.fract() == 0.0 => {
                format!(
                    "set `step = {name:?}` in [study] and use `at = {{ step = {common} }}`{place}, or "
                )
            }
            _ => String::new(),
        }
    }
}

/// The irregularity of runs that differ in [`Unit::Printed`], if some have no curve. That is what a crash leaves.
pub(super) const SINGLE_VALUE: &str =
    "some runs report a single value where others report a curve, so they may have crashed";
/// The remedy for it.
pub(super) const SEE_LOGS: &str =
    "look for an error in their logs, which a pipe such as `| tee` hides, or ";

/// The note on other runs that differ only in [`Unit::Printed`].
pub(super) const PRINTED_NOTE: &str = "the runs report different numbers of values and no step or epoch, so their lengths are not compared";

/// Returns the lengths that were recorded for a grid point, with their unit.
pub(super) fn recorded_lengths<'f, 'a>(
    facts: &'f Facts<'a>,
    point: &Axes,
) -> (Unit<'a>, &'f [&'a Measurement]) {
    // The unit is part of the kind, so each distinct kind is tried.
    let mut lengths = facts
        .kinds()
        .filter_map(|kind| Some((Unit::of(kind)?, facts.rows(kind, point))));
    lengths
        .find(|(_, rows)| !rows.is_empty())
        .unwrap_or((Unit::Step, &[]))
}

/// The lengths of some runs.
pub(super) struct Lengths<'a> {
    pub(super) unit: Unit<'a>,
    pub(super) values: Vec<f64>,
}

impl<'a> Lengths<'a> {
    /// Measures runs, given with their last steps, in the unit on which most agree. Runs of ten epochs are equally long
    /// whatever their batch sizes, and so are runs of 1,000 steps. Returns `None` if all agree.
    pub(super) fn new(runs: &[(&'a Run, u64)], uses_counters: bool) -> Option<Self> {
        let is_printed = runs
            .iter()
            .all(|(run, _)| run.records.scalars.contains_key(stored_names::UNCOUNTED));
        let steps = Self {
            unit: if is_printed {
                Unit::Printed
            } else {
                Unit::Step
            },
            values: runs.iter().map(|(_, end)| *end as f64).collect(),
        };

        let counter = if uses_counters {
            Self::in_best_counter(runs)
        } else {
            None
        };
        let best = match counter {
            Some(counter) if counter.count_short() == 0 || !counter.is_proportional(&steps) => {
                counter
            }
            _ => steps,
        };
        (best.count_short() > 0).then_some(best)
    }

    /// Measures runs in the counter by which the fewest are short. Epochs win a tie.
    fn in_best_counter(runs: &[(&'a Run, u64)]) -> Option<Self> {
        let keys: BTreeSet<&String> = runs
            .iter()
            .flat_map(|(run, _)| run.records.scalars.keys())
            .collect();
        keys.into_iter()
            .filter_map(|key| Self::in_counter(runs, key))
            .min_by_key(|lengths| (lengths.count_short(), !lengths.unit.is_epoch()))
    }

    /// Measures runs by the scalar `key`; `None` unless it is a counter that all of them have.
    fn in_counter(runs: &[(&Run, u64)], key: &'a str) -> Option<Self> {
        let name = key.strip_prefix(Study::LENGTH)?;
        let mut values = Vec::new();
        for (run, end) in runs {
            values.push(match run.records.scalars.get(key) {
                Some(length) => *length,
                // A counter that was logged only once has not been recognised.
                // One with an unusual name is recorded only if the curve ends at another step.
                None if *end <= 1 || has_only_steps(run) => *end as f64,
                None => return None,
            });
        }
        Some(Self {
            unit: Unit::Counter(name),
            values,
        })
    }

    fn count_short(&self) -> usize {
        let longest = self.values.iter().copied().fold(0.0, f64::max);
        self.values
            .iter()
            .filter(|length| is_shorter(**length, longest))
            .count()
    }

    /// Returns whether two units differ by the same factor in all runs. Either may count from 0.
    fn is_proportional(&self, other: &Self) -> bool {
        let offsets = [(0.0, 0.0), (0.0, 1.0), (1.0, 0.0), (1.0, 1.0)];
        offsets.into_iter().any(|(offset_a, offset_b)| {
            let ratios = self
                .values
                .iter()
                .zip(&other.values)
                .map(|(a, b)| (a + offset_a) / (b + offset_b));
            extremes(ratios).is_some_and(|(low, high)| !is_shorter(low, high) && high.is_finite())
        })
    }
}

/// Returns whether the steps of a run's curves are the only measure of its length.
fn has_only_steps(run: &Run) -> bool {
    let mut names = run.records.scalars.keys();
    !names.any(|name| name.starts_with(Study::LENGTH) || name == stored_names::UNCOUNTED)
}

/// Returns whether an axis sets the length of every run, as `epochs = [10, 20]` does.
pub(super) fn is_axis(runs: &[(&Run, u64)]) -> bool {
    let Some((first, _)) = runs.first() else {
        return false;
    };

    first.cell.axes.iter().any(|(axis, first_value)| {
        let varies = runs
            .iter()
            .any(|(run, _)| run.cell.axes.get(axis) != Some(first_value));
        varies && runs.iter().all(|(run, end)| ends_at_axis(run, *end, axis))
    })
}

/// Returns whether a run's last step, or one of its counters, ends at its value of an axis.
fn ends_at_axis(run: &Run, end: u64, axis: &str) -> bool {
    let Some(value) = run.cell.axes.get(axis).and_then(Value::as_f64) else {
        return false;
    };

    let counters = run
        .records
        .scalars
        .iter()
        .filter(|(name, _)| name.starts_with(Study::LENGTH))
        .map(|(_, length)| *length);
    // A counter may start at 0.
    counters
        .chain([end as f64])
        .any(|length| (0.0..=1.0).contains(&(value - length)))
}

/// How a run ended.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Ending {
    pub(super) length: f64,
    /// The number of values after its best one.
    pub(super) patience: usize,
    /// Whether its last tenth, or else its last two values, brought next to no improvement.
    pub(super) is_flat: bool,
    /// Whether an axis sets its length, or its last quarter brought no improvement at all.
    pub(super) is_complete: bool,
}

impl Ending {
    /// Returns what was recorded about a run's end; `None` unless the runs differ in length.
    pub(super) fn recorded(facts: &Facts<'_>, run: &Observation<'_>) -> Option<Self> {
        let row = run.row?;
        let (unit, _) = recorded_lengths(facts, &row.group);
        let about = |kind| facts.about(row, &kind);
        Some(Self {
            length: about(unit.row_kind())?,
            patience: about(RowKind::Patience).unwrap_or_default() as usize,
            is_flat: about(RowKind::Flat).is_some(),
            is_complete: about(RowKind::Complete).is_some(),
        })
    }

    /// Describes a run by the curve that a rule for stopping would watch; `None` if that is too short or never finite.
    pub(super) fn of_curve(length: f64, curve: &Curve, higher_is_better: bool) -> Option<Self> {
        let count = curve.values.len();
        let best = best_step(curve, higher_is_better)?;
        let best_index = curve.steps.partition_point(|step| *step < best);
        let distance = |value: &f64| (value - curve.values[best_index]).abs();

        // A script may print each evaluation several times.
        let repeats = curve
            .values
            .chunk_by(|a, b| a.total_cmp(b).is_eq())
            .rev()
            .skip(1)
            .map(<[f64]>::len)
            .min()
            .unwrap_or(1);
        let recent = (2 * repeats).max(count / 10);
        let earlier = &curve.values[..count.saturating_sub(recent)];
        let recent_gain = earlier.iter().map(distance).reduce(f64::min)?;
        let patience = (count - 1 - best_index) / repeats;

        Some(Self {
            length,
            patience,
            is_flat: recent_gain <= PLATEAU * distance(&curve.values[0]),
            is_complete: patience >= 2 && 4 * patience * repeats >= count,
        })
    }
}

/// Returns whether the shorter runs of some settings ended by design, rather than being cut off while they improved.
pub(super) fn is_by_design(settings: &[Vec<Ending>], is_table: bool) -> bool {
    let span = |runs: &[Ending]| extremes(runs.iter().map(|run| run.length)).unwrap_or_default();
    let all = settings.concat();
    let (_, longest) = span(&all);
    let short: Vec<&Ending> = all
        .iter()
        .filter(|run| is_shorter(run.length, longest))
        .collect();
    if short.iter().all(|run| run.is_complete) {
        return true;
    }

    let has_patience = short
        .iter()
        .all(|run| run.patience > 0 && run.patience == short[0].patience);
    // Lengths that vary with the seed show a rule for stopping. But a table may also hold killed runs, so its longest
    // setting must show it too.
    let varies = settings
        .iter()
        .map(|runs| span(runs))
        .any(|(low, high)| is_shorter(low, high) && !(is_table && is_shorter(high, longest)));
    let is_flat = 2 * short.iter().filter(|run| run.is_flat).count() > short.len();

    short.len() >= MIN_STOPPED && (has_patience || (varies && is_flat))
}
