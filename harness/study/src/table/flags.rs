//! Finds the unused columns of words, codes and booleans. The audit checks whether they mark runs that decide a claim.

use std::collections::BTreeSet;

use harness_study_core::Study;

use super::{Row, Table, runs, unnamed};
use crate::columns::{Column, Columns, is_empty, number};
use crate::states::{Status, is_index, is_measurement};

/// A column with more different numbers than this holds no codes.
const MAX_CODES: usize = 32;

/// Returns the columns in which some runs end with the same value, and others with another.
pub(super) fn find(table: &Table, columns: &Columns) -> Vec<Column> {
    let count = runs(&table.rows).count();
    let holds_flags = |column: &&Column| {
        let values: BTreeSet<_> = runs(&table.rows).map(|run| last(column, run)).collect();
        let mut stated = values.iter().flatten();
        let is_numeric = stated.clone().all(|cell| number(cell).is_some());
        (2..count).contains(&values.len())
            && !(is_numeric && (values.len() > MAX_CODES || is_index(&column.name)))
            && !stated.any(|cell| is_measurement(cell))
    };

    let unused = unnamed(columns, &table.study).map(|(column, _)| column);
    let unused = unused.filter(|column| !column.has_measurements);
    unused.filter(holds_flags).cloned().collect()
}

/// Returns the scalar that records a run's flag; `None` if the run has no value in that column.
pub(super) fn scalar(study: &Study, column: &Column, run: &[Row]) -> Option<(String, f64)> {
    Some(Status::new(study, &column.name, || false).flag(last(column, run)?))
}

fn last<'a>(column: &'a Column, run: &[Row]) -> Option<&'a str> {
    let mut cells = run.iter().map(|row| column.cell(row.index));
    cells.rfind(|cell| !is_empty(cell))
}
