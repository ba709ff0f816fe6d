//! The paper's one-layer network: a linear map, batch normalisation, a softmax and the squared loss.
//!
//! Four fifths of MNIST's pixels are 0, so the linear map visits only the others.

use std::array::from_fn;

use harness_numerics::elementary::exp_in_place;
use harness_numerics::kernels::widest_call;
use harness_numerics::random::uniform;
use rand::Rng;

/// The constant that Section 4.3 adds to the variance.
const VARIANCE_FLOOR: f64 = 1e-3;
const LANES: usize = 16;

/// A labelled image, stored as the indices and values of its non-zero pixels.
#[derive(Clone, Debug)]
pub(crate) struct Image {
    pixels: Box<[(u32, f32)]>,
    class: usize,
}

impl Image {
    /// Keeps the non-zero pixels.
    pub(crate) fn new(pixels: impl Iterator<Item = f32>, class: u8) -> Self {
        Self {
            pixels: (0..).zip(pixels).filter(|(_, x)| *x != 0.0).collect(),
            class: class.into(),
        }
    }

    /// Returns the approximate memory use in bytes.
    pub(crate) fn bytes(&self) -> usize {
        size_of_val(&*self.pixels)
    }
}

/// One pixel's weights for up to 16 classes, in one cache line.
#[derive(Clone, Copy, Debug)]
#[repr(align(64))]
struct Block([f32; LANES]);

/// The parameters and buffers of the network.
#[derive(Clone, Debug)]
pub(crate) struct Classifier {
    /// For each group of 16 classes, a block for each pixel.
    weights: Vec<Vec<Block>>,
    scales: Vec<f64>,
    /// The shifts, which are the biases of a network without normalisation.
    shifts: Vec<f64>,
    normalised: bool,
    /// Classes × examples: the outputs of the linear map, after any normalisation.
    features: Vec<f64>,
    /// Classes × examples: the probabilities, which the backward pass replaces by gradients.
    outputs: Vec<f64>,
    deviations: Vec<f64>,
    /// A value for each example.
    totals: Vec<f64>,
}

impl Classifier {
    /// Draws uniform Glorot weights, class by class. Scales are 1, and shifts are 0.
    pub(crate) fn new(pixels: usize, classes: usize, normalised: bool, rng: &mut impl Rng) -> Self {
        let bound = (6.0 / (pixels + classes) as f64).sqrt();
        let mut weights = vec![vec![Block([0.0; LANES]); pixels]; classes.div_ceil(LANES)];
        for class in 0..classes {
            for block in &mut weights[class / LANES] {
                block.0[class % LANES] = uniform(rng, -bound, bound) as f32;
            }
        }
        Self {
            weights,
            scales: vec![1.0; classes],
            shifts: vec![0.0; classes],
            normalised,
            features: Vec::new(),
            outputs: Vec::new(),
            deviations: vec![1.0; classes],
            totals: Vec::new(),
        }
    }

    /// Returns the mean of (probability − one-hot)² over examples and classes, with the batch's own statistics.
    pub(crate) fn loss(&mut self, batch: &[&Image]) -> f64 {
        self.forward(batch);
        let mut sum = 0.0;
        for (class, row) in self.outputs.chunks(batch.len()).enumerate() {
            for (p, image) in row.iter().zip(batch) {
                let residual = p - f64::from(image.class == class);
                sum += residual * residual;
            }
        }
        sum / self.outputs.len() as f64
    }

    /// Takes a step of SGD, with `scale_rate` for the scales and shifts.
    pub(crate) fn step(&mut self, batch: &[&Image], rate: f64, scale_rate: f64) {
        self.forward(batch);
        let size = batch.len();
        let weight = 2.0 / self.outputs.len() as f64;

        // Through the loss and the softmax: p·(r − Σ p·r), for the residuals r.
        self.totals.fill(0.0);
        for (class, row) in self.outputs.chunks(size).enumerate() {
            for ((p, total), image) in row.iter().zip(&mut self.totals).zip(batch) {
                *total += p * (p - f64::from(image.class == class));
            }
        }
        let rows = self
            .outputs
            .chunks_mut(size)
            .zip(self.features.chunks(size));
        for (class, (row, features)) in rows.enumerate() {
            for ((p, total), image) in row.iter_mut().zip(&self.totals).zip(batch) {
                *p *= weight * (*p - f64::from(image.class == class) - total);
            }

            // Through the normalisation, which removes the components along 1 and along the features.
            let shift_gradient: f64 = row.iter().sum();
            self.shifts[class] -= scale_rate * shift_gradient;
            if self.normalised {
                let scale_gradient: f64 = row.iter().zip(features).map(|(g, x)| g * x).sum();
                let factor = self.scales[class] / self.deviations[class];
                for (g, x) in row.iter_mut().zip(features) {
                    *g = factor * (*g - (shift_gradient + x * scale_gradient) / size as f64);
                }
                self.scales[class] -= scale_rate * scale_gradient;
            }
        }

        for (blocks, gradients) in self
            .weights
            .iter_mut()
            .zip(self.outputs.chunks(LANES * size))
        {
            for (example, image) in batch.iter().enumerate() {
                let step = |lane| {
                    gradients
                        .get(lane * size + example)
                        .map_or(0.0, |g| (-rate * g) as f32)
                };
                add_outer_product(image, &from_fn(step), blocks);
            }
        }
    }

    /// Computes the features and the probabilities.
    fn forward(&mut self, batch: &[&Image]) {
        let size = batch.len();
        self.features.resize(self.scales.len() * size, 0.0);
        self.outputs.resize(self.features.len(), 0.0);
        for (blocks, features) in self
            .weights
            .iter()
            .zip(self.features.chunks_mut(LANES * size))
        {
            for (example, image) in batch.iter().enumerate() {
                for (row, sum) in features.chunks_mut(size).zip(product(image, blocks)) {
                    row[example] = sum.into();
                }
            }
        }

        self.totals.clear();
        self.totals.resize(size, f64::NEG_INFINITY);
        let rows = self
            .outputs
            .chunks_mut(size)
            .zip(self.features.chunks_mut(size));
        for (class, (logits, features)) in rows.enumerate() {
            if self.normalised {
                self.deviations[class] = normalise(features);
            }
            for ((logit, x), largest) in logits.iter_mut().zip(features).zip(&mut self.totals) {
                *logit = self.scales[class] * *x + self.shifts[class];
                *largest = largest.max(*logit);
            }
        }

        // The softmax, from logits whose maximum is 0.
        for row in self.outputs.chunks_mut(size) {
            row.iter_mut()
                .zip(&self.totals)
                .for_each(|(z, largest)| *z -= largest);
        }
        exp_in_place(&mut self.outputs);
        self.totals.fill(0.0);
        for row in self.outputs.chunks(size) {
            row.iter()
                .zip(&mut self.totals)
                .for_each(|(p, total)| *total += p);
        }
        for row in self.outputs.chunks_mut(size) {
            row.iter_mut()
                .zip(&self.totals)
                .for_each(|(p, total)| *p /= total);
        }
    }
}

/// Centres the values, and divides them by the deviation that it returns.
fn normalise(values: &mut [f64]) -> f64 {
    let count = values.len() as f64;
    let mean = values.iter().sum::<f64>() / count;
    let variance = values.iter().map(|x| (x - mean) * (x - mean)).sum::<f64>() / count;
    let deviation = (variance + VARIANCE_FLOOR).sqrt();
    for x in values {
        *x = (*x - mean) / deviation;
    }
    deviation
}

/// Returns Wᵀx.
fn product(image: &Image, weights: &[Block]) -> [f32; LANES] {
    widest_call(
        #[inline(always)]
        || {
            let mut sums = [0.0; LANES];
            for (pixel, x) in &image.pixels {
                let block = &weights[*pixel as usize].0;
                sums = from_fn(|lane| sums[lane] + x * block[lane]);
            }
            sums
        },
    )
}

/// Adds x·stepᵀ to W.
fn add_outer_product(image: &Image, step: &[f32; LANES], weights: &mut [Block]) {
    widest_call(
        #[inline(always)]
        || {
            let step = *step;
            for &(pixel, x) in &image.pixels {
                let block = &mut weights[pixel as usize].0;
                *block = from_fn(|lane| block[lane] + x * step[lane]);
            }
        },
    );
}
