//! The QR and Cholesky factorisations, and the solves that use them.

use faer::{Mat, MatRef, fx128};

use crate::precision::{max_abs, rounded, rounded_columns, rounded_rows, widened};
use crate::{LinalgError, unblocked};

/// The relative size below which a pivot cannot be told from the rounding errors of the input.
const MIN_PIVOT: f64 = 1e-14;

/// The thin factorisation A = QR of an m × n matrix.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Qr {
    /// The m × n factor with orthonormal columns.
    pub q: Vec<f64>,
    /// The n × n upper triangular factor. Its diagonal is positive, which makes both factors unique.
    pub r: Vec<f64>,
}

/// Returns the QR factorisation of a matrix with linearly independent columns.
pub fn qr(matrix: &[f64], rows: usize, columns: usize) -> Result<Qr, LinalgError> {
    let [q, r] = unique_qr(widened(matrix, rows, columns)?.as_ref())?;
    Ok(Qr {
        q: rounded_columns(q.as_ref()),
        r: rounded_columns(r.as_ref()),
    })
}

/// Solves A x = b for a non-singular square A.
pub fn solve(matrix: &[f64], target: &[f64]) -> Result<Vec<f64>, LinalgError> {
    least_squares(matrix, target.len(), target)
}

/// Returns the x that minimises ‖A x − b‖, for an A of full rank with one row per entry of b. If A
/// has more columns than rows, this is the solution of minimum norm.
pub fn least_squares(
    matrix: &[f64],
    columns: usize,
    target: &[f64],
) -> Result<Vec<f64>, LinalgError> {
    let rows = target.len();
    let a = widened(matrix, rows, columns)?;
    let mut b = widened(target, rows, 1)?;
    // If b is orthogonal to the columns, x has no entry that could set the scale.
    let min_scale = max_abs(b.as_ref()) / max_abs(a.as_ref());

    let solution = if rows >= columns {
        let [q, r] = unique_qr(a.as_ref())?;
        let mut x = q.transpose() * b;
        r.solve_upper_triangular_in_place(&mut x);
        x
    } else {
        let [q, r] = unique_qr(a.transpose())?;
        r.transpose().solve_lower_triangular_in_place(&mut b);
        q * b
    };
    Ok(rounded(solution.col(0), min_scale))
}

/// Returns the lower triangular L with L Lᵀ = A. Uses only the lower triangle of A.
pub fn cholesky(matrix: &[f64], order: usize) -> Result<Vec<f64>, LinalgError> {
    Ok(rounded_rows(lower_factor(matrix, order)?.as_ref()))
}

/// Solves A x = b for a symmetric positive definite A. Uses only the lower triangle of A.
pub fn solve_positive_definite(matrix: &[f64], target: &[f64]) -> Result<Vec<f64>, LinalgError> {
    let factor = lower_factor(matrix, target.len())?;
    let mut x = widened(target, target.len(), 1)?;
    factor.solve_lower_triangular_in_place(&mut x);
    factor.transpose().solve_upper_triangular_in_place(&mut x);
    Ok(rounded(x.col(0), 0.0))
}

fn lower_factor(matrix: &[f64], order: usize) -> Result<Mat<fx128>, LinalgError> {
    let a = widened(matrix, order, order)?;
    let l = unblocked::cholesky(a.as_ref()).ok_or(LinalgError::NotPositiveDefinite)?;

    let is_regular = (0..order).all(|k| l[(k, k)].0 * l[(k, k)].0 > MIN_PIVOT * a[(k, k)].0);
    if !is_regular {
        return Err(LinalgError::NotPositiveDefinite);
    }
    Ok(l)
}

/// Returns the thin Q and the R with a positive diagonal.
pub(crate) fn unique_qr(a: MatRef<'_, fx128>) -> Result<[Mat<fx128>; 2], LinalgError> {
    if a.nrows() < a.ncols() {
        return Err(LinalgError::RankDeficient);
    }

    let [mut q, mut r] = unblocked::qr(a);
    for k in 0..a.ncols() {
        let pivot = r[(k, k)].0;
        if pivot.is_nan() || pivot.abs() <= MIN_PIVOT * max_abs(a.subcols(k, 1)) {
            return Err(LinalgError::RankDeficient);
        }
        if pivot < 0.0 {
            for entry in q.col_mut(k).iter_mut().chain(r.row_mut(k).iter_mut()) {
                *entry = -*entry;
            }
        }
    }
    Ok([q, r])
}
