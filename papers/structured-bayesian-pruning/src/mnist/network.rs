//! A dense ReLU network with a factor θ on every input of every layer.

use harness_numerics::random::standard_normal;
use kit_layers::cross_entropy::loss_and_gradient;
use kit_layers::lanes::{Buffer, LANES, Lanes, ZERO, total};
use kit_vision::{Images, Score, Sequential};
use rand::Rng;

use super::batch::{BATCH, Batch};
use super::layer::{Layer, Penalty};
use super::sparse::{NEGLIGIBLE, PANEL, Sparse, flushed, index, length, pieces};

/// The network as a function of a flat vector of parameters.
pub(super) struct Network {
    layers: Vec<Layer>,
    /// The gradient of one layer's outputs.
    dy: Sparse,
    transposed: Buffer,
    /// The inputs of a layer that are non-zero for some image of the batch.
    active: Vec<usize>,
    /// The index of each of them in `active`.
    positions: Vec<usize>,
    lanes: Vec<Lanes>,
}

impl Network {
    /// Creates the buffers. `widths` runs from the pixels to the classes.
    pub(super) fn new(widths: &[usize]) -> Self {
        let mut layers = Vec::new();
        for pair in widths.windows(2) {
            layers.push(Layer::new(pair[0], pair[1], layers.last()));
        }

        let widest = widths.iter().fold(0, |max, width| max.max(width + 1));
        Self {
            layers,
            dy: Sparse::new(length(BATCH, widest)),
            active: Vec::with_capacity(widest),
            positions: vec![0; widest],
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

    /// Tests the network with fixed factors.
    pub(super) fn score(&self, parameters: &[f32], factors: &[f64], images: &Images<'_>) -> Score {
        let mut widths = vec![images.pixels()];
        widths.extend(self.layers.iter().map(|layer| layer.outputs));
        Sequential::dense(&widths).evaluate(&self.folded(parameters, factors), images)
    }

    fn forward(&mut self, parameters: &[f32], factors: &[f64], batch: &Batch) {
        let rows = batch.labels.len();
        let mut before: Option<&[f32]> = None;
        for layer in &mut self.layers {
            for (rounded, factor) in layer.factors.iter_mut().zip(&factors[layer.units.clone()]) {
                *rounded = *factor as f32;
            }
            match before {
                None => layer.read_pixels(batch),
                Some(y) => layer.read_outputs(y, rows),
            }

            let y = &mut layer.y.as_flattened_mut()[..length(rows, layer.outputs)];
            layer
                .x
                .multiply(&parameters[layer.parameters.clone()], layer.inputs + 1, y);
            before = Some(y);
        }
    }

    /// Replaces the logits by the gradient of `scale` times the mean cross-entropy.
    fn differentiate_loss(&mut self, labels: &[u8], scale: f32) {
        let rows = labels.len();
        let last = self.layers.len() - 1;
        let layer = &mut self.layers[last];
        let y = layer.y.as_flattened_mut();
        let logits = &mut self.lanes[..layer.outputs];

        for first in (0..rows).step_by(LANES) {
            let count = LANES.min(rows - first);
            logits.fill(ZERO);
            for lane in 0..count {
                for (class, logit) in logits.iter_mut().enumerate() {
                    logit[lane] = y[index(rows, first + lane, class)];
                }
            }

            loss_and_gradient(logits, &labels[first..][..count], scale / rows as f32);
            for (class, gradient) in logits.iter().enumerate() {
                for lane in 0..count {
                    y[index(rows, first + lane, class)] = flushed(gradient[lane], NEGLIGIBLE);
                }
            }
        }
    }

    /// Stores the gradient of a layer's outputs as a sparse matrix.
    fn compress_output_gradient(&mut self, depth: usize, rows: usize) {
        let layer = &self.layers[depth];
        let dy = &layer.y.as_flattened()[..length(rows, layer.outputs)];
        self.dy.clear();
        for row in 0..rows {
            for (panel, dy) in pieces(dy, rows, row).enumerate() {
                self.dy.extend(panel * PANEL, dy.iter().copied());
            }
            self.dy.finish_row();
        }
    }

    /// Lists the inputs of a layer that are non-zero for some image of the batch.
    fn find_active_inputs(&mut self, depth: usize) {
        let layer = &self.layers[depth];
        self.active.clear();
        for (input, entries) in (0..layer.inputs).zip(layer.x_transposed.rows()) {
            if !entries.is_empty() {
                self.positions[input] = self.active.len();
                self.active.push(input);
            }
        }
    }

    /// Replaces the outputs of the layer before `depth` by their gradient. It is zero wherever the ReLU is, so the
    /// product leaves out the neurons that no image of the batch activates.
    fn backward(&mut self, depth: usize, parameters: &[f32], rows: usize) {
        self.compress_output_gradient(depth, rows);
        self.find_active_inputs(depth);
        let (earlier, later) = self.layers.split_at_mut(depth);
        let before = &mut earlier[depth - 1];
        let layer = &later[0];

        // The buffer holds the active columns of (diag(θ) W)ᵀ, followed by those of the inputs' gradient.
        let padded = layer.outputs.next_multiple_of(PANEL);
        self.transposed
            .reuse(length(padded + rows, self.active.len()) / LANES);
        let buffer = self.transposed.as_flattened_mut();
        let (transposed, dx) = buffer.split_at_mut(length(padded, self.active.len()));

        let weights = parameters[layer.parameters.clone()].as_chunks::<PANEL>().0;
        let panels = transposed.as_chunks_mut::<PANEL>().0.chunks_mut(padded);
        for (inputs, out) in self.active.chunks(PANEL).zip(panels) {
            if inputs.len() < PANEL {
                out.fill([0.0; PANEL]);
            }
            let squares = out.as_chunks_mut::<PANEL>().0.iter_mut();
            for (square, weights) in squares.zip(weights.chunks(layer.inputs + 1)) {
                for (lane, input) in (0..PANEL).zip(inputs) {
                    let factor = layer.factors[*input];
                    for (out, weight) in square.iter_mut().zip(&weights[*input]) {
                        out[lane] = factor * weight;
                    }
                }
            }
        }
        self.dy.multiply(transposed, padded, dx);

        // Scatter the gradient to the entries that passed the ReLU.
        let y = before.y.as_flattened_mut();
        y.fill(0.0);
        for (row, entries) in layer.x.rows().enumerate() {
            // The last entry is the 1 of the biases.
            for (input, _) in &entries[..entries.len() - 1] {
                let input = *input as usize;
                y[index(rows, row, input)] = dx[index(rows, row, self.positions[input])];
            }
        }
    }

    /// Computes the gradient of `scale` times the batch's mean cross-entropy, plus the penalty.
    ///
    /// The gradient is never stored whole. Each piece goes to `update(offset, parameters, gradient)`, which may change
    /// those parameters because the remaining pieces do not depend on them. Mark a closure `#[inline(always)]`.
    pub(super) fn gradient(
        &mut self,
        parameters: &mut [f32],
        factors: &[f64],
        batch: &Batch,
        scale: f32,
        penalty: Penalty,
        mut update: impl FnMut(usize, &mut [f32], &[f32]),
    ) {
        let rows = batch.labels.len();
        self.forward(parameters, factors, batch);
        self.differentiate_loss(&batch.labels, scale);
        for depth in (1..self.layers.len()).rev() {
            self.backward(depth, parameters, rows);
        }
        for layer in &mut self.layers {
            layer.gradient(parameters, rows, penalty, &mut update);
        }
    }

    /// Writes each unit's ∂loss/∂ln θ, the dot product of its outgoing weights and their last gradient.
    pub(super) fn factor_gradient(&self, out: &mut [f64]) {
        for layer in &self.layers {
            for (out, sum) in out[layer.units.clone()].iter_mut().zip(&layer.products) {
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
}
