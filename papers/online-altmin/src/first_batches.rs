//! Figure 1 with AM-mem, on 10,000 MNIST images, for learning rates that are tuned for the short run.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellResult, Experiment};
use kit_nets::Targets;
use kit_tables::{Labelled, shuffled};
use kit_training::{Batch, Batches, Examples};
use serde::Deserialize;

use crate::altmin::CodeSteps;
use crate::experiments::CLASSES;
use crate::mnist::{BATCH_SIZE, PIXEL_DEVIATION, PIXEL_MEAN};
use crate::network::{Network, Start as Initialisation, Units as Activation};
use crate::training::{self, Training};

/// The number of training images, if there are enough. The others form the test set.
const TRAINING_IMAGES: usize = 8000;

#[derive(Clone, Copy, Debug, Deserialize)]
enum Images {
    #[serde(rename = "mnist-10k")]
    Mnist,
}

impl Images {
    const fn name(self) -> &'static str {
        match self {
            Self::Mnist => "mnist-10k",
        }
    }
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    /// AM-Adam with the released code steps.
    Altmin,
    /// AM-mem with gradient steps on the printed objective.
    AltminMemory,
    /// Adam on the output layer only.
    Frozen,
    Adam,
    Sgd,
}

/// Measures a method's test accuracy after each mini-batch.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct FirstBatches {
    images: Images,
    width: BoundedInt<1, 1024>,
    method: Method,
    step_size: Positive,
    /// The step size of AM-mem's code updates. The other methods ignore it.
    code_step: Positive,
}

impl FirstBatches {
    fn training(&self, network: Network<f32>) -> Training<f32> {
        let step_size = *self.step_size;
        match self.method {
            Method::Altmin => {
                let steps = CodeSteps::released(BATCH_SIZE, self.width.size());
                Training::am_adam(network, steps, step_size)
            }
            Method::AltminMemory => {
                Training::am_mem(network, CodeSteps::on_objective(*self.code_step), step_size)
            }
            Method::Frozen => Training::new(network, training::Method::Frozen, step_size),
            Method::Adam => Training::new(network, training::Method::Adam, step_size),
            Method::Sgd => Training::new(network, training::Method::Sgd, step_size),
        }
    }
}

impl Experiment for FirstBatches {
    fn datasets(&self) -> Vec<&'static str> {
        vec![self.images.name()]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let images = Labelled::of(cell.dataset(self.images.name())?, 1.0);
        let order = shuffled(images.rows(), &mut cell.stream("images")?);
        let count = TRAINING_IMAGES.min(images.rows() - BATCH_SIZE);
        let training_set = images.select(&order[..count]);
        let test_set = images.select(&order[count..]);
        let inputs = standardise(&training_set.inputs);
        let test_inputs = standardise(&test_set.inputs);
        let examples = Examples {
            width: images.width,
            inputs: &inputs,
            targets: Targets::Classes(&training_set.classes),
        };

        let widths = vec![images.width, self.width.size(), self.width.size(), CLASSES];
        let rng = &mut cell.stream("weights")?;
        let network = Network::random(widths, Activation::Relu, Initialisation::Uniform, rng);

        let mut batches = Batches::of_epochs(count, BATCH_SIZE);
        let mut batch = Batch::default();
        let rng = &mut cell.stream("order")?;
        cell.run_steps(
            &mut self.training(network),
            |training| {
                batch.gather(examples, batches.draw(rng));
                training.update(batch.examples());
            },
            |training, _batch| {
                [(
                    "accuracy",
                    training.accuracy(&test_inputs, &test_set.classes),
                )]
            },
        )
    }
}

fn standardise(pixels: &[f64]) -> Vec<f32> {
    pixels
        .iter()
        .map(|x| ((x - PIXEL_MEAN) / PIXEL_DEVIATION) as f32)
        .collect()
}
