//! The exact optimum of a single problem, computed by the simplex method.

use harness_numerics::kernels::axpy;
use harness_numerics::order::nan_last;

/// Smaller values are treated as 0.
const TOLERANCE: f64 = 1e-9;

/// The pivot limit, far above what problems of these sizes need.
const MAX_PIVOTS: usize = 100_000;

/// Returns the minimum of α‖z‖₁ + ‖x − Az‖₁ for a row-major A, or NaN if the method does not
/// terminate.
///
/// Each column of the tableau (A, I, x) represents a variable and its negative, distinguished by
/// its sign in the basis. A degenerate pivot, which occurs where x has zeros, is followed by one
/// with Bland's rule to prevent cycling.
pub fn optimum(matrix: &[f64], weight: f64, x: &[f64]) -> f64 {
    let (rows, columns) = (x.len(), matrix.len() / x.len());
    let width = columns + rows + 1;
    let cost = |column: usize| if column < columns { weight } else { 1.0 };

    // Start from z = 0, where the basis consists of the residuals.
    let mut tableau = vec![0.0; rows * width];
    for (i, row) in tableau.chunks_exact_mut(width).enumerate() {
        let sign = if x[i] < 0.0 { -1.0 } else { 1.0 };
        axpy(sign, &matrix[i * columns..(i + 1) * columns], row);
        row[columns + i] = sign;
        row[width - 1] = x[i].abs();
    }
    let mut basis: Vec<usize> = (columns..columns + rows).collect();

    let mut values = vec![0.0; width];
    let mut improved = true;
    for _ in 0..MAX_PIVOTS {
        // Compute each column's saving. At the optimum, none exceeds its cost.
        values.fill(0.0);
        for (row, column) in tableau.chunks_exact(width).zip(&basis) {
            axpy(cost(*column), row, &mut values);
        }

        let gain = |column: usize| values[column].abs() - cost(column);
        let mut gaining = (0..width - 1).filter(|column| gain(*column) > TOLERANCE);
        let entering = if improved {
            gaining.max_by(|a, b| gain(*a).total_cmp(&gain(*b)))
        } else {
            gaining.next()
        };
        let Some(entering) = entering else {
            return values[width - 1];
        };

        // The first row to reach 0 leaves the basis, and ties go to the lowest column.
        let sign = values[entering].signum();
        let leaving = (0..rows)
            .filter_map(|row| {
                let entry = sign * tableau[row * width + entering];
                let last = tableau[row * width + width - 1];
                (entry > TOLERANCE).then(|| (row, last / entry))
            })
            .min_by(|a, b| nan_last(&a.1, &b.1).then(basis[a.0].cmp(&basis[b.0])));
        let Some((leaving, length)) = leaving else {
            return f64::NAN;
        };

        improved = length > 0.0;
        basis[leaving] = entering;
        eliminate(&mut tableau, width, leaving, entering, sign);
    }
    f64::NAN
}

/// Pivots on one entry, so that `sign` times the entering column becomes a unit vector.
fn eliminate(tableau: &mut [f64], width: usize, leaving: usize, entering: usize, sign: f64) {
    let pivot = sign * tableau[leaving * width + entering];
    let row: Vec<f64> = tableau[leaving * width..(leaving + 1) * width]
        .iter()
        .map(|entry| entry / pivot)
        .collect();
    for (i, other) in tableau.chunks_exact_mut(width).enumerate() {
        if i == leaving {
            other.copy_from_slice(&row);
        } else {
            axpy(-sign * other[entering], &row, other);
        }
    }
}
