//! The paper's minibatches (Algorithms 1 to 3, and Appendix D).

use rand::Rng;
use serde::Deserialize;

use crate::arrangements::{Example, microbatch};
use crate::associations::{Associations, COLUMNS, ROWS};
use crate::trainer::NEGATIVES;

/// The largest number b of positive examples in a minibatch.
pub const BATCH: usize = 64;

/// The distribution of microbatches. In each, a pair's frequency is proportional to κ.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Scheme {
    /// Single independent pairs (IND, Algorithm 2).
    Independent,
    /// Pairs with a common partner and threshold (COO, Algorithm 3).
    Coordinated,
    /// Our control: independent pairs, in microbatches as large as the coordinated ones.
    Scattered,
}

/// An infinite sequence of minibatches, each of which updates one side.
#[derive(Clone, Debug)]
pub struct Minibatches<'a, R> {
    associations: &'a Associations,
    scheme: Scheme,
    rng: R,
    /// The microbatches that were drawn last.
    queue: Vec<Example>,
    /// The number of examples in `queue` that have been returned.
    taken: usize,
    /// The number of examples drawn for each side.
    totals: [usize; 2],
    /// The λ rows and λ columns that are the negative samples of all examples in `queue`.
    negatives: [[u32; NEGATIVES]; 2],
}

impl<'a, R: Rng> Minibatches<'a, R> {
    /// Creates the sequence.
    pub const fn new(associations: &'a Associations, scheme: Scheme, rng: R) -> Self {
        Self {
            associations,
            scheme,
            rng,
            queue: Vec::new(),
            taken: 0,
            totals: [0; 2],
            negatives: [[0; NEGATIVES]; 2],
        }
    }

    /// Returns the next minibatch. Large microbatches are split into consecutive minibatches.
    pub fn draw(&mut self) -> &[Example] {
        if self.taken == self.queue.len() {
            self.refill();
        }
        let start = self.taken;
        self.taken = self.queue.len().min(start + BATCH);
        &self.queue[start..self.taken]
    }

    /// Returns the next minibatch with its negative samples. Algorithm 1 draws these once for a whole
    /// microbatch, so the minibatches into which it is split share them.
    pub fn draw_with_negatives(
        &mut self,
        rng: &mut impl Rng,
    ) -> (&[Example], [[u32; NEGATIVES]; 2]) {
        if self.taken == self.queue.len() {
            let sides = self.associations.sides.each_ref();
            self.negatives = sides.map(|side| std::array::from_fn(|_| side.by_sum.draw(rng)));
        }
        let negatives = self.negatives;
        (self.draw(), negatives)
    }

    /// Draws microbatches with at least b examples in all, for the side that has had fewer.
    fn refill(&mut self) {
        let is_behind = self.totals[COLUMNS] < self.totals[ROWS];
        let focus = if is_behind { COLUMNS } else { ROWS };
        self.queue.clear();
        self.taken = 0;

        if self.scheme == Scheme::Independent {
            self.queue.resize(
                BATCH,
                Example {
                    focus,
                    pair: [0; 2],
                },
            );
        }
        while self.queue.len() < BATCH {
            microbatch(
                self.associations,
                focus,
                true,
                &mut self.rng,
                &mut self.queue,
            );
        }
        if self.scheme != Scheme::Coordinated {
            self.redraw_independently();
        }
        self.totals[focus] += self.queue.len();
    }

    fn redraw_independently(&mut self) {
        // Drawing the indices first lets the processor overlap the cache misses of the second loop.
        let mut indices = [0; BATCH];
        for examples in self.queue.chunks_mut(BATCH) {
            indices[..examples.len()].fill_with(|| self.associations.draw_index(&mut self.rng));
            for (example, index) in examples.iter_mut().zip(indices) {
                example.pair = self.associations.pairs[index];
            }
        }
    }
}
