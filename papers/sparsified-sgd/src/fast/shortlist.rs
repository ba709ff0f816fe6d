//! Top-k selection from a long vector of which few entries change between calls.

use harness_numerics::kernels::axpy;

use crate::fast::selection::{Selector, magnitude};

/// The largest entries of a vector, in no order.
///
/// The list holds exactly the entries whose rank reaches `threshold`. While it has at least K of them,
/// it contains the K largest, so the vector need not be read.
pub(crate) struct Shortlist {
    /// The number of entries K to select.
    kept: usize,
    ranks: Vec<u128>,
    threshold: u128,
    /// The length of the list after a scan of the vector. It adapts so that the list rarely runs out,
    /// and cannot change a result.
    capacity: usize,
    selector: Selector,
    indices: Vec<u32>,
}

/// The length to which a list is cut, in multiples of K.
const MAX_LENGTH: usize = 16;

/// The lowest rank of a non-zero entry.
const NON_ZERO: u128 = 1 << 64;

/// Returns a number that orders entries as [`Selector`] does: by magnitude, and then by lowest index.
fn rank(index: u32, value: f64) -> u128 {
    u128::from(magnitude(value)) << 64 | u128::from(!index)
}

impl Shortlist {
    /// Creates the list of a vector of zeros.
    pub(crate) fn new(kept: usize) -> Self {
        Self {
            kept,
            ranks: Vec::new(),
            threshold: NON_ZERO,
            capacity: 2 * kept,
            selector: Selector::new(),
            indices: Vec::new(),
        }
    }

    /// Resets this to the list of a vector of zeros.
    pub(crate) fn clear(&mut self) {
        self.ranks.clear();
        self.threshold = NON_ZERO;
    }

    /// Records the change of one entry.
    #[inline]
    pub(crate) fn update(&mut self, index: u32, old: f64, new: f64) {
        let old = rank(index, old);
        if old >= self.threshold
            && let Some(position) = self.ranks.iter().position(|rank| *rank == old)
        {
            self.ranks.swap_remove(position);
        }
        self.insert(index, new);
    }

    /// Records the value of an entry that is not in the list.
    #[inline]
    pub(crate) fn insert(&mut self, index: u32, value: f64) {
        // Pushing every entry avoids an unpredictable branch.
        let rank = rank(index, value);
        let length = self.ranks.len();
        self.ranks.push(rank);
        self.ranks
            .truncate(length + usize::from(rank >= self.threshold));
    }

    /// Adds `factor` · `x` to `values`, and lists the largest entries of the sum.
    pub(crate) fn add_dense(&mut self, factor: f64, x: &[f64], values: &mut [f64]) {
        // The capacity decays slowly here, and grows in `take_largest` when the list runs out.
        self.capacity = (self.capacity - self.capacity.div_ceil(128)).max(2 * self.kept);
        self.selector
            .add_and_select(factor, x, values, self.capacity, &mut self.indices);
        self.relist(values);
    }

    /// Like [`Shortlist::add_dense`] for `values` that are zero outside the sorted `columns`, but usually
    /// adds only to the entries that can be among the K largest. Appends their indices to `changed`.
    pub(crate) fn add_dense_to_sparse(
        &mut self,
        factor: f64,
        x: &[f64],
        columns: &[u32],
        values: &mut [f64],
        changed: &mut Vec<u32>,
    ) {
        self.selector.select(x, 2 * self.kept, &mut self.indices);
        // No product outside the selection exceeds the smallest one inside it.
        let products = self
            .indices
            .iter()
            .map(|i| magnitude(factor * x[*i as usize]));
        let bound = products.min().unwrap_or_default();
        self.threshold = u128::from(bound + 1) << 64;

        self.ranks.clear();
        self.indices
            .retain(|index| columns.binary_search(index).is_err());
        self.indices.extend_from_slice(columns);
        let ranks = self
            .indices
            .iter()
            .map(|&i| rank(i, values[i as usize] + factor * x[i as usize]));
        self.ranks
            .extend(ranks.filter(|rank| *rank >= self.threshold));

        if self.ranks.len() < self.kept {
            // Too many products tie with the bound.
            axpy(factor, x, values);
            self.selector.select(values, self.kept, &mut self.indices);
            changed.extend(0..values.len() as u32);
            return self.relist(values);
        }

        for &index in &self.indices {
            values[index as usize] += factor * x[index as usize];
        }
        changed.extend_from_slice(&self.indices);
    }

    /// Replaces the list by the entries that the selector found.
    fn relist(&mut self, values: &[f64]) {
        self.ranks.clear();
        let ranks = self.indices.iter().map(|i| rank(*i, values[*i as usize]));
        self.ranks.extend(ranks);
        self.threshold = self.ranks.iter().copied().min().unwrap_or(NON_ZERO);
    }

    /// Moves the K largest entries out of the list, and writes their indices to `selected` in no order.
    /// Entries that are zero may be omitted. The caller must [`insert`](Shortlist::insert) the new values
    /// of the selected entries.
    pub(crate) fn take_largest(&mut self, values: &[f64], selected: &mut Vec<u32>) {
        if self.ranks.len() < self.kept && self.threshold > NON_ZERO {
            self.capacity = (self.capacity + self.kept).min(MAX_LENGTH * self.kept);
            self.selector
                .select(values, self.capacity, &mut self.indices);
            self.relist(values);
        }

        // Long rows could otherwise fill the list, which `update` searches.
        let excess = self.ranks.len().saturating_sub(MAX_LENGTH * self.kept);
        if excess > 0 {
            self.threshold = *self.ranks.select_nth_unstable(excess).1;
            self.ranks.drain(..excess);
        }

        let surplus = self.ranks.len().saturating_sub(self.kept);
        if surplus > 0 {
            self.ranks.select_nth_unstable(surplus - 1);
        }
        selected.clear();
        // The low bits of a rank are the complement of its index.
        selected.extend(self.ranks.drain(surplus..).map(|rank| !(rank as u32)));
    }
}
