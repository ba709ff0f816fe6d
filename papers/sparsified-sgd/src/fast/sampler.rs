//! The mini-batches that a node draws from its rows.

use harness_numerics::random;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

/// The scheme by which a node samples rows from its partition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Draws {
    /// Independently, with replacement, as the analysis assumes.
    #[default]
    Independent,
    /// Without replacement, reshuffled in every epoch.
    Reshuffled,
}

/// A node's rows, and the state of its draws.
#[derive(Clone)]
pub(crate) struct Sampler {
    pub(super) partition: Vec<u32>,
    /// The number of rows remaining in a reshuffled epoch.
    remaining: usize,
    /// The generator, which is the same for all methods.
    rng: ChaCha8Rng,
}

impl Sampler {
    pub(super) const fn new(partition: Vec<u32>, rng: ChaCha8Rng) -> Self {
        Self {
            partition,
            remaining: 0,
            rng,
        }
    }

    /// Appends `count` sampled rows to `rows`.
    pub(crate) fn sample_rows(&mut self, count: usize, draws: Draws, rows: &mut Vec<u32>) {
        for _ in 0..count {
            let index = match draws {
                Draws::Independent => {
                    random::uniform_below(&mut self.rng, self.partition.len() as u32) as usize
                }
                Draws::Reshuffled => {
                    if self.remaining == 0 {
                        random::shuffle(&mut self.rng, &mut self.partition);
                        self.remaining = self.partition.len();
                    }
                    self.remaining -= 1;
                    self.remaining
                }
            };
            rows.push(self.partition[index]);
        }
    }
}
