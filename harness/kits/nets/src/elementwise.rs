//! Vectorised elementwise loops and column reductions over a batch.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::array::from_fn;
use std::hint::black_box;

use harness_numerics::kernels::widest_call;
use harness_numerics::real::Real;

/// Number of columns processed together.
const LANES: usize = 4;

/// Replaces each value with `entry(value, others at the same index)`, over the shortest length.
pub(crate) fn map_in_place<T: Real, const N: usize>(
    values: &mut [T],
    others: [&[T]; N],
    entry: impl Fn(T, [T; N]) -> T,
) {
    let length = others
        .iter()
        .fold(values.len(), |min, other| min.min(other.len()));

    // If a value may stay unchanged, the compiler emits masked stores, which are many times slower
    // on some CPUs. Multiplying by an opaque 1 prevents this.
    let one = black_box(T::ONE);
    widest_call(
        #[inline(always)]
        || {
            let (values, others) = (&mut values[..length], others.map(|other| &other[..length]));
            for index in 0..length {
                values[index] = one * entry(values[index], from_fn(|k| others[k][index]));
            }
        },
    );
}

/// Like [`map_in_place`], for row-major tables. `entry` also receives the per-column constants from
/// `columns`, whose length is the row width.
pub(crate) fn map_by_column<T: Real, const N: usize, const M: usize>(
    values: &mut [T],
    others: [&[T]; N],
    columns: [&[T]; M],
    entry: impl Fn(T, [T; N], [T; M]) -> T,
) {
    /// Rows per block, chosen to stay in the L1 cache while the columns are visited.
    const ROWS: usize = 32;
    let width = columns[0].len();
    widest_call(
        #[inline(always)]
        || {
            for (block, values) in values.chunks_mut(ROWS * width).enumerate() {
                let others = others.map(|other| &other[block * ROWS * width..][..values.len()]);
                let full = width - width % LANES;
                for column in (0..full).step_by(LANES) {
                    map_columns::<T, N, M, LANES>(values, others, columns, column, &entry);
                }
                for column in full..width {
                    map_columns::<T, N, M, 1>(values, others, columns, column, &entry);
                }
            }
        },
    );
}

#[inline(always)]
fn map_columns<T: Real, const N: usize, const M: usize, const L: usize>(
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

/// Adds to each column's sum the values of `entry(table entries, per-column constants)`, in row
/// order.
pub(crate) fn add_column_sums<T: Real, const N: usize, const M: usize>(
    sums: &mut [T],
    tables: [&[T]; N],
    columns: [&[T]; M],
    entry: impl Fn([T; N], [T; M]) -> T,
) {
    // Each addition waits for the previous row's, so several vectors of sums take turns.
    const WIDE: usize = 4 * LANES;
    let [wide, full] = [WIDE, LANES].map(|width| sums.len() - sums.len() % width);
    widest_call(
        #[inline(always)]
        || {
            for column in (0..wide).step_by(WIDE) {
                sum_columns::<T, N, M, WIDE>(sums, tables, columns, column, &entry);
            }
            for column in (wide..full).step_by(LANES) {
                sum_columns::<T, N, M, LANES>(sums, tables, columns, column, &entry);
            }
            for column in full..sums.len() {
                sum_columns::<T, N, M, 1>(sums, tables, columns, column, &entry);
            }
        },
    );
}

#[inline(always)]
fn sum_columns<T: Real, const N: usize, const M: usize, const L: usize>(
    sums: &mut [T],
    tables: [&[T]; N],
    columns: [&[T]; M],
    column: usize,
    entry: &impl Fn([T; N], [T; M]) -> T,
) {
    let columns = lanes::<T, M, L>(columns, column);
    let mut partial: [T; L] = from_fn(|lane| sums[column + lane]);
    let mut start = column;
    while start < tables[0].len() {
        let entries = lanes::<T, N, L>(tables, start);
        for lane in 0..L {
            partial[lane] += entry(entries[lane], columns[lane]);
        }
        start += sums.len();
    }
    sums[column..column + L].copy_from_slice(&partial);
}

/// Gathers the entries of all slices at each of the `L` indices from `start`.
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn column_sums_have_the_bits_of_the_naive_loop() {
        for width in 1..40 {
            let table: Vec<f64> = (1..=7 * width).map(|at| 1.0 / at as f64).collect();
            let factors = &table[..width];
            let (mut sums, mut expected) = (factors.to_vec(), factors.to_vec());
            add_column_sums(&mut sums, [&table], [factors], |[x], [factor]| x * factor);
            for (index, x) in table.iter().enumerate() {
                expected[index % width] += x * factors[index % width];
            }
            assert_eq!(sums, expected, "{width}");
        }
    }
}
