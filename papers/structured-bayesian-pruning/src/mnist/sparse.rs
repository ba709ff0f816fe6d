//! Products of a sparse and a dense matrix. Four fifths of MNIST's pixels are zero, as are most
//! outputs of a trained ReLU layer, and skipping them changes no sum.
//!
//! A dense matrix is stored as panels × rows × [`PANEL`] columns, padded with zeros, so that one
//! panel stays in the cache and one of its rows fits in the registers.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::ops::Range;

use harness_numerics::kernels::vectorised_call;
use kit_layers::lanes::{LANES, Lanes};

/// The number of columns in a panel.
pub(super) const PANEL: usize = 64;

/// One row of a panel.
pub(super) type Row = [f32; PANEL];

/// The number of a panel's rows that fit in the first-level cache.
const BLOCK: usize = 128;

/// Smaller entries of a product become zero, so that their squares are never subnormal. Adam's ε
/// is 1e-8.
pub(super) const NEGLIGIBLE: f32 = 1e-15;

/// Returns the length of a dense matrix.
pub(super) const fn length(rows: usize, columns: usize) -> usize {
    rows * columns.next_multiple_of(PANEL)
}

/// Returns the index of an entry in a dense matrix with `rows` rows.
pub(super) const fn index(rows: usize, row: usize, column: usize) -> usize {
    (column / PANEL * rows + row) * PANEL + column % PANEL
}

/// Iterates over the pieces of one row of a dense matrix.
pub(super) fn pieces(matrix: &[f32], rows: usize, row: usize) -> impl Iterator<Item = &Row> {
    matrix.as_chunks().0[row..].iter().step_by(rows)
}

/// Returns zero for a value below `limit` in magnitude, and otherwise the value.
#[inline]
pub(super) fn flushed(value: f32, limit: f32) -> f32 {
    if value.abs() < limit { 0.0 } else { value }
}

/// A matrix in compressed sparse row format.
#[derive(Clone, Debug)]
pub(super) struct Sparse {
    /// The column and value of each non-zero entry, followed by spare capacity.
    entries: Vec<(u32, f32)>,
    /// The offset of each row in `entries`, followed by the end of the last row.
    offsets: Vec<usize>,
    /// The end of the unfinished row.
    end: usize,
    /// The range of each row's entries within each [`BLOCK`] of columns, block by block.
    blocks: Vec<Range<usize>>,
}

impl Sparse {
    /// Creates a matrix without rows that can hold `capacity` entries.
    pub(super) fn new(capacity: usize) -> Self {
        Self {
            entries: vec![(0, 0.0); capacity],
            offsets: vec![0],
            end: 0,
            blocks: Vec::new(),
        }
    }

    pub(super) fn clear(&mut self) {
        self.offsets.truncate(1);
        self.end = 0;
    }

    /// Appends the non-zero `values` to the unfinished row, starting at column `first`.
    #[inline]
    pub(super) fn extend(&mut self, first: usize, values: impl Iterator<Item = f32>) {
        let entries = &mut self.entries[..];
        let mut end = self.end;
        for (column, value) in (first as u32..).zip(values) {
            // Overwriting a zero is faster than a mispredicted branch.
            entries[end] = (column, value);
            end += usize::from(value.to_bits() << 1 != 0);
        }
        self.end = end;
    }

    pub(super) fn finish_row(&mut self) {
        self.offsets.push(self.end);
    }

    /// Frees the spare capacity.
    pub(super) fn shrink(&mut self) {
        self.entries = self.entries[..self.end].to_vec();
    }

    pub(super) fn rows(&self) -> impl Iterator<Item = &[(u32, f32)]> {
        self.offsets
            .windows(2)
            .map(|range| &self.entries[range[0]..range[1]])
    }

    /// Copies `source`, and multiplies each entry by `factor(row, column)`.
    #[inline]
    pub(super) fn copy_scaled(&mut self, source: &Self, factor: impl Fn(usize, usize) -> f32) {
        self.offsets.clone_from(&source.offsets);
        self.end = source.end;
        for (row, (entries, start)) in source.rows().zip(&source.offsets).enumerate() {
            for (out, (column, value)) in self.entries[*start..].iter_mut().zip(entries) {
                *out = (*column, value * factor(row, *column as usize));
            }
        }
    }

    /// Multiplies each column by its factor.
    pub(super) fn scale_columns(&mut self, factors: &[f32]) {
        for (column, value) in &mut self.entries[..self.end] {
            *value *= factors[*column as usize];
        }
    }

    /// Writes the transpose to `out`, by a counting sort.
    pub(super) fn transpose(&self, columns: usize, out: &mut Self) {
        // The counts are shifted, so that `offsets[column + 1]` becomes the start of that column.
        out.offsets.clear();
        out.offsets.resize(columns + 2, 0);
        for (column, _) in &self.entries[..self.end] {
            out.offsets[*column as usize + 2] += 1;
        }
        for column in 2..columns + 2 {
            out.offsets[column] += out.offsets[column - 1];
        }

        // Placing the entries advances each of these offsets to its column's end.
        for (row, entries) in (0..).zip(self.rows()) {
            for (column, value) in entries {
                let next = &mut out.offsets[*column as usize + 1];
                out.entries[*next] = (row, *value);
                *next += 1;
            }
        }
        out.offsets.pop();
        out.end = self.end;
    }

    fn find_blocks(&mut self, columns: usize) {
        let rows = self.offsets.len() - 1;
        self.blocks.clear();
        for block in 0..columns.div_ceil(BLOCK) {
            for row in 0..rows {
                let start = match block {
                    0 => self.offsets[row],
                    _ => self.blocks[(block - 1) * rows + row].end,
                };
                let rest = &self.entries[start..self.offsets[row + 1]];
                let count = rest.partition_point(|entry| (entry.0 as usize) < (block + 1) * BLOCK);
                self.blocks.push(start..start + count);
            }
        }
    }

    /// Computes out ← self · right, where `right` has `inner` rows. Each sum runs in column order.
    pub(super) fn multiply(&mut self, right: &[f32], inner: usize, out: &mut [f32]) {
        let (right, _) = right.as_chunks::<PANEL>();
        let (out, _) = out.as_chunks_mut::<PANEL>();
        let rows = self.offsets.len() - 1;
        let blocks = inner.div_ceil(BLOCK);
        self.find_blocks(inner);

        vectorised_call(
            #[inline(always)]
            || {
                for (panel, out) in right.chunks_exact(inner).zip(out.chunks_exact_mut(rows)) {
                    for (block, ranges) in self.blocks.chunks_exact(rows).enumerate() {
                        let limit = if block + 1 == blocks { NEGLIGIBLE } else { 0.0 };
                        for (range, out) in ranges.iter().zip(&mut *out) {
                            let sums = if block == 0 { [0.0; PANEL] } else { *out };
                            *out = add_rows(sums, &self.entries[range.clone()], panel, limit);
                        }
                    }
                }
            },
        );
    }
}

/// Adds the rows of `panel` that the entries select, times their values, and flushes the sums below `limit`.
#[inline(always)]
pub(super) fn add_rows(mut sums: Row, entries: &[(u32, f32)], panel: &[Row], limit: f32) -> Row {
    for (column, value) in entries {
        let right = &panel[*column as usize];
        for lane in 0..PANEL {
            sums[lane] += value * right[lane];
        }
    }
    for sum in &mut sums {
        *sum = flushed(*sum, limit);
    }
    sums
}

/// Adds the terms of a dot product to partial sums, one for each lane.
#[inline(always)]
pub(super) fn add_products(sums: &mut Lanes, a: &Row, b: &Row) {
    let mut lanes = *sums;
    for (a, b) in a
        .as_chunks::<LANES>()
        .0
        .iter()
        .zip(b.as_chunks::<LANES>().0)
    {
        for lane in 0..LANES {
            lanes[lane] += a[lane] * b[lane];
        }
    }
    *sums = lanes;
}
