//! A dense layer on [`Lanes`], followed by batch normalisation or by a bias.

use harness_numerics::kernels::widest_call;
use harness_numerics::random::uniform;
use kit_layers::batch_norm::BatchNorm;
use kit_layers::lanes::{Buffer, LANES, Lanes, ZERO, total};
use kit_layers::linear;
use kit_optimisers::{Adam, Betas};
use rand::Rng;

/// The ε that is added to the variance.
const EPSILON: f32 = 1e-5;
/// The weight of a batch in the running statistics.
const MOMENTUM: f32 = 0.1;

#[derive(Clone, Copy, Debug)]
pub(super) enum Mode {
    /// With dropout and the batch's own statistics. Every such pass updates the running ones.
    Training {
        examples: usize,
    },
    Testing,
}

/// A layer with its gradient and optimiser state.
pub(super) struct Layer {
    inputs: usize,
    pub(super) units: usize,
    /// The weights with one row per unit, then the biases, then the gains.
    parameters: Vec<f32>,
    gradient: Vec<f32>,
    adam: Adam<f32>,
    /// The output layer has none, and ignores its gains.
    normalisation: Option<BatchNorm>,
    /// The running mean and variance of each unit.
    running_moments: Vec<[f32; 2]>,
    /// The weighted sums of the inputs.
    sums: Buffer,
    /// The outputs, and then a gradient.
    pub(super) outputs: Buffer,
}

impl Layer {
    /// Creates a layer with the initialisation of `PyTorch`.
    pub(super) fn new([inputs, units]: [usize; 2], is_hidden: bool, rng: &mut impl Rng) -> Self {
        let limit = 1.0 / (inputs as f64).sqrt();
        let mut draw = || uniform(rng, -limit, limit) as f32;
        let mut parameters = vec![0.0; inputs * units];
        for index in 0..inputs * units {
            parameters[index % units * inputs + index / units] = draw();
        }
        parameters.extend((0..units).map(|_| if is_hidden { 0.0 } else { draw() }));
        parameters.resize((inputs + 2) * units, 1.0);

        Self {
            inputs,
            units,
            gradient: vec![0.0; parameters.len()],
            adam: Adam::new(parameters.len(), 0.0, Betas::DEFAULT, 1e-8),
            parameters,
            normalisation: is_hidden.then(|| BatchNorm::new(1, units)),
            running_moments: vec![[0.0, 1.0]; units],
            sums: Buffer::default(),
            outputs: Buffer::default(),
        }
    }

    /// Computes the weighted sums of the inputs `x`.
    pub(super) fn multiply(&mut self, x: &[Lanes]) {
        self.sums.reuse(x.len() / self.inputs * self.units);
        let weights = &self.parameters[..self.inputs * self.units];
        linear::forward(weights, self.inputs, x, &mut self.sums);
    }

    /// Computes the outputs from the weighted sums.
    pub(super) fn normalise(&mut self, mode: Mode) {
        self.outputs.reuse(self.sums.len());
        let (biases, gains) = self.parameters[self.inputs * self.units..].split_at(self.units);
        if let (Some(norm), Mode::Training { examples }) = (&mut self.normalisation, mode) {
            norm.forward(gains, biases, examples, &self.sums, &mut self.outputs);
            return self.update_running_moments(examples);
        }

        for (j, [mean, variance]) in self.running_moments.iter().enumerate() {
            let gain = match self.normalisation {
                Some(_) => gains[j] / (variance + EPSILON).sqrt(),
                None => 1.0,
            };
            for index in (j..self.sums.len()).step_by(self.units) {
                self.outputs[index] = self.sums[index].map(|u| gain * (u - mean) + biases[j]);
            }
        }
    }

    fn update_running_moments(&mut self, examples: usize) {
        // The unused lanes of the last group must not count.
        let (units, count) = (self.units, examples as f32);
        let mut used = ZERO;
        used[..=(examples - 1) % LANES].fill(1.0);
        let (full, last) = self.sums.split_at(self.sums.len() - units);

        widest_call(
            #[inline(always)]
            || {
                for (j, [mean, variance]) in self.running_moments.iter_mut().enumerate() {
                    let mut sum: Lanes = std::array::from_fn(|lane| used[lane] * last[j][lane]);
                    let mut squares = sum.map(|u| u * u);
                    for group in full.chunks_exact(units) {
                        for (lane, u) in group[j].iter().enumerate() {
                            sum[lane] += u;
                            squares[lane] += u * u;
                        }
                    }

                    let batch_mean = total(sum) / count;
                    let spread = (total(squares) - count * batch_mean * batch_mean).max(0.0);
                    *mean += MOMENTUM * (batch_mean - *mean);
                    *variance += MOMENTUM * (spread / (count - 1.0) - *variance);
                }
            },
        );
    }

    /// Turns the gradient of the outputs into that of the weighted sums, the biases and the gains.
    pub(super) fn backward(&mut self) {
        let gradient = &mut self.gradient[self.inputs * self.units..];
        gradient.fill(0.0);
        let (biases, gains) = gradient.split_at_mut(self.units);
        if let Some(norm) = &mut self.normalisation {
            norm.backward(&self.sums, &mut self.outputs, gains, biases);
        } else {
            for (index, dy) in self.outputs.iter().enumerate() {
                biases[index % self.units] += total(*dy);
            }
        }
    }

    /// Continues [`Layer::backward`] to the inputs.
    pub(super) fn input_gradient(&self, dx: &mut [Lanes]) {
        let weights = &self.parameters[..self.inputs * self.units];
        linear::backward(weights, self.inputs, &self.outputs, dx);
    }

    /// Continues [`Layer::backward`] to the weights, and takes an Adam step.
    pub(super) fn step(&mut self, x: &[Lanes], step_size: f64) {
        let weights = &mut self.gradient[..self.inputs * self.units];
        weights.fill(0.0);
        linear::add_gradient(self.inputs, x, &self.outputs, weights);

        self.adam.set_step_size(step_size);
        self.adam.begin();
        widest_call(
            #[inline(always)]
            || self.adam.update(0, &mut self.parameters, &self.gradient),
        );
    }
}
