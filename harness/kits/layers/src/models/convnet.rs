//! An image classifier.

use std::ops::Range;

use rand::Rng;

use super::finite_or_nan;
use super::tensor::{Kind, Layout, Tensor};
use crate::batch_norm::BatchNorm;
use crate::convolution::Convolution;
use crate::lanes::{Buffer, LANES, Lanes, interleave, total};
use crate::pooling::Pooling;
use crate::{Window, cross_entropy, linear, relu};

/// A stack of padded 3 × 3 convolutions, each with batch normalisation and ReLU. The last is
/// followed by a mean over the image and a linear head, and the others by 2 × 2 max-pooling.
///
/// Normalisation always uses the batch's statistics, so the loss depends on the batch size.
#[derive(Clone, Debug)]
pub struct ConvNet {
    image: [usize; 3],
    layout: Layout,
    blocks: Vec<Block>,
    head: Range<usize>,
    bias: Range<usize>,
    /// The input of each block and of the head.
    inputs: Vec<Buffer>,
    logits: Buffer,
    /// The gradients of a block's pooled output and of its activations.
    scratch: [Buffer; 2],
}

impl ConvNet {
    /// Creates a model for images of channels × height × width, with one convolution for each entry
    /// of `channels`. Panics if the image is too small for the pooling.
    pub fn new(image: [usize; 3], channels: &[usize], classes: usize) -> Self {
        assert!(
            !channels.is_empty(),
            "a convolutional network needs a convolution"
        );

        let mut layout = Layout::default();
        let mut inputs = image[0];
        let mut size = [image[1], image[2]];
        let mut blocks = Vec::new();
        for (index, &outputs) in channels.iter().enumerate() {
            let is_last = index + 1 == channels.len();
            let block = Block::new(&mut layout, index, size, inputs, outputs, is_last);
            inputs = outputs;
            size = block.window.output();
            blocks.push(block);
        }

        Self {
            image,
            blocks,
            head: layout.push(
                "head",
                Kind::Head,
                &[classes, inputs],
                1.0 / (inputs as f64).sqrt(),
            ),
            bias: layout.push("bias", Kind::Bias, &[classes], 0.0),
            layout,
            inputs: vec![Buffer::default(); channels.len() + 1],
            logits: Buffer::default(),
            scratch: Default::default(),
        }
    }

    /// Returns the tensors, in the order of the parameters.
    pub fn tensors(&self) -> &[Tensor] {
        &self.layout.tensors
    }

    /// Returns the number of parameters.
    pub fn parameters(&self) -> usize {
        self.layout.parameters()
    }

    /// Draws normal initial parameters, with variance 2 / fan-in for convolutions and 1 / fan-in for
    /// the head. Gains are 1 and biases are 0.
    pub fn initial(&self, rng: &mut impl Rng) -> Vec<f32> {
        self.layout.initial(rng)
    }

    /// Returns the nominal floating-point operations of one image's gradient: six for each
    /// multiplication by a weight in the forward pass.
    pub fn flops(&self) -> f64 {
        let products = |block: &Block| block.weights.len() * block.window.input_pixels();
        (6 * (self.blocks.iter().map(products).sum::<usize>() + self.head.len())) as f64
    }

    /// Returns the mean cross-entropy, or NaN if it or a parameter is not finite. `images` is
    /// examples × channels × height × width.
    pub fn loss(&mut self, parameters: &[f32], images: &[f32], labels: &[u8]) -> f64 {
        finite_or_nan(self.forward(parameters, images, labels), parameters, None)
    }

    /// Returns the [`loss`](Self::loss) and writes its gradient to `out`.
    pub fn gradient(
        &mut self,
        parameters: &[f32],
        images: &[f32],
        labels: &[u8],
        out: &mut [f32],
    ) -> f64 {
        assert_eq!(out.len(), self.parameters(), "wrong length of gradient");
        let loss = self.forward(parameters, images, labels);
        out.fill(0.0);
        self.backward(parameters, out);
        finite_or_nan(loss, parameters, Some(out))
    }

    fn check_arguments(&self, parameters: &[f32], images: &[f32], labels: &[u8]) {
        let [channels, height, width] = self.image;
        let classes = self.bias.len();
        let examples = labels.len();
        assert_eq!(
            parameters.len(),
            self.parameters(),
            "wrong number of parameters"
        );
        assert!(
            examples > 0 && images.len() == examples * channels * height * width,
            "a batch must have one image for each label, and at least one"
        );
        assert!(
            labels.iter().all(|label| usize::from(*label) < classes),
            "a label is not a class"
        );
    }

    /// Returns the loss, and leaves its gradient in the logits.
    fn forward(&mut self, parameters: &[f32], images: &[f32], labels: &[u8]) -> f64 {
        self.check_arguments(parameters, images, labels);
        let [channels, height, width] = self.image;
        let classes = self.bias.len();
        let examples = labels.len();
        let groups = examples.div_ceil(LANES);

        self.inputs[0].reuse(groups * channels * height * width);
        interleave(images, channels, height * width, &mut self.inputs[0]);
        for (index, block) in self.blocks.iter_mut().enumerate() {
            let (before, after) = self.inputs.split_at_mut(index + 1);
            block.forward(parameters, examples, &before[index], &mut after[0]);
        }

        let head = &parameters[self.head.clone()];
        let biases = &parameters[self.bias.clone()];
        let features = &self.inputs[self.blocks.len()];
        self.logits.reuse(groups * classes);
        for (logit, bias) in self.logits.iter_mut().zip(biases.iter().cycle()) {
            *logit = [*bias; LANES];
        }
        linear::add_forward(head, head.len() / classes, features, &mut self.logits);

        let scale = 1.0 / examples as f32;
        let sum: f64 = self
            .logits
            .chunks_mut(classes)
            .zip(labels.chunks(LANES))
            .map(|(logits, labels)| cross_entropy::loss_and_gradient(logits, labels, scale))
            .sum();
        sum / examples as f64
    }

    fn backward(&mut self, parameters: &[f32], out: &mut [f32]) {
        let head = &parameters[self.head.clone()];
        let features = &self.inputs[self.blocks.len()];
        let classes = self.bias.len();
        let [dy, dactivations] = &mut self.scratch;

        for (index, dlogit) in self.logits.iter().enumerate() {
            out[self.bias.start + index % classes] += total(*dlogit);
        }
        linear::add_gradient(
            head.len() / classes,
            features,
            &self.logits,
            &mut out[self.head.clone()],
        );
        dy.reuse(features.len());
        linear::backward(head, head.len() / classes, &self.logits, dy);

        for (index, block) in self.blocks.iter_mut().enumerate().rev() {
            let (x, y) = (&self.inputs[index], &self.inputs[index + 1]);
            block.backward_to_convolution(y, dy, dactivations, out);
            block
                .convolution
                .add_gradient(x, dactivations, &mut out[block.weights.clone()]);
            if index > 0 {
                dy.reuse(x.len());
                block
                    .convolution
                    .backward(&parameters[block.weights.clone()], dactivations, dy);
            }
        }
    }
}

/// Convolution, normalisation, ReLU and pooling, with the activations of the last forward pass.
#[derive(Clone, Debug)]
struct Block {
    is_last: bool,
    /// The pooling's window.
    window: Window,
    weights: Range<usize>,
    gains: Range<usize>,
    biases: Range<usize>,
    convolution: Convolution,
    norm: BatchNorm,
    pooling: Pooling,
    convolved: Buffer,
    activations: Buffer,
}

impl Block {
    /// Appends the tensors of a block from `inputs` to `outputs` channels, for images of this `size`.
    fn new(
        layout: &mut Layout,
        index: usize,
        size: [usize; 2],
        inputs: usize,
        outputs: usize,
        is_last: bool,
    ) -> Self {
        let kernel = if is_last { size } else { [2, 2] };
        let window = Window::new(size, kernel, kernel, [0, 0]);
        let fan_in = 3 * 3 * inputs;
        let deviation = (2.0 / fan_in as f64).sqrt();
        let mut push = |name: &str, kind, shape: &[usize]| {
            layout.push(&format!("blocks.{index}.{name}"), kind, shape, deviation)
        };

        Self {
            is_last,
            window,
            weights: push("convolution", Kind::Matrix, &[outputs, inputs, 3, 3]),
            gains: push("gain", Kind::Gain, &[outputs]),
            biases: push("bias", Kind::Bias, &[outputs]),
            convolution: Convolution::new(
                Window::new(size, [3, 3], [1, 1], [1, 1]),
                inputs,
                outputs,
            ),
            norm: BatchNorm::new(window.input_pixels(), outputs),
            pooling: Pooling::new(window, outputs),
            convolved: Buffer::default(),
            activations: Buffer::default(),
        }
    }

    fn forward(&mut self, parameters: &[f32], examples: usize, x: &[Lanes], y: &mut Buffer) {
        let planes = examples.div_ceil(LANES) * self.gains.len();
        self.convolved.reuse(planes * self.window.input_pixels());
        self.activations.reuse(self.convolved.len());
        y.reuse(planes * self.window.output_pixels());

        self.convolution
            .forward(&parameters[self.weights.clone()], x, &mut self.convolved);
        self.norm.forward(
            &parameters[self.gains.clone()],
            &parameters[self.biases.clone()],
            examples,
            &self.convolved,
            &mut self.activations,
        );

        if self.is_last {
            relu::forward(&mut self.activations);
            self.pooling.mean_forward(&self.activations, y);
        } else {
            // ReLU commutes with the maximum, and the pooled image is smaller.
            self.pooling.max_forward(&self.activations, y);
            relu::forward(y);
        }
    }

    /// Sets `gradient` to that of the convolution's output, and adds the normalisation's to `out`.
    fn backward_to_convolution(
        &mut self,
        y: &[Lanes],
        dy: &mut [Lanes],
        gradient: &mut Buffer,
        out: &mut [f32],
    ) {
        gradient.reuse(self.activations.len());
        if self.is_last {
            self.pooling.mean_backward(dy, gradient);
            relu::backward(&self.activations, gradient);
        } else {
            relu::backward(y, dy);
            self.pooling
                .max_backward(&self.activations, y, dy, gradient);
        }

        let (dgains, dbiases) =
            out[self.gains.start..self.biases.end].split_at_mut(self.gains.len());
        self.norm
            .backward(&self.convolved, gradient, dgains, dbiases);
    }
}
