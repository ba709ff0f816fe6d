//! Matrix products whose every entry is a sum in the order of the inner index.
//!
//! Tiles of the result are kept in registers while the inner index runs; since an entry is always
//! summed alone and in the same order, tiles and vector widths do not change a bit.

pub(crate) mod tiles;

use crate::real::Real;

/// A matrix within a slice: entry (i, j) stands at i · `row_stride` + j · `column_stride`.
#[derive(Clone, Copy, Debug)]
pub struct View<'a, T> {
    /// Where the entries are.
    pub entries: &'a [T],
    /// Distance of neighbours in a column.
    pub row_stride: usize,
    /// Distance of neighbours in a row.
    pub column_stride: usize,
}

impl<'a, T> View<'a, T> {
    /// A row-major matrix.
    pub const fn rows(entries: &'a [T], columns: usize) -> Self {
        Self {
            entries,
            row_stride: columns,
            column_stride: 1,
        }
    }

    /// The transpose of a row-major matrix with so many columns.
    pub const fn transposed(entries: &'a [T], columns: usize) -> Self {
        Self {
            entries,
            row_stride: 1,
            column_stride: columns,
        }
    }
}

/// out ← out + left · right, where `right` is row-major of shape (inner, columns) and `out`
/// row-major with as many columns.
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
