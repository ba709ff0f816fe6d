//! The register-tiled matrix product, compiled once per precision.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into code that is compiled for wider vectors"
)]

use pulp::bytemuck::{Pod, Zeroable, cast_slice, cast_slice_mut};
use pulp::{Arch, Scalar, Simd, WithSimd};

use super::View;
use super::strips::{ColumnMajor, RowMajor, Strided, Strip};

/// Rows per tile. With two vectors per row, there are eight independent accumulators.
const TILE_ROWS: usize = 4;

/// A floating-point type with its SIMD operations.
pub(crate) trait Vectors: Pod {
    type Vector<S: Simd>: Pod;
    fn splat<S: Simd>(self, simd: S) -> Self::Vector<S>;
    /// Returns sum + a · b, rounded twice (no FMA).
    fn add_product<S: Simd>(simd: S, sum_a_b: [Self::Vector<S>; 3]) -> Self::Vector<S>;
}

/// Returns the number of SIMD lanes.
const fn lanes<T: Vectors, S: Simd>() -> usize {
    size_of::<T::Vector<S>>() / size_of::<T>()
}

macro_rules! vectors {
    ($number:ty: $vector:ident, $splat:ident, $add:ident, $mul:ident) => {
        impl Vectors for $number {
            type Vector<S: Simd> = S::$vector;

            #[inline(always)]
            fn splat<S: Simd>(self, simd: S) -> S::$vector {
                simd.$splat(self)
            }

            #[inline(always)]
            fn add_product<S: Simd>(simd: S, [sum, a, b]: [S::$vector; 3]) -> S::$vector {
                simd.$add(sum, simd.$mul(a, b))
            }
        }
    };
}

vectors!(f32: f32s, splat_f32s, add_f32s, mul_f32s);
vectors!(f64: f64s, splat_f64s, add_f64s, mul_f64s);

/// Computes out ← out + left · right for row-major `right` and `out` with `columns` ≥ 1 columns.
pub(crate) fn add_product<T: Vectors>(
    left: View<'_, T>,
    right: &[T],
    columns: usize,
    out: &mut [T],
) {
    struct Call<'a, T>(Factors<'a, T>, &'a mut [T]);

    impl<T: Vectors> WithSimd for Call<'_, T> {
        type Output = ();

        #[inline(always)]
        fn with_simd<S: Simd>(self, simd: S) {
            let Self(factors, out) = self;
            if factors.columns < lanes::<T, S>() {
                factors.strips(Scalar::new(), out);
            } else {
                factors.strips(simd, out);
            }
        }
    }

    let factors = Factors {
        left,
        right,
        columns,
    };
    Arch::new().dispatch(Call(factors, out));
}

#[derive(Clone, Copy)]
struct Factors<'a, T> {
    left: View<'a, T>,
    right: &'a [T],
    columns: usize,
}

impl<T: Vectors> Factors<'_, T> {
    /// Splits the result into strips of rows.
    #[inline(always)]
    fn strips<S: Simd>(self, simd: S, out: &mut [T]) {
        let mut strips = out.chunks_exact_mut(TILE_ROWS * self.columns);
        let mut row = 0;
        for out in &mut strips {
            self.strip::<S, TILE_ROWS>(simd, row, out);
            row += TILE_ROWS;
        }
        for out in strips.into_remainder().chunks_exact_mut(self.columns) {
            self.strip::<S, 1>(simd, row, out);
            row += 1;
        }
    }

    /// Computes `ROWS` rows of the result, starting at `row`.
    #[inline(always)]
    fn strip<S: Simd, const ROWS: usize>(self, simd: S, row: usize, out: &mut [T]) {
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
    fn tiles<S: Simd, const ROWS: usize>(self, simd: S, out: &mut [T], left: impl Strip<T>) {
        let lanes = lanes::<T, S>();
        let mut column = 0;
        while column < self.columns {
            column += match (self.columns - column).div_ceil(lanes) {
                1 => self.tile::<S, 0, ROWS, 1>(simd, column, out, left),
                // Twelve accumulators and their operands would not fit in sixteen registers.
                3 if ROWS == TILE_ROWS => {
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
    fn tile<S: Simd, const FIRST: usize, const ROWS: usize, const VECTORS: usize>(
        self,
        simd: S,
        column: usize,
        out: &mut [T],
        left: impl Strip<T>,
    ) -> usize {
        let lanes = lanes::<T, S>();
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

        let mut sums = [[T::Vector::<S>::zeroed(); VECTORS]; ROWS];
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
                let full: &[T::Vector<S>] = cast_slice(&line[column..][..(VECTORS - 1) * lanes]);
                let last: T::Vector<S> = cast_slice(&line[last..][..lanes])[0];
                for (factor, sums) in factors.iter().zip(&mut sums) {
                    let factor = factor.splat(simd);
                    for (vector, sum) in sums.iter_mut().enumerate() {
                        *sum = T::add_product(
                            simd,
                            [*sum, factor, *full.get(vector).unwrap_or(&last)],
                        );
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
