//! Reads a strip of rows of a product's left factor, one column at a time.
//!
//! Each memory layout has its own loop, written so that the compiler removes the bounds checks.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into code that is compiled for wider vectors"
)]

use std::array::from_fn;

/// Consecutive rows of the left factor.
pub(super) trait Strip<T>: Copy {
    /// For each k in order, calls `visit` with column k of `ROWS` rows, starting at row `FIRST`, and
    /// with row k of `right`, which is row-major and has `columns` columns.
    fn zip<const FIRST: usize, const ROWS: usize>(
        self,
        right: &[T],
        columns: usize,
        visit: impl FnMut([T; ROWS], &[T]),
    );
}

/// Rows that are contiguous slices of equal length.
#[derive(Clone, Copy)]
pub(super) struct RowMajor<'a, T, const N: usize>(pub(super) [&'a [T]; N]);

impl<T: Copy, const N: usize> Strip<T> for RowMajor<'_, T, N> {
    #[inline(always)]
    fn zip<const FIRST: usize, const ROWS: usize>(
        self,
        right: &[T],
        columns: usize,
        mut visit: impl FnMut([T; ROWS], &[T]),
    ) {
        let inner = self.0[0].len();
        for (k, right) in (0..inner).zip(right.chunks_exact(columns)) {
            let left = from_fn(
                #[inline(always)]
                |row| self.0[FIRST + row][..inner][k],
            );
            visit(left, right);
        }
    }
}

/// The rows from `row` on, in a matrix whose columns are contiguous and have `height` entries.
#[derive(Clone, Copy)]
pub(super) struct ColumnMajor<'a, T> {
    pub(super) entries: &'a [T],
    pub(super) height: usize,
    pub(super) row: usize,
}

impl<T: Copy> Strip<T> for ColumnMajor<'_, T> {
    #[inline(always)]
    fn zip<const FIRST: usize, const ROWS: usize>(
        mut self,
        mut right: &[T],
        columns: usize,
        mut visit: impl FnMut([T; ROWS], &[T]),
    ) {
        assert!(self.row < self.height && FIRST + ROWS <= self.height - self.row);
        // `chunks_exact` would divide once per tile, which dominates if the inner dimension is a small batch.
        while let Some((left, later_columns)) = self.entries.split_at_checked(self.height)
            && let Some((line, later_rows)) = right.split_at_checked(columns)
        {
            (self.entries, right) = (later_columns, later_rows);
            // The strip starts at `self.row` of the matrix, and the tile at `FIRST` of the strip.
            let left = &left[self.row..][FIRST..][..ROWS];
            let left = from_fn(
                #[inline(always)]
                |row| left[row],
            );
            visit(left, line);
        }
    }
}

/// Rows with arbitrary strides.
#[derive(Clone, Copy)]
pub(super) struct Strided<'a, T> {
    pub(super) entries: &'a [T],
    pub(super) row_stride: usize,
    pub(super) column_stride: usize,
}

impl<T: Copy> Strip<T> for Strided<'_, T> {
    #[inline(always)]
    fn zip<const FIRST: usize, const ROWS: usize>(
        self,
        right: &[T],
        columns: usize,
        mut visit: impl FnMut([T; ROWS], &[T]),
    ) {
        for (k, right) in right.chunks_exact(columns).enumerate() {
            let left = from_fn(
                #[inline(always)]
                |row| self.entries[(FIRST + row) * self.row_stride + k * self.column_stride],
            );
            visit(left, right);
        }
    }
}
