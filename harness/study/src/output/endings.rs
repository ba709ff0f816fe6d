//! The last value of each column in a file of results, any of which may say that the run failed.

use std::collections::BTreeSet;

use harness_core::Value;

use super::Output;
use crate::columns::is_empty;

/// A column's last value.
#[derive(Debug)]
pub(crate) struct Ending<'a> {
    pub(crate) column: &'a str,
    pub(crate) cell: String,
    /// Whether the column has no other value.
    pub(crate) is_only: bool,
}

impl Output {
    /// Returns the last value of each column. If the file describes several methods, `metric` gives the column and
    /// the last row of one, and only the values beside that count.
    pub(crate) fn endings(&self, metric: Option<(&str, usize)>) -> Vec<Ending<'_>> {
        let prefix = metric.and_then(|(column, _)| Some(&column[..=column.rfind('.')?]));
        let is_beside = |row: usize| metric.is_none_or(|(_, last)| row == last);

        let paths: BTreeSet<&String> = self.columns.keys().chain(self.labels.keys()).collect();
        let ending = |path| {
            let path: &String = path;
            let texts = self.labels.get(path).into_iter().flatten();
            let texts = texts.filter(|(row, text)| is_beside(*row) && !is_empty(text));
            let numbers = self.columns.get(path).into_iter().flatten();
            let numbers = numbers.filter_map(|(row, value)| Some((*row, (*value)?)));
            let numbers = numbers.filter(|(row, value)| is_beside(*row) && !value.is_nan());
            let count = texts.clone().count() + numbers.clone().count();

            let format = |value: f64| {
                if self.with_points.contains(path) {
                    format!("{value:?}")
                } else {
                    Value::from(value).to_string()
                }
            };
            let last_number = numbers
                .clone()
                .next_back()
                .map(|(row, it)| (row, format(it)));
            let (_, cell) = texts.clone().next_back().cloned().max(last_number)?;
            // The status in a nested list is that of a part of the run, such as one trial of a search.
            if count > 1 && self.lists.iter().any(|list| path.starts_with(list)) {
                return None;
            }
            Some(Ending {
                column: path.strip_prefix(prefix.unwrap_or_default())?,
                cell,
                is_only: count == 1,
            })
        };
        paths.into_iter().filter_map(ending).collect()
    }
}
