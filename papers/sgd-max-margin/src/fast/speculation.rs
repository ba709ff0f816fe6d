//! Single-sample SGD in few dimensions, with a block of consecutive steps computed in parallel.
//!
//! Each step depends on the exponential of the previous one, so a plain loop is bound by latency.
//! Here we guess the margins of a whole block, compute all increments in SIMD lanes, and replay the
//! updates to get new margins. If these equal the guess, every step has used its true margin, by
//! induction from the first, and the weights have the same bits as in the plain loop. Steps shrink
//! with the loss, so about four passes suffice late in a run.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_numerics::kernels::inlined::axpy;
use harness_numerics::kernels::vectorised_call;

use crate::fast::descent::each;
use crate::problems::losses::{Loss, with_pull};

/// The number of steps in a block.
const BLOCK: usize = 32;
/// The number of passes that cost about as much as the plain loop.
const MAX_PASSES: usize = 8;

/// Takes single-sample steps on a prefix of `order`, and returns the remaining rows for the plain
/// loop. The prefix ends before a block that is too short or does not converge. It is empty where the
/// plain loop is faster: in more than four dimensions, and for losses without an exponential.
pub(crate) fn take_steps<'a>(
    rows: &[f64],
    loss: Loss,
    step: f64,
    order: &'a [u32],
    weights: &mut [f64],
) -> &'a [u32] {
    let done = match weights.len() {
        _ if matches!(loss, Loss::Squared | Loss::PolynomialTail) => 0,
        1 => take_blocks::<1>(rows, loss, step, order, weights),
        2 => take_blocks::<2>(rows, loss, step, order, weights),
        3 => take_blocks::<3>(rows, loss, step, order, weights),
        4 => take_blocks::<4>(rows, loss, step, order, weights),
        _ => 0,
    };
    &order[done..]
}

/// Implements [`take_steps`] in `D` dimensions, and returns the number of steps taken.
fn take_blocks<const D: usize>(
    rows: &[f64],
    loss: Loss,
    step: f64,
    order: &[u32],
    weights: &mut [f64],
) -> usize {
    let rows = rows.as_chunks::<D>().0;
    let weights = &mut weights.as_chunks_mut().0[0];
    vectorised_call(
        #[inline(always)]
        || {
            let mut block = Block {
                rows: [[0.0; D]; BLOCK],
                products: [[0.0; D]; BLOCK],
                margins: [0.0; BLOCK],
                increments: [0.0; BLOCK],
            };

            let mut done = 0;
            for indices in order.chunks(BLOCK) {
                if indices.len() < BLOCK / 2 {
                    break;
                }
                for (row, index) in block.rows.iter_mut().zip(indices) {
                    *row = rows[*index as usize];
                }
                match block.fixed_point(indices.len(), loss, step, *weights) {
                    Some(end) => *weights = end,
                    None => break,
                }
                done += indices.len();
            }
            done
        },
    )
}

/// The row, margin and increment of each step in a block.
#[repr(align(32))]
struct Block<const D: usize> {
    rows: [[f64; D]; BLOCK],
    /// The terms of each margin. They are summed for several steps at once.
    products: [[f64; D]; BLOCK],
    margins: [f64; BLOCK],
    increments: [f64; BLOCK],
}

impl<const D: usize> Block<D> {
    /// Returns the weights after the first `count` steps, or `None` if the margins do not settle.
    #[inline(always)]
    fn fixed_point(
        &mut self,
        count: usize,
        loss: Loss,
        step: f64,
        start: [f64; D],
    ) -> Option<[f64; D]> {
        // The first guess is each row's margin at the starting weights.
        for (products, row) in self.products.iter_mut().zip(&self.rows) {
            multiply(row, &start, products);
        }
        self.update_margins();

        for _ in 0..MAX_PASSES {
            self.update_increments(loss, step);
            let mut weights = start;
            let steps = self.increments.iter().zip(&self.rows[..count]);
            for (products, (increment, row)) in self.products.iter_mut().zip(steps) {
                multiply(row, &weights, products);
                axpy(*increment, row, &mut weights);
            }
            if !self.update_margins() {
                return Some(weights);
            }
        }
        None
    }

    /// Computes the increment s(−ℓ′) at each margin.
    #[inline(always)]
    fn update_increments(&mut self, loss: Loss, step: f64) {
        let pairs = self.increments.iter_mut().zip(&self.margins);
        with_pull!(loss, pull => for (increment, margin) in pairs {
            *increment = step * pull(*margin);
        });
    }

    /// Sums the products with the same bits as a dot product, and returns whether a margin changed.
    #[inline(always)]
    fn update_margins(&mut self) -> bool {
        let mut changed = 0;
        for (margin, products) in self.margins.iter_mut().zip(&self.products) {
            // Adding −0 changes nothing, so the compiler drops the absent terms.
            let [a, b, c, d] = each(|index| if index < D { products[index] } else { -0.0 });
            // A dot product starts from +0, so it is never −0.
            let sum = ((a + b) + (c + d)) + 0.0;
            changed |= sum.to_bits() ^ margin.to_bits();
            *margin = sum;
        }
        changed != 0
    }
}

/// Writes the elementwise product of a row and the weights to `out`.
#[inline(always)]
fn multiply<const D: usize>(row: &[f64; D], weights: &[f64; D], out: &mut [f64; D]) {
    let row = *row;
    for (out, (x, w)) in out.iter_mut().zip(row.iter().zip(weights)) {
        *out = x * w;
    }
}

#[cfg(test)]
mod tests {
    use harness_numerics::kernels::dot;
    use harness_numerics::random::uniform_below;
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::*;
    use crate::problems::data::normals;

    /// Asserts that the prefix has the bits of the plain loop, and returns its length.
    fn checked_prefix(dimension: usize, loss: Loss, step: f64, steps: usize) -> usize {
        let rng = &mut ChaCha8Rng::seed_from_u64(1);
        let rows = normals(20 * dimension, rng);
        let order: Vec<u32> = (0..steps).map(|_| uniform_below(rng, 20)).collect();
        let mut plain = normals(dimension, rng);
        let mut fast = plain.clone();
        let done = steps - take_steps(&rows, loss, step, &order, &mut fast).len();
        for index in &order[..done] {
            let row = &rows[*index as usize * dimension..][..dimension];
            axpy(step * loss.pull(dot(row, &plain)), row, &mut plain);
        }
        for (fast, plain) in fast.iter().zip(&plain) {
            assert_eq!(fast.to_bits(), plain.to_bits(), "{loss:?}, step {step}");
        }
        done
    }

    #[test]
    fn blocks_have_the_bits_of_the_plain_loop() {
        for dimension in 1..=4 {
            for loss in [Loss::Logistic, Loss::Sigmoid, Loss::GaussianTail] {
                assert_eq!(checked_prefix(dimension, loss, 1e-5, 150), 150);
                for step in [1e-3, 3e-3, 1e-2, 3e-2, 0.1, 10.0] {
                    checked_prefix(dimension, loss, step, 1000);
                }
            }
        }
    }

    #[test]
    fn short_blocks_large_steps_and_long_rows_are_left_to_the_plain_loop() {
        assert_eq!(checked_prefix(4, Loss::Logistic, 1e-5, BLOCK + 1), BLOCK);
        assert_eq!(checked_prefix(4, Loss::Logistic, 1.0, 150), 0);
        assert_eq!(checked_prefix(5, Loss::Logistic, 1e-5, 150), 0);
    }
}
