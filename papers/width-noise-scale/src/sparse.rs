//! The network of [`crate::network`] for images, whose zero pixels it skips. Four fifths of MNIST's pixels are zero.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::array::from_fn;

use harness_numerics::elementary::exp_of_nonpositive;
use harness_numerics::kernels::vectorised_call;
use kit_layers::lanes::{Buffer, LANES, Lanes, ZERO, total};
use kit_vision::Images;

/// The number of vectors of hidden units whose sums stay in registers.
const TILE: usize = 4;

/// An image with its class.
#[derive(Clone, Debug)]
pub(crate) struct SparseImage {
    /// The index and value of each non-zero pixel.
    pub(crate) pixels: Vec<(u32, f32)>,
    pub(crate) class: usize,
}

impl SparseImage {
    pub(crate) fn of(images: &Images<'_>, row: usize) -> Self {
        let pixels = (0..).zip(images.image(row));
        Self {
            pixels: pixels.filter(|(_, value)| *value != 0.0).collect(),
            class: images.label(row).into(),
        }
    }
}

/// A network that SGD trains on images.
pub(crate) trait Classifier {
    /// Takes an SGD step on the mean loss of a batch. The first layer has the first learning rate, and all others the
    /// second. Returns `false` instead if an output is not finite.
    fn step(&mut self, images: &[SparseImage], batch: &[u32], rates: [f64; 2]) -> bool;

    /// Returns the fraction of images whose class has a larger output than every other class.
    fn accuracy(&mut self, images: &[SparseImage]) -> f64;
}

/// The network z = max(0, uᵀW) V. The last tile is padded with units whose weights stay 0.
#[derive(Clone, Debug)]
pub(crate) struct SparseNetwork {
    inputs: usize,
    classes: usize,
    /// The number of vectors of hidden units.
    groups: usize,
    /// W, as tiles × inputs × `TILE`.
    incoming: Buffer,
    /// V, as classes × groups.
    outgoing: Buffer,
    /// The hidden activations, as examples × groups.
    hidden: Buffer,
    /// The gradients of the hidden units' inputs, as examples × groups.
    gradients: Buffer,
    /// The outputs, and then their gradients, as examples × classes.
    outputs: Vec<f32>,
}

impl SparseNetwork {
    /// Creates a network from W (one row per input) and V (one row per hidden unit).
    pub(crate) fn new(width: usize, [w, v]: [&[f32]; 2]) -> Self {
        let inputs = w.len() / width;
        let classes = v.len() / width;
        let groups = width.div_ceil(TILE * LANES) * TILE;

        let mut incoming = Buffer::new(inputs * groups);
        let mut outgoing = Buffer::new(classes * groups);
        for unit in 0..width {
            let (group, lane) = (unit / LANES, unit % LANES);
            for input in 0..inputs {
                let index = (group / TILE * inputs + input) * TILE + group % TILE;
                incoming[index][lane] = w[input * width + unit];
            }
            for class in 0..classes {
                outgoing[class * groups + group][lane] = v[unit * classes + class];
            }
        }

        Self {
            inputs,
            classes,
            groups,
            incoming,
            outgoing,
            hidden: Buffer::default(),
            gradients: Buffer::default(),
            outputs: Vec::new(),
        }
    }
}

impl Classifier for SparseNetwork {
    fn step(&mut self, images: &[SparseImage], batch: &[u32], rates: [f64; 2]) -> bool {
        self.reserve(batch.len());
        let rates = rates.map(|rate| (rate / batch.len() as f64) as f32);
        let batch = batch.iter().map(|row| &images[*row as usize]).enumerate();

        vectorised_call(
            #[inline(always)]
            || {
                for (slot, image) in batch.clone() {
                    if !self.forward(slot, image) {
                        return false;
                    }
                    self.backward(slot, image.class);
                }
                for (slot, image) in batch.clone() {
                    self.descend(slot, image, rates);
                }
                true
            },
        )
    }

    fn accuracy(&mut self, images: &[SparseImage]) -> f64 {
        self.reserve(1);
        let mut correct = 0_u32;
        vectorised_call(
            #[inline(always)]
            || {
                for image in images {
                    self.forward(0, image);
                    let label_output = self.outputs[image.class];
                    let below = self
                        .outputs
                        .iter()
                        .filter(|other| **other < label_output)
                        .count();
                    correct += u32::from(below + 1 == self.classes);
                }
            },
        );
        f64::from(correct) / images.len() as f64
    }
}

impl SparseNetwork {
    fn reserve(&mut self, batch: usize) {
        self.hidden.reuse(batch * self.groups);
        self.gradients.reuse(batch * self.groups);
        self.outputs.resize(batch * self.classes, 0.0);
    }

    /// Computes the activations and outputs of the batch's example `slot`. Returns whether the outputs are finite.
    #[inline(always)]
    fn forward(&mut self, slot: usize, image: &SparseImage) -> bool {
        let hidden = &mut self.hidden[slot * self.groups..][..self.groups];
        let tiles = self
            .incoming
            .as_chunks::<TILE>()
            .0
            .chunks_exact(self.inputs);
        for (rows, hidden) in tiles.zip(hidden.as_chunks_mut::<TILE>().0) {
            let mut sums = [ZERO; TILE];
            for (input, value) in &image.pixels {
                add_scaled(&mut sums, *value, &rows[*input as usize]);
            }
            *hidden = sums;
        }
        for value in hidden.as_flattened_mut() {
            // NaN propagates, unlike with `f32::max`.
            *value = if *value < 0.0 { 0.0 } else { *value };
        }

        let outputs = &mut self.outputs[slot * self.classes..][..self.classes];
        for (output, row) in outputs
            .iter_mut()
            .zip(self.outgoing.chunks_exact(self.groups))
        {
            let mut sums = ZERO;
            for (weights, hidden) in row.iter().zip(&*hidden) {
                sums = from_fn(|k| sums[k] + weights[k] * hidden[k]);
            }
            // Without `black_box`, the compiler vectorises the loop for the final sum.
            *output = total(std::hint::black_box(sums));
        }
        outputs.iter().all(|output| output.is_finite())
    }

    /// Computes the gradients of the example's cross-entropy with respect to the outputs and the hidden units' inputs.
    #[inline(always)]
    fn backward(&mut self, slot: usize, class: usize) {
        let errors = &mut self.outputs[slot * self.classes..][..self.classes];
        let largest = errors.iter().copied().fold(f32::MIN, f32::max);
        for error in errors.iter_mut() {
            *error = exp_of_nonpositive((*error - largest).into()) as f32;
        }
        let sum: f32 = errors.iter().sum();
        for error in errors.iter_mut() {
            *error /= sum;
        }
        errors[class] -= 1.0;

        let gradients = &mut self.gradients[slot * self.groups..][..self.groups];
        gradients.fill(ZERO);
        for (error, row) in errors.iter().zip(self.outgoing.chunks_exact(self.groups)) {
            add_scaled(gradients, *error, row);
        }
        let hidden = self.hidden[slot * self.groups..].as_flattened();
        for (gradient, hidden) in gradients.as_flattened_mut().iter_mut().zip(hidden) {
            *gradient = if *hidden > 0.0 { *gradient } else { 0.0 };
        }
    }

    /// Subtracts the example's gradient from the weights.
    #[inline(always)]
    fn descend(&mut self, slot: usize, image: &SparseImage, rates: [f32; 2]) {
        let [hidden_rate, output_rate] = rates;
        let units = slot * self.groups..;

        let errors = &self.outputs[slot * self.classes..];
        for (row, error) in self.outgoing.chunks_exact_mut(self.groups).zip(errors) {
            add_scaled(row, -output_rate * error, &self.hidden[units.clone()]);
        }

        let tiles = self.incoming.as_chunks_mut::<TILE>().0;
        let gradients = self.gradients[units].as_chunks::<TILE>().0;
        for (rows, gradient) in tiles.chunks_exact_mut(self.inputs).zip(gradients) {
            let change = gradient.map(|lanes| lanes.map(|entry| -hidden_rate * entry));
            for (input, value) in &image.pixels {
                add_scaled(&mut rows[*input as usize], *value, &change);
            }
        }
    }
}

/// Computes y ← y + a·x.
#[inline(always)]
pub(crate) fn add_scaled(y: &mut [Lanes], a: f32, x: &[Lanes]) {
    for (y, x) in y.as_flattened_mut().iter_mut().zip(x.as_flattened()) {
        *y += a * x;
    }
}

#[cfg(test)]
mod tests {
    use harness_numerics::random::uniform;
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::{Classifier, SparseImage, SparseNetwork};
    use crate::network::Network;
    use crate::tasks::Examples;

    /// The dense network is checked against `PyTorch`. Width 70 needs a second, padded tile.
    #[test]
    fn training_matches_the_dense_network() {
        let rng = &mut ChaCha8Rng::seed_from_u64(0);
        let [inputs, w, v] = [12 * 9, 9 * 70, 70 * 3].map(|count| {
            let entries = (0..count).map(|_| uniform(rng, -0.5, 0.5) as f32);
            entries.collect::<Vec<f32>>()
        });
        let examples = Examples {
            dimension: 9,
            inputs: inputs.iter().map(|input| input.max(0.0)).collect(),
            classes: (0..12).map(|row| row % 3).collect(),
        };
        let images = (0..12).map(|row| {
            let pixels = (0..).zip(examples.input(row).iter().copied());
            SparseImage {
                pixels: pixels.filter(|(_, value)| *value != 0.0).collect(),
                class: examples.classes[row],
            }
        });
        let images: Vec<SparseImage> = images.collect();
        let mut dense = Network::<3>::new(9, [&w, &v]);
        let mut sparse = SparseNetwork::new(70, [&w, &v]);
        for batch in [[0, 5, 7, 11], [1, 2, 3, 4], [10, 9, 8, 6]].repeat(5) {
            assert!(dense.learn(&examples, &batch.map(|row| row as usize), 4, [0.3, 0.1]));
            assert!(sparse.step(&images, &batch, [0.3, 0.1]));
        }
        for (row, image) in images.iter().enumerate() {
            sparse.forward(0, image);
            for (ours, expected) in sparse
                .outputs
                .iter()
                .zip(dense.outputs(examples.input(row)))
            {
                assert!((ours - expected).abs() < 1e-5, "{ours} against {expected}");
            }
        }
        assert_eq!(Some(sparse.accuracy(&images)), dense.accuracy(&examples));
        assert!(!(0..9).all(|_| sparse.step(&images, &[0, 1], [1e30; 2])));
    }
}
