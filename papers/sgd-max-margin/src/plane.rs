//! Full-batch methods on points of the plane: gradient descent, with momentum, and ADAM.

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
use kit_optimisers::{Adam, HeavyBall, Memories};
use serde::Deserialize;

use crate::data::{Eight, Instance, Kind, SETS, Sets};
use crate::descent::{Order, each};
use crate::flow::Flow;
use crate::flow::converged_minimiser;
use crate::losses::{Loss, with_pull};
use crate::pool::{Reading, pooled, typical};
use crate::separator::Rows;
use crate::theory::{StepUnit, distance};

/// 0.9 and 0.999, of which the algorithm as printed takes 1 − β.
const MEMORIES: Memories = Memories {
    keep: [0.9, 0.999],
    take: [1.0 - 0.9, 1.0 - 0.999],
};

/// After more steps the squared gradients of ADAM without ε underflow.
const STEPS_WITHOUT_EPSILON: u64 = 500_000;

/// How a gradient becomes a step.
#[derive(Clone, Debug)]
pub enum Method {
    /// v ← μv + s g, w ← w + v: gradient descent at μ = 0.
    HeavyBall(HeavyBall<f64>),
    /// w ← w + s m̂/(√v̂ + ε).
    Adam(Adam<f64>),
}

/// A method on eight data sets in the plane, coordinate by coordinate.
#[derive(Clone, Debug)]
pub struct Plane {
    rows: Vec<[Eight; 2]>,
    steps: Eight,
    /// w.
    pub weights: [Eight; 2],
    method: Method,
}

impl Plane {
    /// From w = 0 with a step for each data set; with ε it is ADAM, whose step is that of the first.
    pub fn new(sets: &[Instance], steps: Eight, momentum: f64, epsilon: Option<f64>) -> Self {
        let row = |row: usize| {
            [0, 1].map(|axis| std::array::from_fn(|set| sets[set].rows.row(row)[axis]))
        };
        // Both are given −∇L, along which a step is positive.
        let method = match epsilon {
            Some(epsilon) => Method::Adam(Adam::new(2 * SETS, -steps[0], MEMORIES, epsilon)),
            None => Method::HeavyBall(HeavyBall::new(2 * SETS, momentum)),
        };
        Self {
            rows: (0..sets[0].rows.count()).map(row).collect(),
            steps,
            weights: [[0.0; SETS]; 2],
            method,
        }
    }

    /// Makes this many steps.
    pub fn advance(&mut self, loss: Loss, count: u64) {
        with_pull!(loss, pull => vectorised_call(
            #[inline(always)]
            || self.run(count, pull),
        ));
    }

    #[inline(always)]
    fn run(&mut self, count: u64, pull: impl Fn(f64) -> f64 + Copy) {
        for _ in 0..count {
            // −∇L.
            let mut slope = [[0.0; SETS]; 2];
            let [w, v] = self.weights;
            for [x, y] in &self.rows {
                let (x, y, [a, b]) = (*x, *y, slope);
                let push: Eight = each(|set| pull(x[set] * w[set] + y[set] * v[set]));
                slope = [
                    each(|set| a[set] + push[set] * x[set]),
                    each(|set| b[set] + push[set] * y[set]),
                ];
            }
            let weights = self.weights.as_flattened_mut();
            match &mut self.method {
                Method::HeavyBall(method) => {
                    for slope in &mut slope {
                        for (slope, step) in slope.iter_mut().zip(&self.steps) {
                            *slope *= step;
                        }
                    }
                    method.step(-1.0, weights, slope.as_flattened());
                }
                Method::Adam(method) => {
                    method.begin();
                    method.update_as_printed(0, weights, slope.as_flattened());
                }
            }
        }
    }

    /// w of one data set.
    pub fn of(&self, set: usize) -> Vec<f64> {
        self.weights.iter().map(|weights| weights[set]).collect()
    }
}

/// The methods that compete.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Competitor {
    /// With the usual memories.
    Adam,
    /// Momentum 0.
    GradientDescent,
    /// Momentum 0.9.
    HeavyBall,
}

impl Competitor {
    fn momentum(self) -> f64 {
        if self == Self::HeavyBall { 0.9 } else { 0.0 }
    }
}

/// A full-batch run from the origin on each of eight data sets.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct FullBatch {
    data: Kind,
    method: Competitor,
    #[serde(default)]
    loss: Loss,
    step_unit: StepUnit,
    step_factor: Positive,
    /// ADAM's ε; 0 if left out.
    epsilon: Option<NonNegative>,
}

/// A point that ŵ misclassifies for the asymmetric data: ŵ·x = −1.5.
const VALIDATION: [f64; 2] = [-2.0, -1.0];

impl FullBatch {
    fn step(&self, set: &Instance) -> f64 {
        *self.step_factor * self.step_unit.step(set, self.loss, Order::FullBatch, 1)
    }

    /// What is measured of one data set.
    fn read(&self, set: &Instance, limit: &[f64], weights: &[f64], steps: u64) -> Vec<Reading> {
        let separator = &set.separator;
        let margin = separator.margin;
        let effective = self.step(set) / (1.0 - self.method.momentum());
        let time = steps as f64 * margin * margin;
        let seen = set.place(weights);
        let margins = set.rows.margins(weights).into_iter();
        let loss: f64 = margins.map(|u| self.loss.value(u)).sum();
        let path = set.path(effective, 1.0, ln(steps as f64));
        let validation = self.loss.value(dot(weights, &VALIDATION));
        vec![
            typical("loss", loss),
            typical("step-constant", self.step(set) * time * loss),
            typical("norm", norm(weights)),
            typical("angle", seen.angle),
            typical("angle-to-other", angle(weights, limit)),
            typical("direction-gap", seen.direction_gap),
            typical("margin-share", 1.0 - seen.margin_gap / margin),
            typical("path-error", margin * distance(weights, &path)),
            typical("validation-loss", validation),
        ]
    }
}

impl Experiment for FullBatch {
    fn validate(&self) -> Result<(), AxisError> {
        if self.method == Competitor::Adam && self.step_unit != StepUnit::One {
            return Err(AxisError::invalid("step-unit", "ADAM's step is a number"));
        }
        self.data.is_planar()
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let sets = cell.shared::<Sets>()?;
        let sets = &sets[..];
        let steps = std::array::from_fn(|set| self.step(&sets[set]));
        let epsilon = (self.method == Competitor::Adam).then(|| self.epsilon.map_or(0.0, |e| *e));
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

/// Makes steps, looking up for interruptions.
fn advance(
    cell: &CellContext<'_>,
    plane: &mut Plane,
    loss: Loss,
    steps: u64,
) -> Result<(), CellError> {
    const PATIENCE: u64 = 1 << 16;
    let mut left = steps;
    while left > 0 {
        cell.check_stop()?;
        plane.advance(loss, left.min(PATIENCE));
        left -= left.min(PATIENCE);
    }
    Ok(())
}

/// The angle between two vectors of the plane.
pub fn angle(a: &[f64], b: &[f64]) -> f64 {
    libm::atan2((a[0] * b[1] - a[1] * b[0]).abs(), dot(a, b))
}

/// What a polynomial tail's gradient descent tends to: the direction of the v that minimises
/// Σ 1/(xₙ·v) + ½‖v‖². It depends on all rows, not on the support alone.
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

/// ADAM continued as what it becomes once its gradients are far below ε: gradient flow with steps
/// of lr/ε. A step of the record is a factor of ten in steps.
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
        // Without ε there is no such limit.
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
