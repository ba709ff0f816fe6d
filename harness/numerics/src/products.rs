//! Matrix products in which each entry is summed in the order of the inner index.
//!
//! Tiles of the result stay in registers during the inner loop. Each entry is accumulated
//! separately and in the same order, so the result does not depend on tile size or SIMD width.

pub(crate) mod dispatch;
mod strips;
mod tiles;

use crate::real::Real;

/// A strided matrix view. Entry (i, j) is at index i · `row_stride` + j · `column_stride`.
#[derive(Clone, Copy, Debug)]
pub struct View<'a, T> {
    /// The underlying storage.
    pub entries: &'a [T],
    /// The stride between consecutive rows.
    pub row_stride: usize,
    /// The stride between consecutive columns.
    pub column_stride: usize,
}

impl<'a, T> View<'a, T> {
    /// Creates a view of a row-major matrix.
    pub const fn rows(entries: &'a [T], columns: usize) -> Self {
        Self {
            entries,
            row_stride: columns,
            column_stride: 1,
        }
    }

    /// Creates a view of the transpose of a row-major matrix with `columns` columns.
    pub const fn transposed(entries: &'a [T], columns: usize) -> Self {
        Self {
            entries,
            row_stride: 1,
            column_stride: columns,
        }
    }
}

/// Computes out ← out + left · right. `right` is row-major of shape (inner, columns), and `out` is
/// row-major with the same number of columns.
pub fn add_product<T: Real>(
    left: View<'_, T>,
    right: &[T],
    inner: usize,
    columns: usize,
    out: &mut [T],
) {
    if inner > 0 && columns > 0 {
        T::add_product(left, &right[..inner * columns], columns, out);
    }
}
