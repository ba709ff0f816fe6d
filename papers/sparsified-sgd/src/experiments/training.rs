//! The training run behind the paper's Figures 1 and 3.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellError};
use serde::Deserialize;

use crate::fast::compressors::Percent;
use crate::method::simulation::Simulation;
use crate::problems::tasks::{Batches, NODES, Task, step_size};

/// The settings of a run. `manifest/figures.toml` gives their values and sources.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Training {
    pub(crate) percent: Percent,
    pub(crate) error_feedback: bool,
    #[serde(default)]
    pub(crate) random_entries: bool,
    pub(crate) batch: BoundedInt<1, 100_000>,
    pub(crate) epoch_steps: BoundedInt<1, 100_000>,
    epoch_step_size: Positive,
    step_decay: Positive,
}

impl Training {
    /// Returns the plain form at its start, and the source of its gradients.
    pub(crate) fn start<'a>(
        &self,
        task: &'a Task,
        cell: &CellContext<'_>,
    ) -> Result<(Simulation, Batches<'a>), CellError> {
        let mut run = Simulation::new(task.parameters(), NODES, task.kept(*self.percent));
        run.error_feedback = self.error_feedback;
        if self.random_entries {
            let indices = (0..task.dimension()).collect();
            run.random_entries = Some((indices, cell.stream("compressor")?));
        }
        let batches = Batches::new(task, self.batch.size(), cell.stream("batch")?);
        Ok((run, batches))
    }

    /// Returns the step size of each step of an epoch. Epochs count from 0.
    pub(crate) fn step_sizes(&self, epoch: u64) -> impl Iterator<Item = f64> {
        let steps = *self.epoch_steps;
        let alpha = step_size(self.epoch_step_size, self.step_decay, steps, epoch);
        (0..steps).map(move |_| alpha)
    }
}
