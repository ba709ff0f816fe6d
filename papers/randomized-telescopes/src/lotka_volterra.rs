//! The problem of Section 7.1: variational inference for the initial values and the rates of the ODE
//! `x' = x(a − by)`, `y' = y(dx − c)`, from noisy observations at t = 0, …, 4.
//!
//! It uses single precision, as the authors' code does, and differentiates in reverse mode.

use std::array::from_fn;
use std::cell::RefCell;
use std::f64::consts::{E, TAU};

use harness_numerics::elementary::{exp, ln, sigmoid, softplus};
use harness_numerics::normal::normal_vector;
use harness_numerics::random::uniform_below;
use serde::Deserialize;

use crate::descent::{Objective, Random};
use crate::ode::PRIOR;
use crate::runge_kutta::{LANES, Lanes, Parameters, Solver, State};

/// The last level, at which the loss is evaluated.
pub const LAST_LEVEL: usize = 9;
/// The number of observations, and the end of the time interval.
const TIMES: usize = 5;
/// The numbers of samples in a step and in an evaluation, in groups of [`LANES`].
const TRAINING_GROUPS: usize = 64 / LANES;
const EVALUATION_GROUPS: usize = 512 / LANES;
/// The weight of the KL term relative to the mean squared error: twice the noise variance, over ten observed values.
const WEIGHT: f64 = 0.002;

/// Samples are random runs of a pool of this many standard normal numbers, which saves a third of the time.
const POOL: u32 = 1 << 16;

/// Which source defines the experiment, where the paper and the authors' code differ.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reading {
    /// The authors' code. Among N grid points, observation k is compared with point ⌊kN/5⌋.
    Code,
    /// The code, with the linear interpolation of Section 7.1.
    Interpolated,
    /// Section 7.1 and Algorithm 1.
    Text,
}

/// One problem. Its variables are the posterior's six means and six deviations, before a softplus.
#[derive(Debug)]
pub struct LotkaVolterra {
    reading: Reading,
    observed: [[f64; 2]; TIMES],
    /// Standard normal numbers, of which the first ones are the evaluation samples.
    pool: Vec<f32>,
    solver: RefCell<Solver>,
}

/// The gradients of the squared error in the states that it reads, with their steps.
type Seeds = [(usize, State); 2 * TIMES];

/// Returns the mean, by pairwise sums.
fn mean(lanes: Lanes) -> f64 {
    let quarters: [f32; 8] =
        from_fn(|i| (lanes[i] + lanes[8 + i]) + (lanes[16 + i] + lanes[24 + i]));
    f64::from(quarters.iter().sum::<f32>()) / LANES as f64
}

/// Returns samples of the posterior, before and after their reflection at 0.
fn sample(posterior: &[f64; 12], draws: &Parameters) -> [Parameters; 2] {
    let signed: Parameters =
        from_fn(|j| from_fn(|i| posterior[j] as f32 + posterior[6 + j] as f32 * draws[j][i]));
    [signed, from_fn(|j| from_fn(|i| signed[j][i].abs()))]
}

impl LotkaVolterra {
    /// Creates a problem, and draws its pool of normal numbers.
    pub fn new(reading: Reading, observed: [[f64; 2]; TIMES], rng: &mut Random) -> Self {
        let barrier = if reading == Reading::Text {
            f32::NEG_INFINITY
        } else {
            0.1
        };
        let pool = normal_vector(rng, 1.0, POOL as usize + LANES);
        Self {
            reading,
            observed,
            pool: pool.iter().map(|draw| *draw as f32).collect(),
            solver: RefCell::new(Solver::new(barrier)),
        }
    }

    /// Returns the standard normal numbers from `offset` on.
    fn draws(&self, offset: usize) -> Lanes {
        let run = &self.pool[offset..][..LANES];
        from_fn(|i| run[i])
    }

    /// Returns the variables whose posterior has the prior's means, and deviations of 0.1.
    pub fn start() -> [f64; 12] {
        from_fn(|index| ln(exp(*PRIOR[0].get(index).unwrap_or(&0.1)) - 1.0))
    }

    /// Returns where the observations lie on a grid, in steps, with the observed values.
    fn positions(&self, steps: usize) -> impl ExactSizeIterator<Item = (f64, [f64; 2])> {
        let (points, is_code) = (steps + 1, self.reading == Reading::Code);
        // On a grid of under five points, the code drops observations.
        let count = if is_code { points.min(TIMES) } else { TIMES };
        (0..count).map(move |k| {
            let position = if is_code {
                (k * points / count) as f64
            } else {
                (k * steps) as f64 / TIMES as f64
            };
            (position, self.observed[k * TIMES / count])
        })
    }

    /// Solves the ODEs, and returns their mean squared error with its gradients.
    fn squared_error(&self, parameters: &Parameters, level: usize) -> (f64, Seeds) {
        let steps = (1 << level) + usize::from(self.reading == Reading::Text);
        let mut solver = self.solver.borrow_mut();
        solver.solve(parameters, TIMES as f32 / steps as f32, steps);

        let positions = self.positions(steps);
        let count = positions.len() as f32;
        let mut squares = [0.0; LANES];
        let mut seeds = [(0, [[0.0; LANES]; 2]); 2 * TIMES];
        for ((position, observed), seeds) in positions.zip(seeds.chunks_mut(2)) {
            let before = position as usize;
            let fraction = (position - before as f64) as f32;
            let ends = [(before, 1.0 - fraction), (steps.min(before + 1), fraction)];
            let [left, right] = ends.map(|(point, _)| solver.state(point));
            let error: State = from_fn(|s| {
                from_fn(|i| {
                    (1.0 - fraction) * left[s][i] + fraction * right[s][i] - observed[s] as f32
                })
            });
            squares =
                from_fn(|i| squares[i] + error[0][i] * error[0][i] + error[1][i] * error[1][i]);
            for (seed, (point, weight)) in seeds.iter_mut().zip(ends) {
                *seed = (
                    point,
                    from_fn(|s| from_fn(|i| weight / count * error[s][i])),
                );
            }
        }
        (mean(squares) / f64::from(2.0 * count), seeds)
    }

    /// Returns the weights of the log prior and of the entropy, and the prior's variances. The code
    /// averages over the parameters, adds the entropy instead of subtracting it, and takes half of
    /// each range for a standard deviation.
    fn regulariser(&self) -> (f64, f64, [f64; 6]) {
        let variances = PRIOR[1].map(|half_range| half_range * half_range);
        if self.reading == Reading::Text {
            (WEIGHT, -WEIGHT, variances.map(|variance| variance / 3.0))
        } else {
            (WEIGHT / 6.0, WEIGHT / 6.0, variances)
        }
    }

    /// Adds the gradient of one group's loss in the posterior's means and deviations.
    fn add_gradient(
        &self,
        posterior: &[f64; 12],
        draws: &Parameters,
        level: usize,
        gradient: &mut [f64; 12],
    ) {
        let [signed, parameters] = sample(posterior, draws);
        let (_, seeds) = self.squared_error(&parameters, level);
        let derivatives = self.solver.borrow().differentiate(&parameters, &seeds);

        let (prior_weight, entropy_weight, variances) = self.regulariser();
        for j in 0..6 {
            let stiffness = (prior_weight / variances[j]) as f32;
            let reflected: Lanes = from_fn(|i| {
                let total = derivatives[j][i] + stiffness * (parameters[j][i] - PRIOR[0][j] as f32);
                total * 1.0_f32.copysign(signed[j][i])
            });
            gradient[j] += mean(reflected);
            gradient[6 + j] +=
                mean(from_fn(|i| reflected[i] * draws[j][i])) + entropy_weight / posterior[6 + j];
        }
    }
}

impl Objective<12> for LotkaVolterra {
    /// Sets non-finite entries to 0, as the authors' code does. They arise on coarse grids.
    fn gradients(&self, x: &[f64; 12], levels: &[usize], data: &mut Random, out: &mut [[f64; 12]]) {
        let (posterior, derivatives) = (x.map(softplus), x.map(sigmoid));
        let batch: [Parameters; TRAINING_GROUPS] =
            from_fn(|_| from_fn(|_| self.draws(uniform_below(data, POOL) as usize)));
        for (level, gradient) in levels.iter().zip(out) {
            *gradient = [0.0; 12];
            for draws in &batch {
                self.add_gradient(&posterior, draws, *level, gradient);
            }
            for (entry, derivative) in gradient.iter_mut().zip(derivatives) {
                *entry = if entry.is_finite() {
                    *entry * derivative / TRAINING_GROUPS as f64
                } else {
                    0.0
                };
            }
        }
    }

    /// Returns the training loss at the last level, on the evaluation samples.
    fn loss(&self, x: &[f64; 12]) -> f64 {
        let posterior = x.map(softplus);
        let (prior_weight, entropy_weight, variances) = self.regulariser();
        let mut total = 0.0;
        for group in 0..EVALUATION_GROUPS {
            let [_, parameters] = sample(
                &posterior,
                &from_fn(|j| self.draws((6 * group + j) * LANES)),
            );
            total += self.squared_error(&parameters, LAST_LEVEL).0;
            for j in 0..6 {
                let offsets = parameters[j].map(|parameter| parameter - PRIOR[0][j] as f32);
                let prior = mean(offsets.map(|offset| offset * offset)) / variances[j]
                    + ln(TAU * variances[j]);
                let entropy = ln(TAU * E * posterior[6 + j] * posterior[6 + j]);
                total += 0.5 * (prior_weight * prior + entropy_weight * entropy);
            }
        }
        total / EVALUATION_GROUPS as f64
    }
}
