//! A non-smooth worst-case function: a cone whose faces are revealed one at a time, unless several
//! points are queried at once.
//!
//! d is the dimension, K the number of points per sweep and γ the smoothing radius.

use harness_cell::ranges::{BoundedInt, OpenFraction};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::kernels::{axpy, norm, vectorised_call};
use harness_numerics::random::uniform;
use kit_optimisers::Average;
use rand::Rng;
use serde::Deserialize;

use crate::noise::fill_normal;
use crate::pprs::{Momentum, Objective, Plan as PprsParameters, Pprs, sweep_ticks};
use crate::subgradients::argmax;

/// The function `f(θ) = max(max_j w_jθ_j, ‖θ‖ − 1 − a)`, where w ≤ 1 and `a = (Σ w_j^−2)^−½`. It is
/// 1-Lipschitz, and attains its minimum −a at distance 1 from 0.
#[derive(Clone, Debug)]
pub struct Cone {
    /// The slopes `w_j` of the faces.
    slopes: Vec<f64>,
    /// The face values `w_jθ_j`.
    heights: Vec<f64>,
    /// The depth a of the minimum.
    pub depth: f64,
    /// The number of subgradients evaluated where the norm term was the maximum.
    pub gradients_of_norm: u64,
}

impl Cone {
    /// Creates a cone with the given `w_j`.
    pub fn new(slopes: Vec<f64>) -> Self {
        let squares = slopes.iter().map(|slope| 1.0 / (slope * slope));
        Self {
            depth: 1.0 / squares.sum::<f64>().sqrt(),
            gradients_of_norm: 0,
            heights: slopes.clone(),
            slopes,
        }
    }

    fn draw(dimension: usize, min_slope: f64, rng: &mut impl Rng) -> Self {
        let slopes: Vec<f64> = (0..dimension)
            .map(|_| uniform(rng, min_slope, 1.0))
            .collect();
        let largest = slopes.iter().copied().fold(0.0, f64::max);
        Self::new(slopes.iter().map(|slope| slope / largest).collect())
    }

    /// Returns the index and value of the highest face, `max_j w_jθ_j`.
    fn highest_face(&mut self, point: &[f64]) -> (usize, f64) {
        vectorised_call(
            #[inline(always)]
            || {
                let faces = self.slopes.iter().zip(point);
                for (height, (slope, x)) in self.heights.iter_mut().zip(faces) {
                    *height = slope * x;
                }
            },
        );
        let index = argmax(&self.heights);
        (index, self.heights[index])
    }

    fn norm_part(&self, point: &[f64]) -> f64 {
        norm(point) - 1.0 - self.depth
    }

    /// Returns the optimality gap f − f*.
    fn gap(&mut self, point: &[f64]) -> f64 {
        self.highest_face(point).1.max(self.norm_part(point)) + self.depth
    }

    /// Returns the sweeps that PPRS needs to reach a gap of `target`, or infinity if `limit` is
    /// exceeded.
    pub fn sweeps(
        &mut self,
        mut run: Pprs,
        copies: u64,
        (target, limit): (f64, u64),
        rng: &mut impl Rng,
    ) -> f64 {
        let mut noise = vec![0.0; copies as usize * self.slopes.len()];
        for sweep in 1..=limit {
            fill_normal(rng, &mut noise);
            run.step(self, &noise);
            if self.gap(run.point()) <= target {
                return sweep as f64;
            }
        }
        f64::INFINITY
    }

    /// Like [`Cone::sweeps`], for the subgradient method. Either the last or the averaged iterate
    /// may reach the goal.
    pub fn subgradient_sweeps(&mut self, step_size: f64, (target, limit): (f64, u64)) -> f64 {
        let start = vec![0.0; self.slopes.len()];
        let mut run = Pprs::new(&start, step_size, 0.0, Momentum::Constant(0.0));
        let mut mean = Average::new(start.len());

        for sweep in 1..=limit {
            mean.add(run.point(), 1.0);
            run.step(self, &[]);
            if self.gap(run.point()) <= target || self.gap(&mean.mean) <= target {
                return sweep as f64;
            }
        }
        f64::INFINITY
    }
}

impl Objective for Cone {
    fn add_subgradient(&mut self, point: &[f64], weight: f64, sum: &mut [f64]) {
        let (index, height) = self.highest_face(point);
        if self.norm_part(point) > height {
            self.gradients_of_norm += 1;
            axpy(weight / norm(point), point, sum);
        } else {
            sum[index] += weight * self.slopes[index];
        }
    }
}

/// Measures the time needed to reach accuracy ε.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct TimeToAccuracy {
    dimension: BoundedInt<4, 100_000>,
    variables: ProblemVariant,
    /// The number of stages in the deepest pipeline.
    stages: BoundedInt<1, 1_000_000>,
    method: Method,
    /// The lower end of the range from which the slopes are drawn. Defaults to ½.
    least_slope: Option<OpenFraction>,
}

/// Two functions with the same ε, to separate the dependence on ε from that on d.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum ProblemVariant {
    /// `dimension` variables, and ε = a/2.
    All,
    /// A quarter as many variables, and ε = a/4.
    Quarter,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    Pprs,
    /// PPRS with K = 1.
    OneCopy,
    /// PPRS with K = 1 and γ = 0.
    Unsmoothed,
    /// The subgradient method with the best of three step sizes.
    Subgradient,
}

impl Method {
    /// Returns the points per sweep, and the sweeps that the method needs to reach `accuracy`.
    fn copies_and_sweeps(
        self,
        cone: &mut Cone,
        plan: PprsParameters,
        accuracy: f64,
        rng: &mut impl Rng,
    ) -> (u64, f64) {
        let start = vec![0.0; cone.slopes.len()];
        let run = Pprs::new(&start, plan.step_size, plan.radius, Momentum::GROWING);
        let limits = (accuracy, 12 * plan.sweeps);

        match self {
            Self::Pprs => (plan.copies, cone.sweeps(run, plan.copies, limits, rng)),
            Self::OneCopy => (1, cone.sweeps(run, 1, limits, rng)),
            Self::Unsmoothed => (1, cone.sweeps(run, 0, limits, rng)),
            Self::Subgradient => {
                let steps = [1.0, 2.0, 4.0].map(|factor| factor * accuracy);
                let sweeps = steps.map(|step_size| cone.subgradient_sweeps(step_size, limits));
                (1, sweeps.into_iter().fold(f64::INFINITY, f64::min))
            }
        }
    }
}

impl Experiment for TimeToAccuracy {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (variables, fraction) = match self.variables {
            ProblemVariant::All => (self.dimension.size(), 0.5),
            ProblemVariant::Quarter => (self.dimension.size() / 4, 0.25),
        };
        let min_slope = self.least_slope.map_or(0.5, |slope| *slope);
        let mut cone = Cone::draw(variables, min_slope, &mut cell.stream("instance")?);
        let dimension = variables as f64;
        let root = dimension.sqrt();
        let accuracy = fraction * cone.depth;

        // The two terms of the predicted time are d^¼/ε per stage and 1/ε².
        let depth_term = root.sqrt() / accuracy;
        let work_term = 1.0 / (accuracy * accuracy);
        let plan = PprsParameters::new(depth_term.ceil() as u64, variables, 1.0);
        let mut noise = cell.stream("noise")?;
        let (copies, sweeps) = self
            .method
            .copies_and_sweeps(&mut cone, plan, accuracy, &mut noise);

        let time = |stages: u64| sweeps * sweep_ticks(copies, stages) as f64;
        let lower_bound = |stages: u64| 2.0 * stages as f64 * dimension;
        for &stages in cell.checkpoints() {
            let predicted = 2.7 * stages as f64 * depth_term + 2.6 * work_term;
            let values = [
                ("time", time(stages)),
                // The predicted time, and its lower bound.
                ("law", predicted),
                ("floor", lower_bound(stages)),
            ];
            cell.at(stages, &values)?;
        }

        let reference_time = |stages: u64| 2.0 * (dimension + stages as f64 * root);
        let time_ratios = [1, 10, 100, 1000].map(|stages| time(stages) / reference_time(stages));
        let max_time_ratio = time_ratios.into_iter().fold(0.0, f64::max);
        cell.scalars(&[
            ("sweeps", sweeps),
            ("points", sweeps * copies as f64),
            ("depth-term", depth_term),
            ("work-term", work_term),
            // The largest ratio of the time to 2(d + stages · √d).
            ("over-yardstick", max_time_ratio),
            ("over-floor", time(*self.stages) / lower_bound(*self.stages)),
            ("points-per-variable", sweeps * copies as f64 / dimension),
            ("gradients-of-norm", cone.gradients_of_norm as f64),
        ])?;
        Ok(Outcome::Done)
    }
}
