//! Which rows are in the next batch.

use harness_numerics::random::{below, shuffle};
use rand::Rng;

/// Batches of one size from a table's rows.
#[derive(Clone, Debug)]
pub struct Batches {
    /// The rows in the order of this epoch; or those of the last batch, if they are replaced.
    order: Vec<u32>,
    size: usize,
    /// Where the next batch starts.
    next: usize,
    /// The number of rows, if every draw is from all of them.
    replaced: Option<u32>,
}

impl Batches {
    /// From a fresh permutation in each epoch. What is left of one, less than a batch, is dropped.
    ///
    /// # Panics
    /// If a batch has no rows, or more than there are.
    pub fn of_epochs(rows: usize, size: usize) -> Self {
        assert!((1..=rows).contains(&size), "{size} of {rows} rows");
        Self {
            order: (0..rows as u32).collect(),
            size,
            next: 0,
            replaced: None,
        }
    }

    /// Every row drawn from all of them, whatever was drawn before. An epoch is one batch.
    pub fn with_replacement(rows: usize, size: usize) -> Self {
        Self {
            order: vec![0; size],
            size,
            next: 0,
            replaced: Some(rows as u32),
        }
    }

    /// Whether the next batch is the first one of an epoch.
    pub const fn is_at_start(&self) -> bool {
        self.next == 0
    }

    /// The rows of the next batch. A permutation is drawn at the start of its epoch.
    pub fn draw(&mut self, rng: &mut impl Rng) -> &[u32] {
        if let Some(rows) = self.replaced {
            self.order.fill_with(|| below(rng, rows));
            return &self.order;
        }
        if self.next == 0 {
            shuffle(rng, &mut self.order);
        }
        let rows = self.next..self.next + self.size;
        let is_last = rows.end + self.size > self.order.len();
        self.next = if is_last { 0 } else { rows.end };
        &self.order[rows]
    }
}
