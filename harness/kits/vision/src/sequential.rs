//! A classifier that applies a list of layers in order.

use std::ops::Range;

use harness_numerics::random::uniform;
use kit_layers::convolution::Convolution;
use kit_layers::cross_entropy::loss_and_gradient;
use kit_layers::lanes::{Buffer, LANES, Lanes, total};
use kit_layers::pooling::Pooling;
use kit_layers::{Window, linear, relu};
use rand::Rng;

use crate::score::finite_or_nan;
use crate::{Batch, Images, Score};

/// A layer of a [`Sequential`]. Windows are square.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Layer {
    /// A dense layer with this many outputs. It reads an image as pixels × channels.
    Dense(usize),
    /// A convolution, as PyTorch's `Conv2d`.
    Convolution {
        /// The number of output channels.
        channels: usize,
        /// The side of the window.
        kernel: usize,
        /// The distance between windows.
        stride: usize,
        /// The number of zeros around the image.
        padding: usize,
    },
    /// The maximum over disjoint windows with this side.
    MaxPool(usize),
    /// max(x, 0), with derivative 0 at 0.
    Relu,
}

/// A stack of layers with a softmax cross-entropy loss, as a function of one flat vector of parameters.
#[derive(Clone, Debug)]
pub struct Sequential {
    stages: Vec<Stage>,
    /// Each layer's output in the last forward pass.
    outputs: Vec<Buffer>,
    /// The gradients of a layer's output and input.
    scratch: [Buffer; 2],
}

impl Sequential {
    /// Creates a model for images of channels × height × width. Panics without layers, or if a window does not fit.
    pub fn new(image: [usize; 3], layers: &[Layer]) -> Self {
        Self::build(image, layers, true)
    }

    /// Like [`new`](Self::new), but no layer has biases.
    pub fn without_biases(image: [usize; 3], layers: &[Layer]) -> Self {
        Self::build(image, layers, false)
    }

    /// Creates dense layers with ReLU between them. `widths` runs from the inputs to the classes.
    pub fn dense(widths: &[usize]) -> Self {
        let layers: Vec<Layer> = widths[1..]
            .iter()
            .flat_map(|width| [Layer::Relu, Layer::Dense(*width)])
            .skip(1)
            .collect();
        Self::new([widths[0], 1, 1], &layers)
    }

    fn build(mut shape: [usize; 3], layers: &[Layer], has_biases: bool) -> Self {
        assert!(!layers.is_empty(), "a network needs a layer");
        let mut stages = Vec::new();
        let mut start = 0;
        for layer in layers {
            let stage = Stage::new(*layer, shape, start, has_biases);
            shape = stage.shape;
            start = stage.biases.end;
            stages.push(stage);
        }

        Self {
            stages,
            outputs: vec![Buffer::default(); layers.len()],
            scratch: Default::default(),
        }
    }

    /// Returns the number of parameters.
    pub fn parameters(&self) -> usize {
        self.stages[self.stages.len() - 1].biases.end
    }

    /// Returns the range of a layer's weights, which are outputs × inputs × window. It is empty if there are none.
    pub fn weights(&self, layer: usize) -> Range<usize> {
        self.stages[layer].weights.clone()
    }

    /// Returns the range of a layer's biases, which follow its weights.
    pub fn biases(&self, layer: usize) -> Range<usize> {
        self.stages[layer].biases.clone()
    }

    /// Returns the channels, height and width of a layer's output.
    pub fn shape(&self, layer: usize) -> [usize; 3] {
        self.stages[layer].shape
    }

    /// Draws weights and biases as PyTorch does by default: uniformly within ±1/√fan-in.
    pub fn initial(&self, rng: &mut impl Rng) -> Vec<f32> {
        let mut parameters = Vec::with_capacity(self.parameters());
        for stage in self.stages.iter().filter(|stage| !stage.weights.is_empty()) {
            let bound = 1.0 / ((stage.weights.len() / stage.shape[0]) as f64).sqrt();
            parameters.resize_with(stage.biases.end, || uniform(rng, -bound, bound) as f32);
        }
        parameters
    }

    /// Returns the last layer's output for `inputs`, which are groups × pixels × channels.
    pub fn forward(&mut self, parameters: &[f32], inputs: &[Lanes]) -> &[Lanes] {
        assert_eq!(
            parameters.len(),
            self.parameters(),
            "wrong number of parameters"
        );

        let groups = inputs.len() / self.stages[0].inputs;
        let mut x = inputs;
        for (stage, y) in self.stages.iter_mut().zip(&mut self.outputs) {
            y.reuse(groups * stage.shape.iter().product::<usize>());
            stage.forward(parameters, x, y);
            x = y;
        }
        &self.outputs[self.stages.len() - 1]
    }

    /// Returns a layer's output in the last forward pass, as groups × pixels × channels.
    pub fn output(&self, layer: usize) -> &[Lanes] {
        &self.outputs[layer]
    }

    /// Returns the mean cross-entropy, or NaN if it is not finite, and writes its gradient to `out`.
    pub fn gradient(&mut self, parameters: &[f32], batch: &Batch, out: &mut [f32]) -> f64 {
        assert_eq!(out.len(), self.parameters(), "wrong length of gradient");
        self.forward(parameters, &batch.inputs);
        let logits = &self.outputs[self.stages.len() - 1];
        let [dy, dx] = &mut self.scratch;
        dy.reuse(logits.len());
        dy.copy_from_slice(logits);

        let examples = batch.labels.len();
        let labels = batch.labels.chunks(LANES);
        let groups = dy.chunks_mut(logits.len() / labels.len()).zip(labels);
        let losses =
            groups.map(|(logits, labels)| loss_and_gradient(logits, labels, 1.0 / examples as f32));
        let loss = losses.sum::<f64>() / examples as f64;

        out.fill(0.0);
        for (index, stage) in self.stages.iter_mut().enumerate().rev() {
            let x = match index {
                0 => &batch.inputs,
                _ => &self.outputs[index - 1],
            };
            stage.add_gradient(x, dy, out);
            if index > 0 {
                dx.reuse(x.len());
                stage.backward(parameters, x, &self.outputs[index], dy, dx);
                std::mem::swap(dy, dx);
            }
        }
        finite_or_nan(loss)
    }

    /// Returns the loss and accuracy on all `images`. The model must have one output for each of their classes.
    pub fn evaluate(&mut self, parameters: &[f32], images: &Images<'_>) -> Score {
        Score::of(images, |batch, logits| {
            logits.copy_from_slice(self.forward(parameters, &batch.inputs));
        })
    }
}

/// A layer with its place in the network.
#[derive(Clone, Debug)]
struct Stage {
    operation: Operation,
    /// The number of inputs of one example.
    inputs: usize,
    shape: [usize; 3],
    weights: Range<usize>,
    biases: Range<usize>,
}

#[derive(Clone, Debug)]
enum Operation {
    Dense,
    Convolution(Convolution),
    MaxPool(Pooling),
    Relu,
}

impl Stage {
    fn new(layer: Layer, input: [usize; 3], start: usize, has_biases: bool) -> Self {
        let [depth, height, width] = input;
        let inputs = depth * height * width;
        let window = |kernel, stride, padding| {
            Window::new([height, width], [kernel; 2], [stride; 2], [padding; 2])
        };

        let (operation, channels, [height, width], fan_in) = match layer {
            Layer::Dense(outputs) => (Operation::Dense, outputs, [1, 1], inputs),
            Layer::Convolution {
                channels,
                kernel,
                stride,
                padding,
            } => {
                let window = window(kernel, stride, padding);
                let operation = Operation::Convolution(Convolution::new(window, depth, channels));
                let fan_in = depth * kernel * kernel;
                (operation, channels, window.output(), fan_in)
            }
            Layer::MaxPool(side) => {
                let window = window(side, side, 0);
                let operation = Operation::MaxPool(Pooling::new(window, depth));
                (operation, depth, window.output(), 0)
            }
            Layer::Relu => (Operation::Relu, depth, [height, width], 0),
        };

        let end = start + channels * fan_in;
        let biases = if has_biases && fan_in > 0 {
            channels
        } else {
            0
        };
        Self {
            operation,
            inputs,
            shape: [channels, height, width],
            weights: start..end,
            biases: end..end + biases,
        }
    }

    fn forward(&mut self, parameters: &[f32], x: &[Lanes], y: &mut [Lanes]) {
        let weights = &parameters[self.weights.clone()];
        match &mut self.operation {
            Operation::Dense => linear::forward(weights, self.inputs, x, y),
            Operation::Convolution(convolution) => convolution.forward(weights, x, y),
            Operation::MaxPool(pooling) => pooling.max_forward(x, y),
            Operation::Relu => {
                y.copy_from_slice(x);
                relu::forward(y);
            }
        }

        let biases = &parameters[self.biases.clone()];
        for (y, bias) in y.iter_mut().zip(biases.iter().cycle()) {
            *y = y.map(|value| value + bias);
        }
    }

    /// Adds the gradient of the layer's parameters to `out`.
    fn add_gradient(&mut self, x: &[Lanes], dy: &[Lanes], out: &mut [f32]) {
        let weights = &mut out[self.weights.clone()];
        match &mut self.operation {
            Operation::Dense => linear::add_gradient(self.inputs, x, dy, weights),
            Operation::Convolution(convolution) => convolution.add_gradient(x, dy, weights),
            Operation::MaxPool(_) | Operation::Relu => {}
        }

        for (channel, bias) in out[self.biases.clone()].iter_mut().enumerate() {
            let mut sums = [0.0; LANES];
            for dy in dy[channel..].iter().step_by(self.shape[0]) {
                sums = std::array::from_fn(|lane| sums[lane] + dy[lane]);
            }
            *bias += total(sums);
        }
    }

    /// Sets `dx` to the gradient of the layer's input.
    fn backward(
        &mut self,
        parameters: &[f32],
        x: &[Lanes],
        y: &[Lanes],
        dy: &[Lanes],
        dx: &mut [Lanes],
    ) {
        let weights = &parameters[self.weights.clone()];
        match &mut self.operation {
            Operation::Dense => linear::backward(weights, self.inputs, dy, dx),
            Operation::Convolution(convolution) => convolution.backward(weights, dy, dx),
            Operation::MaxPool(pooling) => pooling.max_backward(x, y, dy, dx),
            Operation::Relu => {
                dx.copy_from_slice(dy);
                relu::backward(y, dx);
            }
        }
    }
}
