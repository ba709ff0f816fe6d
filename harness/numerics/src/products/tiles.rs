//! The register-tiled matrix product, for any instruction set.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into code that is compiled for wider vectors"
)]

use pulp::bytemuck::{Pod, Zeroable, cast_slice, cast_slice_mut};

use super::View;
use super::strips::{ColumnMajor, RowMajor, Strided, Strip};

/// An instruction set's vectors of `T`.
pub(super) trait Simd<T>: Copy {
    type Vector: Pod;
    /// The number of entries of a vector.
    const LANES: usize = size_of::<Self::Vector>() / size_of::<T>();
    /// Whether there are 32 vector registers instead of 16.
    const HAS_32_REGISTERS: bool;
    /// Returns sum + a · b, rounded twice (no FMA).
    fn add_product(self, sum: Self::Vector, a: T, b: Self::Vector) -> Self::Vector;
}

/// The factors of a product. `right` is row-major, with `columns` ≥ 1 columns.
#[derive(Clone, Copy)]
pub(super) struct Factors<'a, T> {
    pub(super) left: View<'a, T>,
    pub(super) right: &'a [T],
    pub(super) columns: usize,
}

impl<T: Pod> Factors<'_, T> {
    /// Adds the product to `out`, in strips of rows. A row must fill at least one vector.
    #[inline(always)]
    pub(super) fn add_to<S: Simd<T>>(self, simd: S, mut out: &mut [T]) {
        // With two vectors per row, the accumulators take half of the registers.
        let mut row = 0;
        if S::HAS_32_REGISTERS {
            out = self.strips::<S, 8>(simd, &mut row, out);
        }
        out = self.strips::<S, 4>(simd, &mut row, out);
        self.strips::<S, 1>(simd, &mut row, out);
    }

    /// Computes as many strips of `ROWS` rows as fit in `out`, which starts at `row`. Advances `row`,
    /// and returns the rest of `out`.
    #[inline(always)]
    fn strips<'o, S: Simd<T>, const ROWS: usize>(
        self,
        simd: S,
        row: &mut usize,
        mut out: &'o mut [T],
    ) -> &'o mut [T] {
        while out.len() >= ROWS * self.columns {
            let (strip, rest) = out.split_at_mut(ROWS * self.columns);
            self.strip::<S, ROWS>(simd, *row, strip);
            *row += ROWS;
            out = rest;
        }
        out
    }

    /// Computes `ROWS` rows of the result, starting at `row`.
    #[inline(always)]
    fn strip<S: Simd<T>, const ROWS: usize>(self, simd: S, row: usize, out: &mut [T]) {
        let (down, across) = (self.left.row_stride, self.left.column_stride);
        let entries = self.left.entries;
        let inner = self.right.len() / self.columns;

        if across == 1 && ROWS == 1 {
            // A single row is also column-major, and that loop is several times faster for it.
            let strip = ColumnMajor {
                entries: &entries[row * down..][..inner],
                height: 1,
                row: 0,
            };
            self.tiles::<S, ROWS>(simd, out, strip);
        } else if across == 1 {
            let mut rows: [&[T]; ROWS] = [&[]; ROWS];
            for (offset, slice) in rows.iter_mut().enumerate() {
                *slice = &entries[(row + offset) * down..][..inner];
            }
            self.tiles::<S, ROWS>(simd, out, RowMajor(rows));
        } else if down == 1 && row + ROWS <= across && inner * across <= entries.len() {
            self.tiles::<S, ROWS>(
                simd,
                out,
                ColumnMajor {
                    entries,
                    height: across,
                    row,
                },
            );
        } else {
            self.tiles::<S, ROWS>(
                simd,
                out,
                Strided {
                    entries: &entries[row * down..],
                    row_stride: down,
                    column_stride: across,
                },
            );
        }
    }

    /// Splits a strip into tiles. A tile is one vector wide only if the entire strip is, so that a
    /// partial last vector always has a neighbour to overlap.
    #[inline(always)]
    fn tiles<S: Simd<T>, const ROWS: usize>(self, simd: S, out: &mut [T], left: impl Strip<T>) {
        let lanes = S::LANES;
        let mut column = 0;
        while column < self.columns {
            column += match (self.columns - column).div_ceil(lanes) {
                1 => self.tile::<S, 0, ROWS, 1>(simd, column, out, left),
                // Twelve accumulators and their operands would not fit in sixteen registers.
                3 if ROWS == 4 && !S::HAS_32_REGISTERS => {
                    self.tile::<S, 0, 2, 3>(simd, column, out, left);
                    self.tile::<S, 2, 2, 3>(simd, column, out, left)
                }
                3 => self.tile::<S, 0, ROWS, 3>(simd, column, out, left),
                8 | 10.. if ROWS == 1 => self.tile::<S, 0, ROWS, 8>(simd, column, out, left),
                4 | 6.. if ROWS == 1 => self.tile::<S, 0, ROWS, 4>(simd, column, out, left),
                _ => self.tile::<S, 0, ROWS, 2>(simd, column, out, left),
            };
        }
    }

    /// Accumulates the tile that starts at row `FIRST` and `column`, and returns its width.
    /// Overlapping vectors compute identical values.
    #[inline(always)]
    fn tile<S: Simd<T>, const FIRST: usize, const ROWS: usize, const VECTORS: usize>(
        self,
        simd: S,
        column: usize,
        out: &mut [T],
        left: impl Strip<T>,
    ) -> usize {
        let lanes = S::LANES;
        let columns = self.columns;
        let last = (column + (VECTORS - 1) * lanes).min(columns - lanes);
        let start = |vector: usize| {
            if vector + 1 < VECTORS {
                column + vector * lanes
            } else {
                last
            }
        };
        // Hoists the bounds checks out of the loops.
        assert!(column < columns && (VECTORS - 1) * lanes <= columns - column && lanes <= columns);

        let mut sums = [[S::Vector::zeroed(); VECTORS]; ROWS];
        for (row, sums) in sums.iter_mut().enumerate() {
            let line = &out[(FIRST + row) * columns..][..columns];
            for (vector, sum) in sums.iter_mut().enumerate() {
                *sum = cast_slice(&line[start(vector)..][..lanes])[0];
            }
        }

        left.zip::<FIRST, ROWS>(
            self.right,
            columns,
            #[inline(always)]
            |factors, line| {
                let line = &line[..columns];
                let full: &[S::Vector] = cast_slice(&line[column..][..(VECTORS - 1) * lanes]);
                let last: S::Vector = cast_slice(&line[last..][..lanes])[0];
                for (factor, sums) in factors.iter().zip(&mut sums) {
                    for (vector, sum) in sums.iter_mut().enumerate() {
                        *sum = simd.add_product(*sum, *factor, *full.get(vector).unwrap_or(&last));
                    }
                }
            },
        );

        for (row, sums) in sums.iter().enumerate() {
            let line = &mut out[(FIRST + row) * columns..][..columns];
            for (vector, sum) in sums.iter().enumerate() {
                cast_slice_mut(&mut line[start(vector)..][..lanes])[0] = *sum;
            }
        }
        VECTORS * lanes
    }
}
