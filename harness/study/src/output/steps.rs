//! Finds the step at which a run reported each value of a metric. `docs/study-scripts.md` states the rule.
//!
//! A log does not say which counter a value belongs to. In `loss 4`, `epoch 1`, `loss 3`, `epoch 2`, `loss 2`, the
//! epochs are either headings after a first evaluation, or footers before a final one. The two readings differ by one
//! epoch, which can reverse a verdict.
//!
//! The invariant is that no guess decides a claim. A pairing is certain only if the study declares it, if the counter
//! is on the value's own line or in its table, or if counters and values alternate. Otherwise, the curve comes with a
//! [`Doubt`] that holds the possible readings, and the audit judges each claim under all of them. The likeliest reading
//! supplies the figures and the printed numbers. It always ends with the last value.
//!
//! We rejected two alternatives. Trusting the likeliest reading fails silently, because one missing value makes a
//! footer look like a heading. Refusing unclear logs would stop many studies whose claims do not depend on steps.

mod counter;
mod doubt;
mod pairing;
mod sequence;
mod values;

use harness_core::stored_names;
use harness_study_core::StepLine;

use self::counter::varies;
pub(crate) use self::counter::{Counter, Entry, Mention, latest};
use self::doubt::Doubt;
use self::pairing::Pairing;
use self::sequence::{Fit, Sequence};
use self::values::{Value, Values};
use super::curve::numbers;
use super::{Output, Query, is_called_in_any_case};
use crate::counters::step_rank;
use crate::log::Permanence;
use crate::names::Name;
use crate::{STEPS, is_natural};

/// The source of a curve's steps.
#[derive(Debug, Default)]
pub(crate) struct Steps {
    /// The counter that gives them; `None` if the values are numbered from 1.
    pub(crate) counted: Option<Counted>,
    pub(crate) doubt: Option<Doubt>,
    /// A warning that they are not those which the run reported.
    pub(crate) note: Option<String>,
}

/// The counter of a curve.
#[derive(Debug)]
pub(crate) struct Counted {
    pub(crate) name: String,
    pub(crate) line: StepLine,
    /// Its highest step.
    pub(crate) end: f64,
}

impl Output {
    /// Pairs the values of a metric, of which there is at least one, with their steps.
    pub(super) fn assign_steps(
        &self,
        query: &Query<'_>,
        entries: &[(usize, f64)],
    ) -> (Vec<(u64, f64)>, Steps) {
        let values = Values::new(entries, &self.lines);
        if query.step_line == Some(StepLine::None) {
            return (values.numbered(), Steps::default());
        }

        let columns = self.step_columns(query.step);
        // A pattern that captures the study's `step` replaces the search for its name.
        let is_captured = query.step.is_some() && !columns.is_empty();
        let mut counters = Vec::from_iter(&columns);
        if !is_captured {
            counters.extend(&self.counters);
        }
        counters.sort_by_cached_key(|counter| rank(counter));
        if let [only] = entries {
            return (single_point(&counters, *only), Steps::default());
        }

        counters.retain(|counter| {
            (varies(&counter.entries) || varies(&counter.stated))
                && (counter.is_declared || !counter.name.eq_ignore_ascii_case(query.metric))
        });
        let (declared, guesses): (Vec<_>, Vec<_>) = counters
            .into_iter()
            .partition(|counter| counter.is_declared);
        let pair = |counter| (counter, Pairing::new(counter, &values, query));
        // A `step` that starts again in each epoch is the same at every evaluation, so `epoch` is then better.
        let chosen = declared
            .into_iter()
            .map(pair)
            .filter(|(_, pairing)| pairing.sequence.fit != Fit::Constant)
            .min_by_key(|(counter, pairing)| (rank(counter), !pairing.layout.is_inline))
            .or_else(|| guess_counter(&guesses, &values, query).map(pair));

        match chosen {
            Some((counter, pairing)) if pairing.sequence.fit != Fit::Constant => {
                read_pairing(counter, &pairing, query)
            }
            _ => (values.numbered(), self.without_counter(&values, query)),
        }
    }

    /// Returns the columns that the study calls its `step`, or else those with a name that steps may have.
    fn step_columns(&self, step: Option<&str>) -> Vec<Counter> {
        let mut columns = Vec::new();
        for (name, entries) in &self.columns {
            let is_declared = match (step, step_rank(name)) {
                (Some(step), _) if is_called_in_any_case(name, step) => true,
                (None, Some(rank)) => rank < STEPS.len(),
                _ => continue,
            };
            let entries = numbers(entries).into_iter().map(|(row, step)| {
                let row = self.lines.first_row(row);
                Entry { row, step }
            });
            columns.push(Counter::column(name, entries.collect(), is_declared));
        }
        columns
    }

    /// Returns the name of an integer beside the values that rises with each, unless it only numbers them from 1.
    fn rising_integer(&self, values: &Values<'_>, metric: &str) -> Option<&str> {
        let rises = |numbers: Option<Vec<u64>>| {
            numbers.is_some_and(|all| {
                all.is_sorted_by(|a, b| a < b) && !all.iter().copied().eq(1..=all.len() as u64)
            })
        };
        let rows = || values.all.iter().map(|value| value.row);

        let mut names: Vec<&str> = match self.lines.get(values.all[0].row) {
            Some(line) => named_integers(line).map(|(name, _)| name).collect(),
            None => self.names().collect(),
        };
        names.retain(|name| {
            !is_called_in_any_case(name, metric)
                && !Name::new(name).is_result()
                && !Name::new(name).is_unnamed()
        });
        names.into_iter().find(|name| {
            let integer = |row: usize| {
                if let Some(line) = self.lines.get(row) {
                    return Some(named_integers(line).find(|other| other.0 == *name)?.1);
                }
                let column = &self.columns[*name];
                let index = column.binary_search_by_key(&row, |entry| entry.0).ok()?;
                column[index]
                    .1
                    .filter(|number| is_natural(*number))
                    .map(|number| number as u64)
            };
            rises(rows().map(integer).collect())
        })
    }

    /// Describes values that no counter fits. Their numbers serve as steps, unless the log shows that they are not.
    fn without_counter(&self, values: &Values<'_>, query: &Query<'_>) -> Steps {
        let metric = query.metric;
        let mut steps = Steps::default();
        let first = values.all[0].number.to_bits();
        if values.all.iter().all(|it| it.number.to_bits() == first) {
            return steps;
        }

        let is_in_bar = |value: &Value| value.permanence != Permanence::Permanent;
        let (reason, advice) = if let Some(step) = query.step {
            steps.note = Some(format!(
                "The values of `{metric}` {}, because `{step}` does not change between them. Remove `step`, or set it to a counter that increases.",
                stored_names::NUMBERED
            ));
            (format!("`{step}` does not change"), "remove `step`")
        } else if values.all.iter().any(is_in_bar) {
            (
                "its progress bar has no named counter".to_owned(),
                "mark the counter with `{step}` in `pattern`",
            )
        } else if let Some(name) = self
            .lengths
            .keys()
            .next()
            .map(String::as_str)
            .or_else(|| self.rising_integer(values, metric))
        {
            (
                format!("`{name}` is not recognised as its counter"),
                "name the counter in `step`",
            )
        } else {
            return steps;
        };
        steps.doubt = Some(Doubt::unknown(metric, values, &reason, advice));
        steps
    }
}

/// Returns the words of a line that have an integer after them, with that integer.
fn named_integers(line: &str) -> impl Iterator<Item = (&str, u64)> {
    let words = line
        .split(|c: char| c.is_whitespace() || ":=,|'\"[]".contains(c))
        .filter(|word| !word.is_empty());
    words
        .clone()
        .zip(words.skip(1))
        .filter_map(|(name, number)| {
            name.starts_with(char::is_alphabetic)
                .then_some((name, number.parse().ok()?))
        })
}

/// Returns the curve of values with known steps, in the order of their log. An infinite step follows the step `end`.
pub(crate) fn keeping_last(points: &[(f64, f64)], end: f64) -> Vec<(u64, f64)> {
    Sequence::new(points, end, true).keeping_last()
}

/// Chooses the counter that fits best, then one on the values' own lines, and then the first. Other metrics have no say,
/// so listing one changes no steps. The audit notices a claim that relates metrics with different counters.
fn guess_counter<'a>(
    counters: &[&'a Counter],
    values: &Values<'_>,
    query: &Query<'_>,
) -> Option<&'a Counter> {
    if counters.len() <= 1 {
        return counters.first().copied();
    }

    let query = Query {
        step_line: None,
        ..*query
    };
    counters.iter().copied().min_by_key(|counter| {
        let Pairing {
            sequence, layout, ..
        } = Pairing::new(counter, values, &query);
        let is_only_in_messages = !varies(&counter.stated);
        (
            is_only_in_messages,
            sequence.fit,
            !layout.is_on_most_lines(),
            !layout.is_inline,
        )
    })
}

/// Orders counters by how usual their name is.
fn rank(counter: &Counter) -> usize {
    step_rank(&counter.name).unwrap_or(usize::MAX)
}

/// Returns the curve of a single value, which is at the latest declared step, or else at step 1.
fn single_point(counters: &[&Counter], (row, value): (usize, f64)) -> Vec<(u64, f64)> {
    let step = counters
        .iter()
        .filter(|counter| counter.is_declared)
        .filter_map(|counter| Some((rank(counter), latest(&counter.stated, row)?)))
        .min_by_key(|(rank, entry)| (*rank, row - entry.row))
        .map_or(1.0, |(_, entry)| entry.step);
    crate::curve(&[(step, value)]).collect()
}

/// Returns the likeliest curve of a pairing. Unless the study asks for it, a counter that does not fit discards no value.
fn read_pairing(
    counter: &Counter,
    pairing: &Pairing<'_>,
    query: &Query<'_>,
) -> (Vec<(u64, f64)>, Steps) {
    let (metric, name, sequence) = (query.metric, &counter.name, &pairing.sequence);
    let defect = match sequence.fit {
        _ if query.step_line.is_some() => None,
        Fit::Repeats if !counter.is_declared => Some("does not increase with each value"),
        Fit::Fractional => Some("is fractional or negative"),
        Fit::Restarts => Some("starts again"),
        Fit::Distinct | Fit::Repeats | Fit::Constant => None,
    };
    if let Some(defect) = defect {
        let line = pairing.line.name();
        let steps = Steps {
            counted: None,
            doubt: Some(Doubt::unclear(metric, name, pairing, Some(defect))),
            note: Some(format!(
                "The values of `{metric}` {}, because `{name}` {defect}. Set `step` to a counter that increases with each value, or add `step-line = \"{line}\"` to read the last value at each `{name}`.",
                stored_names::NUMBERED
            )),
        };
        return (pairing.layout.values.numbered(), steps);
    }

    let doubt = if pairing.opposite.is_some() {
        Some(Doubt::unclear(metric, name, pairing, None))
    } else if query.step_line.is_none() && sequence.has_two_starts() {
        let defect = Some("starts at 0 after a first evaluation");
        Some(Doubt::unclear(metric, name, pairing, defect))
    } else {
        None
    };
    let counted = Some(Counted {
        name: name.clone(),
        line: pairing.line,
        end: pairing.layout.end,
    });
    let steps = Steps {
        counted,
        doubt,
        note: None,
    };
    (sequence.keeping_last(), steps)
}
