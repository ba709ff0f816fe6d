//! The numbers and labels that one run printed or wrote.

mod curve;
mod endings;
mod folds;
mod notation;
mod steps;

use std::collections::{BTreeMap, BTreeSet};

use harness_study_core::Commas;
use kit_files::text::{Text, decode};
use kit_files::{DecimalSign, Options};
use serde_json::Value;

pub(crate) use self::curve::{Curve, Query};
pub(crate) use self::endings::Ending;
pub(crate) use self::notation::Notation;
pub(crate) use self::steps::{Counter, Entry, Mention, Steps, keeping_last};
use super::columns::{Columns, Events, Wanted, is_empty, is_json, number};
use super::counters::Lengths;
use super::log::{Gap, Lines};

/// Named values in the order in which a script reported them. Each has the index of its row.
#[derive(Debug, Default)]
pub(super) struct Output {
    /// Numbers; `None` is a blank field or `null`.
    columns: BTreeMap<String, Vec<(usize, Option<f64>)>>,
    /// Texts, which may say which method or part of the data a row describes.
    labels: BTreeMap<String, Vec<(usize, String)>>,
    /// The units of those numbers that have one, by column and row.
    units: BTreeMap<String, BTreeMap<usize, String>>,
    /// The columns in which 0 or 1 has a decimal point, so that it is no boolean.
    with_points: BTreeSet<String>,
    /// The names of the nested lists of objects, each with a final dot.
    lists: BTreeSet<String>,
    /// The printed lines in which a value was due.
    pub(super) gaps: Vec<Gap>,
    /// The remark on a guessed encoding.
    pub(super) encoding: Option<String>,
    /// How the commas in a printed column were read.
    pub(super) commas: BTreeMap<String, Commas>,
    /// The printed numbers that may be steps. If the study names its `step`, there is no other.
    pub(super) counters: Vec<Counter>,
    /// The numbers of printed headings such as `Fold 2`.
    pub(super) folds: Vec<Entry>,
    /// How long the run trained, according to its printed lines.
    pub(super) lengths: Lengths,
    pub(super) lines: Lines,
    rows: usize,
}

impl Output {
    pub(super) fn push(&mut self, name: &str, row: usize, value: Option<f64>) {
        if let Some(column) = self.columns.get_mut(name) {
            column.push((row, value));
        } else {
            self.columns.insert(name.to_owned(), vec![(row, value)]);
        }
        self.rows = self.rows.max(row + 1);
    }

    pub(super) fn push_label(&mut self, name: &str, row: usize, text: &str) {
        self.labels
            .entry(name.to_owned())
            .or_default()
            .push((row, text.to_owned()));
        self.rows = self.rows.max(row + 1);
    }

    fn push_cell(&mut self, name: &str, row: usize, cell: &str) {
        let value = number(cell);
        if value.is_some() || is_empty(cell) {
            self.push(name, row, value);
        }
        if ["0.0", "1.0"].contains(&cell) {
            self.with_points.insert(name.to_owned());
        }
        if value.is_some() && cell.ends_with('%') {
            self.push_unit(name, row, "%");
        }
        // `None` may be the name of a method.
        if value.is_none() && !cell.is_empty() {
            self.push_label(name, row, cell);
        }
    }

    /// Orders the numbers by row, after several patterns have given one name.
    pub(super) fn sort(&mut self) {
        for values in self.columns.values_mut() {
            values.sort_by_key(|(row, _)| *row);
        }
    }

    /// Returns the names of the columns of numbers.
    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.columns.keys().map(String::as_str)
    }

    /// Returns the numbers of a column.
    pub(super) fn values(&self, name: &str) -> Vec<f64> {
        let entries = self.columns.get(name).into_iter().flatten();
        entries.filter_map(|(_, value)| *value).collect()
    }

    /// Parses a table, JSON or JSON Lines, whatever the file is called.
    pub(super) fn parse(bytes: &[u8], decimal: Option<DecimalSign>) -> Result<Self, String> {
        let mut output = Self::default();
        let wanted = Wanted {
            decimal,
            ..Wanted::ALL
        };
        let mut table = if Columns::is_binary(bytes) {
            Columns::read(bytes, wanted)?
        } else {
            let Text { text, remark } = decode(bytes, &Options::default())?;
            output.encoding = remark;
            if is_json(&text) {
                for (_, document) in documents(&text)? {
                    output.add_json("", &document);
                }
                return Ok(output);
            }
            Columns::text(&text, wanted)?
        };
        table.normalise_numbers(wanted)?;

        // An event file stores NaN, so a tag that is absent at a step is no blank.
        let has_blanks = !Events::is_start(bytes);
        for column in table.all {
            let cells = column.cells().enumerate();
            for (row, cell) in cells.filter(|(_, cell)| has_blanks || !cell.is_empty()) {
                output.push_cell(&column.name, row, cell);
            }
        }
        Ok(output)
    }

    /// Adds a document. Each object in an array is a row, as in Hugging Face's `log_history`, and arrays of numbers
    /// are columns, as in the history of Keras. The document's own numbers form the last row.
    fn add_json(&mut self, prefix: &str, document: &Value) {
        let mut leaves = Vec::new();
        flatten(prefix.to_owned(), document, &mut leaves);

        let first = self.rows;
        for (name, leaf) in &leaves {
            for (index, item) in leaf.as_array().into_iter().flatten().enumerate() {
                if let Some(cell) = item.as_str() {
                    self.push_cell(name, first + index, cell);
                } else if item.is_object() {
                    self.lists.insert(format!("{name}."));
                    self.add_json(name, item);
                }
            }
        }

        let last = self.rows;
        for (name, leaf) in &leaves {
            if let Some(cell) = leaf.as_str() {
                self.push_cell(name, last, cell);
            }
        }
    }

    /// Returns the metric by which Hugging Face's `Trainer` chose its best checkpoint, unless that is the last one.
    pub(super) fn earlier_best(&self) -> Option<&str> {
        let best = self.columns.get("best_metric")?.last()?.1?.to_bits();
        let is_best = |(_, value): &(usize, Option<f64>)| value.map(f64::to_bits) == Some(best);
        let (name, values) = self.columns.iter().find(|(name, values)| {
            name.starts_with("log_history.eval_") && values.iter().any(is_best)
        })?;

        if values.last().is_some_and(is_best) {
            return None;
        }
        name.strip_prefix("log_history.")
    }
}

/// Returns whether a dotted path is this name or ends in it.
pub(super) fn is_called(path: &str, name: &str) -> bool {
    path.strip_suffix(name)
        .is_some_and(|start| start.is_empty() || start.ends_with('.'))
}

/// Returns the index of the only path that a name can mean. Case is ignored if no path is spelt like the name.
pub(super) fn only_called<'a>(
    paths: impl Iterator<Item = &'a String> + Clone,
    name: &str,
) -> Option<usize> {
    let is_spelt = paths.clone().any(|path| is_called(path, name));
    let is_meant = if is_spelt {
        is_called
    } else {
        is_called_in_any_case
    };

    let mut matching = paths.enumerate().filter(|(_, path)| is_meant(path, name));
    match (matching.next(), matching.next()) {
        (Some((index, _)), None) => Some(index),
        _ => None,
    }
}

pub(super) fn is_called_in_any_case(path: &str, name: &str) -> bool {
    is_called(&path.to_lowercase(), &name.to_lowercase())
}

/// Parses JSON or JSON Lines. Each document comes with its last line, and all its values are strings.
pub(super) fn documents(json: &str) -> Result<Vec<(u32, Value)>, String> {
    let quoted = quote_numbers(json.as_bytes());
    let mut stream = serde_json::Deserializer::from_slice(&quoted).into_iter();

    let mut all = Vec::new();
    let mut start = 0;
    let mut line = 1;
    while let Some(document) = stream.next() {
        let document = document.map_err(|error| invalid_json(json, error.line()))?;
        let text = &quoted[start..stream.byte_offset()];
        line += text.split(|byte| *byte == b'\n').count() as u32 - 1;
        start += text.len();
        all.push((line, document));
    }
    Ok(all)
}

/// Returns whether a line is a comment in one of the usual notations.
pub(super) fn is_comment(line: &str) -> bool {
    let line = line.trim_start();
    ["#", "//", "/*"].iter().any(|mark| line.starts_with(mark))
}

/// Describes a syntax error in a line, counted from 1.
fn invalid_json(text: &str, line: usize) -> String {
    let faulty_line = text.lines().nth(line.saturating_sub(1));
    if faulty_line.is_some_and(is_comment) {
        format!("line {line}: JSON does not allow comments; remove them")
    } else {
        format!("line {line}: invalid JSON")
    }
}

/// Adds every value that is not an object to `leaves`, with its dotted path.
pub(super) fn flatten<'a>(path: String, value: &'a Value, leaves: &mut Vec<(String, &'a Value)>) {
    let Some(object) = value.as_object() else {
        return leaves.push((path, value));
    };
    for (key, value) in object {
        let nested = if path.is_empty() {
            key.clone()
        } else {
            format!("{path}.{key}")
        };
        flatten(nested, value, leaves);
    }
}

/// Puts every bare token of a JSON text in quotes. This keeps the last bit of numbers, and admits Python's `NaN`.
fn quote_numbers(json: &[u8]) -> Vec<u8> {
    let mut quoted = Vec::with_capacity(json.len());
    let mut in_string = false;
    let mut is_escaped = false;
    let mut in_token = false;

    for &byte in json {
        let is_token = !in_string && (byte.is_ascii_alphanumeric() || b"+-.".contains(&byte));
        if is_token != in_token {
            quoted.push(b'"');
        }
        quoted.push(byte);
        in_token = is_token;
        in_string ^= byte == b'"' && !is_escaped;
        is_escaped = byte == b'\\' && !is_escaped;
    }
    quoted
}

#[cfg(test)]
mod tests;
