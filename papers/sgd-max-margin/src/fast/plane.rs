//! Full-batch methods on two-dimensional data: gradient descent, momentum and Adam.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::f64::consts::LN_10;

use harness_cell::ranges::{BoundedInt, NonNegative, Positive};
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::elementary::ln;
use harness_numerics::kernels::{axpy, dot, norm, vectorised_call};
use harness_numerics::newton::Smooth;
use harness_numerics::statistics::median;
use kit_optimisers::{Adam, Betas, HeavyBall};
use serde::Deserialize;

use crate::data::{Eight, Instance, Kind, SETS, Sets};
use crate::descent::{Order, each};
use crate::flow::Flow;
use crate::flow::converged_minimiser;
use crate::losses::{Loss, with_pull};
use crate::pool::{Measurement, pooled, typical};
use crate::separator::Rows;
use crate::theory::{StepUnit, distance};

/// Adam's decay rates 0.9 and 0.999, with 1 − β computed as in the published algorithm.
const DECAY_RATES: Betas = Betas {
    keep: [0.9, 0.999],
    take: [1.0 - 0.9, 1.0 - 0.999],
};

/// The step limit for Adam with ε = 0, after which its squared gradients underflow.
const STEPS_WITHOUT_EPSILON: u64 = 500_000;

/// The update rule.
#[derive(Clone, Debug)]
pub enum Method {
    /// v ← μv + s g, w ← w + v, which is gradient descent for μ = 0.
    HeavyBall(HeavyBall<f64>),
    /// w ← w + s m̂/(√v̂ + ε).
    Adam(Adam<f64>),
}

/// An optimiser that runs on eight two-dimensional datasets in SIMD lanes.
#[derive(Clone, Debug)]
pub struct Plane {
    rows: Vec<[Eight; 2]>,
    steps: Eight,
    /// The weights w, by coordinate and dataset.
    pub weights: [Eight; 2],
    method: Method,
}

impl Plane {
    /// Starts from w = 0 with one step size per dataset. Given an ε, the method is Adam and uses
    /// the first step size for all.
    pub fn new(sets: &[Instance], steps: Eight, momentum: f64, epsilon: Option<f64>) -> Self {
        let row = |row: usize| {
            [0, 1].map(|axis| std::array::from_fn(|set| sets[set].rows.row(row)[axis]))
        };
        // Both optimisers receive −∇L, so their step sizes are negated.
        let method = match epsilon {
            Some(epsilon) => Method::Adam(Adam::new(2 * SETS, -steps[0], DECAY_RATES, epsilon)),
            None => Method::HeavyBall(HeavyBall::new(2 * SETS, momentum)),
        };
        Self {
            rows: (0..sets[0].rows.count()).map(row).collect(),
            steps,
            weights: [[0.0; SETS]; 2],
            method,
        }
    }

    /// Takes `count` steps.
    pub fn advance(&mut self, loss: Loss, count: u64) {
        with_pull!(loss, pull => vectorised_call(
            #[inline(always)]
            || self.run(count, pull),
        ));
    }

    #[inline(always)]
    fn run(&mut self, count: u64, pull: impl Fn(f64) -> f64 + Copy) {
        for _ in 0..count {
            // The negative gradient −∇L.
            let mut direction = [[0.0; SETS]; 2];
            let [w, v] = self.weights;
            for [x, y] in &self.rows {
                let (x, y, [a, b]) = (*x, *y, direction);
                let coefficient: Eight = each(|set| pull(x[set] * w[set] + y[set] * v[set]));
                direction = [
                    each(|set| a[set] + coefficient[set] * x[set]),
                    each(|set| b[set] + coefficient[set] * y[set]),
                ];
            }
            let weights = self.weights.as_flattened_mut();
            match &mut self.method {
                Method::HeavyBall(method) => {
                    for direction in &mut direction {
                        for (direction, step) in direction.iter_mut().zip(&self.steps) {
                            *direction *= step;
                        }
                    }
                    method.step(-1.0, weights, direction.as_flattened());
                }
                Method::Adam(method) => {
                    method.begin();
                    method.update_as_printed(0, weights, direction.as_flattened());
                }
            }
        }
    }

    /// Returns the weights of one dataset.
    pub fn of(&self, set: usize) -> Vec<f64> {
        self.weights.iter().map(|weights| weights[set]).collect()
    }
}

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
    fn read(&self, set: &Instance, limit: &[f64], weights: &[f64], steps: u64) -> Vec<Measurement> {
        let separator = &set.separator;
        let margin = separator.margin;
        let effective = self.step(set) / (1.0 - self.method.momentum());
        let time = steps as f64 * margin * margin;
        let position = set.place(weights);
        let margins = set.rows.margins(weights).into_iter();
        let loss: f64 = margins.map(|u| self.loss.value(u)).sum();
        let path = set.path(effective, 1.0, ln(steps as f64));
        let validation = self.loss.value(dot(weights, &VALIDATION));
        vec![
            typical("loss", loss),
            typical("step-constant", self.step(set) * time * loss),
            typical("norm", norm(weights)),
            typical("angle", position.angle),
            // The angle to the limit direction of a loss with a polynomial tail.
            typical("angle-to-other", angle(weights, limit)),
            typical("direction-gap", position.direction_gap),
            // The normalised margin as a fraction of the maximum margin.
            typical("margin-share", 1.0 - position.margin_gap / margin),
            typical("path-error", margin * distance(weights, &path)),
            typical("validation-loss", validation),
        ]
    }
}

impl Experiment for FullBatch {
    fn validate(&self) -> Result<(), AxisError> {
        if self.method == Optimiser::Adam && self.step_unit != StepUnit::One {
            return Err(AxisError::invalid(
                "step-unit",
                "Adam needs `step-unit = one`",
            ));
        }
        self.data.is_planar()
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let sets = cell.shared::<Sets>()?;
        let sets = &sets[..];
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
            let read = |set: usize| self.read(&sets[set], &limits[set], &plane.of(set), done);
            cell.at(done, &pooled(read))?;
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

/// Returns the angle between two vectors in the plane.
pub fn angle(a: &[f64], b: &[f64]) -> f64 {
    libm::atan2((a[0] * b[1] - a[1] * b[0]).abs(), dot(a, b))
}

/// Returns the limit direction of gradient descent on a loss with a polynomial tail: the v that
/// minimises Σ 1/(xₙ·v) + ½‖v‖². It depends on all rows, not only on the support vectors.
pub fn polynomial_limit(set: &Instance) -> Vec<f64> {
    struct Barrier<'a>(&'a Rows);
    impl Smooth for Barrier<'_> {
        fn value(&mut self, point: &[f64]) -> f64 {
            let inverse = |u: f64| if u > 0.0 { 1.0 / u } else { f64::INFINITY };
            let margins = self.0.margins(point).into_iter();
            margins.map(inverse).sum::<f64>() + 0.5 * dot(point, point)
        }

        fn gradient(&mut self, point: &[f64], out: &mut [f64]) {
            out.copy_from_slice(point);
            for row in self.0.each() {
                let margin = dot(row, point);
                axpy(-1.0 / (margin * margin), row, out);
            }
        }

        fn hessian(&mut self, point: &[f64], out: &mut [f64]) {
            out.fill(0.0);
            for entry in out.iter_mut().step_by(point.len() + 1) {
                *entry = 1.0;
            }
            for row in self.0.each() {
                let margin = dot(row, point);
                for (x, line) in row.iter().zip(out.chunks_exact_mut(point.len())) {
                    axpy(2.0 * x / (margin * margin * margin), row, line);
                }
            }
        }
    }
    let limit = converged_minimiser(&mut Barrier(&set.rows), set.separator.weights.clone());
    // Non-separable data have no limit, and an unconverged point is not one.
    limit.unwrap_or_else(|| vec![f64::NAN; set.rows.dimension])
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
        self.data.is_planar()
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let sets = cell.shared::<Sets>()?;
        let sets = &sets[..];
        let steps = [*self.step_factor; SETS];
        let mut plane = Plane::new(sets, steps, 0.0, Some(*self.epsilon));
        advance(cell, &mut plane, Loss::Logistic, *self.steps_before)?;
        // This limit exists only for ε > 0.
        let late = (*self.epsilon > 0.0).then(|| *self.step_factor / *self.epsilon);
        let begin = *self.steps_before as f64;
        let flow = |set: usize| {
            let step = late.unwrap_or(1.0);
            Flow::new(&sets[set].rows, step, begin, plane.of(set))
        };
        let mut flows: Vec<Flow<'_>> = (0..SETS).map(flow).collect();
        for &decade in cell.checkpoints() {
            let mut angles = Vec::new();
            for (flow, set) in flows.iter_mut().zip(sets) {
                cell.check_stop()?;
                if late.is_some() {
                    flow.advance_to(LN_10 * decade as f64)?;
                }
                angles.push(set.place(&flow.weights).angle);
            }
            cell.at(decade, &[("angle", median(&angles))])?;
        }
        Ok(Outcome::Done)
    }
}
