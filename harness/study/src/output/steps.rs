//! Finds the step at which a run reported each value of a metric.

use std::cmp::Reverse;

use super::curve::{latest, numbers};
use super::{Output, Query, is_called};
use crate::counters::step_rank;
use crate::{STEPS, is_natural};

/// A row and its number.
type Entry = (usize, f64);
/// A step and its value.
type Point = (f64, f64);

/// The source of a curve's steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Steps<'a> {
    /// They are the values of this counter.
    Counted(&'a str),
    /// The values are numbered from 1, because the run reports no steps.
    Absent,
    /// The values are numbered from 1, because a step is fractional or negative.
    Fractional,
    /// The values are numbered from 1, because this counter repeats or starts again.
    Irregular(&'a str),
}

impl Steps<'_> {
    /// Returns a warning if the steps of `metric` are not those that the run reported.
    pub(crate) fn note(self, metric: &str) -> Option<String> {
        match self {
            Self::Counted(_) | Self::Absent => None,
            Self::Fractional => Some(
                "Steps are fractional or negative, so each run's values are numbered from 1. Compare only runs that log equally often, or name a column of integers in `step`.".to_owned(),
            ),
            Self::Irregular(counter) => Some(format!(
                "The values of `{metric}` are numbered from 1 in claims and figures, because `{counter}` does not increase with each of them. To use the script's own numbers, set `step` to a counter that never starts again."
            )),
        }
    }
}

/// A sequence of numbers that may be a run's steps.
struct Counter<'a> {
    name: &'a str,
    entries: Vec<Entry>,
}

impl<'a> Counter<'a> {
    /// Gives each value the latest step. Of several values at one step, the last counts.
    fn latest_points(&self, values: &[Entry]) -> Vec<Point> {
        let mut points: Vec<Point> = Vec::new();
        for &(row, value) in values {
            if let Some(&(_, step)) = latest(&self.entries, row) {
                points.pop_if(|last| last.0.total_cmp(&step).is_eq());
                points.push((step, value));
            }
        }
        points
    }

    /// Gives each value a step of its own; `None` if that is impossible. A counter that is only a guess must not
    /// discard values.
    fn distinct_points(&self, values: &[Entry]) -> Option<Vec<Point>> {
        let follows_each_value = self.follows_each(values);

        let mut points = Vec::new();
        for (index, &(row, value)) in values.iter().enumerate() {
            let step = if follows_each_value {
                self.entries[index].1
            } else {
                // A value before the first step is an evaluation before training.
                latest(&self.entries, row).map_or(0.0, |entry| entry.1)
            };
            points.push((step, value));
        }

        // Several processes may print the same evaluation.
        points.dedup_by_key(|(step, value)| (step.to_bits(), value.to_bits()));
        // A final evaluation comes after the last step, as it does in a table.
        if let [_, .., previous, last] = points.as_mut_slice()
            && last.0 <= previous.0
        {
            last.0 = previous.0 + 1.0;
        }
        (is_increasing(&points) && has_natural_steps(&points)).then_some(points)
    }

    /// Returns whether each value's step is on a later line than the value.
    fn follows_each(&self, values: &[Entry]) -> bool {
        let mut steps = self.entries.as_slice();
        // A summary such as `best epoch 5` repeats an earlier step.
        if let [.., previous, last] = steps
            && last.1 <= previous.1
        {
            steps = &steps[..steps.len() - 1];
        }

        let mut pairs = steps.iter().zip(values);
        steps.len() == values.len() && pairs.all(|(step, value)| step.0 > value.0)
    }

    /// Returns whether it ever changes, unlike a setting that the script echoes.
    fn varies(&self) -> bool {
        self.entries
            .windows(2)
            .any(|pair| pair[0].1.total_cmp(&pair[1].1).is_ne())
    }

    fn is_in_row(&self, row: usize) -> bool {
        latest(&self.entries, row).is_some_and(|entry| entry.0 == row)
    }

    /// Returns why it cannot give the steps of some values.
    fn defect(&self, values: &[Entry]) -> Steps<'a> {
        if has_natural_steps(&self.latest_points(values)) {
            Steps::Irregular(self.name)
        } else {
            Steps::Fractional
        }
    }
}

impl Output {
    /// Pairs the values of a metric, of which there is at least one, with their steps.
    pub(super) fn assign_steps(
        &self,
        query: &Query<'_>,
        values: &[Entry],
    ) -> (Vec<(u64, f64)>, Steps<'_>) {
        if let Some(column) = self.step_column(query.step, values) {
            let points = column.latest_points(values);
            let steps = if points.len() == 1 {
                Steps::Absent
            } else if is_increasing(&points) && has_natural_steps(&points) {
                Steps::Counted(column.name)
            } else {
                column.defect(values)
            };
            return (crate::curve(&points).collect(), steps);
        }

        let numbered = (1..).zip(values.iter().map(|entry| entry.1));
        let Some(counter) = self.guess_counter(query, values) else {
            return (numbered.collect(), Steps::Absent);
        };
        match counter.distinct_points(values) {
            Some(points) => (
                crate::curve(&points).collect(),
                Steps::Counted(counter.name),
            ),
            None => (numbered.collect(), counter.defect(values)),
        }
    }

    /// Returns the column that the study calls its `step`, or else one with a usual name.
    fn step_column(&self, step: Option<&str>, values: &[Entry]) -> Option<Counter<'_>> {
        let first_row = values.first()?.0;
        if let Some(step) = step {
            return self.nearest_column(first_row, |name| is_called(name, step));
        }

        // A `step` that starts again in each epoch is the same at every evaluation, so `epoch` is then better.
        (0..STEPS.len())
            .filter_map(|rank| self.nearest_column(first_row, |name| step_rank(name) == Some(rank)))
            .min_by_key(|column| column.latest_points(values).len() == 1)
    }

    /// Returns the matching column that has a number in `row`, or else most closely before it, as the heading of an
    /// epoch does.
    fn nearest_column(&self, row: usize, is_match: impl Fn(&str) -> bool) -> Option<Counter<'_>> {
        self.matching_columns(is_match)
            .filter_map(|column| Some((latest(&column.entries, row)?.0, column)))
            .max_by_key(|(row, _)| *row)
            .map(|(_, column)| column)
    }

    fn matching_columns(
        &self,
        is_match: impl Fn(&str) -> bool,
    ) -> impl Iterator<Item = Counter<'_>> {
        self.columns
            .iter()
            .filter(move |(name, _)| is_match(name))
            .map(|(name, entries)| Counter {
                name,
                entries: numbers(entries),
            })
    }

    /// Chooses among the printed counters, and the columns that have a less usual name or start after the metric.
    fn guess_counter(&self, query: &Query<'_>, values: &[Entry]) -> Option<Counter<'_>> {
        if values.len() < 2 {
            return None;
        }

        let columns = self.matching_columns(|name| match query.step {
            Some(step) => is_called(name, step),
            None => step_rank(name).is_some(),
        });
        let printed = self.counters.iter().map(|(name, entries)| Counter {
            name,
            entries: entries.clone(),
        });

        // All printed metrics get the same counter, because one may be read at the best step of another.
        let curves = if self.lines.is_empty() {
            vec![values.to_vec()]
        } else {
            self.all_curves(query)
        };
        columns
            .chain(printed)
            .filter(|counter| counter.varies() && !counter.name.eq_ignore_ascii_case(query.metric))
            .min_by_key(|counter| {
                let fitted = curves
                    .iter()
                    .filter(|values| counter.distinct_points(values).is_some())
                    .count();
                let shares_rows = curves
                    .iter()
                    .flatten()
                    .any(|entry| counter.is_in_row(entry.0));
                let rank = step_rank(counter.name).unwrap_or(usize::MAX);
                (Reverse(fitted), !shares_rows, rank)
            })
    }

    /// Returns the selected values of each column that has several.
    fn all_curves(&self, query: &Query<'_>) -> Vec<Vec<Entry>> {
        self.names()
            .filter_map(|metric| self.select(&Query { metric, ..*query }).ok()?)
            .map(|(_, entries)| numbers(&entries))
            .filter(|values| values.len() > 1)
            .collect()
    }
}

/// Returns whether there are several points, each at a later step than the one before.
fn is_increasing(points: &[Point]) -> bool {
    points.len() > 1 && points.is_sorted_by(|a, b| a.0 < b.0)
}

fn has_natural_steps(points: &[Point]) -> bool {
    points.iter().all(|(step, _)| is_natural(*step))
}
