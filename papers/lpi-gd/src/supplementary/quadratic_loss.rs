//! Quadratics on one-dimensional data, with closed forms for the effects of interpolation and noise.

use libm::pow;

use crate::fast::optimisers::{Method, Rule};
use crate::problems::field::Field;
use crate::problems::points::Points;

/// A weighted mean of f(x; θ) = ½ Σ λ_j θ_j² − Σ b_j(x) θ_j with b_j = √λ_j (1 + ½ cos(w_j x +
/// φ_j)), stored as the pairs (λ_j, Σ_i w_i b_j(x_i)).
#[derive(Clone, Debug)]
pub struct Quadratic(pub Vec<(f64, f64)>);

/// Returns curvatures λ_1, …, λ_p spaced geometrically from 1/σ to 1.
pub fn curvatures(condition: f64, count: usize) -> Vec<f64> {
    let curvature = |j: usize| pow(condition, j as f64 / (count - 1) as f64 - 1.0);
    (0..count).map(curvature).collect()
}

impl Quadratic {
    /// Creates the weighted mean over the given points.
    pub fn new(field: &Field, condition: f64, points: &Points, weights: &[f64]) -> Self {
        let terms = curvatures(condition, field.components())
            .into_iter()
            .zip(field.sum(points, weights))
            .map(|(lambda, w)| (lambda, lambda.sqrt() * (1.0 + 0.5 * w)));
        Self(terms.collect())
    }

    /// Writes the gradient at θ to `out`.
    pub fn gradient(&self, theta: &[f64], out: &mut [f64]) {
        for ((out, theta), (lambda, b)) in out.iter_mut().zip(theta).zip(&self.0) {
            *out = lambda * theta - b;
        }
    }

    /// Returns the minimiser θ*.
    pub fn minimiser(&self) -> Vec<f64> {
        self.0.iter().map(|(lambda, b)| b / lambda).collect()
    }

    /// Returns the suboptimality F(θ) − F*.
    pub fn excess(&self, theta: &[f64]) -> f64 {
        let terms = self.0.iter().zip(theta);
        let difference = terms.map(|((lambda, b), t)| (lambda, t - b / lambda));
        0.5 * difference.map(|(lambda, t)| lambda * t * t).sum::<f64>()
    }

    /// Creates an optimiser with L = 1 and μ = 1/σ.
    pub fn method(&self, rule: Rule) -> Method {
        Method::new(rule, [1.0, self.0[0].0], self.0.len())
    }
}

/// Returns the ratio of the noise floors of accelerated and plain gradient descent, for independent
/// noise and L = 1. Each curvature λ contributes the variance of an AR(2) or an AR(1) process.
pub fn amplification(curvatures: &[f64]) -> f64 {
    let root = (1.0 / curvatures[0]).sqrt();
    let beta = (root - 1.0) / (root + 1.0);
    let plain = |lambda: &f64| 0.5 / (2.0 - lambda);
    let fast = |lambda: &f64| {
        let first = (1.0 + beta) * (1.0 - lambda);
        let second = -beta * (1.0 - lambda);
        let rest = (1.0 - second) * (1.0 - second) - first * first;
        0.5 * lambda * (1.0 - second) / ((1.0 + second) * rest)
    };
    curvatures.iter().map(fast).sum::<f64>() / curvatures.iter().map(plain).sum::<f64>()
}
