//! An iterative solver for a linear problem, in closed form. After `T = 2^n` steps the loss is
//! `½‖K_n θ − y‖²`, where `K_n = Σ_i 2^(−ri) (1 − (1 − 2^(−i))^T) R_i`, so `G_n − G_∞ ~ T^(−r)`.
//!
//! The `R_i` are random matrices, r is the rate, and `G_n` is the gradient at level n.

use harness_numerics::dense::solve_positive_definite;
use harness_numerics::kernels::{inlined::dot, vectorised_call};
use harness_numerics::normal::fill_normal;
use libm::exp2;
use rand::Rng;

use crate::descent::{Objective, Random, sign};

const OUTPUTS: usize = 12;
/// The number of random matrices `R_i`.
const MODES: usize = 27;

/// Four unconstrained variables that start at 0.
pub const FREE: [[f64; 3]; 4] = [[0.0, f64::NEG_INFINITY, f64::INFINITY]; 4];

/// A matrix with one column per variable.
type Matrix = [[f64; OUTPUTS]; 4];

/// A linear loop problem. Level n has T = `2^n` steps.
#[derive(Clone, Debug)]
pub struct LinearLoop {
    /// The matrices `K_n`.
    maps: Vec<Matrix>,
    /// The observations y.
    observed: [f64; OUTPUTS],
    /// Whether y is observed with fresh noise in each step.
    pub noise: bool,
    /// Whether all levels in a step use the same noise.
    pub shared_data: bool,
}

/// Returns the fraction of mode i that has converged after `2^n` steps: `1 − (1 − 2^(−i))^(2^n)`.
pub fn reached(mode: usize, level: usize) -> f64 {
    1.0 - (0..level).fold(1.0 - exp2(-(mode as f64)), |remaining, _| {
        remaining * remaining
    })
}

/// Returns y + K x.
#[inline(always)]
#[expect(clippy::inline_always, reason = "compiled for wider vectors")]
fn add_product(map: &Matrix, x: &[f64; 4], mut y: [f64; OUTPUTS]) -> [f64; OUTPUTS] {
    for (column, x) in map.iter().zip(x) {
        (0..OUTPUTS).for_each(|output| y[output] += x * column[output]);
    }
    y
}

/// Returns `Σ_i 2^(−ri) R_i`, with each mode i weighted by the fraction of it that has converged.
fn sum_modes(modes: &[Matrix], rate: f64, converged_fraction: impl Fn(usize) -> f64) -> Matrix {
    let mut map = [[0.0; OUTPUTS]; 4];
    for (index, mode) in modes.iter().enumerate() {
        let factor = exp2(-rate * index as f64) * converged_fraction(index);
        for (sum, entry) in map.as_flattened_mut().iter_mut().zip(mode.as_flattened()) {
            *sum += factor * entry;
        }
    }
    map
}

impl LinearLoop {
    /// Draws a problem with rate r and levels 0, …, `last`.
    pub fn random(rate: f64, last: usize, rng: &mut impl Rng) -> Self {
        let mut modes = [[[0.0; OUTPUTS]; 4]; MODES];
        let spread = (OUTPUTS as f64).sqrt().recip();
        fill_normal(rng, spread, modes.as_flattened_mut().as_flattened_mut());

        let mut truth = [0.0; 4];
        fill_normal(rng, 1.0, &mut truth);
        let mut errors = [0.0; OUTPUTS];
        fill_normal(rng, 1.0, &mut errors);

        let limit = sum_modes(&modes, rate, |_| 1.0);
        Self {
            maps: (0..=last)
                .map(|level| sum_modes(&modes, rate, |mode| reached(mode, level)))
                .collect(),
            observed: add_product(&limit, &truth, errors),
            noise: true,
            shared_data: true,
        }
    }

    /// Returns the row-major Hessian `KᵀK` at a level.
    pub fn curvature(&self, level: usize) -> Vec<f64> {
        let map = &self.maps[level];
        map.iter()
            .flat_map(|a| map.iter().map(|b| dot(a, b)))
            .collect()
    }

    /// Returns the minimiser of the loss at a level.
    pub fn minimiser(&self, level: usize) -> [f64; 4] {
        let mut solution = self.maps[level].map(|column| dot(&column, &self.observed));
        solve_positive_definite(&self.curvature(level), &mut solution);
        solution
    }
}

impl Objective<4> for LinearLoop {
    /// Computes `K_nᵀ(K_n θ − y − z)` at each level.
    fn gradients(&self, x: &[f64; 4], levels: &[usize], data: &mut Random, out: &mut [[f64; 4]]) {
        let mut noise = data.next_u64();
        for (map, out) in levels.iter().map(|level| &self.maps[*level]).zip(out) {
            vectorised_call(
                #[inline(always)]
                || {
                    let mut negated_targets = self.observed.map(|y| -y);
                    if self.noise {
                        (0..OUTPUTS)
                            .for_each(|output| negated_targets[output] -= sign(noise, output));
                    }
                    let residual = add_product(map, x, negated_targets);
                    *out = map.map(|column| dot(&column, &residual));
                },
            );
            if !self.shared_data {
                noise = data.next_u64();
            }
        }
    }

    /// Returns the excess loss of the full loop over its minimum.
    fn loss(&self, x: &[f64; 4]) -> f64 {
        let last = self.maps.len() - 1;
        let minimiser = self.minimiser(last);
        let distance = std::array::from_fn(|index| x[index] - minimiser[index]);
        let residual = add_product(&self.maps[last], &distance, [0.0; OUTPUTS]);
        0.5 * dot(&residual, &residual)
    }
}
