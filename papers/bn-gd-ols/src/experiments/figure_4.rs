//! Figure 4 (MNIST): the loss of a one-layer classifier after an epoch, against the learning rate.
//!
//! Section 4.3 gives the network and the batch size. The authors' scripts `mnist_m4_*.py` give the
//! learning rates, and measure the loss on a batch after its own update.

use harness_cell::ranges::{AtLeastOne, Positive};
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared};
use kit_training::Batches;
use kit_vision::Images;
use serde::Deserialize;

use crate::softmax::{Classifier, Image};

const BATCH: usize = 100;
/// The paper measures one batch. Our tests average over this many last steps, which reduces the noise.
const MEASURED_STEPS: u64 = 20;
/// TensorFlow's loader sets aside the first twelfth of the training images.
const ROWS_PER_VALIDATION_ROW: usize = 12;

/// The paper's six curves.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Optimiser {
    /// SGD without normalisation.
    Plain,
    /// Batch normalisation, with one learning rate for all parameters.
    OneRate,
    /// Batch normalisation, whose scales and shifts have the learning rate 1.
    ScaleOne,
    ScaleTenth,
    ScaleHundredth,
    ScaleThousandth,
}

/// The non-zero pixels of all images.
pub(super) struct Split {
    training: Vec<Image>,
    test: Vec<Image>,
    pixels: usize,
    classes: usize,
}

#[derive(Debug, Deserialize)]
pub(super) struct Mnist {}

impl Shared for Mnist {
    const STREAMS: &'static [&'static str] = &[];
    /// The images, or the reason why a user's table has none.
    type Made = Result<Split, String>;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        let sparse = |images: &Images<'_>, first: usize| {
            let image = |row| Image::new(images.image(row), images.label(row));
            (first..images.rows()).map(image).collect()
        };
        Ok(Images::of(setup.dataset("mnist")?).map(|images| {
            let [training, test] = images.split();
            Split {
                training: sparse(&training, training.rows() / ROWS_PER_VALIDATION_ROW),
                test: sparse(&test, 0),
                pixels: images.pixels(),
                classes: images.classes(),
            }
        }))
    }

    fn bytes(made: &Self::Made) -> usize {
        let images = made
            .iter()
            .flat_map(|split| split.training.iter().chain(&split.test));
        images.map(Image::bytes).sum()
    }
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(super) struct Figure4 {
    optimiser: Optimiser,
    rate: Positive,
    steps: AtLeastOne,
}

impl Experiment for Figure4 {
    fn datasets(&self) -> Vec<&'static str> {
        vec!["mnist"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let shared = cell.shared::<Mnist>()?;
        let data = match &*shared {
            Ok(data) => data,
            Err(reason) => {
                return Ok(Outcome::Skipped {
                    reason: reason.clone(),
                });
            }
        };

        let rate = *self.rate;
        let scale_rate = match self.optimiser {
            Optimiser::Plain | Optimiser::OneRate => rate,
            Optimiser::ScaleOne => 1.0,
            Optimiser::ScaleTenth => 0.1,
            Optimiser::ScaleHundredth => 0.01,
            Optimiser::ScaleThousandth => 0.001,
        };
        let normalised = self.optimiser != Optimiser::Plain;
        let mut model = Classifier::new(
            data.pixels,
            data.classes,
            normalised,
            &mut cell.stream("weights")?,
        );

        let mut rng = cell.stream("batches")?;
        let mut batches = Batches::of_epochs(data.training.len(), BATCH.min(data.training.len()));
        let mut batch = Vec::new();
        let measured = MEASURED_STEPS.min(*self.steps);
        let mut loss = 0.0;
        for remaining in (0..*self.steps).rev() {
            cell.check_stop()?;
            batch.clear();
            batch.extend(
                batches
                    .draw(&mut rng)
                    .iter()
                    .map(|row| &data.training[*row as usize]),
            );
            model.step(&batch, rate, scale_rate);
            if remaining < measured {
                loss += model.loss(&batch) / measured as f64;
            }
        }

        let test: Vec<&Image> = data.test.iter().collect();
        let total = |batch: &[&Image]| model.loss(batch) * batch.len() as f64;
        let test_loss = test.chunks(BATCH).map(total).sum::<f64>() / test.len() as f64;
        cell.scalars(&[
            ("loss", loss),
            ("batch-loss", model.loss(&batch)),
            ("test-loss", test_loss),
        ])?;
        Ok(Outcome::Done)
    }
}
