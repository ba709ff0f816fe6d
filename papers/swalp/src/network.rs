//! Low-precision training of a network, with all stored and propagated numbers quantised.

use harness_cell::ranges::{BoundedInt, NonNegative, Positive};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::kernels::widest_call;
use kit_nets::{Activation, Hooks, Network, Targets, Workspace};
use kit_optimisers::{Average, Momentum, StepSizes};
use kit_training::{Batch, Batches, Examples, digits};
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::descent::Estimate;
use crate::rounding::{Number, Rounder, Rounding};

/// The state of SGD with momentum, as in the authors' code. Weights, gradients, momenta,
/// activations and backpropagated errors are in block floating point. A block is the incoming
/// weights of one unit, the biases of a layer, or a layer's outputs for a batch.
#[derive(Clone, Debug)]
pub struct Training<T> {
    /// The architecture.
    pub network: Network<T>,
    /// The low-precision weights w, which are also the gradient accumulator.
    pub weights: Vec<T>,
    momentum: Momentum<T>,
    gradient: Vec<T>,
    quantiser: Quantiser<T>,
    workspace: Workspace<T>,
}

/// A quantiser for activations, backpropagated errors and parameters.
#[derive(Clone, Debug)]
struct Quantiser<T> {
    bits: u32,
    rounder: Rounder<T>,
}

impl<T: Number> Hooks<T> for Quantiser<T> {
    fn values(&mut self, _layer: usize, values: &mut [T]) {
        self.rounder.block(self.bits, values);
    }

    fn slopes(&mut self, _layer: usize, gradient: &mut [T]) {
        self.rounder.block(self.bits, gradient);
    }
}

impl<T: Number> Quantiser<T> {
    fn parameters(&mut self, network: &Network<T>, values: &mut [T]) {
        let bits = self.bits;
        let rounder = &mut self.rounder;
        for (ranges, layer) in network.parameter_ranges().iter().zip(network.layers()) {
            rounder.columns(bits, layer.outputs, &mut values[ranges.weights.clone()]);
            rounder.block(bits, &mut values[ranges.bias.clone()]);
        }
    }
}

impl<T: Number> Training<T> {
    /// Creates a ReLU network with the given widths, He-normal weights and zero biases. The initial
    /// weights are rounded, whereas the authors' code first rounds them after one step.
    pub fn new(
        widths: &[usize],
        (bits, rounding): (u32, Rounding),
        weight_decay: f64,
        initial_rng: &mut ChaCha8Rng,
        rounding_rng: ChaCha8Rng,
    ) -> Self {
        // The ReLU's input may be positive where its rounded output is 0, so keep its mask.
        let relu = Activation::Relu {
            slope_at_zero: T::from_f64(1e-30),
        };
        let network = Network::dense(widths, relu);
        let mut weights = network.normal(2.0, initial_rng);

        let rounder = Rounder::new(rounding, rounding_rng);
        let mut quantiser = Quantiser { bits, rounder };
        quantiser.parameters(&network, &mut weights);

        Self {
            momentum: Momentum::new(weights.len(), T::from_f64(0.9), T::from_f64(weight_decay)),
            gradient: vec![T::ZERO; weights.len()],
            network,
            weights,
            quantiser,
            workspace: Workspace::default(),
        }
    }

    /// Takes one step on a batch: g = Q(∇); M ← 0.9M + g + wd·w; w ← Q(w − αM); M ← Q(M). Q is the
    /// quantiser, M the momentum buffer and wd the weight decay.
    pub fn step(&mut self, batch: Examples<'_, T>, step_size: f64) {
        let Self {
            network,
            weights,
            gradient,
            quantiser,
            workspace,
            momentum,
        } = self;

        network.forward_with(weights, batch.inputs, workspace, quantiser);
        let row_weight = T::from_f64(1.0 / batch.rows() as f64);
        workspace.set_loss_gradient(batch.targets, network.outputs(), row_weight);
        gradient.fill(T::ZERO);
        network.backward_with(weights, batch.inputs, workspace, gradient, quantiser);
        quantiser.parameters(network, gradient);

        let step_size = T::from_f64(step_size);
        widest_call(
            #[inline(always)]
            || momentum.step(step_size, weights, gradient),
        );
        quantiser.parameters(network, weights);
        quantiser.parameters(network, &mut momentum.velocity);
    }
}

/// Returns the step size in an epoch. It is `first` until 0.5 `start`, falls linearly to 1 % of
/// that at 0.9 `start`, and is `averaging` from `start` on.
pub fn scheduled_step(epoch: u64, start: u64, first: f64, averaging: f64) -> f64 {
    if epoch >= start {
        return averaging;
    }
    let descending = StepSizes::Ramp {
        first,
        last: 0.01 * first,
        from: 0.5 * start as f64,
        to: 0.9 * start as f64,
    };
    descending.at(epoch)
}

/// The number of training examples. The rest form the test set.
const TRAINING_ROWS: usize = 1000;
/// The batch size. An incomplete last batch is dropped.
const BATCH: usize = 32;
const WEIGHT_DECAY: f64 = 5e-4;
/// The `word-length` that selects single precision, the usual full-precision baseline.
const SINGLE: u64 = 32;
/// The `word-length` that selects double precision.
const DOUBLE: u64 = 64;

/// The step-size schedule.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Schedule {
    /// Decays until averaging starts, then rises to `averaging-step`.
    Averaging,
    /// Decays over all epochs.
    Decay,
}

/// One training run.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct TrainedNetwork {
    hidden_width: BoundedInt<1, 4096>,
    epochs: BoundedInt<2, 10_000>,
    average_from: BoundedInt<1, 10_000>,
    word_length: BoundedInt<2, DOUBLE>,
    rounding: Rounding,
    schedule: Schedule,
    step_size: Positive,
    averaging_step: NonNegative,
}

impl Shared for TrainedNetwork {
    const STREAMS: &'static [&'static str] = &["instance", "order", "rounding"];
    /// The test error in per cent and the test loss, of the average and of the iterate.
    type Made = [[f64; 2]; 2];

    fn validate(&self) -> Result<(), AxisError> {
        let is_valid = match self.word_length.get() {
            ..=16 => self.rounding != Rounding::None,
            SINGLE | DOUBLE => self.rounding == Rounding::None,
            _ => false,
        };
        if !is_valid {
            let message =
                "must be 32 or 64 if `rounding` is `none`, and 2 to 16 otherwise; set both axes";
            return Err(AxisError::invalid("word-length", message));
        }
        if (self.schedule == Schedule::Averaging) != (*self.averaging_step > 0.0) {
            return Err(AxisError::invalid(
                "averaging-step",
                "must be positive if `schedule` is `averaging`, and 0 if it is `decay`",
            ));
        }
        if self.average_from.get() >= self.epochs.get() {
            return Err(AxisError::invalid(
                "average-from",
                "must be less than `epochs`",
            ));
        }
        Ok(())
    }

    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        if self.word_length.get() == DOUBLE {
            self.scores::<f64>(setup)
        } else {
            self.scores::<f32>(setup)
        }
    }

    fn bytes(scores: &Self::Made) -> usize {
        size_of_val(scores)
    }
}

impl TrainedNetwork {
    /// Trains a network and returns `[test error in percent, test loss]`, first for the averaged
    /// weights and then for the last iterate.
    fn scores<T: Number>(&self, setup: &Setup<'_, '_>) -> Result<[[f64; 2]; 2], CellError> {
        let mut initial_rng = setup.stream("instance")?;
        let images = digits(setup.dataset("digits")?, TRAINING_ROWS, &mut initial_rng);
        let width = images[0].width;
        let inputs = [0, 1].map(|part| -> Vec<T> {
            images[part]
                .inputs
                .iter()
                .map(|pixel| T::from_f64(*pixel))
                .collect()
        });
        let [train, test] = [0, 1].map(|part| Examples {
            width,
            inputs: &inputs[part],
            targets: Targets::Classes(&images[part].classes),
        });

        let widths = [width, self.hidden_width.size(), 10];
        let precision = (self.word_length.get() as u32, self.rounding);
        let rounding_rng = setup.stream("rounding")?;
        let mut training = Training::new(
            &widths,
            precision,
            WEIGHT_DECAY,
            &mut initial_rng,
            rounding_rng,
        );
        let average = self.train(&mut training, train, &mut setup.stream("order")?);

        let mut workspace = Workspace::default();
        Ok([&average, &training.weights].map(|weights| {
            let network = &training.network;
            network.forward(weights, test.inputs, &mut workspace);
            let error_rate = 1.0 - test.accuracy(&workspace);
            [100.0 * error_rate, test.mean_loss(&mut workspace)]
        }))
    }

    /// Trains for all epochs, and returns the average of the weights.
    fn train<T: Number>(
        &self,
        training: &mut Training<T>,
        examples: Examples<'_, T>,
        rng: &mut ChaCha8Rng,
    ) -> Vec<T> {
        let mut average = Average::new(training.weights.len());
        let mut batches = Batches::of_epochs(TRAINING_ROWS, BATCH);
        let mut batch = Batch::default();
        let start = match self.schedule {
            Schedule::Averaging => self.average_from.get(),
            Schedule::Decay => self.epochs.get(),
        };

        for epoch in 0..self.epochs.get() {
            let step_size = scheduled_step(epoch, start, *self.step_size, *self.averaging_step);
            for _ in 0..TRAINING_ROWS / BATCH {
                batch.gather(examples, batches.draw(rng));
                training.step(batch.examples(), step_size);
                if epoch >= start {
                    widest_call(
                        #[inline(always)]
                        || average.add(&training.weights, T::ONE),
                    );
                }
            }
        }
        average.mean
    }
}

/// Measures the test error and test loss of a trained network (E6).
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct SmallNetwork {
    schedule: Schedule,
    estimate: Estimate,
}

impl Experiment for SmallNetwork {
    fn validate(&self) -> Result<(), AxisError> {
        if self.schedule == Schedule::Decay && self.estimate == Estimate::Average {
            return Err(AxisError::invalid(
                "estimate",
                "must be `iterate` if `schedule` is `decay`, which has no average",
            ));
        }
        Ok(())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let [error, loss] = cell.shared::<TrainedNetwork>()?[self.estimate as usize];
        cell.scalars(&[("error", error), ("test-loss", loss)])?;
        Ok(Outcome::Done)
    }
}
