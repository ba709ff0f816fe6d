//! Training by Adam, and what is done with the step sizes τ meanwhile.

use std::mem::take;

use harness_numerics::kernels::vectorised_call;
use harness_numerics::random::uniform;
use harness_numerics::real::Real;
use kit_nets::Targets;
use kit_nets::loss::count_correct;
use kit_optimisers::{Adam, Memories};
use kit_training::{Batch, Batches, Examples};
use rand::Rng;
use serde::Deserialize;

use crate::network::{Network, Passes};

/// No learned step gets smaller. Negative ones would make a network of any horizon as good as a longer one.
const LEAST_STEP: f64 = 1e-4;

/// Where the steps start, and whether they are learned. T is the horizon and L the number of layers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StepSizes {
    /// They stay T/L.
    Fixed,
    /// Each is learned, from T/L on.
    Learned,
    /// One common step is learned, from T/L on.
    Shared,
    /// Each is learned, from T/L on, but their sum stays T.
    SumKept,
    /// They stay T.
    FixedLarge,
    /// Each is learned, from T on, at ten times the rate: else they would hardly move.
    LearnedLarge,
    /// The same, from random numbers between 0 and T on, as in the authors' code.
    LearnedRandom,
}

impl StepSizes {
    /// τ before training.
    pub fn start(self, horizon: f64, depth: usize, rng: &mut impl Rng) -> Vec<f64> {
        let step = |_| match self {
            Self::FixedLarge | Self::LearnedLarge => horizon,
            Self::LearnedRandom => uniform(rng, 0.0, horizon),
            _ => horizon / depth as f64,
        };
        (0..depth).map(step).collect()
    }

    /// Their learning rate over that of the weights.
    const fn relative_rate(self) -> f64 {
        match self {
            Self::Fixed | Self::FixedLarge => 0.0,
            Self::Learned | Self::Shared | Self::SumKept => 1.0,
            Self::LearnedLarge | Self::LearnedRandom => 10.0,
        }
    }
}

/// A network in training.
#[derive(Clone, Debug)]
pub struct Training<'a, T> {
    /// What is trained.
    pub network: Network<T>,
    step_sizes: StepSizes,
    /// T.
    horizon: f64,
    examples: Examples<'a, T>,
    batches: Batches,
    batch: Batch<T>,
    passes: Passes<T>,
    output_slopes: Vec<T>,
    weights_adam: Adam<T>,
    steps_adam: Adam<f64>,
}

impl<'a, T: Real> Training<'a, T> {
    /// Before the first batch.
    pub fn new(
        network: Network<T>,
        step_sizes: StepSizes,
        examples: Examples<'a, T>,
        batch: usize,
    ) -> Self {
        Self {
            step_sizes,
            horizon: network.steps.iter().sum(),
            examples,
            batches: Batches::of_epochs(examples.rows(), batch),
            batch: Batch::default(),
            passes: Passes::default(),
            output_slopes: Vec::new(),
            weights_adam: Adam::new(network.parameters.len(), 0.0, Memories::USUAL, 1e-8),
            steps_adam: Adam::new(network.steps.len(), 0.0, Memories::USUAL, 1e-8),
            network,
        }
    }

    /// Learns from every example once.
    pub fn epoch(&mut self, rate: f64, rng: &mut impl Rng) {
        set_rate(&mut self.weights_adam, rate);
        set_rate(&mut self.steps_adam, rate * self.step_sizes.relative_rate());
        loop {
            self.batch.gather(self.examples, self.batches.draw(rng));
            self.learn();
            if self.batches.is_at_start() {
                break;
            }
        }
    }

    /// One step of Adam on the batch.
    fn learn(&mut self) {
        let (network, passes, batch) = (&mut self.network, &mut self.passes, self.batch.examples());
        network.forward(batch.inputs, passes);
        let width = passes.outputs.len() / batch.rows();
        self.output_slopes.clone_from(&passes.outputs);
        let share = T::from_f64(1.0 / batch.rows() as f64);
        batch.targets.slopes(&mut self.output_slopes, width, share);
        network.backward(&self.output_slopes, passes);
        let (adam, parameters) = (&mut self.weights_adam, &mut network.parameters);
        adam.begin();
        vectorised_call(
            #[inline(always)]
            || adam.update(0, parameters, &passes.gradient),
        );
        if matches!(self.step_sizes, StepSizes::Fixed | StepSizes::FixedLarge) {
            return;
        }
        if self.step_sizes == StepSizes::Shared {
            let mean = passes.step_slopes.iter().sum::<f64>() / passes.step_slopes.len() as f64;
            passes.step_slopes.fill(mean);
        }
        self.steps_adam.begin();
        self.steps_adam
            .update(0, &mut network.steps, &passes.step_slopes);
        for step in &mut network.steps {
            *step = step.max(LEAST_STEP);
        }
        if self.step_sizes == StepSizes::SumKept {
            let factor = self.horizon / network.steps.iter().sum::<f64>();
            network.steps.iter_mut().for_each(|step| *step *= factor);
        }
    }

    /// On these examples: the mean loss, and the share of wrong classes or the mean squared error.
    pub fn measure(&mut self, examples: Examples<'_, T>) -> [f64; 2] {
        self.network.forward(examples.inputs, &mut self.passes);
        let outputs = &mut self.passes.outputs;
        let (rows, count) = (examples.rows() as f64, outputs.len() as f64);
        let width = outputs.len() / examples.rows();
        let right = match examples.targets {
            Targets::Classes(classes) => count_correct(outputs, width, classes) as f64,
            Targets::Values(_) => 0.0,
        };
        let loss = examples.targets.total(outputs, width).to_f64();
        match examples.targets {
            Targets::Classes(_) => [loss / rows, 1.0 - right / rows],
            Targets::Values(_) => [loss / rows, 2.0 * loss / count],
        }
    }
}

/// The same method with another rate from now on.
fn set_rate<T: Real>(adam: &mut Adam<T>, rate: f64) {
    let moments = (take(&mut adam.first), take(&mut adam.second));
    *adam = Adam::new(0, rate, Memories::USUAL, 1e-8).resumed(adam.steps(), moments);
}
