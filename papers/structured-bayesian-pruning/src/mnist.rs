//! The paper's dense network on MNIST: pretraining, then training with noise or group lasso.

mod batch;
mod group_lasso;
mod layer;
mod network;
mod pretraining;
mod sparse;
#[cfg(test)]
#[path = "../tests/unit/mnist.rs"]
mod tests;
mod training;

use std::cell::RefCell;

use harness_cell::ranges::{BoundedInt, NonNegative};
use harness_cell::{AxisError, CellContext, CellResult, Experiment, Outcome};
use kit_vision::{Images, Score};
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};

use self::batch::Batch;
use self::layer::Penalty;
use self::network::Network;
pub(crate) use self::pretraining::Pretraining;
use self::training::{Regulariser, Trained, initial_noise, posteriors, schedule, train_epoch};
use crate::posterior::Posterior;
use crate::pruning::{count, multiply_adds, removed_fraction, separation};

/// Returns the widths of the published network, from the pixels to the classes.
fn widths(images: &Images<'_>) -> [usize; 4] {
    [images.pixels(), 500, 300, images.classes()]
}

/// Group lasso removes a unit whose outgoing weights have at most this norm. Adam leaves an unused
/// group oscillating around zero by less.
const NEGLIGIBLE_NORM: f64 = 0.01;

/// The penalty that follows pretraining.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    #[default]
    Sbp,
    GroupLasso,
}

/// Records the error and size of the pruned network. The steps are epochs.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct DenseMnist {
    /// The number of epochs, including pretraining.
    epochs: BoundedInt<2, 100_000>,
    pretraining_epochs: BoundedInt<1, 100_000>,
    /// The coefficient of ½‖W‖² in pretraining, beside the loss summed over all images.
    pretraining_penalty: NonNegative,
    /// The weight κ of the KL divergence.
    divergence_weight: NonNegative,
    #[serde(default)]
    method: Method,
    /// Group lasso's coefficient of the norms of all rows and columns.
    group_penalty: Option<NonNegative>,
}

#[derive(Serialize, Deserialize)]
struct State {
    epoch: u64,
    weights: Trained<f32>,
    noise: Trained<f64>,
}

impl DenseMnist {
    /// Trains for one epoch, unless the shared pretraining already covers it.
    fn advance(
        &self,
        state: &mut State,
        network: &mut Network,
        batches: &[Batch],
        noise_stream: &ChaCha8Rng,
    ) {
        let pretraining = self.pretraining_epochs.get();
        if let Some(epoch) = state.epoch.checked_sub(pretraining) {
            let regulariser = if self.method == Method::GroupLasso {
                let squares = *self.pretraining_penalty as f32;
                let groups = self.group_penalty.map_or(1.0, |penalty| *penalty as f32);
                Regulariser::Weights(Penalty::Groups { squares, groups })
            } else {
                // A stream for each epoch keeps the generator out of the snapshots.
                let mut rng = noise_stream.clone();
                rng.set_stream(state.epoch);
                Regulariser::Divergence {
                    weight: *self.divergence_weight,
                    noise: &mut state.noise,
                    rng,
                }
            };

            let rate_factor = schedule(epoch, self.epochs.get() - pretraining);
            train_epoch(
                network,
                batches,
                &mut state.weights,
                regulariser,
                rate_factor,
            );
        }
        state.epoch += 1;
    }

    /// Returns the metrics after an epoch. `pretraining_scores` has the scores of the first epochs.
    fn evaluate(
        &self,
        state: &State,
        network: &mut Network,
        pretraining_scores: &[Score],
        test_images: &Images<'_>,
        widths: &[usize; 4],
    ) -> [(&'static str, f64); 11] {
        let weights = &state.weights.values;
        let pretraining = self.pretraining_epochs.get();
        let is_pretraining = state.epoch <= pretraining;

        let strengths: Vec<f64> = if self.method == Method::GroupLasso && !is_pretraining {
            let norms = network.outgoing_norms(weights);
            norms.iter().map(|norm| norm / NEGLIGIBLE_NORM).collect()
        } else {
            posteriors(&state.noise.values)
                .map(Posterior::signal_to_noise)
                .collect()
        };

        let before = pretraining_scores[state.epoch.min(pretraining) as usize];
        measure(
            state,
            widths,
            &strengths,
            1.0 - before.accuracy,
            |factors| {
                if is_pretraining {
                    before
                } else {
                    network.score(weights, factors, test_images)
                }
            },
        )
    }
}

impl Experiment for DenseMnist {
    fn validate(&self) -> Result<(), AxisError> {
        if self.pretraining_epochs.get() >= self.epochs.get() {
            return Err(AxisError::invalid(
                "pretraining-epochs",
                "must be less than `epochs`",
            ));
        }
        Ok(())
    }

    fn datasets(&self) -> Vec<&'static str> {
        vec!["mnist"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let [images, test_images] = match Images::of(cell.dataset("mnist")?) {
            Ok(images) => images.split(),
            Err(reason) => return Ok(Outcome::Skipped { reason }),
        };
        let widths = widths(&images);
        let batches = Batch::all(&images);

        let network = RefCell::new(Network::new(&widths));
        let pretrained = cell.shared::<Pretraining>()?;
        let mut state = State {
            epoch: 0,
            weights: Trained::new(pretrained.weights.clone()),
            noise: initial_noise(network.borrow().units()),
        };

        let noise_stream = cell.stream("noise")?;
        cell.run_steps_resumable(
            &mut state,
            |state| self.advance(state, &mut network.borrow_mut(), &batches, &noise_stream),
            |state, _epoch| {
                let network = &mut network.borrow_mut();
                self.evaluate(state, network, &pretrained.scores, &test_images, &widths)
            },
        )
    }
}

/// Prunes the units whose ratio of strength to threshold is at most 1, and returns the metrics.
/// `score` tests the network with given factors.
fn measure(
    state: &State,
    widths: &[usize; 4],
    ratios: &[f64],
    pretrained_error: f64,
    score: impl Fn(&[f64]) -> Score,
) -> [(&'static str, f64); 11] {
    let is_kept: Vec<bool> = ratios.iter().map(|ratio| *ratio > 1.0).collect();
    let means: Vec<f64> = if state.noise.is_trained() {
        posteriors(&state.noise.values)
            .map(Posterior::mean)
            .collect()
    } else {
        vec![1.0; ratios.len()]
    };
    let masked: Vec<f64> = means
        .iter()
        .zip(&is_kept)
        .map(|(mean, is_kept)| if *is_kept { *mean } else { 0.0 })
        .collect();

    let unpruned = score(&means);
    let pruned = if is_kept.contains(&false) {
        score(&masked)
    } else {
        unpruned
    };

    let (pixels, hidden) = is_kept.split_at(widths[0]);
    let (first, second) = hidden.split_at(widths[1]);
    let kept = [count(pixels), count(first), count(second), widths[3]];
    let error = 1.0 - pruned.accuracy;
    [
        ("error", error),
        ("loss", pruned.loss),
        ("pretrained-error", pretrained_error),
        ("error-increase", error - pretrained_error),
        ("change", pruned.accuracy - unpruned.accuracy),
        ("factor", multiply_adds(widths) / multiply_adds(&kept)),
        ("pixels", kept[0] as f64),
        ("first-width", kept[1] as f64),
        ("second-width", kept[2] as f64),
        ("hidden-removed", removed_fraction(hidden)),
        ("separation", separation(ratios)),
    ]
}
