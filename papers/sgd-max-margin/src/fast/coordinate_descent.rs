//! Dual coordinate descent (Hsieh et al., 2008) for ŵ = argmin ‖w‖ subject to w·xₙ ≥ 1.
//!
//! With w = Σ αₙxₙ, each step changes one multiplier αₙ ≥ 0. It is fast if the rows are nearly
//! orthogonal, as those of texts are. It is slow if they are not, and never ends if they are inseparable.

use harness_numerics::kernels::squared_norm;
use harness_numerics::random::shuffle;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use crate::extremes::max_or_nan;
use crate::fast::matrix::{Matrix, Row};
use crate::problems::separator::TOLERANCE;

/// All rows are visited again once the violations have fallen by this factor.
const REDUCTION: f64 = 0.1;
/// A factor on each step. Any value below 2 converges, and this one saves a third of the passes on texts.
const RELAXATION: f64 = 1.6;
/// A support vector leaves the working set when its violation is below this fraction of the target. On texts,
/// most violations vanish long before those of a few short rows that nearly depend on each other.
const SETTLED: f64 = 0.2;

/// The state of the solver.
#[derive(Clone, Debug)]
pub struct CoordinateDescent {
    weights: Vec<f64>,
    multipliers: Vec<f64>,
    /// 1/‖xₙ‖², the step size that puts a row on the margin.
    step_sizes: Vec<f64>,
    /// The rows of the next pass. It leaves out those that were far beyond the margin, or settled on it.
    working: Vec<u32>,
    /// The largest violation of an optimality condition in the last pass.
    pass_violation: f64,
    /// The violation at which the working set is renewed.
    target: f64,
    /// The largest violation among all rows when the working set was last renewed.
    violation: f64,
    /// The number of margins computed so far.
    visits: usize,
    rng: ChaCha8Rng,
}

impl CoordinateDescent {
    /// Starts from w = 0. Every call of [`pass`](Self::pass) must get the same rows.
    pub fn new(rows: Matrix<'_>) -> Self {
        let step_size = |index| 1.0 / squared_norm(rows.row(index).values);
        Self {
            weights: vec![0.0; rows.dimension()],
            multipliers: vec![0.0; rows.count()],
            step_sizes: (0..rows.count()).map(step_size).collect(),
            working: (0..rows.count() as u32).collect(),
            pass_violation: f64::INFINITY,
            target: 1.0,
            violation: f64::INFINITY,
            visits: 0,
            rng: ChaCha8Rng::seed_from_u64(0),
        }
    }

    /// Returns the current weights, which are ŵ once a pass has returned true.
    pub fn weights(&self) -> &[f64] {
        &self.weights
    }

    /// Returns each row's multiplier.
    pub fn multipliers(&self) -> &[f64] {
        &self.multipliers
    }

    /// Returns the largest violation of an optimality condition when all rows were last checked, in units
    /// of the margin.
    pub const fn violation(&self) -> f64 {
        self.violation
    }

    /// Returns the number of rows visited so far, which measures the work. It grows in every pass.
    pub const fn visits(&self) -> usize {
        self.visits
    }

    /// Takes a step on each working row, in random order. Returns whether the weights are optimal.
    pub fn pass(&mut self, rows: Matrix<'_>) -> bool {
        shuffle(&mut self.rng, &mut self.working);
        self.visits += self.working.len().max(1);
        let (mut kept, mut violation) = (0, 0.0);
        for position in 0..self.working.len() {
            if rows.exceeds_cache()
                && let Some(next) = self.working.get(position + Row::PREFETCH_DISTANCE)
            {
                rows.row(*next as usize).prefetch();
            }
            let index = self.working[position] as usize;
            let (row, alpha) = (rows.row(index), self.multipliers[index]);
            let slack = row.dot(&self.weights) - 1.0;
            if alpha > 0.0 || slack < 0.0 {
                violation = max_or_nan(violation, slack.abs());
                let new = (alpha - RELAXATION * slack * self.step_sizes[index]).max(0.0);
                row.add_to(new - alpha, &mut self.weights);
                self.multipliers[index] = new;
                if slack.abs() < SETTLED * self.target {
                    continue;
                }
            } else if slack > self.pass_violation {
                continue;
            }
            self.working[kept] = index as u32;
            kept += 1;
        }
        self.working.truncate(kept);
        self.pass_violation = violation;
        violation <= self.target && self.renew(rows)
    }

    /// Chooses the working set from all rows, and returns whether they meet the optimality conditions.
    fn renew(&mut self, rows: Matrix<'_>) -> bool {
        self.working.clear();
        let mut violation = 0.0;
        for (index, margin) in rows.margins(&self.weights).into_iter().enumerate() {
            let (slack, is_support) = (margin - 1.0, self.multipliers[index] > 0.0);
            violation = max_or_nan(violation, if is_support { slack.abs() } else { -slack });
            if is_support || slack <= self.pass_violation {
                self.working.push(index as u32);
            }
        }
        self.visits += rows.count();
        self.violation = violation;
        self.target = (REDUCTION * violation).max(TOLERANCE / 2.0);
        violation <= TOLERANCE
    }
}
