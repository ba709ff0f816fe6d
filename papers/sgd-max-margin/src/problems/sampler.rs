//! The orders in which SGD visits the samples.

use harness_cell::AxisError;
use harness_numerics::random::{select_front, shuffle, uniform, uniform_below};
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};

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
            Order::WithReplacement if self.batch == 1 => {
                for row in &mut self.epoch {
                    *row = uniform_below(rng, count);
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
