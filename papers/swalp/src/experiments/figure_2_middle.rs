//! Figure 2 (middle): the gradient's norm in logistic regression on MNIST, with 4-bit weights.
//!
//! Appendix H gives the settings, and the figure the length: 120,000 steps, half of them warm-up.

use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use serde::Deserialize;

use super::Method;
use crate::rounding::Rounding;
use crate::softmax::{Task, Trainer};

const FRACTIONAL_BITS: u32 = 2;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Figure2Middle {
    method: Method,
    /// A control's replacement for the method's rounding.
    #[serde(default)]
    rounding: Option<Rounding>,
}

impl Experiment for Figure2Middle {
    fn datasets(&self) -> Vec<&'static str> {
        vec!["mnist"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let task = match Task::of(cell.dataset("mnist")?) {
            Ok(task) => task,
            Err(reason) => return Ok(Outcome::Skipped { reason }),
        };
        let rounding = self.rounding.unwrap_or(self.method.rounding());
        let (order, rng) = (cell.stream("order")?, cell.stream("rounding")?);
        let mut trainer = Trainer::new(&task, FRACTIONAL_BITS, rounding, order, rng);

        // An average exists only from the end of the warm-up.
        let mut steps = cell.checkpoints().to_vec();
        let mut done = 0;
        if self.method.averages() {
            done = cell.last_step() / 2;
            steps.retain(|step| *step >= done);
            // The average improves fastest at first, so the figure has two earlier points.
            steps.extend([done + done / 60, done + done / 30]);
            steps.sort_unstable();
            steps.dedup();
            trainer.run(done);
            trainer.start_averaging();
        }

        let mut models = Vec::new();
        for &step in &steps {
            cell.check_stop()?;
            trainer.run(step - done);
            done = step;
            models.push(if self.method.averages() {
                trainer.average()
            } else {
                trainer.weights.clone()
            });
        }

        for (step, norm) in steps.into_iter().zip(task.gradient_norms(&models)) {
            cell.at(step, &[("gradient-norm", norm)])?;
        }
        Ok(Outcome::Done)
    }
}
