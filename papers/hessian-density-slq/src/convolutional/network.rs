//! A convolutional classifier with exact Hessian–vector products.
//!
//! A product differentiates the forward and backward passes along a direction (Pearlmutter 1994).
//! The derivative of a quantity along that direction is its *tangent*.

use std::mem::swap;
use std::ops::Range;

use harness_numerics::elementary::exp;
use harness_numerics::random::standard_normal;
use kit_layers::convolution::Convolution;
use kit_layers::cross_entropy::loss_and_gradient;
use kit_layers::lanes::{Buffer, LANES, Lanes};
use kit_layers::{Window, relu};
use kit_vision::Batch;
use rand::Rng;

use super::channel::channels;
use super::normalisation::{Normalisation, Scales};

/// Whether batch normalisation follows each convolution.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Normalise {
    No,
    WithoutScales,
    /// With a learned scale for each channel, as is usual.
    WithScales,
}

/// Padded 3 × 3 convolutions, each with optional batch normalisation, a bias and ReLU, and then a
/// dense layer.
#[derive(Clone)]
pub(crate) struct Network {
    /// The fraction of each target that is spread evenly over all classes.
    pub(crate) label_smoothing: f32,
    layers: Vec<Layer>,
    /// The tangents of the gradients of a layer's output and input.
    gradient_tangents: [Buffer; 2],
    scratch: Buffer,
}

impl Network {
    /// Creates a network for greyscale images, with one convolution for each `[channels, stride]`.
    pub(crate) fn new(
        side: usize,
        convolutions: &[[usize; 2]],
        classes: usize,
        normalise: Normalise,
    ) -> Self {
        let mut layers = Vec::new();
        let mut size = [side; 2];
        let mut inputs = 1;
        let mut start = 0;
        for &[outputs, stride] in convolutions {
            let window = Window::new(size, [3; 2], [stride; 2], [1; 2]);
            let layer = Layer::new(window, outputs, inputs, 3 * 3, start, normalise);
            size = window.output();
            inputs = outputs;
            start = layer.end();
            layers.push(layer);
        }

        // A dense layer is a convolution whose window covers the image.
        let window = Window::new(size, size, [1; 2], [0; 2]);
        let taps = size[0] * size[1];
        layers.push(Layer::new(
            window,
            classes,
            inputs,
            taps,
            start,
            Normalise::No,
        ));

        Self {
            label_smoothing: 0.0,
            layers,
            gradient_tangents: Default::default(),
            scratch: Buffer::default(),
        }
    }

    /// Returns the number of parameters.
    pub(crate) fn parameters(&self) -> usize {
        self.layers.last().map_or(0, Layer::end)
    }

    /// Draws normal weights with variance 2 / fan-in, or 1 / fan-in in the last layer. Biases are 0,
    /// and scales 1.
    pub(crate) fn initial(&self, rng: &mut impl Rng) -> Vec<f32> {
        let mut parameters = Vec::new();
        for (depth, layer) in self.layers.iter().enumerate() {
            let gain = if depth + 1 < self.layers.len() {
                2.0
            } else {
                1.0
            };
            let deviation = (gain / (layer.weights.len() / layer.biases.len()) as f64).sqrt();
            parameters.resize_with(layer.weights.end, || {
                (deviation * standard_normal(rng)) as f32
            });
            parameters.resize(layer.biases.end, 0.0);
            parameters.resize(layer.end(), 1.0);
        }
        parameters
    }

    /// Returns the batch's mean cross-entropy and writes its gradient to `out`. Panics unless the
    /// batch size is a multiple of [`LANES`].
    pub(crate) fn gradient(&mut self, parameters: &[f32], batch: &Batch, out: &mut [f32]) -> f64 {
        let loss = self.forward_and_backward(parameters, batch);
        out.fill(0.0);
        let mut x = &batch.inputs;
        for layer in &mut self.layers {
            layer
                .convolution
                .add_gradient(x, &layer.dz, &mut out[layer.weights.clone()]);
            out[layer.biases.clone()].copy_from_slice(&layer.bias_gradient);
            if let Some(scales) = &layer.scales {
                out[scales.range.clone()].copy_from_slice(&scales.gradient);
            }
            x = &layer.y;
        }
        loss
    }

    /// Writes the product of the Hessian of the batch's mean cross-entropy and `direction` to `out`.
    /// The parameters and the batch must be those of the last [`gradient`](Self::gradient).
    pub(crate) fn hessian_product(
        &mut self,
        parameters: &[f32],
        direction: &[f32],
        batch: &Batch,
        out: &mut [f32],
    ) {
        self.forward_tangents(parameters, direction, batch);
        self.backward_tangents(parameters, direction, batch, out);
    }

    /// Computes the tangent of each layer's output. For z = W x, it is ż = Ẇ x + W ẋ.
    fn forward_tangents(&mut self, parameters: &[f32], direction: &[f32], batch: &Batch) {
        let last = self.layers.len() - 1;
        let scratch = &mut self.scratch;
        for depth in 0..=last {
            let (before, layer) = split(&mut self.layers, depth);
            let x = before.as_ref().map_or(&batch.inputs, |before| &before.y);
            layer.tangent.reuse(layer.y.len());
            layer
                .convolution
                .forward(&direction[layer.weights.clone()], x, &mut layer.tangent);
            if let Some(before) = before {
                scratch.reuse(layer.y.len());
                layer.convolution.forward(
                    &parameters[layer.weights.clone()],
                    &before.tangent,
                    scratch,
                );
                add(scratch, &mut layer.tangent);
            }

            layer.activate_tangent([parameters, direction]);
            if depth < last {
                relu::backward(&layer.y, &mut layer.tangent);
            }
        }
    }

    /// Writes the tangent of the gradient, by applying the product rule to the backward pass.
    fn backward_tangents(
        &mut self,
        parameters: &[f32],
        direction: &[f32],
        batch: &Batch,
        out: &mut [f32],
    ) {
        let last = self.layers.len() - 1;
        let scratch = &mut self.scratch;
        let [dz, dx] = &mut self.gradient_tangents;
        self.layers[last].loss_gradient_tangent(batch.labels.len(), dz);

        out.fill(0.0);
        for depth in (0..=last).rev() {
            let (before, layer) = split(&mut self.layers, depth);
            layer.backward_tangent([parameters, direction], dz, out);

            // The weights' gradient is a product of the input and the output's gradient.
            let weights = layer.weights.clone();
            let convolution = &mut layer.convolution;
            let x = before.as_ref().map_or(&batch.inputs, |before| &before.y);
            convolution.add_gradient(x, dz, &mut out[weights.clone()]);
            let Some(before) = before else { break };
            convolution.add_gradient(&before.tangent, &layer.dz, &mut out[weights.clone()]);

            // The input's gradient is a product of the weights and the output's gradient.
            dx.reuse(before.y.len());
            scratch.reuse(before.y.len());
            convolution.backward(&parameters[weights.clone()], dz, dx);
            convolution.backward(&direction[weights], &layer.dz, scratch);
            add(scratch, dx);
            relu::backward(&before.y, dx);
            swap(dz, dx);
        }
    }

    /// Returns the loss, and leaves each layer's output and gradients in its buffers.
    fn forward_and_backward(&mut self, parameters: &[f32], batch: &Batch) -> f64 {
        let examples = batch.labels.len();
        let last = self.layers.len() - 1;
        assert!(
            examples.is_multiple_of(LANES),
            "a group of examples is incomplete"
        );

        let mut x = &batch.inputs;
        for (depth, layer) in self.layers.iter_mut().enumerate() {
            layer.forward(parameters, examples / LANES, x);
            if depth < last {
                relu::forward(&mut layer.y);
            }
            x = &layer.y;
        }

        let head = &mut self.layers[last];
        head.dz.copy_from_slice(&head.y);
        let groups = head
            .dz
            .chunks_mut(head.biases.len())
            .zip(batch.labels.chunks(LANES));
        let losses =
            groups.map(|(logits, labels)| loss_and_gradient(logits, labels, 1.0 / examples as f32));
        let mut loss = losses.sum::<f64>() / examples as f64;
        if self.label_smoothing > 0.0 {
            loss += head.smooth_labels(self.label_smoothing, &batch.labels);
        }

        for depth in (0..=last).rev() {
            let (before, layer) = split(&mut self.layers, depth);
            layer.backward(parameters);
            if let Some(before) = before {
                layer.convolution.backward(
                    &parameters[layer.weights.clone()],
                    &layer.dz,
                    &mut before.dz,
                );
                relu::backward(&before.y, &mut before.dz);
            }
        }
        loss
    }
}

/// Returns the layer at `depth` and the one before it.
fn split(layers: &mut [Layer], depth: usize) -> (Option<&mut Layer>, &mut Layer) {
    let (earlier, later) = layers.split_at_mut(depth);
    (earlier.last_mut(), &mut later[0])
}

fn add(x: &[Lanes], y: &mut [Lanes]) {
    channels(1).for_each(|all| all.update(y, [x], |y, [x]| x + y));
}

/// A convolution with output z, optional normalisation and scales, and a bias.
#[derive(Clone)]
struct Layer {
    convolution: Convolution,
    /// The number of outputs of one example.
    outputs: usize,
    weights: Range<usize>,
    biases: Range<usize>,
    normalisation: Option<Normalisation>,
    scales: Option<Scales>,
    /// The output, after the ReLU if one follows.
    y: Buffer,
    tangent: Buffer,
    /// The gradient with respect to z.
    dz: Buffer,
    bias_gradient: Vec<f32>,
}

impl Layer {
    /// Creates a layer whose `outputs` × `inputs` × `taps` weights begin at index `start` of the
    /// parameters.
    fn new(
        window: Window,
        outputs: usize,
        inputs: usize,
        taps: usize,
        start: usize,
        normalise: Normalise,
    ) -> Self {
        let end = start + outputs * inputs * taps;
        Self {
            convolution: Convolution::new(window, inputs, outputs),
            outputs: outputs * window.output().iter().product::<usize>(),
            weights: start..end,
            biases: end..end + outputs,
            normalisation: (normalise != Normalise::No).then(|| Normalisation::new(outputs)),
            scales: (normalise == Normalise::WithScales)
                .then(|| Scales::new(end + outputs..end + 2 * outputs)),
            y: Buffer::default(),
            tangent: Buffer::default(),
            dz: Buffer::default(),
            bias_gradient: vec![0.0; outputs],
        }
    }

    /// Returns the index after the layer's last parameter.
    fn end(&self) -> usize {
        self.scales
            .as_ref()
            .map_or(self.biases.end, |scales| scales.range.end)
    }

    fn forward(&mut self, parameters: &[f32], groups: usize, x: &[Lanes]) {
        self.y.reuse(groups * self.outputs);
        self.dz.reuse(self.y.len());
        self.convolution
            .forward(&parameters[self.weights.clone()], x, &mut self.y);
        if let Some(normalisation) = &mut self.normalisation {
            normalisation.forward(&mut self.y);
            if let Some(scales) = &self.scales {
                scales.forward(parameters, &mut self.y);
            }
        }
        add_biases(&parameters[self.biases.clone()], &mut self.y);
    }

    /// Turns the tangent of z into that of the output before the ReLU.
    fn activate_tangent(&mut self, point @ [_, direction]: [&[f32]; 2]) {
        if let Some(normalisation) = &mut self.normalisation {
            normalisation.forward_tangent(&mut self.tangent);
            if let Some(scales) = &self.scales {
                scales.forward_tangent(point, normalisation, &mut self.tangent);
            }
        }
        add_biases(&direction[self.biases.clone()], &mut self.tangent);
    }

    /// Turns `dz` from the gradient of the output before the ReLU into that of z.
    fn backward(&mut self, parameters: &[f32]) {
        sum_channels(&self.dz, &mut self.bias_gradient);
        if let Some(normalisation) = &mut self.normalisation {
            if let Some(scales) = &mut self.scales {
                scales.backward(parameters, normalisation, &mut self.dz);
            }
            normalisation.backward(&mut self.dz);
        }
    }

    /// The tangent of [`backward`](Self::backward), in place on `tangent`.
    fn backward_tangent(&self, point: [&[f32]; 2], tangent: &mut [Lanes], out: &mut [f32]) {
        sum_channels(tangent, &mut out[self.biases.clone()]);
        if let Some(normalisation) = &self.normalisation {
            if let Some(scales) = &self.scales {
                scales.backward_tangent(point, normalisation, tangent, out);
            }
            normalisation.backward_tangent(&self.dz, tangent);
        }
    }

    /// Returns what smoothing adds to the mean cross-entropy, and adds its gradient to `dz`. The
    /// term is linear in the logits: `smoothing` × (the label's logit − the mean logit).
    fn smooth_labels(&mut self, smoothing: f32, labels: &[u8]) -> f64 {
        let classes = self.biases.len();
        let mut sum = 0.0;
        for (example, label) in labels.iter().enumerate() {
            let (first, lane) = (example / LANES * classes, example % LANES);
            for class in 0..classes {
                let excess = f32::from(class == usize::from(*label)) - 1.0 / classes as f32;
                let gradient = smoothing * excess / labels.len() as f32;
                self.dz[first + class][lane] += gradient;
                sum += f64::from(gradient * self.y[first + class][lane]);
            }
        }
        sum
    }

    /// Writes (diag(p) − p pᵀ) ẏ / `examples`, where p is the softmax of the logits y.
    fn loss_gradient_tangent(&self, examples: usize, out: &mut Buffer) {
        out.reuse(self.y.len());
        let classes = self.biases.len();
        let groups = self.y.chunks(classes).zip(self.tangent.chunks(classes));
        for ((logits, tangent), out) in groups.zip(out.chunks_mut(classes)) {
            for lane in 0..LANES {
                let largest = logits.iter().fold(f32::MIN, |max, y| max.max(y[lane]));
                let mut sum = 0.0;
                let mut weighted = 0.0;
                for ((y, tangent), out) in logits.iter().zip(tangent).zip(&mut *out) {
                    out[lane] = exp(f64::from(y[lane] - largest).max(-40.0)) as f32;
                    sum += out[lane];
                    weighted += out[lane] * tangent[lane];
                }

                for (tangent, out) in tangent.iter().zip(&mut *out) {
                    out[lane] *= (tangent[lane] - weighted / sum) / (sum * examples as f32);
                }
            }
        }
    }
}

fn add_biases(biases: &[f32], y: &mut [Lanes]) {
    for (channel, &bias) in channels(biases.len()).zip(biases) {
        channel.update(y, [], |y, []| y + bias);
    }
}

fn sum_channels(x: &[Lanes], sums: &mut [f32]) {
    for (channel, sum) in channels(sums.len()).zip(sums) {
        *sum = channel.sum([x], |[x]| x);
    }
}
