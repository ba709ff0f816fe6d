//! Mini-batch sampling.

use harness_numerics::random::{shuffle, uniform_below};
use rand::Rng;

/// A sampler of fixed-size mini-batches of row indices.
#[derive(Clone, Debug)]
pub struct Batches {
    /// The current epoch's permutation, or the last batch when sampling with replacement.
    order: Vec<u32>,
    size: usize,
    /// The offset of the next batch in `order`.
    next: usize,
    /// The number of rows, when sampling with replacement.
    replacement_rows: Option<u32>,
}

impl Batches {
    /// Creates a sampler that reshuffles in each epoch and drops the last incomplete batch.
    ///
    /// # Panics
    /// Panics if `size` is 0 or greater than `rows`.
    pub fn of_epochs(rows: usize, size: usize) -> Self {
        assert!((1..=rows).contains(&size), "{size} of {rows} rows");
        Self {
            order: (0..rows as u32).collect(),
            size,
            next: 0,
            replacement_rows: None,
        }
    }

    /// Creates a sampler that draws rows uniformly with replacement. Each batch counts as an epoch.
    pub fn with_replacement(rows: usize, size: usize) -> Self {
        Self {
            order: vec![0; size],
            size,
            next: 0,
            replacement_rows: Some(rows as u32),
        }
    }

    /// Returns whether the next batch starts an epoch.
    pub const fn is_at_start(&self) -> bool {
        self.next == 0
    }

    /// Returns the row indices of the next batch, reshuffling at the start of an epoch.
    pub fn draw(&mut self, rng: &mut impl Rng) -> &[u32] {
        if let Some(rows) = self.replacement_rows {
            self.order.fill_with(|| uniform_below(rng, rows));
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
