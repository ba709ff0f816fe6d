//! Figure 1: test accuracy over the first mini-batches of MNIST, with two hidden ReLU layers.
//!
//! Section 4 gives the networks, the 50,000 training images and the batch size, and Table 1 the
//! baselines' learning rates. The initialisation and AM-Adam's settings are those of the released code.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use kit_training::Batches;
use serde::Deserialize;

use crate::altmin::CodeSteps;
use crate::mnist::{BATCH_SIZE, Chunk, HeldOut, evaluate};
use crate::network::{Network, Start, Units};
use crate::trainer::{Rule, Trainer};

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    /// AM-Adam with the released code steps.
    Altmin,
    /// Adam on the output layer only.
    Frozen,
    Adam,
    Sgd,
}

/// Measures a method's test accuracy after each mini-batch.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Figure1 {
    method: Method,
    width: BoundedInt<1, 1024>,
    step_size: Positive,
}

impl Experiment for Figure1 {
    fn datasets(&self) -> Vec<&'static str> {
        vec!["mnist"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let [images, test_images] = match HeldOut::Test.split(cell.dataset("mnist")?) {
            Ok(parts) => parts,
            Err(reason) => return Ok(Outcome::Skipped { reason }),
        };

        let width = self.width.size();
        let widths = vec![images.pixels(), width, width, images.classes()];
        let rng = &mut cell.stream("weights")?;
        let network = Network::random(widths, Units::Relu, Start::Uniform, rng);
        let rule = match self.method {
            Method::Altmin => Rule::AmAdam(CodeSteps::released(BATCH_SIZE, width)),
            Method::Frozen => Rule::Frozen,
            Method::Adam => Rule::Adam,
            Method::Sgd => Rule::Sgd,
        };

        let rng = &mut cell.stream("order")?;
        let mut batches = Batches::of_epochs(images.rows(), BATCH_SIZE);
        let mut chunk = Chunk::default();
        cell.run_steps(
            &mut Trainer::new(network, rule),
            |trainer| {
                let rows = batches.draw(rng);
                trainer.add(chunk.gather(&images, rows), rows.len());
                trainer.step(*self.step_size);
            },
            |trainer, _batch| evaluate(trainer, Trainer::outputs, &test_images),
        )
    }
}
