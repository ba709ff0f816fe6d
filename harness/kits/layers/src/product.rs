//! Matrix products of any size, without allocation.
//!
//! An entry is summed in order with fused multiply-adds, in blocks of 256 terms.

use crate::lanes::{LANES, Lanes, ZERO};
use crate::tiles::{DEPTH, Panel, add_columns, add_rows, for_each_tile};
use crate::vector::{Cpu, dispatch};

/// A view of a row-major matrix or of its transpose.
#[derive(Clone, Copy, Debug)]
pub struct Matrix<'a> {
    entries: &'a [f32],
    rows: usize,
    columns: usize,
    transposed: bool,
}

impl<'a> Matrix<'a> {
    /// Views row-major `entries`. Panics unless there are `rows` × `columns`.
    pub fn new(entries: &'a [f32], rows: usize, columns: usize) -> Self {
        assert_eq!(entries.len(), rows * columns, "wrong number of entries");
        Self {
            entries,
            rows,
            columns,
            transposed: false,
        }
    }

    /// Returns the transpose, without copying.
    #[must_use]
    pub fn t(self) -> Self {
        Self {
            entries: self.entries,
            rows: self.columns,
            columns: self.rows,
            transposed: !self.transposed,
        }
    }

    /// Copies the block that starts at `row` and `column` into `out`, padded with zeros.
    #[inline(always)]
    fn pack<C: Cpu>(self, cpu: C, row: usize, column: usize, out: &mut [Lanes]) {
        let width = LANES.min(self.columns - column);
        if !self.transposed {
            for (k, out) in out.iter_mut().enumerate() {
                let line = &self.entries[(row + k) * self.columns + column..][..width];
                *out = cpu.load_prefix(line).lanes();
            }
            return;
        }

        // Each column of the block is contiguous. Transpose whole squares of 16 × 16 entries at once.
        let line = |lane: usize| &self.entries[(column + lane) * self.rows + row..];
        let (squares, rest) = out.as_chunks_mut::<LANES>();
        for (index, square) in squares.iter_mut().enumerate() {
            let source = |lane| {
                if lane < width {
                    &line(lane).as_chunks().0[index]
                } else {
                    &ZERO
                }
            };
            cpu.transpose(source, square);
        }

        // Copy the rows below the last whole square entry by entry.
        for (k, lanes) in (squares.len() * LANES..).zip(rest) {
            *lanes = ZERO;
            for (lane, entry) in lanes[..width].iter_mut().enumerate() {
                *entry = line(lane)[k];
            }
        }
    }
}

/// Computes out ← left · right, for a row-major `out`.
pub fn multiply(left: Matrix<'_>, right: Matrix<'_>, out: &mut [f32]) {
    blend_product(0.0, 1.0, left, right, out);
}

/// Computes out ← out + scale · left · right.
pub fn add_product(scale: f32, left: Matrix<'_>, right: Matrix<'_>, out: &mut [f32]) {
    blend_product(1.0, scale, left, right, out);
}

/// Computes out ← keep · out + scale · left · right. If `keep` is zero, `out` is not read.
pub fn blend_product(keep: f32, scale: f32, left: Matrix<'_>, right: Matrix<'_>, out: &mut [f32]) {
    assert_eq!(left.columns, right.rows, "the factors' shapes do not match");
    assert_eq!(out.len(), left.rows * right.columns, "wrong size of result");
    dispatch!(|cpu| blend(cpu, keep, scale, left, right, out));
}

/// Computes out ← keep · out + scale · left · right in blocks.
///
/// The two outer loops copy up to `DEPTH` rows and `LANES` columns of `right` into a panel that stays
/// in the cache. The inner loop multiplies a few rows of `left` at a time by that panel, and holds
/// their sums in registers.
#[inline(always)]
fn blend<C: Cpu>(
    cpu: C,
    keep: f32,
    scale: f32,
    left: Matrix<'_>,
    right: Matrix<'_>,
    out: &mut [f32],
) {
    let (inner, columns) = (left.columns, right.columns);
    let mut buffer = Panel::new();

    // An empty sum still scales `out`.
    for inner_start in (0..inner.max(1)).step_by(DEPTH) {
        // Later blocks add to the result of the first.
        let out_weight = if inner_start == 0 { keep } else { 1.0 };
        let panel = &mut buffer.0[..DEPTH.min(inner - inner_start)];
        for column in (0..columns).step_by(LANES) {
            let width = LANES.min(columns - column);
            right.pack(cpu, inner_start, column, panel);

            // The macro compiles this body for each height of a tile, with `ROWS` as a constant.
            for_each_tile!(left.rows, |row, ROWS| {
                let mut sums = [cpu.splat(0.0); ROWS];
                if left.transposed {
                    // Entry (i, k) is at k · left.rows + i.
                    let entries = &left.entries[inner_start * left.rows..];
                    add_columns(cpu, entries, left.rows, row, panel, &mut sums);
                } else {
                    // Entry (i, k) is at i · inner + k.
                    let entries = &left.entries[row * inner + inner_start..];
                    add_rows(cpu, entries, inner, panel, &mut sums);
                }

                for (index, sum) in sums.into_iter().enumerate() {
                    let target = &mut out[(row + index) * columns + column..][..width];
                    let kept = if out_weight == 0.0 {
                        cpu.splat(0.0)
                    } else {
                        cpu.splat(out_weight) * cpu.load_prefix(target)
                    };
                    sum.fma(cpu.splat(scale), kept).store_prefix(target);
                }
            });
        }
    }
}
