//! Detects tables that can be parsed, but probably do not mean what was read.

use super::Table;
use crate::column::Column;
use crate::obstacles::list;
use crate::options::{DecimalSign, Options};

/// In a shorter table, the last row could be the total of the others by chance.
const MIN_ROWS_WITH_TOTAL: usize = 6;
/// The rounding error of a total, relative to the sum of the magnitudes.
const TOTAL_TOLERANCE: f64 = 1e-9;

impl Table {
    /// Detects decimal commas that were taken for separators, as in `0,05` without a header.
    pub(super) fn check_split_decimals(&mut self, options: &Options) {
        if options.decimal != Some(DecimalSign::Point)
            && self.columns.len().is_multiple_of(2)
            && self.columns.iter().all(is_unnamed_without_fractions)
            && self
                .columns
                .chunks_exact(2)
                .any(|pair| is_split_number(&pair[0], &pair[1]))
        {
            let problem = format!(
                "the commas could be decimal signs; use decimal points, or add a header{}",
                options.or_option("pass `decimal=point` if they separate columns")
            );
            self.obstacles.add(problem, ["decimal=point"]);
        }
    }

    /// Detects a column of amounts in several currencies.
    pub(super) fn check_currencies(&mut self) {
        for column in self.columns.iter().filter(|it| it.currencies.len() > 1) {
            let signs = column.currencies.iter();
            let signs = signs.map(|(sign, line)| format!("`{sign}` ({} {line})", self.unit));
            self.obstacles.add_problem(format!(
                "column {} mixes the currencies {}; convert its amounts to one",
                column.shown(),
                list(signs)
            ));
        }
    }

    /// Detects a last row that is the sum or the mean of the others.
    pub(super) fn check_totals(&mut self) {
        let mut numbers = self.columns.iter().filter_map(Column::numbers);
        // A constant column equals its mean, and a single column can end on it by chance.
        let varying = numbers.clone().filter(|column| varies(column)).count();
        if self.rows() >= MIN_ROWS_WITH_TOTAL && varying > 1 && numbers.all(ends_with_total) {
            let problem = "the last row is the sum or the mean of the others; delete it";
            self.obstacles.add_problem(problem.to_owned());
        }
    }
}

fn is_unnamed_without_fractions(column: &Column) -> bool {
    let values = column.values().unwrap_or_default();
    column.name.is_none() && !values.iter().any(|value| value.fract().abs() > 0.0)
}

/// Returns whether two columns look like the digits before and after a decimal comma.
fn is_split_number(before: &Column, after: &Column) -> bool {
    let is_always_zero = before.rows() > 1
        && before
            .numbers()
            .is_some_and(|numbers| numbers.iter().all(|value| *value == 0.0));
    before.is_numeric() && after.is_numeric() && (after.is_padded || is_always_zero)
}

fn varies(column: &[f64]) -> bool {
    column
        .iter()
        .any(|value| value.to_bits() != column[0].to_bits())
}

/// Returns whether the last value is the sum or the mean of the others, and not 0.
fn ends_with_total(column: &[f64]) -> bool {
    let Some((last, above)) = column.split_last() else {
        return false;
    };
    let sum: f64 = above.iter().sum();
    let mean = sum / above.len() as f64;
    let tolerance = TOTAL_TOLERANCE * above.iter().map(|value| value.abs()).sum::<f64>();
    *last != 0.0 && ((sum - last).abs() <= tolerance || (mean - last).abs() <= tolerance)
}
