//! Conversions between `f64` and faer's double-double type.

use faer::{ColRef, Mat, MatRef, fx128};

use crate::LinalgError;

/// The number of bits that are kept below the largest entry of a vector.
const BITS: i32 = 60;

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
    let entry = |row, column| fx128::from_f64(entries[row * columns + column]);
    let matrix = Mat::from_fn(rows, columns, entry);
    let largest = max_abs(matrix.as_ref());
    let is_in_range = largest == 0.0 || (1e-100..=1e100).contains(&largest);
    let is_valid = is_in_range && entries.iter().all(|entry| entry.is_finite());
    is_valid.then_some(matrix).ok_or(LinalgError::Range)
}

/// Returns the largest magnitude of an entry.
pub(crate) fn max_abs(matrix: MatRef<'_, fx128>) -> f64 {
    let entries = matrix.col_iter().flat_map(ColRef::iter);
    entries.fold(0.0, |max, entry| max.max(entry.0.abs()))
}

/// Rounds a vector to [`BITS`] bits below its largest entry, or below `min_scale` if that is larger.
/// Entries that are only rounding errors become 0.
pub(crate) fn rounded(vector: ColRef<'_, fx128>, min_scale: f64) -> Vec<f64> {
    // Exact results are often powers of two or ties, so both thresholds avoid simple fractions.
    let (_, exponent) = libm::frexp(1.012_345_678_9 * max_abs(vector.as_mat()).max(min_scale));
    let round = |entry: &fx128| {
        let [high, low] = [entry.0, entry.1].map(|part| libm::scalbn(part, BITS - exponent));
        let integer = libm::floor(high);
        let carry = libm::floor((high - integer) + low + 0.487_654_321);
        libm::scalbn(integer + carry, exponent - BITS)
    };
    vector.iter().map(round).collect()
}

/// Rounds each row separately, and returns the row-major matrix.
pub(crate) fn rounded_rows(matrix: MatRef<'_, fx128>) -> Vec<f64> {
    let rows = matrix.transpose().col_iter();
    rows.flat_map(|row| rounded(row, 0.0)).collect()
}

/// Rounds each column separately, and returns the row-major matrix.
pub(crate) fn rounded_columns(matrix: MatRef<'_, fx128>) -> Vec<f64> {
    let (transposed, rows) = (rounded_rows(matrix.transpose()), matrix.nrows());
    let row = |row| transposed.iter().skip(row).step_by(rows);
    (0..rows).flat_map(row).copied().collect()
}
