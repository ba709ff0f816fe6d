//! The paper's Figure 2: the fraction ‖G − top-k(G)‖/‖G‖ of a node's gradient G that top-k withholds.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use harness_cell::{Setup, Shared};
use harness_numerics::kernels::{axpy, norm};
use harness_numerics::statistics::median;
use serde::Deserialize;

use crate::fast::compressors::Percent;
use crate::method::simulation::{Simulation, top_k};
use crate::problems::tasks::{Batches, NODES, Task, TaskName, TaskSetup, step_size};

/// A run of dense SGD, of which the first gradient of each epoch is kept.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct SampledGradients {
    task: TaskName,
    dimension: Option<BoundedInt<2, 2048>>,
    rows: Option<BoundedInt<8, 100_000>>,
    batch: BoundedInt<1, 100_000>,
    epoch_steps: BoundedInt<1, 100_000>,
    epoch_step_size: Positive,
    step_decay: Positive,
    epochs: BoundedInt<1, 1000>,
}

impl SampledGradients {
    const fn task(&self) -> TaskSetup {
        TaskSetup {
            task: self.task,
            dimension: self.dimension,
            rows: self.rows,
        }
    }
}

impl Shared for SampledGradients {
    const STREAMS: &'static [&'static str] = &["instance", "batch"];

    type Made = (Task, Vec<Vec<f64>>);

    fn validate(&self) -> Result<(), AxisError> {
        self.task().validate()
    }

    fn datasets(&self) -> Vec<&'static str> {
        self.task().datasets()
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        let task = self.task().make(setup)?;
        let mut batches = Batches::new(&task, self.batch.size(), setup.stream("batch")?);
        let mut run = Simulation::new(task.parameters(), NODES, task.dimension());
        let steps = *self.epoch_steps;
        let mut samples = Vec::new();
        for epoch in 0..*self.epochs {
            let alpha = step_size(self.epoch_step_size, self.step_decay, steps, epoch);
            let mut first = None;
            for _ in 0..steps {
                run.step(alpha, |p, v| {
                    let gradient = batches.gradient(p, v);
                    first.get_or_insert_with(|| gradient.clone());
                    gradient
                });
            }
            samples.extend(first);
        }
        Ok((task, samples))
    }

    fn bytes((task, samples): &Self::Made) -> usize {
        TaskSetup::bytes(task) + 8 * samples.len() * task.parameters()
    }
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Figure2 {
    percent: Percent,
}

impl Experiment for Figure2 {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (task, samples) = &*cell.shared::<SampledGradients>()?;
        let k = task.kept(*self.percent);

        let mut errors = Vec::new();
        for gradient in samples {
            let mut withheld = gradient.clone();
            axpy(-1.0, &top_k(gradient, k), &mut withheld);
            errors.push(norm(&withheld) / norm(gradient).max(f64::MIN_POSITIVE));
        }
        cell.scalar("withheld", median(&errors))?;
        Ok(Outcome::Done)
    }
}
