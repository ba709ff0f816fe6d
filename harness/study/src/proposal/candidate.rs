//! The columns that can have a role.

use std::collections::BTreeSet;

use crate::columns::{Column, Columns, is_empty, is_failure, is_summary, number};
use crate::names::Name;

/// The number of cells from which a column's type is decided.
const SAMPLE: usize = 1000;
/// The number of characters of the longest list that can be a value of an axis.
const MAX_LIST_LENGTH: usize = 100;

/// A column that is neither empty nor bookkeeping.
pub(super) struct Candidate<'a> {
    pub(super) column: &'a Column,
    pub(super) name: Name,
    pub(super) is_numeric: bool,
    /// Whether the user named it in a pattern.
    pub(super) is_placeholder: bool,
}

impl<'a> Candidate<'a> {
    fn new(column: &'a Column, is_placeholder: bool) -> Self {
        let sample = column.cells().filter(|cell| !is_empty(cell)).take(SAMPLE);
        let numbers = sample.clone().filter(|cell| looks_numeric(cell)).count();
        let total = sample.filter(|cell| !is_failure(cell)).count();

        // A corner such as `folds:` describes the other headers, and not the cells below it.
        let is_corner = column.name.ends_with(':') && numbers == 0;
        Self {
            column,
            name: Name::new(if is_corner { "" } else { &column.name }),
            // A few stray words do not make a column text; the import reports their lines.
            is_numeric: numbers > 0 && 5 * numbers >= 4 * total,
            is_placeholder,
        }
    }

    /// Returns whether higher values are better; `None` if the name does not tell, or the values contradict it.
    pub(super) fn direction(&self) -> Option<bool> {
        // `cross_val_score` negates errors, and users keep their names.
        let is_negated = self.name.has("error err mse rmse mae mape logloss")
            && !self.name.has("neg negative negated")
            && self
                .column
                .cells()
                .filter_map(number)
                .all(|value| value < 0.0);
        if is_negated {
            return None;
        }
        self.name.higher_is_better()
    }

    /// Returns whether the column is neither bookkeeping, a status nor a series of results in each cell.
    fn could_have_role(&self) -> bool {
        let is_status = self.name.convention().is_some() && !self.is_result();
        !self.name.is_incidental() && !is_status && !self.holds_series()
    }

    /// Returns whether the cells are lists of results. A list that is a setting, such as `[64, 64]`, is short, and has
    /// no fractions unless rows share it.
    fn holds_series(&self) -> bool {
        let cells = self
            .column
            .cells()
            .filter(|cell| !is_empty(cell))
            .take(SAMPLE);
        if self.is_numeric || !cells.clone().all(|cell| cell.starts_with(['[', '('])) {
            return false;
        }
        let distinct: BTreeSet<&str> = cells.clone().collect();
        let is_measured = !self.name.is_setting()
            && distinct.len() == cells.count()
            && distinct.iter().all(|cell| cell.contains('.'));
        is_measured || distinct.iter().any(|cell| cell.len() > MAX_LIST_LENGTH)
    }

    pub(super) fn is_integer(&self) -> bool {
        let mut values = self.column.cells().filter_map(number);
        values.all(|value| value.fract() == 0.0)
    }

    pub(super) fn is_result(&self) -> bool {
        !self.is_placeholder && self.name.is_result() && (self.is_numeric || self.name.is_cost())
    }
}

fn looks_numeric(cell: &str) -> bool {
    number(cell).is_some() || number(&cell.replacen(',', "", 1)).is_some() || is_summary(cell)
}

pub(super) fn candidates(columns: &Columns) -> Vec<Candidate<'_>> {
    filled(columns)
        .filter(|candidate| candidate.is_placeholder || candidate.could_have_role())
        .collect()
}

/// Returns the columns that are not empty, including those of bookkeeping.
pub(super) fn filled(columns: &Columns) -> impl Iterator<Item = Candidate<'_>> {
    columns
        .all
        .iter()
        .filter_map(|column| columns.get(&column.name).ok())
        .filter(|column| !column.cells().all(is_empty))
        .map(|column| Candidate::new(column, columns.placeholders.contains(&column.name)))
}

/// Removes the columns with these names, and returns them in the order of the names.
pub(super) fn take_named<'a>(rest: &mut Vec<Candidate<'a>>, names: &str) -> Vec<Candidate<'a>> {
    let mut taken = Vec::new();
    for name in names.split(' ') {
        taken.extend(rest.extract_if(.., |candidate| candidate.name.whole == name));
    }
    taken
}
