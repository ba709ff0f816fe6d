//! Figure 8: AM-Adam on MNIST, with sign units in the first hidden layer and tanh units in the second.
//!
//! Section 4 gives only the architecture. All else is from the released script for this network.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::random::shuffle;
use kit_vision::{Batch, Images};
use serde::Deserialize;

use crate::binary::{Network, SignDerivative};
use crate::mnist::{BATCH_SIZE, PIXEL_DEVIATION, PIXEL_MEAN};

/// The number of epochs after which the learning rate is halved.
const HALF_LIFE: u64 = 8;

/// Measures the test error after each epoch, and the training error at the end.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Figure8 {
    sign_derivative: SignDerivative,
    width: BoundedInt<1, 1024>,
    step_size: Positive,
}

impl Experiment for Figure8 {
    fn datasets(&self) -> Vec<&'static str> {
        vec!["mnist"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let [images, test_images] = match Images::of(cell.dataset("mnist")?) {
            Ok(all) => all.normalised(PIXEL_MEAN, PIXEL_DEVIATION).split(),
            Err(reason) => return Ok(Outcome::Skipped { reason }),
        };

        let width = self.width.size();
        let mut network = Network::random(
            [images.pixels(), width, width, images.classes()],
            &mut cell.stream("weights")?,
            cell.stream("dropout")?,
        );

        let rng = &mut cell.stream("order")?;
        let mut order: Vec<u32> = (0..images.rows() as u32).collect();
        let mut batch = Batch::default();
        let mut epoch = 0;
        let outcome = cell.run_steps(
            &mut network,
            |network| {
                let step_size = *self.step_size / libm::exp2((epoch / HALF_LIFE) as f64);
                epoch += 1;
                shuffle(rng, &mut order);
                for rows in order.chunks_exact(BATCH_SIZE) {
                    images.gather(rows, &mut batch);
                    network.update(&batch, self.sign_derivative, step_size);
                }
            },
            |network, _epoch| {
                let [error, loss] = network.error_and_loss(&test_images);
                [("error", error), ("loss", loss)]
            },
        )?;

        cell.scalar("training-error", network.error_and_loss(&images)[0])?;
        Ok(outcome)
    }
}
