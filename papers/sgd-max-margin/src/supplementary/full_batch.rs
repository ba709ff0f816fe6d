//! The directions that gradient descent approaches on two-dimensional data.

use harness_cell::ranges::Positive;
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::kernels::{dot, norm};
use serde::Deserialize;

use crate::experiments::pool::{Measurement, aggregate, typical};
use crate::problems::data::{Instance, Kind, Sets};
use crate::problems::losses::Loss;
use crate::problems::sampler::Order;
use crate::problems::theory::StepUnit;
use crate::supplementary::directions::{angle, polynomial_limit};
use crate::supplementary::plane::Plane;

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    GradientDescent,
}

/// A full-batch run from the origin on each of eight datasets.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct FullBatch {
    data: Kind,
    #[serde(rename = "method")]
    _method: Method,
    #[serde(default)]
    loss: Loss,
    step_unit: StepUnit,
    step_factor: Positive,
}

/// A point that ŵ misclassifies on the asymmetric data: ŵ·x = −1.5.
const VALIDATION: [f64; 2] = [-2.0, -1.0];

impl FullBatch {
    fn step(&self, set: &Instance) -> f64 {
        *self.step_factor * self.step_unit.step(set, self.loss, Order::FullBatch, 1)
    }

    /// Returns the measurements on one dataset.
    fn measure(&self, set: &Instance, limit: &[f64], weights: &[f64]) -> Vec<Measurement> {
        let position = set.place(weights);
        let loss = set.loss(self.loss, weights);
        let validation = self.loss.value(dot(weights, &VALIDATION));

        vec![
            typical("loss", loss),
            typical("norm", norm(weights)),
            typical("angle", position.angle),
            // The angle to the limit direction of a loss with a polynomial tail.
            typical("angle-to-other", angle(weights, limit)),
            typical("direction-gap", position.direction_gap),
            typical("validation-loss", validation),
        ]
    }
}

impl Experiment for FullBatch {
    fn validate(&self) -> Result<(), AxisError> {
        self.data.check_planar()
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let sets = &cell.shared::<Sets>()?[..];
        let steps = std::array::from_fn(|set| self.step(&sets[set]));
        let mut plane = Plane::new(sets, steps);
        let limits: Vec<Vec<f64>> = sets.iter().map(polynomial_limit).collect();

        let mut done = 0;
        for &checkpoint in cell.checkpoints() {
            advance(cell, &mut plane, self.loss, checkpoint - done)?;
            done = checkpoint;
            let mut weights = plane.weights.as_flattened().iter();
            if weights.any(|weight| !weight.is_finite()) {
                return Ok(Outcome::Diverged { step: done });
            }

            let metrics = aggregate(|set| self.measure(&sets[set], &limits[set], &plane.of(set)));
            cell.at(done, &metrics)?;
        }
        Ok(Outcome::Done)
    }
}

/// Takes steps in chunks, checking for interruption between them.
fn advance(
    cell: &CellContext<'_>,
    plane: &mut Plane,
    loss: Loss,
    steps: u64,
) -> Result<(), CellError> {
    const CHUNK: u64 = 1 << 16;
    let mut remaining = steps;
    while remaining > 0 {
        cell.check_stop()?;
        plane.advance(loss, remaining.min(CHUNK));
        remaining -= remaining.min(CHUNK);
    }
    Ok(())
}
