//! Training by Adam, with several ways of treating the step sizes τ.
//!
//! Numbered comments quote the pseudo-code of the paper's page. Its lines 3 to 5 are
//! [`Network::forward`].

use harness_numerics::kernels::vectorised_call;
use harness_numerics::random::uniform;
use harness_numerics::real::Real;
use kit_nets::Targets;
use kit_nets::loss::count_correct;
use kit_optimisers::{Adam, Betas};
use kit_training::{Batch, Batches, Examples};
use rand::Rng;
use serde::Deserialize;

use crate::network::{Network, Passes};

/// The lower bound on learned step sizes. Negative steps would let a network of any horizon match
/// one with a longer horizon.
const MIN_STEP: f64 = 1e-4;

/// The factor by which scheduled steps grow. Learned steps grow about as much on digits.
const GROWTH: f64 = 4.0;

/// Training state.
#[derive(Clone, Debug)]
pub struct Training<'a, T> {
    /// The network being trained.
    pub network: Network<T>,
    step_sizes: StepSizes,
    /// The learning rate of the step sizes relative to that of the weights.
    pub(crate) step_rate: f64,
    /// The horizon T.
    horizon: f64,
    examples: Examples<'a, T>,
    batches: Batches,
    batch: Batch<T>,
    passes: Passes<T>,
    output_gradient: Vec<T>,
    weights_adam: Adam<T>,
    steps_adam: Adam<f64>,
}

impl<'a, T: Real> Training<'a, T> {
    /// Trains for one epoch.
    pub fn epoch(&mut self, rate: f64, rng: &mut impl Rng) {
        self.weights_adam.set_step_size(rate);
        self.steps_adam.set_step_size(rate * self.step_rate);

        // 2: for each mini-batch x:
        loop {
            self.batch.gather(self.examples, self.batches.draw(rng));
            self.learn();
            if self.batches.is_at_start() {
                break;
            }
        }
    }

    /// Takes one Adam step on the current batch.
    fn learn(&mut self) {
        let batch = self.batch.examples();
        let network = &mut self.network;
        let passes = &mut self.passes;

        // 3: u ← tanh(x·W + b)
        // 4: for l = 1, …, L:
        // 5: u ← u + τₗ·tanh(u·Kₗ + bₗ)
        network.forward(batch.inputs, passes);

        // 6: take an Adam step on loss(u·V + c), for all weights and all τₗ
        let width = passes.outputs.len() / batch.rows();
        self.output_gradient.clone_from(&passes.outputs);
        let scale = T::from_f64(1.0 / batch.rows() as f64);
        batch
            .targets
            .loss_gradient(&mut self.output_gradient, width, scale);
        network.backward(&self.output_gradient, passes);

        let adam = &mut self.weights_adam;
        let parameters = &mut network.parameters;
        adam.begin();
        vectorised_call(
            #[inline(always)]
            || adam.update(0, parameters, &passes.gradient),
        );
        if self.step_sizes.relative_rate() > 0.0 {
            self.update_step_sizes();
        }
    }

    fn update_step_sizes(&mut self) {
        let steps = &mut self.network.steps;
        let gradient = &mut self.passes.step_slopes;
        if self.step_sizes == StepSizes::Shared {
            let mean = gradient.iter().sum::<f64>() / gradient.len() as f64;
            gradient.fill(mean);
        }
        self.steps_adam.begin();
        self.steps_adam.update(0, steps, gradient);

        // 7: τₗ ← max(τₗ, 0.0001)
        for step in &mut *steps {
            *step = step.max(MIN_STEP);
        }

        if self.step_sizes == StepSizes::SumKept {
            let factor = self.horizon / steps.iter().sum::<f64>();
            for step in steps {
                *step *= factor;
            }
        }
    }

    /// Creates the training state.
    pub fn new(
        network: Network<T>,
        step_sizes: StepSizes,
        examples: Examples<'a, T>,
        batch: usize,
    ) -> Self {
        Self {
            step_sizes,
            step_rate: step_sizes.relative_rate(),
            horizon: network.steps.iter().sum(),
            examples,
            batches: Batches::of_epochs(examples.rows(), batch),
            batch: Batch::default(),
            passes: Passes::default(),
            output_gradient: Vec::new(),
            weights_adam: Adam::new(network.parameters.len(), 0.0, Betas::DEFAULT, 1e-8),
            steps_adam: Adam::new(network.steps.len(), 0.0, Betas::DEFAULT, 1e-8),
            network,
        }
    }

    /// Returns the mean loss, and the classification error rate or the mean squared error.
    pub fn measure(&mut self, examples: Examples<'_, T>) -> [f64; 2] {
        self.network.forward(examples.inputs, &mut self.passes);
        let outputs = &mut self.passes.outputs;
        let rows = examples.rows() as f64;
        let count = outputs.len() as f64;
        let width = outputs.len() / examples.rows();

        let correct = match examples.targets {
            Targets::Classes(classes) => count_correct(outputs, width, classes) as f64,
            Targets::Values(_) => 0.0,
        };
        let loss = examples.targets.total(outputs, width).to_f64();
        match examples.targets {
            Targets::Classes(_) => [loss / rows, 1.0 - correct / rows],
            Targets::Values(_) => [loss / rows, 2.0 * loss / count],
        }
    }
}

/// The initialisation and training of the step sizes. T is the horizon and L the number of layers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StepSizes {
    /// Fixed at T/L.
    Fixed,
    /// Learned per layer, starting from T/L.
    Learned,
    /// One learned step size for all layers, starting from T/L.
    Shared,
    /// Like `Learned`, with the sum constrained to T.
    SumKept,
    /// Fixed at T.
    FixedLarge,
    /// Learned per layer, starting from T. The learning rate is ten times higher, or they would
    /// hardly move.
    LearnedLarge,
    /// Like `LearnedLarge`, starting from uniform values between 0 and T, as in the authors' code.
    LearnedRandom,
    /// Not learned, but raised linearly from T/L in the first epoch to 4T/L in the last.
    Scheduled,
}

impl StepSizes {
    /// Returns the initial step sizes τ.
    pub fn start(self, horizon: f64, depth: usize, rng: &mut impl Rng) -> Vec<f64> {
        (0..depth)
            .map(|_| match self {
                Self::FixedLarge | Self::LearnedLarge => horizon,
                Self::LearnedRandom => uniform(rng, 0.0, horizon),
                // 1: τₗ ← 1/L for every layer (with the horizon T = 1)
                _ => horizon / depth as f64,
            })
            .collect()
    }

    /// Sets scheduled steps for an epoch, which is counted from 0. Other steps are left unchanged.
    pub(crate) fn schedule(self, steps: &mut [f64], horizon: f64, epoch: u64, epochs: u64) {
        if self == Self::Scheduled {
            let progress = epoch as f64 / (epochs - 1).max(1) as f64;
            steps.fill(horizon / steps.len() as f64 * (1.0 + (GROWTH - 1.0) * progress));
        }
    }

    /// Returns the learning rate of the step sizes relative to that of the weights.
    const fn relative_rate(self) -> f64 {
        match self {
            Self::Fixed | Self::FixedLarge | Self::Scheduled => 0.0,
            Self::Learned | Self::Shared | Self::SumKept => 1.0,
            Self::LearnedLarge | Self::LearnedRandom => 10.0,
        }
    }
}
