//! The directions that gradient descent, momentum and Adam approach on two-dimensional data.

use std::f64::consts::LN_10;

use harness_cell::ranges::{BoundedInt, NonNegative, Positive};
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::kernels::{dot, norm};
use harness_numerics::statistics::median;
use serde::Deserialize;

use crate::experiments::pool::{Measurement, aggregate, typical};
use crate::problems::data::{Instance, Kind, SETS, Sets};
use crate::problems::losses::Loss;
use crate::problems::sampler::Order;
use crate::problems::theory::StepUnit;
use crate::supplementary::directions::{angle, polynomial_limit};
use crate::supplementary::flow::Flow;
use crate::supplementary::plane::Plane;

/// The step limit for Adam with ε = 0, after which its squared gradients underflow.
const STEPS_WITHOUT_EPSILON: u64 = 500_000;

/// The methods that are compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Optimiser {
    /// Adam with its default decay rates.
    Adam,
    /// Momentum 0.
    GradientDescent,
    /// Momentum 0.9.
    HeavyBall,
}

impl Optimiser {
    fn momentum(self) -> f64 {
        if self == Self::HeavyBall { 0.9 } else { 0.0 }
    }
}

/// A full-batch run from the origin on each of eight datasets.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct FullBatch {
    data: Kind,
    method: Optimiser,
    #[serde(default)]
    loss: Loss,
    step_unit: StepUnit,
    step_factor: Positive,
    /// Adam's ε; 0 by default.
    epsilon: Option<NonNegative>,
}

/// A point that ŵ misclassifies on the asymmetric data: ŵ·x = −1.5.
const VALIDATION: [f64; 2] = [-2.0, -1.0];

impl FullBatch {
    fn step(&self, set: &Instance) -> f64 {
        *self.step_factor * self.step_unit.step(set, self.loss, Order::FullBatch, 1)
    }

    /// Returns the measurements on one dataset.
    fn measure(
        &self,
        set: &Instance,
        limit: &[f64],
        weights: &[f64],
    ) -> Vec<Measurement> {
        let margin = set.separator.margin;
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
            // The normalised margin as a fraction of the maximum margin.
            typical("margin-share", 1.0 - position.margin_gap / margin),
            typical("validation-loss", validation),
        ]
    }
}

impl Experiment for FullBatch {
    fn validate(&self) -> Result<(), AxisError> {
        if self.method == Optimiser::Adam && self.step_unit != StepUnit::One {
            return Err(AxisError::invalid(
                "step-unit",
                "must be `one` if `method` is `adam`",
            ));
        }
        self.data.check_planar()
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let sets = &cell.shared::<Sets>()?[..];
        let steps = std::array::from_fn(|set| self.step(&sets[set]));
        let epsilon = (self.method == Optimiser::Adam).then(|| self.epsilon.map_or(0.0, |e| *e));
        let mut plane = Plane::new(sets, steps, self.method.momentum(), epsilon);
        let limits: Vec<Vec<f64>> = sets.iter().map(polynomial_limit).collect();
        let last = match epsilon {
            Some(epsilon) if epsilon <= 0.0 => STEPS_WITHOUT_EPSILON,
            _ => u64::MAX,
        };

        let mut done = 0;
        for &checkpoint in cell.checkpoints().iter().filter(|step| **step <= last) {
            advance(cell, &mut plane, self.loss, checkpoint - done)?;
            done = checkpoint;
            let mut weights = plane.weights.as_flattened().iter();
            if weights.any(|weight| !weight.is_finite()) {
                return Ok(Outcome::Diverged { step: done });
            }

            let metrics =
                aggregate(|set| self.measure(&sets[set], &limits[set], &plane.of(set)));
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

/// Continues Adam as gradient flow with the step size lr/ε, which it approaches once its gradients
/// are far below ε. Checkpoints count powers of ten in the number of steps.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct LateAdam {
    data: Kind,
    step_factor: Positive,
    epsilon: NonNegative,
    steps_before: BoundedInt<2, 1_000_000_000>,
}

impl Experiment for LateAdam {
    fn validate(&self) -> Result<(), AxisError> {
        self.data.check_planar()
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let sets = &cell.shared::<Sets>()?[..];
        let steps = [*self.step_factor; SETS];
        let mut plane = Plane::new(sets, steps, 0.0, Some(*self.epsilon));
        advance(cell, &mut plane, Loss::Logistic, *self.steps_before)?;

        // This limit exists only for ε > 0.
        let has_limit = *self.epsilon > 0.0;
        let step = if has_limit {
            *self.step_factor / *self.epsilon
        } else {
            1.0
        };
        let begin = *self.steps_before as f64;
        let mut flows: Vec<Flow<'_>> = (0..SETS)
            .map(|set| Flow::new(&sets[set].rows, step, begin, plane.of(set)))
            .collect();

        for &decade in cell.checkpoints() {
            let mut angles = Vec::new();
            for (flow, set) in flows.iter_mut().zip(sets) {
                cell.check_stop()?;
                if has_limit {
                    flow.advance_to(LN_10 * decade as f64)?;
                }
                angles.push(set.place(&flow.weights).angle);
            }
            cell.at(decade, &[("angle", median(&angles))])?;
        }
        Ok(Outcome::Done)
    }
}
