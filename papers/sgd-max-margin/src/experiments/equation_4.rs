//! A counterexample to the limit on the learning rate in equation 4.
//!
//! That limit stays the same when the data are scaled up, although the loss's curvature grows. A step
//! on one of the two samples then misclassifies the other by more than it gains.

use harness_cell::ranges::{BoundedInt, Positive, Within};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use serde::Deserialize;

use crate::method::adapter::Plain;
use crate::problems::data::{Instance, planar};
use crate::problems::losses::Loss;
use crate::problems::sampler::{Order, Sampler};
use crate::problems::theory::StepUnit;

/// A run has diverged at this loss. Overflow comes too late, because it can leave a loss of 0.
const MAX_LOSS: f64 = 1e100;

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Equation4 {
    loss: Loss,
    /// The factor c of the samples c·(1, 4) and c·(1, −2), which is also their margin γ.
    scale: Within<1, 1000>,
    batch: BoundedInt<1, 2>,
    step_unit: StepUnit,
    step_factor: Positive,
}

impl Experiment for Equation4 {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (c, batch, order) = (self.scale.get(), self.batch.size(), Order::WithReplacement);
        let set = Instance::unchanged(planar(&[[c, 4.0 * c], [c, -2.0 * c]]))?;
        let mut plain = Plain::new(&set.rows, self.loss, batch, &[0.0; 2]);
        let mut sampler = Sampler::new(order, 2, batch, cell.stream("order")?);
        let eta =
            batch as f64 * *self.step_factor * self.step_unit.step(&set, self.loss, order, batch);

        for epoch in 1..=cell.last_step() {
            cell.check_stop()?;
            plain.epoch(eta, sampler.next_epoch());
            let loss = set.loss(self.loss, &plain.weights());
            if loss.is_nan() || loss > MAX_LOSS {
                return Ok(Outcome::Diverged { step: epoch });
            }
            if cell.checkpoints().contains(&epoch) {
                cell.at(epoch, &[("loss", loss)])?;
            }
        }
        Ok(Outcome::Done)
    }
}
