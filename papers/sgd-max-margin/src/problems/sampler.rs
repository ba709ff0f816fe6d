//! The orders in which SGD visits the samples.

use harness_cell::AxisError;
use harness_numerics::random::{select_front, shuffle, uniform, uniform_below};
use rand::RngExt;
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};

/// The number of rows that are drawn at a time, which is also the most that a rejection repeats.
const DRAWS: usize = 256;
/// The fewest rows for which drawing them together pays.
const MIN_DRAWS: u32 = 64;

/// The sampling order. All but the first two use every row once per epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Order {
    /// Each step samples B distinct rows, independently of the other steps.
    WithReplacement,
    /// A biased sampler that draws one row at a time, row n with weight 1 + 2n/(N − 1).
    Skewed,
    /// A new shuffle in each epoch.
    Reshuffled,
    /// The rows in their given order.
    Cyclic,
    /// Each dataset's rows by decreasing margin at the start of the epoch, so that the largest
    /// gradients come last.
    Adverse,
    /// Every step uses all rows: gradient descent.
    FullBatch,
}

impl Order {
    /// Returns the effective batch size, given the requested one and the number of rows.
    pub(crate) fn batch(self, requested: usize, rows: usize) -> usize {
        if self == Self::FullBatch {
            rows
        } else {
            requested
        }
    }

    /// Rejects the adverse order, which only `Descent` implements.
    ///
    /// # Errors
    /// An error on the axis `sampler`.
    pub(crate) fn check_not_adverse(self) -> Result<(), AxisError> {
        if self == Self::Adverse {
            let message = "the adverse order is for the random datasets";
            return Err(AxisError::invalid("sampler", message));
        }
        Ok(())
    }
}

/// A generator of each epoch's batches.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Sampler {
    pub(crate) order: Order,
    pub(crate) batch: usize,
    /// A permutation of the rows, from whose front batches with replacement are drawn.
    arrangement: Vec<u32>,
    /// The rows of the latest epoch.
    epoch: Vec<u32>,
    rng: ChaCha8Rng,
}

impl Sampler {
    /// Creates a sampler for the rows `0..count`. The last batch is shorter if `batch` does not
    /// divide `count`.
    pub fn new(order: Order, count: usize, batch: usize, rng: ChaCha8Rng) -> Self {
        let rows: Vec<u32> = (0..count as u32).collect();
        Self {
            order,
            batch: order.batch(batch, count),
            arrangement: rows.clone(),
            epoch: rows,
            rng,
        }
    }

    /// Returns the rows of the next epoch, batch by batch.
    #[inline]
    pub fn next_epoch(&mut self) -> &[u32] {
        let count = self.epoch.len() as u32;
        let rng = &mut self.rng;
        match self.order {
            // The adverse order depends on the margins, so `Descent` applies it.
            Order::Cyclic | Order::Adverse | Order::FullBatch => {}
            Order::WithReplacement if self.batch == 1 && count < MIN_DRAWS => {
                for row in &mut self.epoch {
                    *row = uniform_below(rng, count);
                }
            }
            Order::WithReplacement if self.batch == 1 => {
                for rows in self.epoch.chunks_mut(DRAWS) {
                    draw_uniform(count, rng, rows);
                }
            }
            Order::WithReplacement => {
                for batch in self.epoch.chunks_mut(self.batch) {
                    select_front(rng, &mut self.arrangement, batch.len());
                    batch.copy_from_slice(&self.arrangement[..batch.len()]);
                }
            }
            Order::Skewed => {
                for row in &mut self.epoch {
                    *row = draw_skewed(count, rng);
                }
            }
            Order::Reshuffled => shuffle(rng, &mut self.epoch),
        }
        &self.epoch
    }
}

/// Fills `rows` with the draws of [`uniform_below`]. Taking the random words together is faster,
/// and a word is seldom rejected.
fn draw_uniform(count: u32, rng: &mut ChaCha8Rng, rows: &mut [u32]) {
    let start = rng.get_word_pos();
    rng.fill(rows);
    let mut may_reject = false;
    for row in &mut *rows {
        let product = u64::from(*row) * u64::from(count);
        *row = (product >> 32) as u32;
        may_reject |= (product as u32) < count;
    }

    if may_reject {
        rng.set_word_pos(start);
        rows.fill_with(|| uniform_below(rng, count));
    }
}

/// Draws row n of N with a weight of 1 + 2n/(N − 1), by rejection sampling.
#[inline]
fn draw_skewed(count: u32, rng: &mut ChaCha8Rng) -> u32 {
    const MAX_WEIGHT: f64 = 3.0;

    let last_row = f64::from(count.max(2) - 1);
    loop {
        let row = uniform_below(rng, count);
        let weight = 1.0 + 2.0 * f64::from(row) / last_row;
        if uniform(rng, 0.0, MAX_WEIGHT) < weight {
            return row;
        }
    }
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;

    use super::*;

    #[test]
    fn drawing_rows_together_keeps_the_stream() {
        // The larger counts reject some or many of the words.
        for count in [1, 150, 30_000_000, 3_000_000_000] {
            let [mut together, mut singly] = [1; 2].map(ChaCha8Rng::seed_from_u64);
            for length in 0..200 {
                let mut rows = vec![0; length];
                draw_uniform(count, &mut together, &mut rows);
                for row in rows {
                    assert_eq!(row, uniform_below(&mut singly, count));
                }
                assert_eq!(together, singly);
            }
        }
    }
}
