//! Loops over the entries of a batch, at the widest vectors of the processor.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::array::from_fn;
use std::hint::black_box;

use harness_numerics::kernels::vectorised_call;
use harness_numerics::real::Real;

/// Columns that are worked on together.
const LANES: usize = 4;

/// Replaces each value by what `entry` makes of it and of the entries at its place in `others`, over
/// the shortest length.
pub(crate) fn each<T: Real, const N: usize>(
    values: &mut [T],
    others: [&[T]; N],
    entry: impl Fn(T, [T; N]) -> T,
) {
    let length = others
        .iter()
        .fold(values.len(), |least, other| least.min(other.len()));
    // Where a value may stay as it is, the compiler would store under a mask, which is many times slower on
    // some processors. It cannot know that this factor changes nothing.
    let one = black_box(T::ONE);
    vectorised_call(
        #[inline(always)]
        || {
            let (values, others) = (&mut values[..length], others.map(|other| &other[..length]));
            for place in 0..length {
                values[place] = one * entry(values[place], from_fn(|k| others[k][place]));
            }
        },
    );
}

/// The same for tables whose rows are as long as each of `columns`; `entry` is given the numbers of
/// its column as well.
pub(crate) fn each_by_column<T: Real, const N: usize, const M: usize>(
    values: &mut [T],
    others: [&[T]; N],
    columns: [&[T]; M],
    entry: impl Fn(T, [T; N], [T; M]) -> T,
) {
    /// Rows that stay in the nearest cache while their columns are visited in turn.
    const ROWS: usize = 32;
    let width = columns[0].len();
    vectorised_call(
        #[inline(always)]
        || {
            for (block, values) in values.chunks_mut(ROWS * width).enumerate() {
                let others = others.map(|other| &other[block * ROWS * width..][..values.len()]);
                let whole = width - width % LANES;
                for column in (0..whole).step_by(LANES) {
                    some_columns::<T, N, M, LANES>(values, others, columns, column, &entry);
                }
                for column in whole..width {
                    some_columns::<T, N, M, 1>(values, others, columns, column, &entry);
                }
            }
        },
    );
}

#[inline(always)]
fn some_columns<T: Real, const N: usize, const M: usize, const L: usize>(
    values: &mut [T],
    others: [&[T]; N],
    columns: [&[T]; M],
    column: usize,
    entry: &impl Fn(T, [T; N], [T; M]) -> T,
) {
    let width = columns[0].len();
    let columns = lanes::<T, M, L>(columns, column);
    let mut start = column;
    while let Some(values) = values.get_mut(start..start + L) {
        let others = lanes::<T, N, L>(others, start);
        for lane in 0..L {
            values[lane] = entry(values[lane], others[lane], columns[lane]);
        }
        start += width;
    }
}

/// sums ← sums + Σ over rows, in their order, of what `entry` makes of the tables' entries and of
/// the numbers of their column.
pub(crate) fn add_column_sums<T: Real, const N: usize, const M: usize>(
    sums: &mut [T],
    tables: [&[T]; N],
    columns: [&[T]; M],
    entry: impl Fn([T; N], [T; M]) -> T,
) {
    let whole = sums.len() - sums.len() % LANES;
    vectorised_call(
        #[inline(always)]
        || {
            for column in (0..whole).step_by(LANES) {
                some_sums::<T, N, M, LANES>(sums, tables, columns, column, &entry);
            }
            for column in whole..sums.len() {
                some_sums::<T, N, M, 1>(sums, tables, columns, column, &entry);
            }
        },
    );
}

#[inline(always)]
fn some_sums<T: Real, const N: usize, const M: usize, const L: usize>(
    sums: &mut [T],
    tables: [&[T]; N],
    columns: [&[T]; M],
    column: usize,
    entry: &impl Fn([T; N], [T; M]) -> T,
) {
    let columns = lanes::<T, M, L>(columns, column);
    let mut own: [T; L] = from_fn(|lane| sums[column + lane]);
    let mut start = column;
    while start < tables[0].len() {
        let entries = lanes::<T, N, L>(tables, start);
        for lane in 0..L {
            own[lane] += entry(entries[lane], columns[lane]);
        }
        start += sums.len();
    }
    sums[column..column + L].copy_from_slice(&own);
}

/// For each of `L` places from `start` on, the entries of all slices there.
#[inline(always)]
fn lanes<T: Real, const N: usize, const L: usize>(slices: [&[T]; N], start: usize) -> [[T; N]; L] {
    let mut lanes = [[T::ZERO; N]; L];
    for (k, slice) in slices.iter().enumerate() {
        for (lane, entry) in lanes.iter_mut().zip(&slice[start..start + L]) {
            lane[k] = *entry;
        }
    }
    lanes
}
