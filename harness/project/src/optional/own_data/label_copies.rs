//! Finds the features that give the labels away, because they have one value in each class.

use std::collections::BTreeMap;

use harness_core::diagnostics::listed;
use kit_files::column::Column;
use kit_files::prepare::{Preparation, Prepared};
use kit_files::table::Table;

use super::MAX_LABELS;

/// With fewer rows, a column could match the labels by chance.
const MIN_ROWS: usize = 10;

/// A table's columns besides the labels, remembered before they lose their names.
#[derive(Default)]
pub(super) struct Columns(Vec<Candidate>);

struct Candidate {
    name: String,
    /// Its number in the file.
    number: usize,
    /// Whether it repeats the label column as the file has it.
    is_copy: bool,
}

impl Columns {
    pub(super) fn of(table: &Table<'_>, choices: &Preparation) -> Self {
        let Ok(label) = table.class_column(choices.label.as_deref()) else {
            return Self::default();
        };
        // The values of a continuous target are all distinct, so they would determine any column.
        let labels = match choices.threshold {
            Some(_) => Vec::new(),
            None => codes(&table.columns[label]),
        };

        let mut candidates = Vec::new();
        for (index, column) in table.columns.iter().enumerate() {
            if index != label {
                let is_copy = match column.numbers() {
                    Some(numbers) => repeats(&labels, numbers),
                    None => repeats(&labels, &codes(column)),
                };
                candidates.push(Candidate {
                    name: column.shown(),
                    number: column.place,
                    is_copy,
                });
            }
        }
        Self(candidates)
    }

    /// Returns a note on the columns that repeat the labels, before or after options merged classes and dropped rows.
    pub(super) fn note(&self, prepared: &Prepared) -> Option<String> {
        let features = prepared.features.iter();
        let is_copy: Vec<bool> = features.map(|it| repeats(&prepared.labels, it)).collect();
        // One-hot encoding can turn a column into several features.
        let is_aligned = is_copy.len() == self.0.len();

        let (mut names, mut options) = (Vec::new(), Vec::new());
        for (index, column) in self.0.iter().enumerate() {
            if column.is_copy || (is_aligned && is_copy[index]) {
                names.push(column.name.clone());
                options.push(format!("without={}", column.number));
            }
        }

        let (noun, pronoun) = match names.len() {
            0 if is_copy.contains(&true) => {
                return Some("the labels are repeated in one of the features".to_owned());
            }
            0 => return None,
            1 => ("column", "it"),
            _ => ("columns", "them"),
        };
        Some(format!(
            "the labels are repeated in the feature {noun} {} (`{}` drops {pronoun})",
            listed(names.into_iter(), MAX_LABELS, ", "),
            options.join(",")
        ))
    }
}

/// Returns each cell's index into the distinct values; empty if there are too many.
fn codes(column: &Column) -> Vec<u32> {
    column.classes().unwrap_or_default().0
}

/// Returns whether values differ between classes, but not within any.
fn repeats<T: PartialEq>(labels: &[u32], values: &[T]) -> bool {
    let mut of_class = BTreeMap::new();
    let mut rows = labels.iter().zip(values);
    rows.len() >= MIN_ROWS
        && rows.all(|(label, value)| *of_class.entry(label).or_insert(value) == value)
        && of_class.values().any(|value| **value != values[0])
}
