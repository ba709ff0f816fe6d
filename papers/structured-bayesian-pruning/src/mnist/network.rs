//! A dense ReLU network with a factor θ on every input of every layer.

use std::ops::Range;

use harness_numerics::kernels::vectorised_call;
use harness_numerics::random::standard_normal;
use kit_layers::cross_entropy::loss_and_gradient;
use kit_layers::lanes::{Buffer, LANES, Lanes, ZERO, total};
use kit_vision::Images;
use rand::Rng;

use super::group_lasso::GroupNorms;
use super::sparse::{NEGLIGIBLE, PANEL, Sparse, flushed, index, length, pieces};

/// The largest number of images in a batch.
pub(super) const BATCH: usize = 128;

/// A layer and its buffers. Dense matrices have the layout of [`super::sparse`].
struct Layer {
    inputs: usize,
    outputs: usize,
    /// The range of its parameters: a row for each input, and a last row of biases.
    parameters: Range<usize>,
    /// The range of its inputs among all units.
    units: Range<usize>,
    /// The inputs' factors, and 1 for the biases.
    factors: Vec<f32>,
    /// The batch's inputs times their factors, and a column of ones.
    x: Sparse,
    /// The batch's outputs before the ReLU, and later their gradient.
    y: Buffer,
    norms: GroupNorms,
}

/// The network as a function of a flat vector of parameters.
pub(super) struct Network {
    layers: Vec<Layer>,
    sparse: Sparse,
    transposed: Buffer,
    lanes: Vec<Lanes>,
}

/// Creates at least `length` aligned zeros.
pub(super) fn zeros(length: usize) -> Buffer {
    Buffer::new(length.div_ceil(LANES))
}

impl Network {
    /// Creates the buffers. `widths` runs from the pixels to the classes.
    pub(super) fn new(widths: &[usize]) -> Self {
        let (mut layers, mut parameters, mut units) = (Vec::new(), 0..0, 0..0);
        for pair in widths.windows(2) {
            let (inputs, outputs) = (pair[0], pair[1]);
            parameters = parameters.end..parameters.end + length(inputs + 1, outputs);
            units = units.end..units.end + inputs;
            layers.push(Layer {
                inputs,
                outputs,
                parameters: parameters.clone(),
                units: units.clone(),
                factors: vec![1.0; inputs + 1],
                x: Sparse::new(length(BATCH, inputs + 1)),
                y: zeros(length(BATCH, outputs)),
                norms: GroupNorms::new(inputs, outputs),
            });
        }
        let widest = widths.iter().fold(0, |max, width| max.max(width + 1));
        Self {
            layers,
            sparse: Sparse::new(length(BATCH, widest)),
            transposed: Buffer::default(),
            lanes: vec![ZERO; widest],
        }
    }

    /// Returns the number of pixels and hidden neurons.
    pub(super) fn units(&self) -> usize {
        self.layers.iter().map(|layer| layer.inputs).sum()
    }

    /// Draws the authors' initialisation: normal weights with standard deviation 0.01, truncated
    /// at twice that, and zero biases.
    pub(super) fn initial(&self, rng: &mut impl Rng) -> Vec<f32> {
        let mut parameters = Vec::new();
        for layer in &self.layers {
            parameters.resize(layer.parameters.end, 0.0);
            let weights = &mut parameters[layer.parameters.clone()];
            let draws = std::iter::repeat_with(|| standard_normal(rng)).filter(|z| z.abs() <= 2.0);
            for (entry, z) in (0..layer.inputs * layer.outputs).zip(draws) {
                let (input, output) = (entry / layer.outputs, entry % layer.outputs);
                weights[index(layer.inputs + 1, input, output)] = (0.01 * z) as f32;
            }
        }
        parameters
    }

    /// Returns the parameters in the layout of [`kit_vision::Sequential`], with the factors folded in.
    pub(super) fn folded(&self, parameters: &[f32], factors: &[f64]) -> Vec<f32> {
        let mut folded = Vec::new();
        for layer in &self.layers {
            let weights = &parameters[layer.parameters.clone()];
            let weight = |input, output| weights[index(layer.inputs + 1, input, output)];
            for output in 0..layer.outputs {
                let factors = factors[layer.units.clone()].iter().enumerate();
                folded
                    .extend(factors.map(|(input, factor)| weight(input, output) * *factor as f32));
            }
            folded.extend((0..layer.outputs).map(|output| weight(layer.inputs, output)));
        }
        folded
    }

    fn forward(&mut self, parameters: &[f32], factors: &[f64], batch: &Images<'_>) {
        let (rows, mut before) = (batch.rows(), None::<&[f32]>);
        for layer in &mut self.layers {
            layer.x.clear();
            for row in 0..rows {
                match before {
                    None => layer.x.extend(0, batch.image(row)),
                    Some(y) => {
                        for (panel, y) in pieces(y, rows, row).enumerate() {
                            layer.x.extend(
                                panel * PANEL,
                                y.map(|y| if y > 0.0 { y } else { 0.0 }).into_iter(),
                            );
                        }
                    }
                }
                layer.x.extend(layer.inputs, std::iter::once(1.0));
                layer.x.finish_row();
            }
            for (own, factor) in layer.factors.iter_mut().zip(&factors[layer.units.clone()]) {
                *own = *factor as f32;
            }
            layer.x.scale_columns(&layer.factors);
            let y = &mut layer.y.as_flattened_mut()[..length(rows, layer.outputs)];
            layer
                .x
                .multiply(&parameters[layer.parameters.clone()], layer.inputs + 1, y);
            before = Some(y);
        }
    }

    /// Replaces the logits by the gradient of `scale` times the mean cross-entropy.
    fn differentiate_loss(&mut self, batch: &Images<'_>, scale: f32) {
        let (rows, last) = (batch.rows(), self.layers.len() - 1);
        let layer = &mut self.layers[last];
        let (y, logits) = (layer.y.as_flattened_mut(), &mut self.lanes[..layer.outputs]);
        for first in (0..rows).step_by(LANES) {
            let (count, mut labels) = (LANES.min(rows - first), [0; LANES]);
            logits.fill(ZERO);
            for lane in 0..count {
                labels[lane] = batch.label(first + lane);
                for (class, logit) in logits.iter_mut().enumerate() {
                    logit[lane] = y[index(rows, first + lane, class)];
                }
            }
            loss_and_gradient(logits, &labels[..count], scale / rows as f32);
            for (class, gradient) in logits.iter().enumerate() {
                for lane in 0..count {
                    y[index(rows, first + lane, class)] = flushed(gradient[lane], NEGLIGIBLE);
                }
            }
        }
    }

    /// Replaces the outputs of the layer before `depth` by their gradient.
    fn backward(&mut self, depth: usize, parameters: &[f32], rows: usize) {
        let (earlier, later) = self.layers.split_at_mut(depth);
        let (before, layer) = (&mut earlier[depth - 1], &later[0]);
        let dy = &layer.y.as_flattened()[..length(rows, layer.outputs)];
        self.sparse.clear();
        for row in 0..rows {
            for (panel, dy) in pieces(dy, rows, row).enumerate() {
                self.sparse.extend(panel * PANEL, dy.iter().copied());
            }
            self.sparse.finish_row();
        }

        // The buffer holds (diag(θ) W)ᵀ, followed by the gradient of the inputs.
        let padded = layer.outputs.next_multiple_of(PANEL);
        self.transposed
            .reuse(length(padded + rows, layer.inputs) / LANES);
        let buffer = self.transposed.as_flattened_mut();
        let (transposed, dx) = buffer.split_at_mut(length(padded, layer.inputs));
        let weights = &parameters[layer.parameters.clone()];
        for (panel, out) in transposed
            .as_chunks_mut::<PANEL>()
            .0
            .chunks_mut(padded)
            .enumerate()
        {
            let count = PANEL.min(layer.inputs - panel * PANEL);
            if count < PANEL {
                out.fill([0.0; PANEL]);
            }
            let squares = out.as_chunks_mut::<PANEL>().0.iter_mut();
            for (square, weights) in
                squares.zip(weights.as_chunks::<PANEL>().0.chunks(layer.inputs + 1))
            {
                let inputs = weights[panel * PANEL..]
                    .iter()
                    .zip(&layer.factors[panel * PANEL..]);
                for (lane, (weights, factor)) in (0..count).zip(inputs) {
                    for (out, weight) in square.iter_mut().zip(weights) {
                        out[lane] = factor * weight;
                    }
                }
            }
        }
        self.sparse.multiply(transposed, padded, dx);
        vectorised_call(
            #[inline(always)]
            || {
                for (y, dx) in before.y.as_flattened_mut().iter_mut().zip(&*dx) {
                    *y = if *y > 0.0 { *dx } else { 0.0 };
                }
            },
        );
    }

    /// Writes the gradient of `scale` times the batch's mean cross-entropy with respect to the
    /// parameters.
    pub(super) fn gradient(
        &mut self,
        parameters: &[f32],
        factors: &[f64],
        batch: &Images<'_>,
        scale: f32,
        out: &mut [f32],
    ) {
        let rows = batch.rows();
        self.forward(parameters, factors, batch);
        self.differentiate_loss(batch, scale);
        for depth in (0..self.layers.len()).rev() {
            let layer = &self.layers[depth];
            let dy = &layer.y.as_flattened()[..length(rows, layer.outputs)];
            layer.x.transpose(layer.inputs + 1, &mut self.sparse);
            self.sparse
                .multiply(dy, rows, &mut out[layer.parameters.clone()]);
            if depth > 0 {
                self.backward(depth, parameters, rows);
            }
        }
    }

    /// Writes each unit's ∂loss/∂ln θ, the dot product of its outgoing weights and their gradient.
    pub(super) fn factor_gradient(
        &mut self,
        parameters: &[f32],
        gradient: &[f32],
        out: &mut [f64],
    ) {
        for layer in &self.layers {
            let sums = &mut self.lanes[..=layer.inputs];
            sums.fill(ZERO);
            let [weights, gradient] = [parameters, gradient].map(|values| {
                let lanes = values[layer.parameters.clone()].as_chunks::<LANES>().0;
                lanes.as_chunks::<{ PANEL / LANES }>().0
            });
            vectorised_call(
                #[inline(always)]
                || {
                    for (weights, gradient) in
                        weights.chunks(sums.len()).zip(gradient.chunks(sums.len()))
                    {
                        for (sum, (weights, gradient)) in
                            sums.iter_mut().zip(weights.iter().zip(gradient))
                        {
                            let mut lanes = *sum;
                            for (w, g) in weights.iter().zip(gradient) {
                                lanes = std::array::from_fn(|lane| lanes[lane] + w[lane] * g[lane]);
                            }
                            *sum = lanes;
                        }
                    }
                },
            );
            for (out, sum) in out[layer.units.clone()].iter_mut().zip(&*sums) {
                *out = f64::from(total(*sum));
            }
        }
    }

    /// Returns the norm of each unit's outgoing weights.
    pub(super) fn outgoing_norms(&mut self, parameters: &[f32]) -> Vec<f64> {
        let mut norms = Vec::new();
        for layer in &mut self.layers {
            layer.norms.measure(&parameters[layer.parameters.clone()]);
            norms.extend(layer.norms.rows().map(f64::from));
        }
        norms
    }

    /// Adds the gradient of [`GroupNorms::add_gradient`]'s penalty for every layer.
    pub(super) fn add_group_penalty(
        &mut self,
        coefficients: [f32; 2],
        parameters: &[f32],
        gradient: &mut [f32],
    ) {
        for layer in &mut self.layers {
            let range = || layer.parameters.clone();
            layer
                .norms
                .add_gradient(coefficients, &parameters[range()], &mut gradient[range()]);
        }
    }

    /// Adds the gradient of ½ `penalty` ‖W‖², which leaves out the biases.
    pub(super) fn add_penalty(&self, penalty: f32, parameters: &[f32], gradient: &mut [f32]) {
        for layer in &self.layers {
            for start in layer.parameters.clone().step_by((layer.inputs + 1) * PANEL) {
                let weights = &parameters[start..][..layer.inputs * PANEL];
                vectorised_call(
                    #[inline(always)]
                    || {
                        for (g, w) in gradient[start..].iter_mut().zip(weights) {
                            *g = flushed(*g + penalty * w, NEGLIGIBLE);
                        }
                    },
                );
            }
        }
    }
}
