//! Conversions between `f64` and faer's double-double type.

use faer::{ColRef, Mat, MatRef, fx128};

use crate::LinalgError;

/// The number of bits that are kept below the largest entry of a vector.
const BITS: i32 = 60;

// Exact results are often powers of two or ties, so both thresholds avoid simple fractions.
const NEARLY_ONE: f64 = 1.012_345_678_9;
const NEARLY_HALF: f64 = 0.487_654_321;

/// Checks a row-major matrix and converts it exactly.
pub(crate) fn widened(
    entries: &[f64],
    rows: usize,
    columns: usize,
) -> Result<Mat<fx128>, LinalgError> {
    if rows.checked_mul(columns) != Some(entries.len()) {
        return Err(LinalgError::Shape {
            rows,
            columns,
            entries: entries.len(),
        });
    }

    let matrix = Mat::from_fn(rows, columns, |row, column| {
        fx128::from_f64(entries[row * columns + column])
    });
    let largest = max_abs(matrix.as_ref());
    let is_in_range = largest == 0.0 || (1e-100..=1e100).contains(&largest);
    if !is_in_range || entries.iter().any(|entry| !entry.is_finite()) {
        return Err(LinalgError::Range);
    }
    Ok(matrix)
}

/// Returns the largest magnitude of an entry.
pub(crate) fn max_abs(matrix: MatRef<'_, fx128>) -> f64 {
    let entries = matrix.col_iter().flat_map(ColRef::iter);
    entries.fold(0.0, |max, entry| max.max(entry.0.abs()))
}

/// Rounds a vector to [`BITS`] bits below its largest entry, or below `min_scale` if that is larger.
/// Entries that are only rounding errors become 0.
pub(crate) fn rounded(vector: ColRef<'_, fx128>, min_scale: f64) -> Vec<f64> {
    let (_, exponent) = libm::frexp(NEARLY_ONE * max_abs(vector.as_mat()).max(min_scale));
    vector.iter().map(|entry| round(entry, exponent)).collect()
}

/// Rounds to a multiple of 2^(`exponent` − [`BITS`]).
fn round(entry: &fx128, exponent: i32) -> f64 {
    let [high, low] = [entry.0, entry.1].map(|part| libm::scalbn(part, BITS - exponent));
    let integer = libm::floor(high);
    let carry = libm::floor((high - integer) + low + NEARLY_HALF);
    libm::scalbn(integer + carry, exponent - BITS)
}

/// Rounds each row separately, and returns the row-major matrix.
pub(crate) fn rounded_rows(matrix: MatRef<'_, fx128>) -> Vec<f64> {
    let rows = matrix.transpose().col_iter();
    rows.flat_map(|row| rounded(row, 0.0)).collect()
}

/// Rounds each column separately, and returns the row-major matrix.
pub(crate) fn rounded_columns(matrix: MatRef<'_, fx128>) -> Vec<f64> {
    let transposed = rounded_rows(matrix.transpose());
    let rows = matrix.nrows();
    (0..rows)
        .flat_map(|row| transposed.iter().skip(row).step_by(rows))
        .copied()
        .collect()
}
