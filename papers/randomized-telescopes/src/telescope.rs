//! Randomized telescope estimators.
//!
//! The gradients `G_0`, `G_1`, …, `G_H` are increasingly expensive and accurate approximations of
//! `G_H`. For any selected levels that end with H, `G_H` is the sum of the differences
//! `Δ_j = G_{i_j} − G_{i_{j−1}}`. An estimator evaluates only a random subset of them.
//!
#![doc = include_str!("../EXAMPLE.md")]

use harness_numerics::order::nan_last;
use harness_numerics::random::unit;
use libm::exp2;
use rand::Rng;

use crate::greedy::{GreedyTuner, Model};

/// The cost model: the loop at level n takes `2^n` steps.
#[derive(Clone, Copy, Debug)]
pub struct Costs {
    /// The last level H.
    pub last: usize,
    /// Whether shorter loops are prefixes of longer ones, and hence free.
    pub nested: bool,
}

impl Costs {
    /// Returns the cost of the gradients at the given ascending `levels`, on the same random data.
    pub fn of(&self, levels: &[usize]) -> f64 {
        let free_levels = if self.nested { levels.len() - 1 } else { 0 };
        levels[free_levels..].iter().map(|n| exp2(*n as f64)).sum()
    }

    /// Returns the unit of compute: the cost of one full loop.
    pub fn full(&self) -> f64 {
        self.of(&[self.last])
    }
}

/// The differences that an estimate includes.
#[derive(Clone, Copy, Debug)]
pub enum Sampling {
    /// Only the drawn difference: `Δ_j/q_j`.
    SingleSample,
    /// Russian roulette, with all differences up to the drawn one: `Σ_{i≤j} Δ_i/P(J ≥ i)`.
    Roulette,
    /// The single-sample option of the authors' code: `Σ_{i≤j} Δ_i/q_i`. It is biased.
    ReleasedSingleSample,
}

impl Sampling {
    /// Returns the gradients' weights when index j is drawn. The `masses` sum to `total`.
    fn weights(self, j: usize, masses: &[f64], total: f64) -> Vec<f64> {
        match self {
            Self::SingleSample => {
                let weight = total / masses[j];
                if j == 0 {
                    vec![weight]
                } else {
                    vec![-weight, weight]
                }
            }
            Self::Roulette | Self::ReleasedSingleSample => {
                let weight = |i: usize| match self {
                    Self::Roulette => total / masses[i..].iter().sum::<f64>(),
                    _ => total / masses[i],
                };
                let shorter = (0..j).map(|i| weight(i) - weight(i + 1));
                shorter.chain([weight(j)]).collect()
            }
        }
    }
}

/// One possible value of the estimator: a weighted sum of gradients.
#[derive(Clone, Debug)]
pub struct Term {
    /// The probability `q_j` of drawing this term.
    pub probability: f64,
    /// The levels of its gradients, ascending.
    pub levels: Vec<usize>,
    /// The weight of each gradient.
    pub weights: Vec<f64>,
    /// The cost of evaluating the gradients.
    pub cost: f64,
}

/// An estimator of the gradient at the last selected level, with one term per selected level.
#[derive(Clone, Debug)]
pub struct Telescope(pub Vec<Term>);

impl Telescope {
    /// Creates an estimator over the ascending `kept_levels`, drawn with probabilities proportional
    /// to `masses`.
    pub fn new(sampling: Sampling, kept_levels: &[usize], masses: &[f64], costs: &Costs) -> Self {
        let total: f64 = masses.iter().sum();
        let terms = (0..kept_levels.len()).map(|j| {
            let weights = sampling.weights(j, masses, total);
            let levels = kept_levels[j + 1 - weights.len()..=j].to_vec();
            Term {
                probability: masses[j] / total,
                cost: costs.of(&levels),
                levels,
                weights,
            }
        });
        Self(terms.collect())
    }

    /// Creates a single-sample estimator over all levels, with probabilities proportional to
    /// `2^(−power·n)`.
    pub fn geometric(power: f64, costs: &Costs) -> Self {
        let kept_levels: Vec<usize> = (0..=costs.last).collect();
        let masses: Vec<f64> = kept_levels
            .iter()
            .map(|n| exp2(-power * *n as f64))
            .collect();
        Self::new(Sampling::SingleSample, &kept_levels, &masses, costs)
    }

    /// Creates a fixed loop, which always uses the gradient at `level`.
    pub fn fixed(level: usize, costs: &Costs) -> Self {
        Self::new(Sampling::SingleSample, &[level], &[1.0], costs)
    }

    /// Draws a term.
    pub fn draw(&self, rng: &mut impl Rng) -> &Term {
        let mut remaining = unit(rng);
        for term in &self.0 {
            remaining -= term.probability;
            if remaining < 0.0 {
                return term;
            }
        }
        // Rounding may leave the probabilities summing to slightly less than 1.
        &self.0[self.0.len() - 1]
    }

    /// Returns the expected cost of an estimate.
    pub fn mean_cost(&self) -> f64 {
        self.0.iter().map(|term| term.probability * term.cost).sum()
    }
}

/// An online tuner that adapts telescopes to periodically observed gradients.
#[derive(Clone, Debug, Default)]
pub struct Tuner {
    /// Unnormalised moving averages of `‖G_j − G_i‖²`: one row for `G = 0`, then one for each i.
    squares: Vec<f64>,
}

impl Tuner {
    /// Updates the averages with the gradients of all levels.
    pub fn look<const N: usize>(&mut self, gradients: &[[f64; N]]) {
        let rows = [&[[0.0; N]], gradients].concat();
        self.squares.resize(rows.len() * gradients.len(), 0.0);
        let pairs = rows
            .iter()
            .flat_map(|from| gradients.iter().map(move |to| (from, to)));
        for (mean, (from, to)) in self.squares.iter_mut().zip(pairs) {
            let squares = from.iter().zip(to).map(|(a, b)| (a - b) * (a - b));
            *mean = 0.9 * *mean + 0.1 * squares.sum::<f64>();
        }
    }

    /// Returns the Russian roulette telescope that the authors' own roulette tuner selects.
    pub fn released_roulette(&self, costs: &Costs) -> Telescope {
        let tuner = GreedyTuner {
            model: Model::ReleasedRoulette,
            last: costs.last,
            squares: &self.squares,
            cost: &|levels| costs.of(levels),
        };
        let (kept_levels, masses) = tuner.tune();
        Telescope::new(Sampling::Roulette, &kept_levels, &masses, costs)
    }

    /// Returns the telescope that maximises progress per unit of compute under single sampling.
    ///
    /// With the optimal probabilities `q_j ∝ √(E‖Δ_j‖²/cost_j)`, the product of expected cost and
    /// expected squared norm is `(Σ_j √(E‖Δ_j‖² cost_j))²`. The best levels therefore form a
    /// shortest path to the last level.
    pub fn best(&self, sampling: Sampling, costs: &Costs) -> Telescope {
        let levels = costs.last + 1;

        // For each row, the length of the shortest path to it and its predecessor.
        let mut paths = vec![(0.0, 0)];
        for to in 0..levels {
            let candidates = (0..=to).map(|row| {
                let (square, cost) = self.square_and_cost(row, to, costs);
                let (length, _) = paths[row];
                (length + (square * cost).sqrt(), row)
            });
            let shortest = candidates.min_by(|a, b| nan_last(&a.0, &b.0));
            paths.extend(shortest);
        }

        // Follow the predecessors back from the last level.
        let mut kept_levels = Vec::new();
        let mut masses = Vec::new();
        let mut row = levels;
        while row > 0 {
            let (_, predecessor) = paths[row];
            let (square, cost) = self.square_and_cost(predecessor, row - 1, costs);
            kept_levels.insert(0, row - 1);
            // The small constant keeps every probability positive.
            masses.insert(0, (square / cost).sqrt() + 1e-7);
            row = predecessor;
        }
        Telescope::new(sampling, &kept_levels, &masses, costs)
    }

    /// Returns the second moment of an unbiased `telescope`, divided by that of the last level. For
    /// roulette, it assumes independent differences.
    pub fn moment_ratio(&self, telescope: &Telescope, costs: &Costs) -> f64 {
        let (mut moment, mut row) = (0.0, 0);
        for term in &telescope.0 {
            // The last weight is the reciprocal of the probability that this difference is included.
            let last = term.levels.len() - 1;
            moment += term.weights[last] * self.square_and_cost(row, term.levels[last], costs).0;
            row = term.levels[last] + 1;
        }
        moment / self.squares[costs.last]
    }

    /// Returns the mean square and cost of the difference between level `to` and a row's level.
    fn square_and_cost(&self, row: usize, to: usize, costs: &Costs) -> (f64, f64) {
        let cost = if row == 0 {
            costs.of(&[to])
        } else {
            costs.of(&[row - 1, to])
        };
        (self.squares[row * (costs.last + 1) + to], cost)
    }
}
