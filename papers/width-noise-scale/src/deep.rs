//! A ReLU network with several hidden layers of equal width, without biases.

use kit_layers::cross_entropy::loss_and_gradient;
use kit_layers::lanes::{Buffer, LANES, ZERO};
use kit_layers::linear;

use crate::sparse::{Classifier, SparseImage};

/// The weights, and buffers in the layout of [`kit_layers::lanes`].
#[derive(Clone, Debug)]
pub(crate) struct DeepNetwork {
    /// The number of units, from the pixels to the classes.
    widths: Vec<usize>,
    /// Each layer's weights, as outputs × inputs.
    weights: Vec<Vec<f32>>,
    /// Each layer's input.
    inputs: Vec<Buffer>,
    /// The logits, and then the gradient of the current layer's output.
    outputs: Buffer,
    /// The gradient of the current layer's input.
    input_gradient: Buffer,
    labels: Vec<u8>,
}

impl DeepNetwork {
    pub(crate) fn new(widths: Vec<usize>, weights: Vec<Vec<f32>>) -> Self {
        Self {
            inputs: vec![Buffer::default(); weights.len()],
            widths,
            weights,
            outputs: Buffer::default(),
            input_gradient: Buffer::default(),
            labels: Vec::new(),
        }
    }

    /// Computes each layer's input and the logits.
    fn forward<'a>(&mut self, images: impl ExactSizeIterator<Item = &'a SparseImage>) {
        let groups = images.len().div_ceil(LANES);
        let buffers = self.inputs.iter_mut().chain([&mut self.outputs]);
        for (buffer, width) in buffers.zip(&self.widths) {
            buffer.reuse(groups * width);
        }

        self.inputs[0].fill(ZERO);
        self.labels.clear();
        for (index, image) in images.enumerate() {
            let group = &mut self.inputs[0][index / LANES * self.widths[0]..];
            for (pixel, value) in &image.pixels {
                group[*pixel as usize][index % LANES] = *value;
            }
            self.labels.push(image.class as u8);
        }

        let last = self.weights.len() - 1;
        for (layer, weights) in self.weights[..last].iter().enumerate() {
            let (below, above) = self.inputs.split_at_mut(layer + 1);
            linear::relu_forward(weights, self.widths[layer], &below[layer], &mut above[0]);
        }
        linear::forward(
            &self.weights[last],
            self.widths[last],
            &self.inputs[last],
            &mut self.outputs,
        );
    }
}

impl Classifier for DeepNetwork {
    fn step(&mut self, images: &[SparseImage], batch: &[u32], rates: [f64; 2]) -> bool {
        self.forward(batch.iter().map(|row| &images[*row as usize]));
        let groups = self.outputs.chunks_mut(self.widths[self.weights.len()]);
        for (logits, labels) in groups.zip(self.labels.chunks(LANES)) {
            if !loss_and_gradient(logits, labels, 1.0 / batch.len() as f32).is_finite() {
                return false;
            }
        }

        for (layer, weights) in self.weights.iter_mut().enumerate().rev() {
            let fan_in = self.widths[layer];
            let x = &self.inputs[layer];
            if layer > 0 {
                self.input_gradient.reuse(x.len());
                linear::relu_backward(weights, fan_in, x, &self.outputs, &mut self.input_gradient);
            }

            // Scaling the output's gradient updates the weights in one pass, without storing their gradient.
            let factor = -rates[layer.min(1)] as f32;
            for entry in self.outputs.as_flattened_mut() {
                *entry *= factor;
            }
            linear::add_gradient(fan_in, x, &self.outputs, weights);
            std::mem::swap(&mut self.outputs, &mut self.input_gradient);
        }
        true
    }

    fn accuracy(&mut self, images: &[SparseImage]) -> f64 {
        let mut correct = 0_u32;
        for group in images.chunks(LANES) {
            self.forward(group.iter());
            for (lane, image) in group.iter().enumerate() {
                let label_output = self.outputs[image.class][lane];
                let below = self
                    .outputs
                    .iter()
                    .filter(|other| other[lane] < label_output);
                correct += u32::from(below.count() + 1 == self.outputs.len());
            }
        }
        f64::from(correct) / images.len() as f64
    }
}

#[cfg(test)]
mod tests {
    use super::{Classifier, DeepNetwork, SparseImage};
    use crate::network::Parameterisation;

    /// The reference divides each layer by √fan-in in the forward pass, and takes ten steps of `torch.optim.SGD` at a
    /// rate of 2. Twenty images need a second, padded group.
    #[test]
    fn ntk_training_matches_pytorch() {
        let wave = |index: usize| libm::sin((index * index) as f64) as f32;
        let image = |row: usize| SparseImage {
            pixels: (0..).zip((9 * row..9 * row + 9).map(wave)).collect(),
            class: row % 3,
        };
        let images: Vec<_> = (0..20).map(image).collect();
        let weights = [200..254, 300..336, 400..436, 500..518];
        let weights = weights.map(|range| range.map(|index| 0.7 * wave(index)).collect());
        let mut network = DeepNetwork::new(vec![9, 6, 6, 6, 3], weights.into());
        let batch: Vec<u32> = (0..20).collect();
        for _ in 0..10 {
            assert!(network.step(&images, &batch, Parameterisation::Ntk.rates(2.0, 9, 6)));
        }
        network.forward(images[4..=4].iter());
        let logits = [0, 1, 2].map(|class| f64::from(network.outputs[class][0]));
        harness_testkit::near(&logits, &[-0.743_311, 0.312_367, 0.144_377], 1e-5);
        harness_testkit::near(&[network.accuracy(&images)], &[0.2], 1e-15);
        assert!(!(0..9).all(|_| network.step(&images, &batch, [1e30; 2])));
    }
}
