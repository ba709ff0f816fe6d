//! Training data: the paper's synthetic generator, embedded images of digits, and a user's table.

use harness_cell::Dataset;
use harness_numerics::elementary;
use harness_numerics::kernels::{axpy, dot, norm};
use harness_numerics::random::{shuffle, standard_normal, uniform};
use harness_numerics::real::Real;
use kit_tables::views::BREAST_CANCER;
use rand::Rng;

use crate::fast::passes::{BATCH, Panel};

/// The number of synthetic samples in the authors' configuration.
pub(crate) const SYNTHETIC_SAMPLES: usize = 1024;

/// Inputs x and targets y of width D.
#[derive(Clone, Debug, PartialEq)]
pub struct Samples<const D: usize>(pub Vec<[[f32; D]; 2]>);

/// Applies the target map elementwise: 100 steps z ← z + 0.1 tanh(sin(s) z + cos(s)), with s from 0
/// to 5π.
pub fn target(z: &mut [f64]) {
    const STEPS: u32 = 100;
    let step_size = 1.0 / f64::from(STEPS).sqrt();
    let waves: Vec<(f64, f64)> = (0..STEPS)
        .map(|step| 5.0 * std::f64::consts::PI * f64::from(step) / f64::from(STEPS))
        .map(libm::sincos)
        .collect();

    // A block takes all steps while it is in the cache.
    let mut buffer = [0.0; 960];
    for z in z.chunks_mut(buffer.len()) {
        let increment = &mut buffer[..z.len()];
        for (sine, cosine) in &waves {
            increment.fill(*cosine);
            axpy(*sine, z, increment);
            elementary::tanh_in_place(increment);
            axpy(step_size, increment, z);
        }
    }
}

/// Normalises a row to unit length and converts it to single precision.
pub(crate) fn normalise_row<const D: usize>(row: &[f64]) -> [f32; D] {
    // A blank image stays 0.
    let length = norm(row).max(f64::MIN_POSITIVE);
    std::array::from_fn(|index| (row[index] / length) as f32)
}

/// Returns the target of a class.
pub(crate) fn one_hot<const D: usize>(class: usize) -> [f32; D] {
    let mut target = [0.0; D];
    target[class] = 1.0;
    target
}

/// Draws a square kernel as `torch.nn.Conv2d` does.
fn draw_kernel(side: usize, rng: &mut impl Rng) -> Vec<f64> {
    let bound = 1.0 / side as f64;
    (0..side * side)
        .map(|_| uniform(rng, -bound, bound))
        .collect()
}

impl<const D: usize> Samples<D> {
    /// Draws x uniformly from [−1, 1]ᵈ and sets y = [`target`] of x; then normalises both to unit
    /// length.
    pub fn synthetic(count: usize, rng: &mut impl Rng) -> Self {
        let mut inputs = vec![0.0; count * D];
        inputs.fill_with(|| uniform(rng, -1.0, 1.0));
        let mut targets = inputs.clone();
        target(&mut targets);

        let samples = inputs
            .chunks_exact(D)
            .zip(targets.chunks_exact(D))
            .map(|(x, y)| [normalise_row(x), normalise_row(y)]);
        Self(samples.collect())
    }

    /// Embeds `count` randomly chosen images by untrained convolutions without padding, biases or
    /// activations. Each layer is given as its kernel size and stride. The target y is the one-hot
    /// label.
    pub fn embedded(
        images: &Dataset,
        count: usize,
        layers: &[[usize; 2]],
        rng: &mut impl Rng,
    ) -> Self {
        let layers: Vec<(Vec<f64>, usize)> = layers
            .iter()
            .map(|&[side, stride]| (draw_kernel(side, rng), stride))
            .collect();
        let mut order: Vec<usize> = (0..images.rows).collect();
        shuffle(rng, &mut order);

        let mut samples = Vec::with_capacity(count);
        for &row in &order[..count] {
            let mut features = images.features(row).to_vec();
            for (kernel, stride) in &layers {
                features = convolution(&features, kernel, *stride);
            }
            let class = images.label(row) as usize;
            samples.push([normalise_row(&features), one_hot(class)]);
        }
        Self(samples)
    }

    /// Projects standardised rows with an intercept by a Gaussian matrix. The target y is the one-hot
    /// label.
    ///
    /// Each class gives half of the `count` samples, and repeats its rows if it has too few. The loss
    /// of a constant prediction is then the same for every table, and so is the meaning of a tolerance.
    pub(crate) fn projected(table: &Dataset, count: usize, rng: &mut impl Rng) -> Self {
        let classes = BREAST_CANCER.of(table);
        let width = classes.width;
        let matrix: Vec<f64> = (0..D * width).map(|_| standard_normal(rng)).collect();

        let mut samples = Vec::with_capacity(count);
        for (class, is_positive) in [false, true].into_iter().enumerate() {
            let mut rows: Vec<usize> = (0..table.rows)
                .filter(|row| (classes.signs[*row] > 0.0) == is_positive)
                .collect();
            shuffle(rng, &mut rows);

            for row in rows.iter().cycle().take(count / 2) {
                let input = &classes.inputs[row * width..][..width];
                let features: [f64; D] =
                    std::array::from_fn(|index| dot(&matrix[index * width..][..width], input));
                samples.push([normalise_row(&features), one_hot(class)]);
            }
        }
        Self(samples)
    }

    /// Copies the given samples into a batch, with the sample index innermost.
    pub fn gather<T: Real>(&self, rows: &[u32], batch: &mut [Panel<T, D>; 2]) {
        for (lane, row) in rows.iter().enumerate().take(BATCH) {
            for (panel, values) in batch.iter_mut().zip(&self.0[*row as usize]) {
                for (lanes, value) in panel.iter_mut().zip(values) {
                    lanes[lane] = T::from_f64(f64::from(*value));
                }
            }
        }
    }
}

/// Convolves a square image with a square kernel.
pub fn convolution(image: &[f64], kernel: &[f64], stride: usize) -> Vec<f64> {
    let input_side = image.len().isqrt();
    let kernel_side = kernel.len().isqrt();
    let output_side = (input_side - kernel_side) / stride + 1;

    let mut output = Vec::with_capacity(output_side * output_side);
    for row in 0..output_side {
        for column in 0..output_side {
            let corner = row * stride * input_side + column * stride;
            // −0 is the identity of addition, whereas +0 would change the sign of a zero.
            let mut sum = -0.0;
            for (offset, weights) in kernel.chunks_exact(kernel_side).enumerate() {
                let pixels = &image[corner + offset * input_side..][..kernel_side];
                for (weight, pixel) in weights.iter().zip(pixels) {
                    sum += weight * pixel;
                }
            }
            output.push(sum);
        }
    }
    output
}
