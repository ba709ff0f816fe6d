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

        for (k, out) in (squares.len() * LANES..).zip(rest) {
            *out = ZERO;
            for (lane, out) in out[..width].iter_mut().enumerate() {
                *out = line(lane)[k];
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
    let mut panel = Panel::new();

    // An empty sum still scales `out`.
    for start in (0..inner.max(1)).step_by(DEPTH) {
        let keep = if start == 0 { keep } else { 1.0 };
        let panel = &mut panel.0[..DEPTH.min(inner - start)];
        for column in (0..columns).step_by(LANES) {
            let width = LANES.min(columns - column);
            right.pack(cpu, start, column, panel);

            for_each_tile!(left.rows, |row, ROWS| {
                let mut sums = [cpu.splat(0.0); ROWS];
                if left.transposed {
                    let entries = &left.entries[start * left.rows..];
                    add_columns(cpu, entries, left.rows, row, panel, &mut sums);
                } else {
                    let entries = &left.entries[row * inner + start..];
                    add_rows(cpu, entries, inner, panel, &mut sums);
                }

                for (index, sum) in sums.into_iter().enumerate() {
                    let out = &mut out[(row + index) * columns + column..][..width];
                    let kept = if keep == 0.0 {
                        cpu.splat(0.0)
                    } else {
                        cpu.splat(keep) * cpu.load_prefix(out)
                    };
                    sum.fma(cpu.splat(scale), kept).store_prefix(out);
                }
            });
        }
    }
}
