//! Products, sums and norms of faer's matrices and vectors, with the same bits on every processor.
//!
//! faer's own versions choose their order of summation by processor, which changes the last bits.
//! These add in index order. faer's elementwise operations need no replacement.
//!
//! ```
//! use faer::{col, mat};
//! use kit_linalg::ordered::{norm, product};
//!
//! // One gradient step on ½‖Aw − b‖².
//! let (a, b) = (mat![[2.0, 0.0], [0.0, 1.0]], col![6.0, 16.0]);
//! let mut w = col![0.0, 0.0];
//! let residual = product(&a, &w) - &b;
//! w -= 0.25 * product(a.transpose(), &residual);
//! assert_eq!(norm(&w), 5.0);
//! ```

use faer::mat::{AsMat, AsMatMut, AsMatRef};

/// Returns A·B, where B is a matrix or a column. The result is newly allocated, and the loops are not blocked.
///
/// # Panics
/// If the shapes do not match.
#[inline]
pub fn product<A, B>(a: A, b: B) -> B::Owned
where
    A: AsMatRef<T = f64, Rows = usize, Cols = usize>,
    B: AsMatRef<T = f64, Rows = usize>,
{
    let (a, b) = (a.as_mat_ref(), b.as_mat_ref());
    assert_eq!(a.ncols(), b.nrows(), "the shapes do not match");

    let mut result = B::Owned::zeros(a.nrows(), b.ncols());
    let (b, mut c) = (b.as_dyn(), result.as_mat_mut().as_dyn_mut());
    for j in 0..b.ncols() {
        for i in 0..a.nrows() {
            c[(i, j)] = (0..a.ncols()).map(|k| a[(i, k)] * b[(k, j)]).sum();
        }
    }
    result
}

/// Returns the sum of all entries.
#[inline]
pub fn sum(x: impl AsMatRef<T = f64>) -> f64 {
    sum_of(x, |x| x)
}

/// Returns the sum of all squared entries.
#[inline]
pub fn squared_norm(x: impl AsMatRef<T = f64>) -> f64 {
    sum_of(x, |x| x * x)
}

/// Returns the Euclidean norm of a vector, or the Frobenius norm of a matrix.
#[inline]
pub fn norm(x: impl AsMatRef<T = f64>) -> f64 {
    let squares = squared_norm(&x);
    if squares.is_normal() || squares.is_nan() {
        return squares.sqrt();
    }

    // The squares have overflowed or underflowed, although the norm may be in range.
    let scale = libm::scalbn(1.0, if squares > 1.0 { -600 } else { 600 });
    sum_of(x, |x| (scale * x) * (scale * x)).sqrt() / scale
}

/// Adds up a function of the entries, column by column.
#[inline]
fn sum_of(x: impl AsMatRef<T = f64>, term: impl Fn(f64) -> f64) -> f64 {
    let x = x.as_mat_ref().as_dyn();
    let mut sum = 0.0;
    for j in 0..x.ncols() {
        for i in 0..x.nrows() {
            sum += term(x[(i, j)]);
        }
    }
    sum
}
