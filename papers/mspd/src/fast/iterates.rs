//! The output of a method, and the row updates that all methods share.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_numerics::kernels::inlined::{axpy, dot};

use crate::problems::scale;

/// The last iterate and the running average of a method. Both are n × d and start at 0.
#[derive(Clone, Debug)]
pub struct Iterates {
    pub(crate) dimension: usize,
    /// The last iterate.
    pub last: Vec<f64>,
    /// The sum of the iterates, without the starting point.
    pub(crate) sum: Vec<f64>,
    /// The number of iterations.
    pub count: u64,
}

impl Iterates {
    pub(crate) fn zeros(nodes: usize, dimension: usize) -> Self {
        Self {
            dimension,
            last: vec![0.0; nodes * dimension],
            sum: vec![0.0; nodes * dimension],
            count: 0,
        }
    }

    /// Adds the last iterate to the running average.
    #[inline(always)]
    pub(crate) fn record(&mut self) {
        axpy(1.0, &self.last, &mut self.sum);
        self.count += 1;
    }

    /// Returns each node's average over the iterations (n × d), which needs no communication.
    pub fn averages(&self) -> Vec<f64> {
        let weight = 1.0 / self.count.max(1) as f64;
        self.sum.iter().map(|sum| weight * sum).collect()
    }

    /// Returns the mean over nodes and iterations (d): the point that the paper's theorems bound.
    /// A real network needs further communication to compute it.
    pub fn mean(&self) -> Vec<f64> {
        let weight = self.dimension as f64 / self.sum.len() as f64;
        let mut mean = vec![0.0; self.dimension];
        for row in self.averages().chunks_exact(self.dimension) {
            axpy(weight, row, &mut mean);
        }
        mean
    }
}

/// Sets x ← old · x + new · (anchor − step · gradient) for the weights `[old, new]`.
#[inline(always)]
pub(crate) fn blend(
    x: &mut [f64],
    anchor: &[f64],
    [old, new]: [f64; 2],
    step: f64,
    gradient: &[f64],
) {
    for ((x, c), g) in x.iter_mut().zip(anchor).zip(gradient) {
        *x = old * *x + new * (c - step * g);
    }
}

/// Projects x onto the ball of the given radius around 0.
#[inline(always)]
pub(crate) fn project(x: &mut [f64], radius: f64) {
    let square = dot(x, x);
    if square > radius * radius {
        scale(radius / square.sqrt(), x);
    }
}
