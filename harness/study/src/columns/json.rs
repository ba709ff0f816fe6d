//! Reads JSON and JSON Lines as a table, with the parser and the dotted names that scripts' files have.

use std::collections::{BTreeMap, BTreeSet};

use indexmap::IndexMap;
use serde_json::Value;

use super::{Column, Columns, Wanted, check_size};
use crate::names::Name;
use crate::output::{documents, flatten, is_called, is_called_in_any_case, is_comment};

/// The column that numbers a run's values if they have no steps of their own.
const STEP: &str = "step";

#[derive(Clone, Default)]
struct Row {
    /// The cells, by the index of their key.
    cells: BTreeMap<usize, String>,
    line: u32,
    /// Its position in a list of numbers, or else in the file; `None` for the final results beside a list.
    number: Option<usize>,
}

struct Reader<'a> {
    is_metric: &'a dyn Fn(&str) -> bool,
    step: &'a str,
    /// Every key, and whether it is a metric.
    keys: IndexMap<String, bool>,
    rows: Vec<Row>,
    /// The most lengths that the curves of one object have.
    lengths: usize,
}

impl<'a> Reader<'a> {
    /// Collects the rows of some documents, each of which comes with its line.
    fn new(documents: &[(u32, Value)], step: &'a str, is_metric: &'a dyn Fn(&str) -> bool) -> Self {
        let mut reader = Self {
            is_metric,
            step,
            keys: IndexMap::new(),
            rows: Vec::new(),
            lengths: 0,
        };

        for (line, document) in documents {
            let objects = document.as_array().map(Vec::as_slice);
            for object in objects.unwrap_or(std::slice::from_ref(document)) {
                let row = Row {
                    line: *line,
                    ..Row::default()
                };
                reader.add("", object, row);
            }
        }
        reader.apply_headings();
        reader
    }

    fn has_metric(&self, row: &Row) -> bool {
        row.cells.keys().any(|key| self.keys[*key])
    }

    /// Adds the rows of an object. Its settings apply to all of them, and its own results come last.
    fn add(&mut self, prefix: &str, object: &Value, mut shared: Row) {
        let first_row = self.rows.len();
        let mut leaves = Vec::new();
        flatten(prefix.to_owned(), object, &mut leaves);

        let mut lists = Vec::new();
        let mut nested = Vec::new();
        let mut results = Vec::new();
        let mut lengths = BTreeSet::new();
        for (name, leaf) in &leaves {
            let entry = self.keys.entry(name.clone());
            let key = entry.index();
            let is_metric = *entry.or_insert_with(|| (self.is_metric)(name));
            match leaf.as_array() {
                Some(items) if items.iter().any(Value::is_object) => nested.push((name, items)),
                Some(items) => {
                    if is_metric || is_called(name, self.step) {
                        lengths.insert(items.len());
                    }
                    lists.push((key, items.iter().map(text).collect::<Vec<_>>()));
                }
                None if is_metric => results.push((key, text(leaf))),
                None => drop(shared.cells.insert(key, text(leaf))),
            }
        }

        // A list of another length than any curve is a setting, such as the widths of layers.
        for (key, items) in lists.extract_if(.., |list| !lengths.contains(&list.1.len())) {
            shared.cells.insert(key, format!("[{}]", items.join(", ")));
        }

        self.lengths = self.lengths.max(lengths.len());
        for index in 0..lengths.last().copied().unwrap_or(0) {
            let mut row = shared.clone();
            for (key, items) in &lists {
                if let Some(item) = items.get(index) {
                    row.cells.insert(*key, item.clone());
                }
            }
            row.number = Some(index + 1);
            self.rows.push(row);
        }

        for (name, items) in nested {
            let start = self.rows.len();
            for item in items {
                self.add(name, item, shared.clone());
            }
            if !self.rows[start..].iter().any(|row| self.has_metric(row)) {
                self.rows.truncate(start);
            }
        }

        shared.number = (self.rows.len() == first_row).then_some(first_row + 1);
        if shared.number.is_some() || !results.is_empty() {
            shared.cells.extend(results);
            self.rows.push(shared);
        }
    }

    /// Applies each line of settings, which shares no key with any line of results, to the lines below it.
    fn apply_headings(&mut self) {
        let results = self.rows.iter().filter(|row| self.has_metric(row));
        let used: BTreeSet<usize> = results.flat_map(|row| row.cells.keys().copied()).collect();

        let mut heading = BTreeMap::new();
        self.rows.retain_mut(|row| {
            if !used.is_empty() && !row.cells.keys().any(|key| used.contains(key)) {
                heading.append(&mut row.cells);
                return false;
            }
            row.cells.extend(heading.clone());
            true
        });
    }

    /// Returns whether a column is a step or a seed that changes within a curve.
    fn tells_rows_apart(&self, column: &Column) -> bool {
        let name = Name::new(&column.name);
        (name.is_step() || name.is_seed())
            && self.lengths <= 1
            && (1..self.rows.len()).any(|row| {
                self.rows[row].number > Some(1) && column.cell(row) != column.cell(row - 1)
            })
    }

    fn column(&self, key: usize, name: &str) -> Column {
        let cells = self.rows.iter().map(|row| row.cells.get(&key));
        Column::from_cells(name, cells.map(|cell| cell.map_or("", String::as_str)))
    }
}

fn text(value: &Value) -> String {
    value
        .as_str()
        .map_or_else(|| value.to_string(), str::to_owned)
}

/// Returns whether a text starts like a JSON object or a list of them, after any comments. A CSV header such as
/// `[s],loss` does not.
pub(crate) fn is_json(text: &str) -> bool {
    let lines = text.lines().filter(|line| !is_comment(line));
    let start = lines
        .flat_map(str::chars)
        .filter(|c| !c.is_whitespace())
        .take(2);
    ["{\"", "{}", "[{"].contains(&start.collect::<String>().as_str())
}

/// Reads a file. A study without metrics, such as a proposal, goes by the names of the keys.
pub(super) fn read(text: &str, wanted: Wanted<'_>) -> Result<Columns, String> {
    let documents = documents(text)?;
    let step = wanted.step.unwrap_or(STEP);

    let is_metric = |key: &str| match wanted.metrics {
        [] => Name::new(key).is_result(),
        metrics => metrics
            .iter()
            .any(|metric| is_called_in_any_case(key, &metric.column)),
    };
    let is_unfamiliar = |key: &str| !Name::new(key).is_setting() && !Name::new(key).is_seed();
    let mut reader = Reader::new(&documents, step, &is_metric);
    if wanted.metrics.is_empty() && !reader.keys.values().any(|is_metric| *is_metric) {
        reader = Reader::new(&documents, step, &is_unfamiliar);
    }

    let keys = reader.keys.keys();
    let rows = &reader.rows;
    check_size(rows.len(), keys.len())?;
    let has_step = keys.clone().any(|key| is_called(key, step));
    if reader.lengths > 1 && has_step && wanted.step.is_some() {
        return Err(format!(
            "the metrics and `{step}` are lists of different lengths; remove the metrics that do not belong to that step"
        ));
    }

    let mut all: Vec<Column> = keys
        .enumerate()
        .map(|(key, name)| reader.column(key, name))
        .collect();

    let is_curve = rows.len() > 1 && (wanted.is_run || reader.lengths > 0);
    let is_proposed = wanted.metrics.is_empty()
        && is_curve
        && !all.iter().any(|column| reader.tells_rows_apart(column));
    if !has_step && step == STEP && (wanted.step.is_some() || is_proposed) {
        let number = |row: &Row| row.number.map_or_else(String::new, |n| n.to_string());
        all.push(Column::from_cells(STEP, rows.iter().map(number)));
    }
    Ok(Columns::new(all, "line", rows.iter().map(|row| row.line)))
}
