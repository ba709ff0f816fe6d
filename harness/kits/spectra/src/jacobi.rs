//! One-sided Jacobi rotations, and a test for a bound on the spectral norm.

use harness_numerics::kernels::{inlined, vectorised_call};

use crate::matrix::Matrix;

/// Rows count as orthogonal if their cosine is at most this.
const ORTHOGONALITY_TOLERANCE: f64 = 1e-14;
/// Singular values below this fraction of the largest are treated as 0.
pub(crate) const RANK_TOLERANCE: f64 = 1e-13;
const MAX_SWEEPS: usize = 60;

/// Orthogonalises the rows of `matrix` by one-sided Jacobi rotations (Hestenes 1958) and returns
/// their squared norms. The same rotations are applied to `rotated`, unless it is empty.
pub fn orthogonalise(matrix: &mut Matrix, rotated: &mut Matrix) -> Vec<f64> {
    let mut squares = vec![0.0; matrix.rows];
    vectorised_call(
        #[inline(always)]
        || {
            for _ in 0..MAX_SWEEPS {
                if sweep_has_converged(matrix, rotated, &mut squares) {
                    break;
                }
            }
        },
    );
    squares
}

/// Performs one sweep and returns whether no rotation was needed.
#[expect(clippy::inline_always, reason = "must be compiled for wider vectors")]
#[inline(always)]
fn sweep_has_converged(matrix: &mut Matrix, rotated: &mut Matrix, squares: &mut [f64]) -> bool {
    let rows = matrix.entries.chunks_exact(matrix.columns);
    for (square, row) in squares.iter_mut().zip(rows) {
        *square = inlined::dot(row, row);
    }

    // Skip rows that consist only of rounding error.
    let floor = RANK_TOLERANCE * RANK_TOLERANCE * squares.iter().sum::<f64>();
    let mut is_unchanged = true;
    for second in 1..matrix.rows {
        for first in 0..second {
            let [x, y] = matrix.pair(first, second);
            let product = inlined::dot(x, y);
            let norm_product = (squares[first] * squares[second]).max(0.0).sqrt();
            if product.abs() <= ORTHOGONALITY_TOLERANCE * norm_product + floor {
                continue;
            }

            is_unchanged = false;
            let ratio = (squares[second] - squares[first]) / (2.0 * product);
            let tangent = 1.0_f64.copysign(ratio) / (ratio.abs() + (1.0 + ratio * ratio).sqrt());
            let cosine = 1.0 / (1.0 + tangent * tangent).sqrt();
            rotate([x, y], cosine, cosine * tangent);
            squares[first] -= tangent * product;
            squares[second] += tangent * product;
            if rotated.rows > 0 {
                rotate(rotated.pair(first, second), cosine, cosine * tangent);
            }
        }
    }
    is_unchanged
}

#[expect(clippy::inline_always, reason = "must be compiled for wider vectors")]
#[inline(always)]
fn rotate([x, y]: [&mut [f64]; 2], cosine: f64, sine: f64) {
    for (x, y) in x.iter_mut().zip(y) {
        (*x, *y) = (cosine * *x - sine * *y, sine * *x + cosine * *y);
    }
}

/// Returns whether the spectral norm of C = `matrix` is below `bound`, by testing whether bound²·I
/// − C·Cᵀ is positive definite.
///
/// `gram` is a scratch buffer of rows² entries. The test is accurate to a relative error of about
/// 1e-14.
pub fn is_within(matrix: &Matrix, bound: f64, gram: &mut [f64]) -> bool {
    let (order, columns) = (matrix.rows, matrix.columns);
    vectorised_call(
        #[inline(always)]
        || {
            for (i, row) in matrix.entries.chunks_exact(columns).enumerate() {
                let others = matrix.entries[i * columns..].chunks_exact(columns);
                for (entry, other) in gram[i * order + i..].iter_mut().zip(others) {
                    *entry = -inlined::dot(row, other);
                }
                gram[i * (order + 1)] += bound * bound;
            }

            // Eliminate in the upper triangle. The matrix is positive definite if all pivots are
            // positive.
            for k in 0..order {
                let (above, below) = gram.split_at_mut((k + 1) * order);
                let pivots = &above[k * order..];
                if pivots[k].is_nan() || pivots[k] <= 0.0 {
                    return false;
                }
                for (row, i) in below.chunks_exact_mut(order).zip(k + 1..order) {
                    inlined::axpy(-pivots[i] / pivots[k], &pivots[i..], &mut row[i..]);
                }
            }
            true
        },
    )
}
