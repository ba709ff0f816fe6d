//! Group lasso on the rows and columns of a weight matrix (Wen et al. 2016), the paper's main baseline.

use harness_numerics::kernels::vectorised_call;
use kit_layers::lanes::{LANES, Lanes, ZERO, total};

use super::sparse::{NEGLIGIBLE, PANEL, flushed};

/// The authors add this under the square root, so that a zero group has a gradient.
const SMOOTHING: f32 = 1e-16;

/// The squared norms of a layer's rows and columns. The matrix has the layout of [`super::sparse`],
/// and its last row holds the biases, which are not penalised.
pub(super) struct GroupNorms {
    /// Partial sums for each row.
    rows: Vec<Lanes>,
    columns: Vec<[f32; PANEL]>,
    /// Each row's coefficient of its weights in the gradient.
    row_factors: Vec<f32>,
}

impl GroupNorms {
    pub(super) fn new(inputs: usize, outputs: usize) -> Self {
        Self {
            rows: vec![ZERO; inputs],
            columns: vec![[0.0; PANEL]; outputs.div_ceil(PANEL)],
            row_factors: vec![0.0; inputs],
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
                        let mut row_sums = *row;
                        for index in 0..PANEL {
                            let square = weights[index] * weights[index];
                            sums[index] += square;
                            row_sums[index % LANES] += square;
                        }
                        *row = row_sums;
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

    /// Adds the gradient of ½ `squares` ‖W‖² + `groups` (Σ ‖row‖ + Σ ‖column‖).
    pub(super) fn add_gradient(
        &mut self,
        [squares, groups]: [f32; 2],
        weights: &[f32],
        gradient: &mut [f32],
    ) {
        self.measure(weights);
        let factor = |squared_norm: f32| groups / (squared_norm + SMOOTHING).sqrt();
        for (out, sums) in self.row_factors.iter_mut().zip(&self.rows) {
            *out = squares + factor(total(*sums));
        }
        let rows = self.rows.len() + 1;
        let weights = weights.as_chunks::<PANEL>().0.chunks(rows);
        let mut panels = weights.zip(gradient.as_chunks_mut::<PANEL>().0.chunks_mut(rows));
        vectorised_call(
            #[inline(always)]
            || {
                for ((weights, gradient), columns) in panels.by_ref().zip(&self.columns) {
                    let columns = columns.map(factor);
                    for ((w, g), row) in weights.iter().zip(gradient).zip(&self.row_factors) {
                        for lane in 0..PANEL {
                            g[lane] =
                                flushed(g[lane] + (row + columns[lane]) * w[lane], NEGLIGIBLE);
                        }
                    }
                }
            },
        );
    }
}
