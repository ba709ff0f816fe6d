//! Mini-batch training by Adam, with noise on the weights.

use std::ops::RangeInclusive;

use harness_numerics::kernels::vectorised_call;
use harness_numerics::random::{uniform_below, unit};
use harness_numerics::real::Real;
use kit_nets::{Network, Targets};
use kit_optimisers::{Adam, Betas};
use kit_tables::Labelled;
use kit_training::{Batches, Examples, Training};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use crate::noise::Noise;
use crate::pruning::relu_network;

const BATCH: usize = 16;
const LEARNING_RATE: f64 = 0.01;

/// Adam with an externally scaled learning rate.
#[derive(Clone, Debug)]
pub struct Optimiser {
    adam: Adam<f64>,
    change: Vec<f64>,
}

impl Optimiser {
    /// Creates the optimiser for `parameters` parameters.
    pub fn new(parameters: usize, learning_rate: f64) -> Self {
        let decay_rates = Betas {
            keep: [0.95, 0.999],
            take: [0.05, 0.001],
        };
        Self {
            adam: Adam::new(parameters, learning_rate, decay_rates, 1e-8),
            change: vec![0.0; parameters],
        }
    }

    /// Takes a step with `rate_factor` times the learning rate.
    pub fn step(&mut self, rate_factor: f64, parameters: &mut [f64], gradient: &[f64]) {
        let Self { adam, change } = self;
        adam.begin();
        vectorised_call(
            #[inline(always)]
            || {
                change.fill(0.0);
                adam.update(0, change, gradient);
                for (parameter, change) in parameters.iter_mut().zip(&*change) {
                    *parameter += rate_factor * change;
                }
            },
        );
    }
}

/// A network with its training set and number of steps.
#[derive(Clone, Debug)]
pub struct Task {
    /// The network.
    pub network: Network<f64>,
    /// The training images.
    pub images: Labelled,
    /// The total number of training steps S.
    pub steps: u64,
}

impl Task {
    /// Creates a task with random images and labels, for tests and benchmarks.
    pub fn random(widths: &[usize], images: usize, steps: u64) -> Self {
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let classes = widths[widths.len() - 1] as u32;
        let mut inputs = vec![0.0; images * widths[0]];
        inputs.fill_with(|| unit(&mut rng));
        let images = Labelled {
            width: widths[0],
            inputs,
            classes: (0..images)
                .map(|_| uniform_below(&mut rng, classes))
                .collect(),
        };

        Self {
            network: relu_network(widths),
            images,
            steps,
        }
    }

    /// Returns the widths of all layers, from inputs to outputs.
    pub fn widths(&self) -> Vec<usize> {
        let layers = self.network.layers().iter().map(|layer| layer.outputs);
        std::iter::once(self.network.inputs())
            .chain(layers)
            .collect()
    }

    /// Runs a subrange of the steps 1 to S. The learning rate is constant for the first half of the
    /// S steps, and decays to 0 in the second. The two generators are for the batches and the
    /// noise.
    pub fn train(
        &self,
        weights: &mut [f64],
        noise: &mut dyn Noise,
        steps: RangeInclusive<u64>,
        [batches, draws]: &mut [ChaCha8Rng; 2],
    ) {
        // The gradient, which takes most of the time, is computed in single precision.
        let network = relu_network(&self.widths());
        let inputs: Vec<f32> = self.images.inputs.iter().map(|x| *x as f32).collect();
        let examples = Examples {
            width: self.images.width,
            inputs: &inputs,
            targets: Targets::Classes(&self.images.classes),
        };
        let order = Batches::of_epochs(examples.rows(), BATCH);
        let mut training = Training::new(&network, examples, order);

        let mut optimiser = Optimiser::new(weights.len(), LEARNING_RATE);
        let mut noisy = weights.to_vec();
        let mut gradient = weights.to_vec();
        let mut rounded = vec![0.0_f32; weights.len()];
        for step in steps {
            noisy.copy_from_slice(weights);
            noise.add_to(&mut noisy, draws);
            convert(&noisy, &mut rounded);
            convert(training.gradient(&rounded, batches), &mut gradient);

            let rate_factor = self.rate_factor(step);
            noise.learn(weights, &noisy, &mut gradient, rate_factor);
            optimiser.step(rate_factor, weights, &gradient);
        }
    }

    /// Returns the factor on the learning rate in a step.
    fn rate_factor(&self, step: u64) -> f64 {
        if step <= self.steps / 2 {
            return 1.0;
        }
        (self.steps - step + 1) as f64 / (self.steps / 2 + 1) as f64
    }
}

/// Converts between precisions.
fn convert<S: Real, T: Real>(from: &[S], to: &mut [T]) {
    vectorised_call(
        #[inline(always)]
        || {
            for (to, from) in to.iter_mut().zip(from) {
                *to = T::from_f64(from.to_f64());
            }
        },
    );
}
