//! Register-blocked products with triangular factors, for row-major matrices.
//!
//! Panels skip their leading and trailing zero rows, so a triangular factor costs a third as much
//! as a dense one.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into code that is compiled for wider vectors"
)]

use std::array;

use harness_numerics::kernels::{axpy, dot, widest_call};

use crate::symmetric::{Band, Symmetric};

/// The number of columns in a panel.
const WIDTH: usize = 8;
/// The number of result rows accumulated together.
const HEIGHT: usize = 4;
/// The number of rows of two panels that fit in the L1 cache.
const CACHED: usize = 128;

/// `WIDTH` adjacent columns of a matrix, row-major, without leading and trailing zero rows.
struct Panel {
    /// The index of the first stored row.
    top: usize,
    rows: Vec<[f64; WIDTH]>,
}

/// Copies up to one panel row. A full row is copied inline, without calling `memcpy`.
#[inline(always)]
fn copy_row(from: &[f64], to: &mut [f64]) {
    if let (Some(from), Some(to)) = (from.first_chunk::<WIDTH>(), to.first_chunk_mut()) {
        *to = *from;
    } else {
        let count = from.len().min(to.len());
        to[..count].copy_from_slice(&from[..count]);
    }
}

/// Splits a matrix with `columns` columns into panels, padding the last with zeros.
fn panels(matrix: &[f64], columns: usize) -> Vec<Panel> {
    (0..columns)
        .step_by(WIDTH)
        .map(|first| {
            let rows = matrix
                .chunks_exact(columns)
                .map(|row| {
                    let mut entries = [0.0; WIDTH];
                    copy_row(&row[first..], &mut entries);
                    entries
                })
                .collect();
            Panel { top: 0, rows }
        })
        .collect()
}

/// Splits the transpose of a matrix with `inner` columns into panels.
fn transposed_panels(matrix: &[f64], inner: usize) -> Vec<Panel> {
    matrix
        .chunks(WIDTH * inner)
        .map(|rows| transposed_panel(rows, inner))
        .collect()
}

/// Turns up to `WIDTH` rows into the columns of a panel, without their common trailing zeros.
fn transposed_panel(rows: &[f64], inner: usize) -> Panel {
    let lengths = rows.chunks_exact(inner).map(|row| {
        let last = row.iter().rposition(|entry| *entry != 0.0);
        last.map_or(0, |last| last + 1)
    });
    let mut panel = vec![[0.0; WIDTH]; lengths.max().unwrap_or(0)];

    for (index, row) in rows.chunks_exact(inner).enumerate() {
        for (entries, entry) in panel.iter_mut().zip(row) {
            entries[index] = *entry;
        }
    }
    Panel {
        top: 0,
        rows: panel,
    }
}

/// Computes sums ← sums + leftᵀ · right for the `HEIGHT` columns of `left` from `first` on.
#[inline(always)]
fn add_products<const COLUMNS: usize>(
    left: &[[f64; COLUMNS]],
    first: usize,
    right: &[[f64; WIDTH]],
    sums: &mut [[f64; WIDTH]; HEIGHT],
) {
    let mut registers = *sums;
    for (factors, entries) in left.iter().zip(right) {
        for (sums, factor) in registers.iter_mut().zip(&factors[first..first + HEIGHT]) {
            for (sum, entry) in sums.iter_mut().zip(entries) {
                *sum += factor * entry;
            }
        }
    }
    *sums = registers;
}

/// Returns leftᵀ · right for two panels.
fn block(left: &Panel, right: &Panel) -> [[f64; WIDTH]; WIDTH] {
    let from = left.top.max(right.top);
    let left = left.rows.get(from - left.top..).unwrap_or_default();
    let right = right.rows.get(from - right.top..).unwrap_or_default();

    let mut block = [[0.0; WIDTH]; WIDTH];
    widest_call(
        #[inline(always)]
        || {
            let (halves, _) = block.as_chunks_mut::<HEIGHT>();
            for (left, right) in left.chunks(CACHED).zip(right.chunks(CACHED)) {
                for (half, sums) in halves.iter_mut().enumerate() {
                    add_products(left, half * HEIGHT, right, sums);
                }
            }
        },
    );
    block
}

/// Writes a block into a matrix with `order` columns, clipping it at the edges.
fn write(block: &[[f64; WIDTH]; WIDTH], [row, column]: [usize; 2], out: &mut [f64], order: usize) {
    for (entries, out) in block.iter().zip(out[row * order..].chunks_exact_mut(order)) {
        copy_row(entries, &mut out[column..]);
    }
}

/// Returns the `order` × `order` matrix Fᵀ F, given the panels of F.
fn products(panels: &[Panel], order: usize) -> Vec<f64> {
    let mut out = vec![0.0; order * order];
    for (above, left) in panels.iter().enumerate() {
        for (before, right) in panels[..=above].iter().enumerate() {
            let block = block(left, right);
            let mirrored = array::from_fn(|row| array::from_fn(|column| block[column][row]));
            let [above, before] = [above * WIDTH, before * WIDTH];
            write(&block, [above, before], &mut out, order);
            write(&mirrored, [before, above], &mut out, order);
        }
    }
    out
}

/// Like [`products`], but stores only the upper triangle.
fn symmetric_products(panels: &[Panel], order: usize) -> Symmetric {
    let mut bands = Vec::with_capacity(panels.len());
    for (index, left) in panels.iter().enumerate() {
        let first = index * WIDTH;
        let width = order - first;
        let mut entries = vec![0.0; WIDTH.min(width) * width];
        for (column, right) in (0..).step_by(WIDTH).zip(&panels[index..]) {
            write(&block(left, right), [0, column], &mut entries, width);
        }
        bands.push(Band { first, entries });
    }
    Symmetric { order, bands }
}

/// Returns the trace of A B C D for symmetric `order` × `order` matrices.
pub fn trace_of_product(matrices: [&[f64]; 4], order: usize) -> f64 {
    let [a, b, c, d] = matrices.map(|matrix| panels(matrix, order));
    // Take the inner product of A B with D C, which is the transpose of C D.
    let mut sum = 0.0;
    for (a, d) in a.iter().zip(&d) {
        for (b, c) in b.iter().zip(&c) {
            sum += dot(block(a, b).as_flattened(), block(d, c).as_flattened());
        }
    }
    sum
}

/// A lower triangular matrix, stored in groups of `HEIGHT` rows. Each group is column-major and
/// ends at the diagonal.
#[derive(Clone, Debug, Default)]
pub struct Lower {
    order: usize,
    groups: Vec<Vec<[f64; HEIGHT]>>,
}

impl Lower {
    /// Copies the lower triangle of an `order` × `order` matrix.
    pub fn new(matrix: &[f64], order: usize) -> Self {
        Self::by_rows(order, |row| {
            row.copy_from_slice(&matrix[(row.len() - 1) * order..][..row.len()]);
        })
    }

    /// Builds the matrix row by row, with `fill` writing each row up to the diagonal. The last
    /// group is padded with rows of the identity.
    pub fn by_rows(order: usize, mut fill: impl FnMut(&mut [f64])) -> Self {
        let mut rows: [Vec<f64>; HEIGHT] = Default::default();
        let mut groups = Vec::with_capacity(order.div_ceil(HEIGHT));
        for first in (0..order).step_by(HEIGHT) {
            for (index, row) in (first..).zip(&mut rows) {
                row.clear();
                row.resize(first + HEIGHT, 0.0);
                row[index] = 1.0;
                if index < order {
                    fill(&mut row[..=index]);
                }
            }

            let [a, b, c, d] = &rows;
            let columns = a.iter().zip(b).zip(c.iter().zip(d));
            groups.push(columns.map(|((a, b), (c, d))| [*a, *b, *c, *d]).collect());
        }
        Self { order, groups }
    }

    /// Returns the dense row-major matrix, including its zeros.
    pub fn dense(&self) -> Vec<f64> {
        let mut matrix = vec![0.0; self.order * self.order];
        for (index, row) in matrix.chunks_exact_mut(self.order).enumerate() {
            for (entry, column) in row[..=index].iter_mut().zip(&self.groups[index / HEIGHT]) {
                *entry = column[index % HEIGHT];
            }
        }
        matrix
    }

    /// Returns the Cholesky factor of a symmetric matrix, or `None` if it is not positive definite
    /// to working precision.
    pub fn cholesky(matrix: &[f64], order: usize) -> Option<Self> {
        let mut lower = Self {
            order,
            groups: Vec::new(),
        };
        for (first, panel) in (0..order).step_by(WIDTH).zip(panels(matrix, order)) {
            let mut panel = panel.rows;
            panel.resize(first + WIDTH, [0.0; WIDTH]);

            // Solve for the part above the diagonal, which gives these rows of L as columns.
            lower.solve_panel(0, &mut panel[..first]);

            // Subtract its contribution from the diagonal block, and factorise the remainder.
            let (above, diagonal) = panel.split_at_mut(first);
            for half in [0, HEIGHT] {
                let mut known = [[0.0; WIDTH]; HEIGHT];
                widest_call(
                    #[inline(always)]
                    || add_products(above, half, above, &mut known),
                );
                let diagonal = diagonal[half..].as_flattened_mut().iter_mut();
                diagonal
                    .zip(known.as_flattened())
                    .for_each(|(entry, known)| *entry -= known);
            }
            factorise_block(diagonal, order - first)?;

            for half in [0, HEIGHT] {
                let group = (0..first + half + HEIGHT).map(|index| {
                    array::from_fn(|row| match index.checked_sub(first) {
                        None => above[index][half + row],
                        Some(column) => diagonal[half + row][column],
                    })
                });
                lower.groups.push(group.collect());
            }
        }

        lower.groups.truncate(order.div_ceil(HEIGHT));
        Some(lower)
    }

    /// Overwrites the panel B with the solution X of L X = B. Both are zero above row `top`, which
    /// must start a group.
    fn solve_panel(&self, top: usize, panel: &mut [[f64; WIDTH]]) {
        widest_call(
            #[inline(always)]
            || {
                // The panel holds −X in the rows solved so far, and B in the rest.
                for (index, factors) in self.groups.iter().enumerate().skip(top / HEIGHT) {
                    let factors = &factors[top..];
                    let start = index * HEIGHT - top;
                    let (known, rest) = panel.split_at_mut(start);
                    let mut group: [_; HEIGHT] =
                        array::from_fn(|row| rest.get(row).copied().unwrap_or_default());
                    add_products(&factors[..start], 0, known, &mut group);

                    for row in 0..HEIGHT {
                        let (known, rest) = group.split_at_mut(row);
                        for (factors, known) in factors[start..].iter().zip(&*known) {
                            for (entry, known) in rest[0].iter_mut().zip(known) {
                                *entry += factors[row] * known;
                            }
                        }
                        for entry in &mut rest[0] {
                            *entry /= -factors[start + row][row];
                        }
                    }

                    for (row, group) in group.iter().enumerate() {
                        if let Some(row) = rest.get_mut(row) {
                            *row = *group;
                        }
                    }
                }

                for entry in panel.as_flattened_mut() {
                    *entry = -*entry;
                }
            },
        );
    }

    /// Solves L X = B for a matrix B with `columns` columns.
    pub fn solve(&self, right: &[f64], columns: usize) -> Vec<f64> {
        let mut solution = vec![0.0; right.len()];
        for (first, mut panel) in (0..columns).step_by(WIDTH).zip(panels(right, columns)) {
            let is_filled = |row: &[f64; WIDTH]| row.iter().any(|entry| *entry != 0.0);
            let top = panel.rows.iter().position(is_filled).unwrap_or(0);
            let top = top / HEIGHT * HEIGHT;
            self.solve_panel(top, &mut panel.rows[top..]);
            for (row, entries) in solution.chunks_exact_mut(columns).zip(&panel.rows) {
                copy_row(entries, &mut row[first..]);
            }
        }
        solution
    }

    /// Returns the panels of L⁻¹B for a lower triangular B, which is the identity if `None`.
    fn solved_panels(&self, right: Option<&[f64]>) -> Vec<Panel> {
        (0..self.order)
            .step_by(WIDTH)
            .map(|top| self.solved_panel(top, right))
            .collect()
    }

    /// Returns the panel of L⁻¹B that starts at the diagonal entry in row `top`.
    fn solved_panel(&self, top: usize, right: Option<&[f64]>) -> Panel {
        let mut rows = vec![[0.0; WIDTH]; self.order - top];
        if let Some(right) = right {
            let entries = right.chunks_exact(self.order).skip(top);
            for (row, entries) in rows.iter_mut().zip(entries) {
                copy_row(&entries[top..], row);
            }
        } else {
            for (index, row) in rows.iter_mut().take(WIDTH).enumerate() {
                row[index] = 1.0;
            }
        }

        self.solve_panel(top, &mut rows);
        Panel { top, rows }
    }

    /// Returns the inverse of L Lᵀ.
    pub fn inverse(&self) -> Vec<f64> {
        products(&self.solved_panels(None), self.order)
    }

    /// Returns (L⁻¹B)ᵀ L⁻¹B for a lower triangular B.
    pub fn inverse_gram(&self, right: &[f64]) -> Vec<f64> {
        products(&self.solved_panels(Some(right)), self.order)
    }

    /// Like [`Lower::inverse`], in half the memory.
    pub(crate) fn symmetric_inverse(&self) -> Symmetric {
        symmetric_products(&self.solved_panels(None), self.order)
    }

    /// Like [`Lower::inverse_gram`], in half the memory.
    pub(crate) fn symmetric_inverse_gram(&self, right: &[f64]) -> Symmetric {
        symmetric_products(&self.solved_panels(Some(right)), self.order)
    }
}

/// Overwrites the lower triangle of a diagonal block with its Cholesky factor, or returns `None` if
/// it is not positive definite. The columns from `columns` on are padding.
fn factorise_block(diagonal: &mut [[f64; WIDTH]], columns: usize) -> Option<()> {
    for column in 0..WIDTH {
        if column >= columns {
            diagonal[column][column] = 1.0;
        }
        let root = diagonal[column][column].sqrt();
        if root.is_nan() || root == 0.0 {
            return None;
        }

        for row in &mut diagonal[column..] {
            row[column] /= root;
        }
        for row in column + 1..WIDTH {
            for other in column + 1..=row {
                diagonal[row][other] -= diagonal[row][column] * diagonal[other][column];
            }
        }
    }
    Some(())
}

/// Returns F Fᵀ for a matrix F with `inner` columns.
pub fn gram(matrix: &[f64], inner: usize) -> Vec<f64> {
    products(&transposed_panels(matrix, inner), matrix.len() / inner)
}

/// Returns the sum of a symmetric matrix's entries at each distance from the diagonal, counting
/// both sides.
pub fn lag_sums(matrix: &[f64], order: usize) -> Vec<f64> {
    let mut sums = vec![0.0; order];
    for (index, row) in matrix.chunks_exact(order).enumerate() {
        sums[0] += row[index];
        axpy(2.0, &row[index + 1..], &mut sums[1..]);
    }
    sums
}
