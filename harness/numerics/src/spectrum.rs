//! Singular values and eigenvalues for set-up, rounded so that they do not depend on the CPU.
//!
//! The underlying linear-algebra library selects instructions by CPU, which affects its last bits.
//! Results are therefore rounded at the last of the largest value's [`DIGITS`] significant decimal
//! digits, far above that noise.

use std::sync::Once;

use faer::{MatRef, Par, Side};

/// The number of significant decimal digits kept in the largest value of a spectrum.
pub const DIGITS: u32 = 10;

/// An error from computing a spectrum.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SpectrumError {
    /// The number of entries is not rows × columns.
    #[error("a matrix of {rows} × {columns} was given {entries} entries")]
    Shape {
        /// The requested number of rows.
        rows: usize,
        /// The requested number of columns.
        columns: usize,
        /// The actual number of entries.
        entries: usize,
    },
    /// The iteration did not converge, usually because of NaN or infinite entries.
    #[error("the iteration for the spectrum did not converge")]
    NoConvergence,
}

fn view(matrix: &[f64], rows: usize, columns: usize) -> Result<MatRef<'_, f64>, SpectrumError> {
    static SEQUENTIAL: Once = Once::new();
    SEQUENTIAL.call_once(|| faer::set_global_parallelism(Par::Seq));

    if matrix.len() == rows * columns {
        Ok(MatRef::from_row_major_slice(matrix, rows, columns))
    } else {
        Err(SpectrumError::Shape {
            rows,
            columns,
            entries: matrix.len(),
        })
    }
}

/// Returns the singular values of a row-major matrix in descending order.
///
/// # Errors
/// Fails if the shape is wrong or an entry is not finite.
pub fn singular_values(
    matrix: &[f64],
    rows: usize,
    columns: usize,
) -> Result<Vec<f64>, SpectrumError> {
    let values = view(matrix, rows, columns)?
        .singular_values()
        .map_err(|_| SpectrumError::NoConvergence)?;
    Ok(rounded(&values))
}

/// Returns the largest singular value of a row-major matrix, or 0 if it is empty.
///
/// # Errors
/// As [`singular_values`].
pub fn largest_singular_value(
    matrix: &[f64],
    rows: usize,
    columns: usize,
) -> Result<f64, SpectrumError> {
    Ok(singular_values(matrix, rows, columns)?
        .first()
        .copied()
        .unwrap_or(0.0))
}

/// Returns the eigenvalues of a symmetric matrix in ascending order. Reads only the lower triangle.
///
/// # Errors
/// Fails if the shape is wrong or an entry is not finite.
pub fn symmetric_eigenvalues(matrix: &[f64], order: usize) -> Result<Vec<f64>, SpectrumError> {
    let values = view(matrix, order, order)?
        .self_adjoint_eigenvalues(Side::Lower)
        .map_err(|_| SpectrumError::NoConvergence)?;
    Ok(rounded(&values))
}

/// Rounds all values at the last of the largest value's [`DIGITS`] digits. They all share the same
/// absolute error, so smaller values keep fewer digits, and those below the error become 0.
fn rounded(values: &[f64]) -> Vec<f64> {
    let largest = values
        .iter()
        .fold(0.0_f64, |max, value| max.max(value.abs()));
    // Round first, so that noise cannot move the largest value across a power of ten.
    let highest = decimal_exponent(round_significant(largest, DIGITS));

    let digits = |value: f64| DIGITS as i32 - (highest - decimal_exponent(value));
    values
        .iter()
        .map(|value| match u32::try_from(digits(*value)) {
            Ok(digits) if digits > 0 => round_significant(*value, digits),
            _ => 0.0,
        })
        .collect()
}

/// Returns the decimal exponent of the leading digit, or a very negative number for 0.
fn decimal_exponent(value: f64) -> i32 {
    const BELOW: i32 = -10_000;
    let text = format!("{value:e}");
    let exponent = text.split('e').nth(1).and_then(|power| power.parse().ok());
    if value.abs() > 0.0 {
        exponent.unwrap_or(BELOW)
    } else {
        BELOW
    }
}

/// Rounds to `digits` significant decimal digits (1 to 17). Going through decimal text makes this
/// exact and portable. Infinities and NaN are unchanged.
pub fn round_significant(value: f64, digits: u32) -> f64 {
    if !value.is_finite() {
        return value;
    }
    let decimals = digits.clamp(1, 17) as usize - 1;
    // Parsing a formatted finite number cannot fail.
    format!("{value:.decimals$e}").parse().unwrap_or(value)
}
