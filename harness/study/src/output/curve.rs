//! Finds one metric's steps and values in a run's output.

use std::collections::BTreeSet;

use harness_core::Value;
use harness_core::user_file::excerpt;
use harness_study_core::{Field, StepLine};

use super::{Notation, Output, Steps, is_called_in_any_case, only_called};
use crate::listed;
use crate::log::Split;
use crate::names::Name;

/// A row and its number; `None` is blank.
type Entry = (usize, Option<f64>);

/// A request for one metric.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Query<'a> {
    pub(crate) metric: &'a str,
    pub(crate) step: Option<&'a str>,
    pub(crate) step_line: Option<StepLine>,
    /// The axes and values that choose among the results of one call.
    pub(crate) selection: &'a [(String, String)],
    /// Whether the study has no other metric, so that a method's name alone can name the column.
    pub(crate) is_only: bool,
    /// The columns that tell no rows apart.
    pub(crate) ignored: &'a [String],
}

/// One metric of one run.
#[derive(Debug)]
pub(crate) struct Curve<'a> {
    pub(crate) points: Vec<(u64, f64)>,
    pub(crate) column: &'a str,
    pub(crate) last_row: usize,
    pub(crate) steps: Steps,
    pub(crate) notation: Notation<'a>,
}

impl Output {
    /// Returns a metric's steps and values; `None` if it is absent.
    ///
    /// # Errors
    /// Its rows belong to several parts of the data or have several units, or none has the selected label.
    pub(crate) fn curve(&self, query: &Query<'_>) -> Result<Option<Curve<'_>>, String> {
        self.check_texts(query.metric)?;
        let Some((column, entries)) = self.select(query)? else {
            return Ok(None);
        };
        self.check_labels(query, &entries)?;

        let values = self.with_divergence(&entries);
        let Some(&(last_row, _)) = values.last() else {
            return Ok(None);
        };
        self.check_folds(query.metric, &values)?;

        let (points, steps) = self.assign_steps(query, &values);
        Ok(Some(Curve {
            points,
            column,
            last_row,
            steps,
            notation: self.notation(column, &values)?,
        }))
    }

    /// Returns the column with a name. A nested name may omit its beginning if it stays unique.
    fn column(&self, name: &str) -> Option<&String> {
        let unique =
            only_called(self.columns.keys(), name).and_then(|index| self.columns.keys().nth(index));
        self.columns
            .get_key_value(name)
            .map(|(name, _)| name)
            .or(unique)
    }

    /// Returns a metric's column and its selected entries. A value is selected by a label of its row, or else by a
    /// word of its column's name.
    pub(super) fn select(&self, query: &Query<'_>) -> Result<Option<(&str, Vec<Entry>)>, String> {
        let mut filters = Vec::new();
        let mut words = Vec::new();
        for (axis, value) in query.selection {
            match self.rows_labelled(axis, value)? {
                Some(filter) => filters.push(filter),
                None => words.push(value.as_str()),
            }
        }

        let column = if !words.is_empty() {
            self.column_with_words(&words.join(" "), query)
        } else if let Some(column) = self.column(query.metric) {
            Some(column)
        } else if let Some((split, name)) = query.metric.split_once('.')
            && let Some(filter) = self.rows_of_split(split)
        {
            // `val.loss` is the column `loss` in the rows that are labelled `val`.
            filters.push(filter);
            self.column(name)
        } else {
            None
        };
        let Some(column) = column else {
            return Ok(None);
        };

        let mut entries = self.columns[column].clone();
        for filter in &filters {
            entries.retain(|(row, _)| matches!(latest(filter, *row), Some((_, true))));
        }
        Ok(Some((column, entries)))
    }

    /// Returns the column whose name combines the metric with some words, as `sgd_loss` and `loss.sgd` do.
    fn column_with_words(&self, words: &str, query: &Query<'_>) -> Option<&String> {
        let metric = query.metric;
        let mut names = vec![format!("{words} {metric}"), format!("{metric} {words}")];
        if query.is_only {
            names.push(words.to_owned());
        }

        names.iter().find_map(|name| {
            let name = Field::name_of(name);
            self.columns.keys().find(|path| {
                let ends = path.match_indices('.').map(|(dot, _)| &path[dot + 1..]);
                ends.chain([path.as_str()])
                    .any(|end| Field::name_of(end) == name)
            })
        })
    }

    /// Returns the rows that name a part of the data, and whether each names this one; `None` if none does.
    fn rows_of_split(&self, split: &str) -> Option<Vec<(usize, bool)>> {
        let labels = self
            .labels
            .values()
            .find(|labels| labels.iter().any(|(_, text)| text == split))?;
        Some(
            labels
                .iter()
                .map(|(row, text)| (*row, text == split))
                .collect(),
        )
    }

    /// Returns the rows that state an axis, and whether each has the value; `None` if no row states it.
    fn rows_labelled(&self, axis: &str, value: &str) -> Result<Option<Vec<(usize, bool)>>, String> {
        let is_axis = |name: &str| is_called_in_any_case(name, axis);
        let texts = self
            .labels
            .iter()
            .filter(|(name, _)| is_axis(name))
            .flat_map(|(_, texts)| texts.clone());
        let numbers = self
            .columns
            .iter()
            .filter(|(name, _)| is_axis(name))
            .flat_map(|(_, entries)| entries)
            .filter_map(|(row, number)| Some((*row, (*number)?.to_string())));
        let mut labels: Vec<(usize, String)> = texts.chain(numbers).collect();
        labels.sort();
        if labels.is_empty() {
            return Ok(None);
        }

        let is_equal = |text: &str| Value::parse(text) == Value::parse(value);
        let is_exact = labels.iter().any(|(_, text)| is_equal(text));
        // A pattern that starts with the label also takes in a logger's prefix.
        let suffix = format!(" {value}");
        let matches = |text: &str| {
            is_equal(text) || !is_exact && !self.lines.is_empty() && text.ends_with(&suffix)
        };
        let rows: Vec<_> = labels
            .iter()
            .map(|(row, text)| (*row, matches(text)))
            .collect();
        if rows.iter().any(|(_, is_selected)| *is_selected) {
            return Ok(Some(rows));
        }

        let known: BTreeSet<String> = labels.iter().map(|(_, text)| format!("`{text}`")).collect();
        Err(format!(
            "no `{axis}` is `{value}`; found: {}",
            listed(known.into_iter(), 12, ", ")
        ))
    }

    /// Refuses a metric that ends in text, so that an earlier value does not pass for the final one, and one
    /// with a number that cannot be read, such as `850 ms`.
    fn check_texts(&self, metric: &str) -> Result<(), String> {
        let name = self.column(metric).map_or(metric, String::as_str);
        let last = self.columns.get(name).and_then(|entries| entries.last());
        let mut texts = self.labels.get(name).into_iter().flatten();
        let unreadable = texts.rfind(|(row, text)| {
            last.is_none_or(|last| last.0 < *row) || text.starts_with(char::is_numeric)
        });
        match unreadable {
            Some((_, text)) => Err(format!(
                "`{}` in column `{name}` is not a number; write numbers as 1234.5, and `nan` for a divergence",
                excerpt(text)
            )),
            None => Ok(()),
        }
    }

    /// Refuses a metric whose rows are labelled as different parts of the data, datasets or methods.
    fn check_labels(&self, query: &Query<'_>, entries: &[Entry]) -> Result<(), String> {
        let has_value = |row: usize| {
            latest(entries, row).is_some_and(|entry| entry.0 == row && entry.1.is_some())
        };

        let metric = query.metric;
        for (column, labels) in self
            .labels
            .iter()
            .filter(|it| !query.ignored.contains(it.0))
        {
            let name = Name::new(column.rsplit('.').next().unwrap_or(column));
            let is_setting = self.lines.is_empty()
                && !name.has("path file checkpoint")
                && (name.is_task() || name.is_method());
            let splits: BTreeSet<_> = labels
                .iter()
                .filter(|(row, _)| has_value(*row))
                .map(|(_, text)| (Split::of(text), text))
                .filter(|(split, _)| is_setting || split.is_some())
                .collect();
            if splits.len() > 1
                && let (Some((_, first)), Some((_, last))) = (splits.first(), splits.last())
            {
                return Err(format!(
                    "`{metric}` is in two kinds of row, whose `{column}` is `{first}` or `{last}`; choose one in `metrics`, as with \"{last}.{metric}\""
                ));
            }
        }
        Ok(())
    }

    /// Returns a metric's numbers, followed by NaN wherever one was due but the field stayed blank.
    fn with_divergence(&self, entries: &[Entry]) -> Vec<(usize, f64)> {
        let mut values = numbers(entries);
        let last_row = values.last().map(|last| last.0);
        if entries.last().map(|last| last.0) == last_row {
            return values;
        }

        // A row with a column that never accompanies the metric is of another kind, such as a final test.
        let filled: BTreeSet<usize> = values.iter().map(|(row, _)| *row).collect();
        let foreign: BTreeSet<usize> = self
            .columns
            .values()
            .map(|column| numbers(column))
            .filter(|column| {
                !filled.is_empty() && !column.iter().any(|(row, _)| filled.contains(row))
            })
            .flat_map(|column| column.into_iter().map(|(row, _)| row))
            .collect();

        let mut gaps = Vec::new();
        let mut blanks = Vec::new();
        for (row, value) in entries.iter().filter(|(row, _)| !foreign.contains(row)) {
            match value {
                Some(_) => gaps.push(std::mem::take(&mut blanks).len() + 1),
                None => blanks.push((*row, f64::NAN)),
            }
        }

        // An irregular metric, such as the return of an episode, is never due.
        let interval = gaps.iter().copied().max().unwrap_or(1);
        if gaps.iter().skip(1).all(|gap| gap + 1 >= interval) {
            values.extend(blanks.into_iter().skip(interval - 1).step_by(interval));
        }
        values
    }
}

pub(super) fn numbers(entries: &[Entry]) -> Vec<(usize, f64)> {
    entries
        .iter()
        .filter_map(|(row, value)| Some((*row, (*value)?)))
        .collect()
}

/// Returns the last entry in or before a row.
fn latest<T>(entries: &[(usize, T)], row: usize) -> Option<&(usize, T)> {
    entries[..entries.partition_point(|entry| entry.0 <= row)].last()
}
