//! A borrowed matrix of rows y·x, dense or sparse, and SGD on it.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_numerics::kernels::{inlined, prefetch, vectorised_call};

use crate::extremes::min_or_nan;
use crate::fast::epoch::full_epoch;
use crate::problems::losses::{Loss, with_pull};

/// A matrix with more entries than this is unlikely to stay in the second-level cache.
const MAX_CACHED_ENTRIES: usize = 1 << 16;
/// The number of entries that are prefetched at a time.
const PREFETCHED_ENTRIES: usize = 512;

/// The rows y·x of a labelled dataset. With the labels absorbed, a row's margin is w·row.
///
/// Functions that take a matrix panic if its lengths or indices are inconsistent.
#[derive(Clone, Copy, Debug)]
pub enum Matrix<'a> {
    /// Every entry is stored.
    Dense {
        /// The number of columns, at least 1.
        dimension: usize,
        /// The entries, row-major.
        values: &'a [f64],
    },
    /// Compressed sparse rows (CSR).
    Sparse {
        /// The number of columns.
        dimension: usize,
        /// Row i has the entries from `starts[i]` up to `starts[i + 1]`.
        starts: &'a [usize],
        /// The column of each entry. A column occurs at most once in a row.
        columns: &'a [u32],
        /// The value of each entry.
        values: &'a [f64],
    },
}

/// One row of a [`Matrix`].
#[derive(Clone, Copy)]
pub(crate) struct Row<'a> {
    /// The column of each value, or `None` if the row is dense.
    columns: Option<&'a [u32]>,
    pub(crate) values: &'a [f64],
}

impl<'a> Matrix<'a> {
    /// Returns the number of rows.
    pub const fn count(self) -> usize {
        match self {
            Self::Dense { dimension, values } => values.len() / dimension,
            Self::Sparse { starts, .. } => starts.len() - 1,
        }
    }

    /// Returns the number of columns.
    pub const fn dimension(self) -> usize {
        match self {
            Self::Dense { dimension, .. } | Self::Sparse { dimension, .. } => dimension,
        }
    }

    #[inline(always)]
    pub(crate) fn row(self, index: usize) -> Row<'a> {
        match self {
            Self::Dense { dimension, values } => Row {
                columns: None,
                values: &values[index * dimension..][..dimension],
            },
            Self::Sparse {
                starts,
                columns,
                values,
                ..
            } => Row {
                columns: Some(&columns[starts[index]..starts[index + 1]]),
                values: &values[starts[index]..starts[index + 1]],
            },
        }
    }

    /// Returns whether the matrix is so large that a loop over shuffled rows should prefetch them.
    pub(crate) const fn exceeds_cache(self) -> bool {
        let (Self::Dense { values, .. } | Self::Sparse { values, .. }) = self;
        values.len() > MAX_CACHED_ENTRIES
    }

    /// Returns the margin w·xₙ of every row.
    pub fn margins(self, weights: &[f64]) -> Vec<f64> {
        let mut margins = vec![0.0; self.count()];
        vectorised_call(
            #[inline(always)]
            || {
                for (index, margin) in margins.iter_mut().enumerate() {
                    *margin = self.row(index).dot(weights);
                }
            },
        );
        margins
    }

    /// Returns the smallest margin minₙ w·xₙ for each row w of the row-major `path`, or NaN if a margin is NaN.
    pub fn smallest_margins(self, path: &[f64]) -> Vec<f64> {
        /// The number of weight vectors that share one pass over sparse rows.
        const LANES: usize = 4;
        let dimension = self.dimension();
        let mut smallest = Vec::new();
        if matches!(self, Self::Sparse { .. }) {
            let mut interleaved = Vec::new();
            for block in path.chunks_exact(LANES * dimension) {
                let [a, b, c, d] = [0, 1, 2, 3].map(|at| &block[at * dimension..][..dimension]);
                let columns = a.iter().zip(b).zip(c.iter().zip(d));
                interleaved.clear();
                interleaved.extend(columns.map(|((a, b), (c, d))| [*a, *b, *c, *d]));
                smallest.extend(self.smallest_sparse_margins::<LANES>(&interleaved));
            }
        }
        for weights in path.chunks_exact(dimension).skip(smallest.len()) {
            let margins = self.margins(weights).into_iter();
            smallest.push(margins.fold(f64::INFINITY, min_or_nan));
        }
        smallest
    }

    /// Returns the smallest margin of each of `N` interleaved weight vectors. The matrix must be sparse.
    fn smallest_sparse_margins<const N: usize>(self, weights: &[[f64; N]]) -> [f64; N] {
        vectorised_call(
            #[inline(always)]
            || {
                let mut smallest = [f64::INFINITY; N];
                for index in 0..self.count() {
                    let (row, mut margins) = (self.row(index), [0.0; N]);
                    for (column, x) in row.columns.unwrap_or_default().iter().zip(row.values) {
                        inlined::axpy(*x, &weights[*column as usize], &mut margins);
                    }
                    for (smallest, margin) in smallest.iter_mut().zip(margins) {
                        *smallest = min_or_nan(*smallest, margin);
                    }
                }
                smallest
            },
        )
    }

    /// Returns the margins of the given rows.
    pub(crate) fn margins_of(self, indices: &[usize], weights: &[f64]) -> Vec<f64> {
        let mut margins = vec![0.0; indices.len()];
        vectorised_call(
            #[inline(always)]
            || {
                for (index, margin) in indices.iter().zip(&mut margins) {
                    *margin = self.row(*index).dot(weights);
                }
            },
        );
        margins
    }

    /// Returns each column's largest magnitude.
    pub(crate) fn column_scales(self) -> Vec<f64> {
        let larger = |a: f64, b: f64| if a > b { a } else { b };
        let mut scales = vec![0.0; self.dimension()];
        match self {
            Self::Dense { dimension, values } => {
                for row in values.chunks_exact(dimension) {
                    for (scale, value) in scales.iter_mut().zip(row) {
                        *scale = larger(*scale, value.abs());
                    }
                }
            }
            Self::Sparse {
                columns, values, ..
            } => {
                for (column, value) in columns.iter().zip(values) {
                    let scale = &mut scales[*column as usize];
                    *scale = larger(*scale, value.abs());
                }
            }
        }
        scales
    }

    /// Runs one epoch of SGD on the rows in `order`, with the step size `step` per sample. The last
    /// batch takes the remaining rows.
    ///
    /// # Panics
    /// If the batch size is 0, or there is not one weight per column.
    pub fn sgd_epoch(self, loss: Loss, step: f64, batch: usize, order: &[u32], w: &mut [f64]) {
        assert_eq!(w.len(), self.dimension(), "expected one weight per column");
        let batch = batch.min(order.len().max(1));
        match self {
            Self::Dense { dimension, values }
                if self.exceeds_cache() && batch * dimension <= PREFETCHED_ENTRIES =>
            {
                let size = PREFETCHED_ENTRIES / (batch * dimension) * batch;
                let mut next = order.chunks(size).skip(1);
                for chunk in order.chunks(size) {
                    for index in next.next().unwrap_or_default() {
                        prefetch(self.row(*index as usize).values);
                    }
                    full_epoch(values, loss, step, batch, chunk, w);
                }
            }
            Self::Dense { values, .. } => full_epoch(values, loss, step, batch, order, w),
            Self::Sparse { .. } => with_pull!(loss, pull => vectorised_call(
                #[inline(always)]
                // A constant length lets the compiler keep a single increment in a register.
                || match batch {
                    1 => self.sparse_steps(pull, step, &mut [0.0], order, w),
                    _ => self.sparse_steps(pull, step, &mut vec![0.0; batch], order, w),
                },
            )),
        }
    }

    /// Takes a step for each batch of as many rows as `increments` has entries.
    #[inline(always)]
    fn sparse_steps(
        self,
        pull: impl Fn(f64) -> f64,
        step: f64,
        increments: &mut [f64],
        order: &[u32],
        weights: &mut [f64],
    ) {
        let ahead = order.get(Row::PREFETCH_DISTANCE..);
        let mut ahead = ahead
            .filter(|_| self.exceeds_cache())
            .unwrap_or_default()
            .iter();
        for indices in order.chunks(increments.len()) {
            for (increment, index) in increments.iter_mut().zip(indices) {
                if let Some(next) = ahead.next() {
                    self.row(*next as usize).prefetch();
                }
                *increment = step * pull(self.row(*index as usize).dot(weights));
            }
            for (increment, index) in increments.iter().zip(indices) {
                self.row(*index as usize).add_to(*increment, weights);
            }
        }
    }
}

impl Row<'_> {
    /// How many steps ahead a loop over shuffled rows prefetches.
    pub(crate) const PREFETCH_DISTANCE: usize = 4;

    /// Returns the row's margin.
    #[inline(always)]
    pub(crate) fn dot(self, weights: &[f64]) -> f64 {
        let Some(columns) = self.columns else {
            return inlined::dot(self.values, weights);
        };
        // Two sums that take turns halve the chain of dependent additions.
        let (mut even, mut odd) = (0.0, 0.0);
        for (column, x) in columns.iter().zip(self.values) {
            (even, odd) = (odd, even + x * weights[*column as usize]);
        }
        even + odd
    }

    /// Adds `factor` times the row to the weights.
    #[inline(always)]
    pub(crate) fn add_to(self, factor: f64, weights: &mut [f64]) {
        let Some(columns) = self.columns else {
            return inlined::axpy(factor, self.values, weights);
        };
        for (column, x) in columns.iter().zip(self.values) {
            weights[*column as usize] += factor * x;
        }
    }

    /// Starts loading the row's first entries into the cache. The processor loads the rest by itself.
    #[inline(always)]
    pub(crate) fn prefetch(self) {
        // Fixed positions avoid a loop whose length the processor cannot predict.
        let columns = self.columns.unwrap_or_default();
        if let (Some(first), Some(last)) = (columns.first_chunk::<1>(), columns.last_chunk::<1>()) {
            prefetch(first);
            prefetch(last);
        }
        if let Some(last) = self.values.len().checked_sub(1) {
            for position in [0, 8, 16, 24] {
                prefetch(std::slice::from_ref(&self.values[position.min(last)]));
            }
        }
    }
}
