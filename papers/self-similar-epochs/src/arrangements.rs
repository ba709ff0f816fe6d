//! Arrangements: the orders in which training examples are presented. Numbered comments quote the
//! pseudo-code of the paper's page.

use harness_numerics::random::{select_front, shuffle, unit};
use rand::Rng;
use serde::Deserialize;

use crate::associations::{Associations, ROWS};

/// Appends one coordinated microbatch (Algorithm 3). Unless `is_common`, each entity has its own threshold.
pub(crate) fn microbatch(
    associations: &Associations,
    focus: usize,
    is_common: bool,
    rng: &mut impl Rng,
    queue: &mut Vec<Example>,
) {
    // 2: draw a column j with probability ∝ M[j] = maxᵢ κ[i, j]
    let side = &associations.sides[1 - focus];
    let partner = side.by_largest.draw(rng);
    let largest = side.largest[partner as usize];

    // 3: draw one u uniformly from (0, 1)
    let mut threshold = largest * unit(rng);

    // 4: take every row i with κ[i, j] > u·M[j], in random order
    let start = queue.len();
    for (entity, count) in &side.partners[partner as usize] {
        if !is_common {
            threshold = largest * unit(rng);
        }
        if f64::from(*count) > threshold {
            let pair = if focus == ROWS {
                [*entity, partner]
            } else {
                [partner, *entity]
            };
            queue.push(Example { focus, pair });
        }
    }
    shuffle(rng, &mut queue[start..]);
}

/// An infinite iterator over single examples, for the trainers without minibatches.
#[derive(Clone, Debug)]
pub struct Examples<'a, R> {
    associations: &'a Associations,
    arrangement: Arrangement,
    /// The number of examples in a run, for [`Arrangement::ShuffledRuns`].
    run_length: usize,
    rng: R,
    /// The focus of the next microbatch.
    focus: usize,
    /// Examples that have been drawn but not yet yielded.
    queue: Vec<Example>,
}

impl<'a, R: Rng> Examples<'a, R> {
    /// Queues one coordinated microbatch, and exchanges the roles of rows and columns.
    fn microbatch(&mut self) {
        let is_common = self.arrangement != Arrangement::OwnThresholds;
        microbatch(
            self.associations,
            self.focus,
            is_common,
            &mut self.rng,
            &mut self.queue,
        );
        self.focus = 1 - self.focus;
    }

    /// Creates the iterator for a run of `run_length` examples.
    pub const fn new(
        associations: &'a Associations,
        arrangement: Arrangement,
        run_length: usize,
        rng: R,
    ) -> Self {
        Self {
            associations,
            arrangement,
            run_length,
            rng,
            focus: ROWS,
            queue: Vec::new(),
        }
    }

    fn refill(&mut self) {
        let pairs = &self.associations.pairs;
        match self.arrangement {
            Arrangement::Independent => {
                let pair = pairs[self.associations.draw_index(&mut self.rng)];
                let focus = draw_focus(&mut self.rng);
                self.queue.push(Example { focus, pair });
            }
            Arrangement::Permuted => {
                for &pair in pairs {
                    let focus = draw_focus(&mut self.rng);
                    self.queue.push(Example { focus, pair });
                }
                shuffle(&mut self.rng, &mut self.queue);
            }
            Arrangement::Coordinated | Arrangement::OwnThresholds => self.microbatch(),
            Arrangement::ShuffledEpochs => {
                while self.queue.len() < pairs.len() {
                    self.microbatch();
                }
                shuffle(&mut self.rng, &mut self.queue);
            }
            Arrangement::ShuffledRuns => {
                while self.queue.len() < 8 * self.run_length {
                    self.microbatch();
                }
                select_front(&mut self.rng, &mut self.queue, self.run_length);
                self.queue.truncate(self.run_length);
            }
        }
    }
}

impl<R: Rng> Iterator for Examples<'_, R> {
    type Item = Example;

    fn next(&mut self) -> Option<Example> {
        while self.queue.is_empty() {
            self.refill();
        }
        // Popping from the end is fine, since a reversed random order is still random.
        self.queue.pop()
    }
}

/// Chooses between rows and columns with a fair coin.
fn draw_focus(rng: &mut impl Rng) -> usize {
    (rng.next_u32() >> 31) as usize
}

/// A pair in which one entity is updated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Example {
    /// The side of the updated entity, called the *focus*.
    pub focus: usize,
    /// A row and a column.
    pub pair: [u32; 2],
}

/// The order of the examples. In every arrangement, each pair's frequency is proportional to its
/// count κ.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Arrangement {
    /// Pairs drawn independently.
    Independent,
    /// All pairs of κ in a new random order in each epoch.
    Permuted,
    /// The paper's microbatches: one column with all rows whose association exceeds a common random
    /// threshold, then one row with its columns, and so on.
    Coordinated,
    /// Like `Coordinated`, with an independent threshold for each entity.
    OwnThresholds,
    /// Coordinated examples, shuffled within each epoch.
    ShuffledEpochs,
    /// Coordinated examples for eight runs, shuffled together, of which the first eighth is used.
    ShuffledRuns,
}
