//! Stochastic gradient descent in low precision, and averages of its iterates.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_numerics::kernels::{inlined::axpy, vectorised_call};
use serde::Deserialize;

use crate::rounding::{Grid, Rounder};

/// A problem with its step and its random samples.
pub trait Descent {
    /// w ← w − α g̃(w) in full precision. Best marked `inline(always)`.
    fn descend(&mut self, weights: &mut [f64]);
}

/// w ← Q(w − α g̃(w)): only the written weight is rounded.
#[derive(Clone, Debug)]
pub struct LowPrecision<D> {
    /// What descends.
    pub descent: D,
    /// w.
    pub weights: Vec<f64>,
    /// Where the weights may lie.
    pub grid: Grid,
    /// How they get there.
    pub rounder: Rounder<f64>,
}

impl<D: Descent> LowPrecision<D> {
    /// Several steps. `then` is shown the weights after each; it, too, is best marked
    /// `inline(always)`.
    pub fn steps(&mut self, count: u64, mut then: impl FnMut(&[f64])) {
        vectorised_call(
            #[inline(always)]
            || {
                for _ in 0..count {
                    self.descent.descend(&mut self.weights);
                    self.rounder.onto_grid(&self.grid, &mut self.weights);
                    then(&self.weights);
                }
            },
        );
    }
}

/// The mean of iterates, by their sum: multiples of a power of two are added without rounding.
#[derive(Clone, Debug)]
pub struct Mean {
    sum: Vec<f64>,
    count: f64,
}

impl Mean {
    /// Of nothing.
    pub fn new(dimension: usize) -> Self {
        Self {
            sum: vec![0.0; dimension],
            count: 0.0,
        }
    }

    /// Adds an iterate, and says how many there are.
    #[inline(always)]
    pub fn add(&mut self, weights: &[f64]) -> f64 {
        axpy(1.0, weights, &mut self.sum);
        self.count += 1.0;
        self.count
    }

    /// Returns whether no iterate has been added.
    pub fn is_empty(&self) -> bool {
        self.count < 1.0
    }

    /// The mean.
    pub fn value(&self) -> Vec<f64> {
        self.sum.iter().map(|sum| sum / self.count).collect()
    }
}

/// ‖a − b‖².
pub fn squared_distance(a: &[f64], b: &[f64]) -> f64 {
    a.iter().zip(b).map(|(a, b)| (a - b) * (a - b)).sum()
}

/// What is measured of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Estimate {
    /// SWALP's average of the iterates, in full precision.
    Average,
    /// The iterate of low-precision SGD itself.
    Iterate,
}
