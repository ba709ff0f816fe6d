//! Group lasso on the rows and columns of a weight matrix (Wen et al. 2016), the paper's main baseline.

use harness_numerics::kernels::vectorised_call;
use kit_layers::lanes::{Lanes, ZERO, total};

use super::sparse::{NEGLIGIBLE, PANEL, Row, add_products, flushed};

/// The authors add this under the square root, so that a zero group has a gradient.
const SMOOTHING: f32 = 1e-16;

/// The squared norms of a layer's rows and columns. The matrix has the layout of [`super::sparse`],
/// and its last row holds the biases, which are not penalised.
pub(super) struct GroupNorms {
    /// Partial sums for each row.
    rows: Vec<Lanes>,
    columns: Vec<Row>,
    /// A weight's gradient is the weight times the sum of its row's and its column's factor.
    row_factors: Vec<f32>,
    column_factors: Vec<Row>,
}

impl GroupNorms {
    pub(super) fn new(inputs: usize, outputs: usize) -> Self {
        Self {
            rows: vec![ZERO; inputs],
            columns: vec![[0.0; PANEL]; outputs.div_ceil(PANEL)],
            row_factors: vec![0.0; inputs],
            column_factors: vec![[0.0; PANEL]; outputs.div_ceil(PANEL)],
        }
    }

    pub(super) fn measure(&mut self, weights: &[f32]) {
        self.rows.fill(ZERO);
        let panels = weights.as_chunks::<PANEL>().0.chunks(self.rows.len() + 1);
        vectorised_call(
            #[inline(always)]
            || {
                for (panel, columns) in panels.clone().zip(&mut self.columns) {
                    let mut sums = [0.0; PANEL];
                    for (weights, row) in panel.iter().zip(&mut self.rows) {
                        add_products(row, weights, weights);
                        for lane in 0..PANEL {
                            sums[lane] += weights[lane] * weights[lane];
                        }
                    }
                    *columns = sums;
                }
            },
        );
    }

    /// Iterates over the row norms of the last [`measure`](Self::measure).
    pub(super) fn rows(&self) -> impl Iterator<Item = f32> {
        self.rows.iter().map(|sums| total(*sums).sqrt())
    }

    /// Prepares the gradient of ½ `squares` ‖W‖² + `groups` (Σ ‖row‖ + Σ ‖column‖).
    pub(super) fn prepare(&mut self, squares: f32, groups: f32, weights: &[f32]) {
        self.measure(weights);
        let factor = |squared_norm: f32| groups / (squared_norm + SMOOTHING).sqrt();
        for (out, sums) in self.row_factors.iter_mut().zip(&self.rows) {
            *out = squares + factor(total(*sums));
        }
        for (out, sums) in self.column_factors.iter_mut().zip(&self.columns) {
            *out = sums.map(factor);
        }
    }

    /// Adds the prepared gradient to one row of a panel.
    #[expect(
        clippy::inline_always,
        reason = "must be inlined into loops that are compiled for wider vectors"
    )]
    #[inline(always)]
    pub(super) fn add_gradient(&self, panel: usize, row: usize, weights: &Row, gradient: &mut Row) {
        let row_factor = self.row_factors[row];
        let column_factors = &self.column_factors[panel];
        for lane in 0..PANEL {
            gradient[lane] = flushed(
                gradient[lane] + (row_factor + column_factors[lane]) * weights[lane],
                NEGLIGIBLE,
            );
        }
    }
}
