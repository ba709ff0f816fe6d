//! Gradient descent with batch normalisation, and its baselines.
//!
//! Numbered comments quote the pseudo-code of the paper's page. H is diagonal, and g = H·u for the
//! optimal weights u.
//!
//! The excess loss is computed from the error e = u − cw between the optimal weights u and the best
//! multiple of w, rather than as a difference of losses, so it stays accurate down to 1e-30 of its
//! initial value. Each step is one pass over the vectors.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

mod baselines;
mod lanes;
mod run;

use std::array::from_fn;

pub use self::baselines::{Adaptive, Plain, Product, plain_loss, tuned, tuned_plain_loss};
use self::lanes::{Lanes, lanes, sum_lanes, sum_of_squares};
pub use self::run::{Run, Step, advance, race};
use crate::problem::Problem;

impl Step for Normalised {
    #[inline(always)]
    fn step(&mut self) -> f64 {
        // 2: σ ← √(wᵀ·H·w)
        let sigma = self.variance.sqrt();
        // 3: γ ← wᵀ·g
        let gamma = self.product;
        let multiple = gamma / self.variance;
        let step_size = self.rate * self.scale / sigma;
        let gap = self.scale - gamma / sigma;

        let mut error = [0.0; 8];
        let mut variance = [0.0; 8];
        let mut product = [0.0; 8];
        let vectors = self.eigenvalues.iter().zip(&self.target);
        for ((lambda, target), weights) in vectors.zip(&mut self.weights) {
            // 4: w ← w + ε·(a / σ)·(g − (γ / σ²)·H·w), eight entries at a time
            let remainder: [f64; 8] = from_fn(|i| target[i] - multiple * weights[i]);
            let direction: [f64; 8] = from_fn(|i| lambda[i] * remainder[i]);
            *weights = from_fn(|i| weights[i] + step_size * direction[i]);

            // The same pass sums the loss, and wᵀ·H·w and wᵀ·g for the next step.
            let image: [f64; 8] = from_fn(|i| lambda[i] * weights[i]);
            error = from_fn(|i| error[i] + direction[i] * remainder[i]);
            variance = from_fn(|i| variance[i] + image[i] * weights[i]);
            product = from_fn(|i| product[i] + image[i] * target[i]);
        }

        // 5: a ← a + εₐ·(γ / σ − a)
        self.scale -= self.scale_rate * gap;

        self.variance = sum_lanes(variance);
        self.product = sum_lanes(product);
        if let Some(square) = self.fixed_squared_norm {
            self.rescale(square);
        }
        0.5 * sum_lanes(error) + 0.5 * gap * gap
    }
}

/// Gradient descent with batch normalisation and a trained scale. The model is a·xᵀw/σ(w), where σ²
/// = wᵀHw with no ε added.
#[derive(Clone, Debug)]
pub struct Normalised {
    /// The diagonal of H.
    eigenvalues: Lanes,
    /// The optimal weights u.
    target: Lanes,
    weights: Lanes,
    /// The scale a.
    pub scale: f64,
    /// σ² = wᵀHw.
    variance: f64,
    /// γ = wᵀg.
    product: f64,
    rate: f64,
    scale_rate: f64,
    fixed_squared_norm: Option<f64>,
}

impl Normalised {
    /// Starts from w₀ and `start_scale` times the default scale, with learning rates ε for w and
    /// `ε_a` for a.
    pub fn new(problem: &Problem, start_scale: f64, rate: f64, scale_rate: f64) -> Self {
        Self {
            eigenvalues: lanes(problem.eigenvalues.iter().copied()),
            target: lanes(problem.target.iter().copied()),
            weights: lanes(problem.start.iter().copied()),
            scale: start_scale * problem.best_scale(),
            variance: problem.product(&problem.start, &problem.start),
            product: problem.product(&problem.start, &problem.target),
            rate,
            scale_rate,
            fixed_squared_norm: None,
        }
    }

    /// If `held` is true, rescales w to norm |w₀| after every step.
    #[must_use]
    pub fn held(mut self, held: bool) -> Self {
        self.fixed_squared_norm = held.then(|| sum_of_squares(&self.weights));
        self
    }

    /// Returns |w|².
    pub fn squared_norm(&self) -> f64 {
        sum_of_squares(&self.weights)
    }

    /// Returns the effective learning rate ε·(a/σ)·(γ/σ²) of equation 10.
    pub fn effective_rate(&self) -> f64 {
        self.rate * self.scale / self.variance.sqrt() * self.product / self.variance
    }

    /// Returns ½eᵀHe, which is the excess loss at the best scale.
    pub fn direction_loss(&self) -> f64 {
        let multiple = self.product / self.variance;
        let [eigenvalues, target, weights] =
            [&self.eigenvalues, &self.target, &self.weights].map(|lanes| lanes.as_flattened());
        let errors = target.iter().zip(weights).map(|(u, w)| u - multiple * w);
        let terms = errors.zip(eigenvalues).map(|(e, lambda)| lambda * e * e);
        0.5 * terms.sum::<f64>()
    }

    #[inline(always)]
    fn rescale(&mut self, square: f64) {
        let factor = (square / sum_of_squares(&self.weights)).sqrt();
        for block in &mut self.weights {
            for weight in block {
                *weight *= factor;
            }
        }
        self.variance *= factor * factor;
        self.product *= factor;
    }
}
