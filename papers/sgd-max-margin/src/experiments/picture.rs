//! A two-dimensional dataset and SGD's path on it, as coordinates for a figure.

use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use serde::Deserialize;

use crate::fast::descent::Descent;
use crate::problems::data::{Instance, Kind, Sets};
use crate::problems::losses::Loss;
use crate::problems::sampler::{Order, Sampler};
use crate::problems::theory::practical_step;

/// One series of the figure.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Shown {
    /// The samples with the label 1.
    Positive,
    /// The samples with the label −1.
    Negative,
    /// SGD's weights at each checkpoint.
    Weights,
}

/// The first of a replicate's datasets, and SGD with replacement on it.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Picture {
    data: Kind,
    shown: Shown,
}

impl Experiment for Picture {
    fn validate(&self) -> Result<(), AxisError> {
        self.data.check_planar()
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let sets = cell.shared::<Sets>()?;
        match self.shown {
            Shown::Positive => record_class(cell, &sets[0], 1.0)?,
            Shown::Negative => record_class(cell, &sets[0], -1.0)?,
            Shown::Weights => record_path(cell, &sets)?,
        }
        Ok(Outcome::Done)
    }
}

fn record(cell: &CellContext<'_>, step: u64, point: &[f64]) -> Result<(), CellError> {
    cell.at(step, &[("first", point[0]), ("second", point[1])])
}

/// Records the samples of one class. SGD sees only the products y·x, so the labels can alternate.
fn record_class(cell: &CellContext<'_>, set: &Instance, label: f64) -> Result<(), CellError> {
    let first_row = usize::from(label < 0.0);
    for row in (first_row..set.rows.count()).step_by(2) {
        let product = set.rows.row(row);
        record(cell, row as u64, &[label * product[0], label * product[1]])?;
        // A gap keeps the figure from joining the samples with a line.
        record(cell, row as u64 + 1, &[f64::NAN; 2])?;
    }
    Ok(())
}

fn record_path(cell: &CellContext<'_>, sets: &[Instance]) -> Result<(), CellError> {
    let loss = Loss::Logistic;
    let rows = &sets[0].rows;
    let steps = std::array::from_fn(|set| practical_step(loss, sets[set].sigma));
    let rng = cell.stream("order")?;
    let mut sampler = Sampler::new(Order::WithReplacement, rows.count(), 1, rng);
    let mut descent = Descent::new(sets, vec![vec![0.0; 2]; sets.len()]);

    let mut epochs = 0;
    for &checkpoint in cell.checkpoints() {
        descent.advance(&mut sampler, loss, &steps, checkpoint - epochs);
        epochs = checkpoint;
        record(cell, epochs, &descent.weights(0, rows))?;
    }
    Ok(())
}
