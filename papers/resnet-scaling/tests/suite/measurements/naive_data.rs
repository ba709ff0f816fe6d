//! The training samples, built one at a time.

use std::f64::consts::PI;

use harness_cell::Dataset;
use harness_numerics::random::{shuffle, standard_normal, uniform, uniform_below};
use libm::{cos, sin, tanh};
use rand_chacha::ChaCha8Rng;

use super::formulas::{mean, multiply, norm, root_mean_square};
use crate::seeded_rng;

/// An input x and its target y.
#[derive(Clone)]
pub(super) struct Sample {
    pub(super) x: Vec<f64>,
    pub(super) y: Vec<f64>,
}

impl Sample {
    /// Scales both vectors to unit length, and rounds them to single precision.
    fn new(x: &[f64], y: &[f64]) -> Self {
        let [x, y] = [x, y].map(|vector| {
            let length = norm(vector);
            vector
                .iter()
                .map(|entry| f64::from((entry / length) as f32))
                .collect()
        });
        Self { x, y }
    }

    /// Creates a sample with a one-hot target.
    pub(super) fn labelled(x: &[f64], label: f64) -> Self {
        let mut y = vec![0.0; x.len()];
        y[label as usize] = 1.0;
        Self::new(x, &y)
    }
}

/// Draws the paper's synthetic task, as the page describes it.
pub(super) fn synthetic(count: usize, width: usize, rng: &mut ChaCha8Rng) -> Vec<Sample> {
    let mut samples = Vec::new();
    for _ in 0..count {
        let x: Vec<f64> = (0..width).map(|_| uniform(rng, -1.0, 1.0)).collect();
        let mut z = x.clone();
        for step in 0..100 {
            let s = f64::from(step) * PI / 20.0;
            let (sine, cosine) = (sin(s), cos(s));
            for z in &mut z {
                *z += tanh(*z * sine + cosine) / 10.0;
            }
        }
        samples.push(Sample::new(&x, &z));
    }
    samples
}

/// Generates square images in three classes. Each is its class's random pattern plus noise.
pub(super) fn generate_images(name: &str, rows: usize, side: usize) -> Dataset {
    let rng = &mut seeded_rng(1);
    let pixels = side * side;
    let patterns: Vec<u32> = (0..3 * pixels)
        .map(|_| 12 * uniform_below(rng, 2))
        .collect();

    let mut values = Vec::new();
    for _ in 0..rows {
        let class = uniform_below(rng, 3);
        for pattern in &patterns[class as usize * pixels..][..pixels] {
            values.push(f64::from(pattern + uniform_below(rng, 4)) / 16.0);
        }
        values.push(f64::from(class));
    }
    Dataset {
        name: name.into(),
        rows,
        columns: pixels + 1,
        values,
    }
}

/// A square convolution without padding.
pub(super) struct Convolution {
    side: usize,
    stride: usize,
    kernel: Vec<f64>,
    pub(super) bias: f64,
}

impl Convolution {
    /// Draws the kernel uniformly within ±1/√(fan-in), as PyTorch does. The bias is 0.
    pub(super) fn draw(side: usize, stride: usize, rng: &mut ChaCha8Rng) -> Self {
        let bound = 1.0 / ((side * side) as f64).sqrt();
        let kernel = (0..side * side)
            .map(|_| uniform(rng, -bound, bound))
            .collect();
        Self {
            side,
            stride,
            kernel,
            bias: 0.0,
        }
    }

    pub(super) fn apply(&self, image: &[f64]) -> Vec<f64> {
        let size = image.len().isqrt();
        let mut features = Vec::new();
        for top in (0..=size - self.side).step_by(self.stride) {
            for left in (0..=size - self.side).step_by(self.stride) {
                let mut sum = self.bias;
                for i in 0..self.side {
                    for j in 0..self.side {
                        sum += self.kernel[i * self.side + j] * image[(top + i) * size + left + j];
                    }
                }
                features.push(sum);
            }
        }
        features
    }
}

/// Passes `count` random images, drawn without replacement, through the layers.
pub(super) fn embed(
    images: &Dataset,
    count: usize,
    layers: &[Convolution],
    rng: &mut ChaCha8Rng,
) -> Vec<Sample> {
    let mut rows: Vec<usize> = (0..images.rows).collect();
    shuffle(rng, &mut rows);

    let mut samples = Vec::new();
    for &row in &rows[..count] {
        let mut x = images.features(row).to_vec();
        for layer in layers {
            x = layer.apply(&x);
        }
        samples.push(Sample::labelled(&x, images.label(row)));
    }
    samples
}

/// Projects `per_class` standardised rows of each class, with an intercept, to 25 dimensions.
pub(super) fn project(table: &Dataset, per_class: usize, rng: &mut ChaCha8Rng) -> Vec<Sample> {
    // The intercept takes the label's column.
    let mut inputs = vec![vec![1.0; table.columns]; table.rows];
    for j in 0..table.columns - 1 {
        let column: Vec<f64> = (0..table.rows).map(|row| table.row(row)[j]).collect();
        let centre = mean(&column);
        let centred: Vec<f64> = column.iter().map(|value| value - centre).collect();
        let deviation = root_mean_square(&centred);
        for (input, value) in inputs.iter_mut().zip(centred) {
            input[j] = value / deviation;
        }
    }

    let matrix: Vec<f64> = (0..25 * table.columns)
        .map(|_| standard_normal(rng))
        .collect();
    let mut samples = Vec::new();
    for class in [0, 1] {
        let mut rows: Vec<usize> = (0..table.rows).collect();
        rows.retain(|&row| table.label(row) as usize == class);
        shuffle(rng, &mut rows);
        for index in 0..per_class {
            let row = rows[index % rows.len()];
            samples.push(Sample::labelled(
                &multiply(&matrix, &inputs[row]),
                table.label(row),
            ));
        }
    }
    samples
}
