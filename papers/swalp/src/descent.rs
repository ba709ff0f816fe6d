//! Stochastic gradient descent in low precision, and averages of its iterates.
//!
//! w holds the weights, α is the step size and g̃ the stochastic gradient. Numbered comments quote
//! the pseudo-code of the paper's page. [`Swalp`](crate::method::Swalp) combines the two parts.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_numerics::kernels::inlined::axpy;
use harness_numerics::kernels::widest_call;
use serde::Deserialize;

use crate::rounding::{Grid, Rounder};

/// Low-precision SGD, w ← Q(w − α g̃(w)). Only the updated weights are rounded.
#[derive(Clone, Debug)]
pub struct LowPrecision<D> {
    /// The full-precision update.
    pub descent: D,
    /// The weights w.
    pub weights: Vec<f64>,
    /// The representable weights.
    pub grid: Grid,
    /// The quantiser Q.
    pub rounder: Rounder<f64>,
}

impl<D: Descent> LowPrecision<D> {
    /// Takes `count` steps and calls `then` with the weights after each. Mark `then`
    /// `inline(always)`.
    pub fn steps(&mut self, count: u64, mut then: impl FnMut(&[f64])) {
        widest_call(
            #[inline(always)]
            || {
                // 1: for t = 1, …, S + T:
                for _ in 0..count {
                    // 2: v ← w − α·(stochastic gradient at w)
                    self.descent.descend(&mut self.weights);
                    // 3: w ← clip(δ·floor(v/δ + u))
                    self.rounder.onto_grid(&self.grid, &mut self.weights);
                    // After the S warm-up steps, SWALP calls `Mean::add` here.
                    then(&self.weights);
                }
            },
        );
    }
}

/// A running mean of iterates. It stores their sum, which is exact for multiples of a power of two.
#[derive(Clone, Debug)]
pub struct Mean {
    sum: Vec<f64>,
    count: f64,
}

impl Mean {
    /// Creates an empty average.
    pub fn new(dimension: usize) -> Self {
        Self {
            sum: vec![0.0; dimension],
            count: 0.0,
        }
    }

    /// Adds an iterate and returns the number added so far.
    #[inline(always)]
    pub fn add(&mut self, weights: &[f64]) -> f64 {
        // 4: if t > S:  total ← total + w
        axpy(1.0, weights, &mut self.sum);
        self.count += 1.0;
        self.count
    }

    /// Returns whether no iterate has been added.
    pub fn is_empty(&self) -> bool {
        self.count < 1.0
    }

    /// Returns the mean.
    pub fn value(&self) -> Vec<f64> {
        // 5: return total / T
        self.sum.iter().map(|sum| sum / self.count).collect()
    }
}

/// An SGD update for one problem, with its step size and sampler.
pub trait Descent {
    /// Applies w ← w − α g̃(w) in full precision. Mark implementations `inline(always)`.
    fn descend(&mut self, weights: &mut [f64]);
}

/// Returns ‖a − b‖².
pub fn squared_distance(a: &[f64], b: &[f64]) -> f64 {
    a.iter().zip(b).map(|(a, b)| (a - b) * (a - b)).sum()
}

/// The estimate of the minimiser that is evaluated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Estimate {
    /// SWALP's average of the iterates, in full precision.
    Average,
    /// The iterate of low-precision SGD itself.
    Iterate,
}
