//! A dense layer, followed by batch normalisation or by a bias, as in the released code.

use harness_numerics::random::uniform;
use kit_layers::product::{Matrix, multiply};
use kit_optimisers::{Adam, Betas};
use rand::Rng;

/// The ε that is added to the variance.
const EPSILON: f32 = 1e-5;

/// The weight of a batch in the running statistics.
const MOMENTUM: f32 = 0.1;

/// The source of the mean and variance that normalise a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Statistics {
    /// The batch itself. Every such pass also updates the running statistics.
    Batch,
    Running,
}

/// The state of batch normalisation, with one entry per unit.
struct Normalisation {
    running_mean: Vec<f32>,
    running_variance: Vec<f32>,
    mean: Vec<f32>,
    inverse_deviation: Vec<f32>,
    /// The normalised values of the last batch, with one row per example.
    values: Vec<f32>,
}

impl Normalisation {
    fn new(units: usize) -> Self {
        Self {
            running_mean: vec![0.0; units],
            running_variance: vec![1.0; units],
            mean: vec![0.0; units],
            inverse_deviation: vec![0.0; units],
            values: Vec::new(),
        }
    }

    /// Replaces each u by gain · (u − mean)/deviation.
    fn forward(&mut self, statistics: Statistics, gains: &[f32], batch: &mut [f32]) {
        let units = gains.len();
        let mean = &mut self.mean[..];
        // This buffer holds the variances until they are inverted below.
        let variance = &mut self.inverse_deviation[..];

        if statistics == Statistics::Batch {
            let rows = (batch.len() / units) as f32;
            column_sums(mean, batch, |_, _, u| u / rows);
            column_sums(variance, batch, |_, j, u| {
                (u - mean[j]) * (u - mean[j]) / rows
            });
            for j in 0..units {
                let unbiased = variance[j] * rows / (rows - 1.0);
                self.running_mean[j] += MOMENTUM * (mean[j] - self.running_mean[j]);
                self.running_variance[j] += MOMENTUM * (unbiased - self.running_variance[j]);
            }
        } else {
            mean.copy_from_slice(&self.running_mean);
            variance.copy_from_slice(&self.running_variance);
        }

        for entry in variance {
            *entry = 1.0 / (*entry + EPSILON).sqrt();
        }

        self.values.resize(batch.len(), 0.0);
        let values = self.values.chunks_exact_mut(units);
        for (u, x) in batch.chunks_exact_mut(units).zip(values) {
            for j in 0..units {
                x[j] = (u[j] - mean[j]) * self.inverse_deviation[j];
                u[j] = gains[j] * x[j];
            }
        }
    }

    /// Turns the gradient of the outputs into that of u, and writes the gradient of the gains.
    /// `sums` holds the column sums of `dy`, which are the gradient of the biases.
    fn backward(&self, gains: &[f32], sums: &[f32], gain_gradient: &mut [f32], dy: &mut [f32]) {
        let units = gains.len();
        let rows = (dy.len() / units) as f32;
        column_sums(gain_gradient, dy, |row, j, dy| {
            dy * self.values[row * units + j]
        });

        let values = self.values.chunks_exact(units);
        for (dy, x) in dy.chunks_exact_mut(units).zip(values) {
            for j in 0..units {
                let centred = dy[j] - (sums[j] + x[j] * gain_gradient[j]) / rows;
                dy[j] = gains[j] * self.inverse_deviation[j] * centred;
            }
        }
    }
}

/// Sums `term(row, column, entry)` over the rows of a matrix.
fn column_sums(sums: &mut [f32], matrix: &[f32], term: impl Fn(usize, usize, f32) -> f32) {
    sums.fill(0.0);
    for (row, entries) in matrix.chunks_exact(sums.len()).enumerate() {
        for (column, (sum, entry)) in sums.iter_mut().zip(entries).enumerate() {
            *sum += term(row, column, *entry);
        }
    }
}

/// A layer with its gradient and optimiser state.
pub(super) struct Layer {
    inputs: usize,
    units: usize,
    /// The weights with one row per input, then the biases, then the gains of a normalised layer.
    pub(super) parameters: Vec<f32>,
    gradient: Vec<f32>,
    normalisation: Option<Normalisation>,
    adam: Adam<f32>,
}

impl Layer {
    /// Creates a layer with the initialisation of `PyTorch`.
    pub(super) fn new([inputs, units]: [usize; 2], is_hidden: bool, rng: &mut impl Rng) -> Self {
        let limit = 1.0 / (inputs as f64).sqrt();
        // A hidden layer draws only its weights. Its biases start at 0 and its gains at 1.
        let random_biases = if is_hidden { 0 } else { units };
        let random_count = inputs * units + random_biases;
        let draws = (0..random_count).map(|_| uniform(rng, -limit, limit) as f32);
        let mut parameters: Vec<f32> = draws.collect();
        if is_hidden {
            parameters.resize(random_count + units, 0.0);
            parameters.resize(random_count + 2 * units, 1.0);
        }

        Self {
            inputs,
            units,
            gradient: vec![0.0; parameters.len()],
            normalisation: is_hidden.then(|| Normalisation::new(units)),
            adam: Adam::new(parameters.len(), 0.0, Betas::DEFAULT, 1e-8),
            parameters,
        }
    }

    /// Writes the outputs for the inputs `x` to `y`.
    pub(super) fn forward(&mut self, statistics: Statistics, x: &[f32], y: &mut Vec<f32>) {
        let rows = x.len() / self.inputs;
        let (weights, rest) = self.parameters.split_at(self.inputs * self.units);
        let (biases, gains) = rest.split_at(self.units);
        y.resize(rows * self.units, 0.0);
        let weights = Matrix::new(weights, self.inputs, self.units);
        multiply(Matrix::new(x, rows, self.inputs), weights, y);

        if let Some(normalisation) = &mut self.normalisation {
            normalisation.forward(statistics, gains, y);
        }
        for row in y.chunks_exact_mut(self.units) {
            row.iter_mut().zip(biases).for_each(|(y, b)| *y += b);
        }
    }

    /// Backpropagates the gradient of the last outputs through the biases and the normalisation.
    pub(super) fn backward(&mut self, dy: &mut [f32]) {
        let weights = self.inputs * self.units;
        let (bias_gradient, gain_gradient) = self.gradient[weights..].split_at_mut(self.units);
        column_sums(bias_gradient, dy, |_, _, dy| dy);
        if let Some(normalisation) = &self.normalisation {
            let gains = &self.parameters[weights + self.units..];
            normalisation.backward(gains, bias_gradient, gain_gradient, dy);
        }
    }

    /// Continues [`Layer::backward`] through the weights and the ReLU that produced `x`.
    pub(super) fn input_gradient(&self, x: &[f32], dy: &[f32], dx: &mut Vec<f32>) {
        let weights = &self.parameters[..self.inputs * self.units];
        let weights = Matrix::new(weights, self.inputs, self.units);
        let dy = Matrix::new(dy, dy.len() / self.units, self.units);
        dx.resize(x.len(), 0.0);
        multiply(dy, weights.t(), dx);
        for (dx, x) in dx.iter_mut().zip(x) {
            *dx = if *x > 0.0 { *dx } else { 0.0 };
        }
    }

    /// Continues [`Layer::backward`] to the weights, and takes a step of Adam or of plain SGD.
    pub(super) fn step(&mut self, x: &[f32], dy: &[f32], step_size: f64, is_adam: bool) {
        let rows = x.len() / self.inputs;
        multiply(
            Matrix::new(x, rows, self.inputs).t(),
            Matrix::new(dy, rows, self.units),
            &mut self.gradient[..self.inputs * self.units],
        );

        if is_adam {
            self.adam.set_step_size(step_size);
            self.adam.begin();
            self.adam.update(0, &mut self.parameters, &self.gradient);
        } else {
            kit_optimisers::descend(step_size as f32, &mut self.parameters, &self.gradient);
        }
    }
}
