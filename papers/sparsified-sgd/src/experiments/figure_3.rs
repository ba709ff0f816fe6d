//! The paper's Figure 3: the training loss after each epoch. A density of 100 % is dense SGD.

use harness_cell::{CellContext, CellResult, End, Experiment};
use serde::Deserialize;

use crate::experiments::training::Training;
use crate::problems::tasks::TaskSetup;

#[derive(Debug, Deserialize)]
#[serde(transparent)]
pub(crate) struct Figure3(Training);

impl Experiment for Figure3 {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let task = &*cell.shared::<TaskSetup>()?;
        let (mut run, mut batches) = self.0.start(task, cell)?;
        let mut epoch = 0;
        cell.run_steps(
            &mut run,
            |run| {
                for alpha in self.0.step_sizes(epoch) {
                    run.step(alpha, |p, v| batches.gradient(p, v));
                }
                epoch += 1;
                let is_finite = run.parameters().iter().all(|v| v.is_finite());
                (!is_finite).then_some(End::Diverged)
            },
            |run, _| [("loss", task.loss(run.parameters()))],
        )
    }
}
