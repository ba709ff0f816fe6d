//! Training of one network to a target loss.

use harness_numerics::random::shuffle;
use kit_optimisers::{Adam, Betas};
use rand::Rng;
use serde::Deserialize;

use crate::fast::network::{Activation, Network};
use crate::fast::passes::{BATCH, Method, Panel, Passes};
use crate::problems::data::Samples;

/// The optimiser and its step size, which may depend on the depth L.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Steps {
    /// Adam with step size 0.01 at every depth, as in the authors' configuration for tanh.
    Released,
    /// Adam with step size 0.02 L^−½.
    Root,
    /// Adam with step size 0.001.
    Small,
    /// SGD with step size 0.1.
    Descent,
}

impl Steps {
    /// Creates the optimiser for a network.
    pub fn method<const D: usize>(self, network: &Network<f32, D>) -> Method<f32> {
        let step_size = match self {
            Self::Released => 0.01,
            Self::Root => 0.02 / (network.depth() as f64).sqrt(),
            Self::Small => 0.001,
            Self::Descent => return Method::Descent(0.1),
        };
        adam(network, step_size)
    }
}

/// Creates Adam with its standard decay rates for a network.
pub(crate) fn adam<const D: usize>(network: &Network<f32, D>, step_size: f64) -> Method<f32> {
    let parameters = network.weights.len() + network.scales.len();
    Method::Adam(Adam::new(parameters, step_size, Betas::DEFAULT, 1e-8))
}

/// The loss that must fall below the tolerance.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Stop {
    /// The mean loss of an epoch, as in the authors' code.
    #[default]
    Epoch,
    /// The loss of one batch, whose update is then skipped.
    Batch,
}

/// The outcome of a training run.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct TrainingOutcome {
    /// The mean of the last epoch's batch losses, each taken before its update. If one batch ended
    /// the training, that batch's loss; infinite if no epoch ran.
    pub loss: f64,
    /// The number of epochs started.
    pub epochs: u64,
    /// The number of parameter updates.
    pub updates: u64,
    /// Whether the loss fell below the tolerance.
    pub converged: bool,
}

/// The stopping rule of the authors' code. Training ends if an epoch's mean loss is below the
/// tolerance, if five consecutive epochs fail to improve it by 1 %, or at the epoch limit.
pub(crate) struct Progress {
    pub(crate) outcome: TrainingOutcome,
    tolerance: f64,
    max_epochs: u64,
    best: f64,
    stalled: u32,
}

impl Progress {
    const PATIENCE: u32 = 5;

    pub(crate) const fn new(tolerance: f64, max_epochs: u64) -> Self {
        Self {
            outcome: TrainingOutcome {
                loss: f64::INFINITY,
                epochs: 0,
                updates: 0,
                converged: false,
            },
            tolerance,
            max_epochs,
            best: f64::INFINITY,
            stalled: 0,
        }
    }

    /// Counts another epoch, or returns `false` if training has ended.
    pub(crate) fn start_epoch(&mut self) -> bool {
        let continues = self.outcome.epochs < self.max_epochs
            && self.stalled < Self::PATIENCE
            && !self.outcome.converged;
        self.outcome.epochs += u64::from(continues);
        continues
    }

    /// Records an epoch's mean loss. A loss that is not finite ends the training.
    pub(crate) fn end_epoch(&mut self, loss: f64) {
        self.outcome.loss = loss;
        self.outcome.converged = loss < self.tolerance;
        if loss < 0.99 * self.best {
            (self.best, self.stalled) = (loss, 0);
        } else if loss.is_finite() {
            self.stalled += 1;
        } else {
            self.stalled = Self::PATIENCE;
        }
    }
}

/// Trains until the loss is below the tolerance, five consecutive epochs fail to improve the mean
/// loss by 1 %, or the epoch limit is reached. Samples are reshuffled in every epoch.
pub fn train<A: Activation, const D: usize, const P: usize>(
    passes: &mut Passes<f32, D, P>,
    network: &mut Network<f32, D>,
    samples: &Samples<D>,
    (steps, stop, tolerance, max_epochs): (Steps, Stop, f64, u64),
    rng: &mut impl Rng,
) -> TrainingOutcome {
    let plan = (steps.method(network), stop, tolerance, max_epochs);
    train_with::<A, D, P>(passes, network, samples, plan, rng)
}

/// Like [`train`], with any optimiser.
pub(crate) fn train_with<A: Activation, const D: usize, const P: usize>(
    passes: &mut Passes<f32, D, P>,
    network: &mut Network<f32, D>,
    samples: &Samples<D>,
    (mut method, stop, tolerance, max_epochs): (Method<f32>, Stop, f64, u64),
    rng: &mut impl Rng,
) -> TrainingOutcome {
    let mut order: Vec<u32> = (0..samples.0.len() as u32).collect();
    let mut batch: [Panel<f32, D>; 2] = [[[0.0; BATCH]; D]; 2];
    let mut progress = Progress::new(tolerance, max_epochs);
    let batch_tolerance = if stop == Stop::Batch { tolerance } else { 0.0 };
    while progress.start_epoch() {
        shuffle(rng, &mut order);
        let mut sum = 0.0;
        for rows in order.chunks_exact(BATCH) {
            samples.gather(rows, &mut batch);
            let loss = passes.step_above::<A>(network, &batch, &mut method, batch_tolerance);
            if loss < batch_tolerance {
                return TrainingOutcome {
                    loss,
                    converged: true,
                    ..progress.outcome
                };
            }
            sum += loss;
            progress.outcome.updates += 1;
        }
        progress.end_epoch(sum / (order.len() / BATCH) as f64);
    }
    progress.outcome
}
