//! The training objective and the test accuracy of a convolutional network.

use kit_layers::batch_norm::BatchNorm;
use kit_layers::convolution::Convolution;
use kit_layers::lanes::{Buffer, LANES, Lanes};
use kit_layers::pooling::Pooling;
use kit_layers::{ConvNet, Window, linear, relu};
use kit_vision::{Batch, Images, Score};
use rand::Rng;

use crate::problems::classifier::convert_precision;
use crate::problems::gradients::Gradients;

/// The mean cross-entropy of a [`ConvNet`] on images, computed in single precision.
pub(crate) struct ConvNetModel<'a> {
    network: ConvNet,
    channels: Vec<usize>,
    images: Images<'a>,
    parameters: Vec<f32>,
    gradient: Vec<f32>,
    pixels: Vec<f32>,
    labels: Vec<u8>,
}

impl<'a> ConvNetModel<'a> {
    /// Creates a network with one convolution for each entry of `channels`.
    pub(crate) fn new(images: Images<'a>, channels: &[usize]) -> Self {
        let network = ConvNet::new(images.shape(), channels, images.classes());
        Self {
            gradient: vec![0.0; network.parameters()],
            network,
            channels: channels.to_vec(),
            images,
            parameters: Vec::new(),
            pixels: Vec::new(),
            labels: Vec::new(),
        }
    }

    /// Draws the initial parameters.
    pub(crate) fn initial(&self, rng: &mut impl Rng) -> Vec<f64> {
        let parameters = self.network.initial(rng);
        parameters.into_iter().map(f64::from).collect()
    }

    /// Returns the loss and accuracy on `images`. Each batch is normalised by its own statistics.
    ///
    /// [`ConvNet`] does not expose its logits, so this repeats its forward pass.
    pub(crate) fn score(&mut self, point: &[f64], images: &Images<'_>) -> Score {
        convert_precision(point, &mut self.parameters);
        let tensors: Vec<&[f32]> = self
            .network
            .tensors()
            .iter()
            .map(|tensor| &self.parameters[tensor.range.clone()])
            .collect();
        // Each block has three tensors, and the head has the last two.
        let (block_tensors, head) = tensors.as_chunks::<3>();
        let weights = head[0];
        let biases = head[1];

        let mut blocks = Block::stack(images.shape(), &self.channels);
        Score::of(images, |batch: &Batch, logits| {
            let mut x = &*batch.inputs;
            for (block, tensors) in blocks.iter_mut().zip(block_tensors) {
                x = block.forward(*tensors, batch.labels.len(), x);
            }

            for (logit, bias) in logits.iter_mut().zip(biases.iter().cycle()) {
                *logit = [*bias; LANES];
            }
            linear::add_forward(weights, weights.len() / biases.len(), x, logits);
        })
    }
}

impl Gradients for ConvNetModel<'_> {
    fn add_gradient(&mut self, point: &[f64], rows: &[u32], factor: f64, out: &mut [f64]) {
        convert_precision(point, &mut self.parameters);
        self.add_another(point, rows, factor, out);
    }

    fn add_another(&mut self, _point: &[f64], rows: &[u32], factor: f64, out: &mut [f64]) {
        self.pixels.clear();
        self.labels.clear();
        for row in rows {
            self.pixels.extend(self.images.image(*row as usize));
            self.labels.push(self.images.label(*row as usize));
        }

        self.network.gradient(
            &self.parameters,
            &self.pixels,
            &self.labels,
            &mut self.gradient,
        );
        for (out, derivative) in out.iter_mut().zip(&self.gradient) {
            *out += factor * f64::from(*derivative);
        }
    }

    /// Each node normalises its own batch, under dense SGD too.
    fn averages(&self) -> bool {
        false
    }
}

/// The forward pass of one convolution, with its normalisation, ReLU and pooling.
struct Block {
    convolution: Convolution,
    norm: BatchNorm,
    pooling: Pooling,
    /// The number of pixels before and after pooling.
    pixels: [usize; 2],
    is_last: bool,
    buffers: [Buffer; 3],
}

impl Block {
    /// Returns the blocks of [`ConvNet::new`].
    fn stack([mut inputs, height, width]: [usize; 3], channels: &[usize]) -> Vec<Self> {
        let mut size = [height, width];
        let mut blocks = Vec::new();
        for (index, &outputs) in channels.iter().enumerate() {
            let is_last = index + 1 == channels.len();
            let kernel = if is_last { size } else { [2, 2] };
            let window = Window::new(size, kernel, kernel, [0, 0]);
            let padded = Window::new(size, [3, 3], [1, 1], [1, 1]);

            blocks.push(Self {
                convolution: Convolution::new(padded, inputs, outputs),
                norm: BatchNorm::new(size[0] * size[1], outputs),
                pooling: Pooling::new(window, outputs),
                pixels: [size, window.output()].map(|[height, width]| height * width),
                is_last,
                buffers: Default::default(),
            });
            inputs = outputs;
            size = window.output();
        }
        blocks
    }

    fn forward(&mut self, tensors: [&[f32]; 3], examples: usize, x: &[Lanes]) -> &[Lanes] {
        let [weights, gains, biases] = tensors;
        let [convolved, activations, y] = &mut self.buffers;
        let planes = examples.div_ceil(LANES) * gains.len();
        convolved.reuse(planes * self.pixels[0]);
        activations.reuse(convolved.len());
        y.reuse(planes * self.pixels[1]);

        self.convolution.forward(weights, x, convolved);
        self.norm
            .forward(gains, biases, examples, convolved, activations);
        relu::forward(activations);
        if self.is_last {
            self.pooling.mean_forward(activations, y);
        } else {
            self.pooling.max_forward(activations, y);
        }
        y
    }
}

#[cfg(test)]
mod tests {
    use harness_cell::Dataset;
    use harness_numerics::random::unit;
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::*;

    /// The score and the gradient come from two forward passes, so each checks the other.
    #[test]
    fn the_gradient_is_that_of_the_scored_loss() {
        const ROWS: usize = 21;
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let mut values = Vec::new();
        for row in 0..ROWS {
            values.extend((0..81).map(|_| unit(&mut rng)));
            values.push((row % 3) as f64);
        }
        let data = Dataset {
            name: "noise".into(),
            rows: ROWS,
            columns: 82,
            values,
        };
        let images = Images::of(&data).expect("square images");
        let mut model = ConvNetModel::new(images.clone(), &[2, 3, 4]);
        let mut point = model.initial(&mut rng);
        for value in &mut point {
            *value += 0.2 * unit(&mut rng);
        }
        let rows: Vec<u32> = (0..ROWS as u32).collect();
        let mut stepped = point.clone();
        model.add_gradient(&point, &rows, -1e-3, &mut stepped);
        let expected = (model.network).loss(&model.parameters, &model.pixels, &model.labels);
        let loss = model.score(&point, &images).loss;
        assert!((loss - expected).abs() < 1e-12, "{loss} is not {expected}");

        let squared_norm: f64 = model.gradient.iter().map(|g| f64::from(g * g)).sum();
        let ratio = (loss - model.score(&stepped, &images).loss) / (1e-3 * squared_norm);
        assert!((ratio - 1.0).abs() < 0.05, "{ratio}");
    }
}
