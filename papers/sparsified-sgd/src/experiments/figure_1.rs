//! The paper's Figure 1: the constant ξ of Assumption 1 during training.
//!
//! The paper does not say at which steps of an epoch it measures ξ, so this averages over all of them.

use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use serde::Deserialize;

use crate::experiments::training::Training;
use crate::problems::tasks::TaskSetup;

#[derive(Debug, Deserialize)]
#[serde(transparent)]
pub(crate) struct Figure1(Training);

impl Experiment for Figure1 {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let task = &*cell.shared::<TaskSetup>()?;
        let (mut run, mut batches) = self.0.start(task, cell)?;
        for epoch in 1..=cell.last_step() {
            let mut sum = 0.0;
            for alpha in self.0.step_sizes(epoch - 1) {
                cell.check_stop()?;
                sum += run.step_and_measure_xi(alpha, |p, v| batches.gradient(p, v));
            }

            if !sum.is_finite() {
                return Ok(Outcome::Diverged { step: epoch });
            }
            if cell.checkpoints().contains(&epoch) {
                cell.at(epoch, &[("xi", sum / *self.0.epoch_steps as f64)])?;
            }
        }
        Ok(Outcome::Done)
    }
}
