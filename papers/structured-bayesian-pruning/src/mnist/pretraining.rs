//! Training without noise, which all runs of a replicate share.

use harness_cell::ranges::{BoundedInt, NonNegative};
use harness_cell::{CellError, Setup, Shared};
use kit_vision::{Images, Score};
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use super::batch::Batch;
use super::layer::Penalty;
use super::network::Network;
use super::training::{Regulariser, Trained, schedule, train_epoch};
use super::widths;

/// The axes of [`super::DenseMnist`] on which pretraining depends.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Pretraining {
    pretraining_epochs: BoundedInt<1, 100_000>,
    pretraining_penalty: NonNegative,
}

pub(crate) struct Pretrained {
    pub(super) weights: Vec<f32>,
    /// The score on the test images at the start and after each epoch.
    pub(super) scores: Vec<Score>,
}

impl Shared for Pretraining {
    const STREAMS: &'static [&'static str] = &["start"];
    type Made = Pretrained;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Pretrained, CellError> {
        // The experiment has already skipped a dataset without images.
        let images = Images::of(setup.dataset("mnist")?).map_err(CellError::Bug)?;
        let [images, test_images] = images.split();
        let batches = Batch::all(&images);

        let mut network = Network::new(&widths(&images));
        let mut weights = Trained::new(network.initial(&mut setup.stream("start")?));
        let ones = vec![1.0; network.units()];
        let mut scores = vec![network.score(&weights.values, &ones, &test_images)];

        let epochs = self.pretraining_epochs.get();
        let penalty = *self.pretraining_penalty as f32;
        for epoch in 0..epochs {
            let decay = Regulariser::<ChaCha8Rng>::Weights(Penalty::Squares(penalty));
            train_epoch(
                &mut network,
                &batches,
                &mut weights,
                decay,
                schedule(epoch, epochs),
            );
            scores.push(network.score(&weights.values, &ones, &test_images));
        }

        Ok(Pretrained {
            weights: weights.values,
            scores,
        })
    }

    fn bytes(value: &Pretrained) -> usize {
        size_of_val(&value.weights[..])
    }
}
