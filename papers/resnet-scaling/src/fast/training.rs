//! Training of one network to a target loss.

use harness_numerics::random::shuffle;
use kit_optimisers::{Adam, Betas};
use rand::Rng;
use serde::Deserialize;

use crate::fast::network::{Activation, Network};
use crate::fast::passes::{BATCH, Method, Panel, Passes};
use crate::problems::data::Samples;

/// The ε in Adam's denominator, which is PyTorch's default.
const ADAM_EPSILON: f64 = 1e-8;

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
    Method::Adam(Adam::new(
        parameters,
        step_size,
        Betas::DEFAULT,
        ADAM_EPSILON,
    ))
}

/// The outcome of a training run.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct TrainingOutcome {
    /// The mean of the last epoch's batch losses, each taken before its update; infinite if no epoch ran.
    pub loss: f64,
    /// The number of epochs started.
    pub epochs: u64,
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
    /// The number of epochs without an improvement after which training ends.
    const PATIENCE: u32 = 5;
    /// An epoch is an improvement if its loss is below this fraction of the best one.
    const IMPROVEMENT: f64 = 0.99;

    pub(crate) const fn new(tolerance: f64, max_epochs: u64) -> Self {
        Self {
            outcome: TrainingOutcome {
                loss: f64::INFINITY,
                epochs: 0,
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
        if continues {
            self.outcome.epochs += 1;
        }
        continues
    }

    /// Records an epoch's mean loss. A loss that is not finite ends the training.
    pub(crate) fn end_epoch(&mut self, loss: f64) {
        self.outcome.loss = loss;
        self.outcome.converged = loss < self.tolerance;

        if loss < Self::IMPROVEMENT * self.best {
            self.best = loss;
            self.stalled = 0;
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
    (steps, tolerance, max_epochs): (Steps, f64, u64),
    rng: &mut impl Rng,
) -> TrainingOutcome {
    let plan = Plan {
        method: steps.method(network),
        tolerance,
        max_epochs,
        trains_constant: false,
    };
    train_with::<A, D, P>(passes, network, samples, plan, rng)
}

/// The optimiser and the stopping rule of a training run.
pub(crate) struct Plan {
    pub(crate) method: Method<f32>,
    /// The target loss.
    pub(crate) tolerance: f64,
    pub(crate) max_epochs: u64,
    /// Whether Adam trains c in δ = c/L, instead of a shared δ itself.
    pub(crate) trains_constant: bool,
}

/// Like [`train`], with any optimiser.
pub(crate) fn train_with<A: Activation, const D: usize, const P: usize>(
    passes: &mut Passes<f32, D, P>,
    network: &mut Network<f32, D>,
    samples: &Samples<D>,
    mut plan: Plan,
    rng: &mut impl Rng,
) -> TrainingOutcome {
    let mut order: Vec<u32> = (0..samples.0.len() as u32).collect();
    let mut batch: [Panel<f32, D>; 2] = [[[0.0; BATCH]; D]; 2];
    let mut progress = Progress::new(plan.tolerance, plan.max_epochs);

    while progress.start_epoch() {
        shuffle(rng, &mut order);
        let mut sum = 0.0;
        for rows in order.chunks_exact(BATCH) {
            samples.gather(rows, &mut batch);
            let old_delta = network.scales[0];
            let loss = passes.step::<A>(network, &batch, &mut plan.method);
            if plan.trains_constant {
                // Apart from its ε, Adam ignores the gradient's scale, so its step for δ is that for c.
                let step = network.scales[0] - old_delta;
                network.scales[0] = old_delta + step / network.depth() as f32;
            }
            sum += loss;
        }
        progress.end_epoch(sum / (order.len() / BATCH) as f64);
    }
    progress.outcome
}

#[cfg(test)]
mod tests {
    use super::Progress;

    /// Returns the number of epochs if they have these losses, and then keep the last one.
    fn epochs(losses: &[f64]) -> u64 {
        let mut progress = Progress::new(0.5, 20);
        while progress.start_epoch() {
            let epoch = (progress.outcome.epochs as usize).min(losses.len());
            progress.end_epoch(losses[epoch - 1]);
        }
        progress.outcome.epochs
    }

    #[test]
    fn training_ends_five_epochs_after_the_last_improvement_by_one_per_cent() {
        assert_eq!(epochs(&[100.0, 99.05]), 1 + 5);
        assert_eq!(epochs(&[100.0, 98.95]), 2 + 5);
        // An improvement restarts the count.
        assert_eq!(epochs(&[100.0, 100.0, 100.0, 90.0]), 4 + 5);
        // Small gains add up, but recovering from a rise is no gain.
        assert_eq!(epochs(&[100.0, 99.4, 98.8]), 3 + 5);
        assert_eq!(epochs(&[100.0, 120.0, 100.0]), 1 + 5);
    }
}
