//! One dense layer: its inputs, its outputs and the gradient of its weights.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::ops::Range;

use harness_numerics::kernels::vectorised_call;
use kit_layers::lanes::{Buffer, LANES, Lanes, ZERO};

use super::batch::{BATCH, Batch};
use super::group_lasso::GroupNorms;
use super::sparse::{
    NEGLIGIBLE, PANEL, Row, Sparse, add_products, add_rows, flushed, length, pieces,
};

/// The number of a panel's rows whose gradient is computed before it is used. They stay in the first-level cache.
const ROWS_PER_UPDATE: usize = 16;

/// The term whose gradient is added to that of the loss. It leaves out the biases.
#[derive(Clone, Copy)]
pub(super) enum Penalty {
    /// No term, for training with noise. Only then are the [`Layer::products`] computed.
    None,
    /// ½ λ ‖W‖².
    Squares(f32),
    /// Group lasso: ½ `squares` ‖W‖² + `groups` (Σ ‖row‖ + Σ ‖column‖).
    Groups { squares: f32, groups: f32 },
}

/// A layer and its buffers. Dense matrices have the layout of [`super::sparse`].
pub(super) struct Layer {
    pub(super) inputs: usize,
    pub(super) outputs: usize,
    /// The range of its parameters: a row for each input, and a last row of biases.
    pub(super) parameters: Range<usize>,
    /// The range of its inputs among all units.
    pub(super) units: Range<usize>,
    /// The inputs' factors, and 1 for the biases.
    pub(super) factors: Vec<f32>,
    /// The batch's inputs times their factors, and a column of ones.
    pub(super) x: Sparse,
    pub(super) x_transposed: Sparse,
    /// The batch's outputs before the ReLU, and later their gradient.
    pub(super) y: Buffer,
    pub(super) norms: GroupNorms,
    /// Partial sums of the dot product of each input's weights with their gradient.
    pub(super) products: Vec<Lanes>,
}

/// Creates at least `length` aligned zeros.
pub(super) fn zeros(length: usize) -> Buffer {
    Buffer::new(length.div_ceil(LANES))
}

impl Layer {
    /// Creates the buffers of a layer whose parameters and units follow those of `before`.
    pub(super) fn new(inputs: usize, outputs: usize, before: Option<&Self>) -> Self {
        let parameter = before.map_or(0, |layer| layer.parameters.end);
        let unit = before.map_or(0, |layer| layer.units.end);
        Self {
            inputs,
            outputs,
            parameters: parameter..parameter + length(inputs + 1, outputs),
            units: unit..unit + inputs,
            factors: vec![1.0; inputs + 1],
            x: Sparse::new(length(BATCH, inputs + 1)),
            x_transposed: Sparse::new(length(BATCH, inputs + 1)),
            y: zeros(length(BATCH, outputs)),
            norms: GroupNorms::new(inputs, outputs),
            products: vec![ZERO; inputs],
        }
    }

    /// Sets the inputs to the batch's pixels times their factors.
    pub(super) fn read_pixels(&mut self, batch: &Batch) {
        let factors = &self.factors[..];
        self.x.copy_scaled(&batch.pixels, |_, pixel| factors[pixel]);
        self.x_transposed
            .copy_scaled(&batch.transposed, |pixel, _| factors[pixel]);
    }

    /// Sets the inputs to the ReLU of the previous layer's outputs `y`, times their factors.
    pub(super) fn read_outputs(&mut self, y: &[f32], rows: usize) {
        self.x.clear();
        for row in 0..rows {
            for (panel, y) in pieces(y, rows, row).enumerate() {
                let rectified = y.map(|y| if y > 0.0 { y } else { 0.0 });
                self.x.extend(panel * PANEL, rectified.into_iter());
            }
            self.x.extend(self.inputs, std::iter::once(1.0));
            self.x.finish_row();
        }

        self.x.scale_columns(&self.factors);
        self.x.transpose(self.inputs + 1, &mut self.x_transposed);
    }

    /// Passes xᵀ · dy plus the penalty's gradient to `update`, a few rows at a time.
    pub(super) fn gradient(
        &mut self,
        parameters: &mut [f32],
        rows: usize,
        penalty: Penalty,
        update: &mut impl FnMut(usize, &mut [f32], &[f32]),
    ) {
        let weights = &mut parameters[self.parameters.clone()];
        match penalty {
            Penalty::None => self.products.fill(ZERO),
            Penalty::Squares(_) => {}
            Penalty::Groups { squares, groups } => self.norms.prepare(squares, groups, weights),
        }

        let panels = weights
            .as_chunks_mut::<PANEL>()
            .0
            .chunks_mut(self.inputs + 1);
        let dy = self.y.as_flattened().as_chunks::<PANEL>().0.chunks(rows);
        let mut panels = panels.zip(dy).enumerate();
        let mut offset = self.parameters.start;

        vectorised_call(
            #[inline(always)]
            || {
                let mut gradient: [Row; ROWS_PER_UPDATE] = [[0.0; PANEL]; ROWS_PER_UPDATE];
                for (panel, (weights, dy)) in panels.by_ref() {
                    let mut x = self.x_transposed.rows().enumerate();
                    for weights in weights.chunks_mut(ROWS_PER_UPDATE) {
                        for ((w, out), (input, x)) in weights.iter().zip(&mut gradient).zip(&mut x)
                        {
                            let mut g = add_rows([0.0; PANEL], x, dy, NEGLIGIBLE);
                            match penalty {
                                // The last row holds the biases.
                                _ if input == self.inputs => {}
                                Penalty::None => add_products(&mut self.products[input], w, &g),
                                Penalty::Squares(squares) => add_decay(squares, w, &mut g),
                                Penalty::Groups { .. } => {
                                    self.norms.add_gradient(panel, input, w, &mut g);
                                }
                            }
                            *out = g;
                        }

                        let weights = weights.as_flattened_mut();
                        update(offset, weights, &gradient.as_flattened()[..weights.len()]);
                        offset += weights.len();
                    }
                }
            },
        );
    }
}

/// Adds the gradient of ½ `squares` ‖`weights`‖².
#[inline(always)]
fn add_decay(squares: f32, weights: &Row, gradient: &mut Row) {
    for lane in 0..PANEL {
        gradient[lane] = flushed(gradient[lane] + squares * weights[lane], NEGLIGIBLE);
    }
}
