//! Finds the rows with a margin below 1, mostly in single precision.
//!
//! SIMD lanes hold rows, which avoids a horizontal sum per row. A margin within its error bound of 1
//! is recomputed in double precision, so the result is that of the plain loop.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::hint::black_box;

use harness_numerics::kernels::inlined::dot;
use harness_numerics::kernels::norm;

/// The number of rows in a block.
const BLOCK: usize = 24;
/// The number of features that are processed together. It divides the dimension.
pub(crate) const GROUP: usize = 8;

/// A single-precision copy of one node's rows.
#[derive(Clone, Debug)]
pub(crate) struct Screen {
    /// For each block and feature, its values in that block's rows, padded with zeros.
    columns: Vec<[f32; BLOCK]>,
    /// A bound on the error of a margin, per unit of ‖x‖.
    error: f64,
}

impl Screen {
    /// Copies row-major `rows`.
    pub(crate) fn new(rows: &[f64], dimension: usize) -> Self {
        let mut columns = Vec::new();
        for block in rows.chunks(BLOCK * dimension) {
            let entry = |index| block.get(index).map_or(0.0, |x: &f64| *x as f32);
            let column = |feature| std::array::from_fn(|row| entry(row * dimension + feature));
            columns.extend((0..dimension).map(column));
        }

        let max_norm = rows.chunks_exact(dimension).map(norm).fold(0.0, f64::max);
        // Twice the standard bound for a dot product of rounded inputs; the rest covers rounding 1 ± error.
        let error = (dimension + 2) as f64 * f64::from(f32::EPSILON) * max_norm;
        Self { columns, error }
    }

    /// Passes each of the original `rows` with `dot(row, x) < 1` to `visit`, in order. x must be as long as a row.
    #[inline(always)]
    pub(crate) fn for_each_active(&self, rows: &[f64], x: &[f64], mut visit: impl FnMut(&[f64])) {
        let dimension = x.len();
        let error = (self.error * dot(x, x).sqrt()) as f32;
        // A huge x could overflow in single precision. Comparisons with NaN decide no row.
        let error = if error < 1.0 { error } else { f32::NAN };

        let blocks = rows.chunks(BLOCK * dimension);
        for (index, rows) in blocks.enumerate() {
            // Without the barrier, the comparisons below keep part of the sums scalar.
            let margins = black_box(margins(&self.columns[index * dimension..][..dimension], x));
            // Bit 0 stays unused, so that all rows take the same operations and vectorise.
            let mut inactive = 0_u32;
            for (row, margin) in margins.iter().enumerate() {
                inactive |= if *margin > 1.0 + error { 2 << row } else { 0 };
            }

            let mut remaining = !(inactive >> 1);
            loop {
                let next = remaining.trailing_zeros() as usize;
                let Some(row) = rows.get(next * dimension..(next + 1) * dimension) else {
                    break;
                };
                if margins[next] < 1.0 - error || dot(row, x) < 1.0 {
                    visit(row);
                }
                remaining &= remaining - 1;
            }
        }
    }
}

/// Returns the approximate margins of a block. Two partial sums hide the latency of an addition.
#[inline(always)]
fn margins(columns: &[[f32; BLOCK]], x: &[f64]) -> [f32; BLOCK] {
    let (mut even, mut odd) = ([0.0; BLOCK], [0.0; BLOCK]);
    for (columns, x) in (columns.as_chunks::<GROUP>().0.iter()).zip(x.as_chunks::<GROUP>().0) {
        for pair in 0..GROUP / 2 {
            let (a, b) = (x[2 * pair] as f32, x[2 * pair + 1] as f32);
            for (sum, entry) in even.iter_mut().zip(&columns[2 * pair]) {
                *sum += a * entry;
            }
            for (sum, entry) in odd.iter_mut().zip(&columns[2 * pair + 1]) {
                *sum += b * entry;
            }
        }
    }
    for (even, odd) in even.iter_mut().zip(odd) {
        *even += odd;
    }
    even
}

#[cfg(test)]
mod tests {
    use harness_numerics::normal::normal_vector;
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::*;
    use crate::problems::scale;

    #[test]
    fn finds_the_rows_of_the_plain_loop_even_at_the_kink() {
        let rng = &mut ChaCha8Rng::seed_from_u64(1);
        for (count, dimension) in [(0, 8), (1, 8), (24, 32), (71, 32), (49, 72)] {
            let x = normal_vector(rng, 1.0, dimension);
            let mut rows = normal_vector(rng, 1.0, count * dimension);
            for row in rows.chunks_exact_mut(dimension).step_by(2) {
                scale(1.0 / dot(row, &x), row);
            }
            let screen = Screen::new(&rows, dimension);
            for factor in [0.0, 1.0 - 1e-8, 1.0, 1.0 + 1e-8, 2.0, 1e38, f64::NAN] {
                let x: Vec<f64> = x.iter().map(|x| factor * x).collect();
                let mut found = Vec::new();
                screen.for_each_active(&rows, &x, |row| found.push(row.to_vec()));
                let plain = rows.chunks(dimension).filter(|row| dot(row, &x) < 1.0);
                assert_eq!(found, plain.collect::<Vec<_>>(), "{count} rows, {factor}");
            }
        }
    }
}
