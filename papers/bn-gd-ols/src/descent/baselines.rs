//! The baselines, which have no batch normalisation.

use std::array::from_fn;

use super::lanes::{Lanes, lanes, sum_lanes};
use super::run::{Run, Step};
use crate::problem::Problem;

/// Plain gradient descent from the predictor c₀w₀: e ← e − εHe.
#[derive(Clone, Debug)]
pub struct Plain {
    eigenvalues: Lanes,
    error: Lanes,
    rate: f64,
}

impl Plain {
    /// Creates the method with learning rate ε.
    pub fn new(problem: &Problem, rate: f64) -> Self {
        Self {
            eigenvalues: lanes(problem.eigenvalues.iter().copied()),
            error: lanes(problem.first_error().into_iter()),
            rate,
        }
    }

    /// Returns the squared gradient norm |He|².
    #[inline(always)]
    fn squared_gradient(&self) -> f64 {
        let mut sum = [0.0; 8];
        for (lambda, error) in self.eigenvalues.iter().zip(&self.error) {
            let direction: [f64; 8] = from_fn(|i| lambda[i] * error[i]);
            sum = from_fn(|i| sum[i] + direction[i] * direction[i]);
        }
        sum_lanes(sum)
    }
}

impl Step for Plain {
    #[inline(always)]
    fn step(&mut self) -> f64 {
        let rate = self.rate;
        let mut sum = [0.0; 8];
        for (lambda, error) in self.eigenvalues.iter().zip(&mut self.error) {
            let direction: [f64; 8] = from_fn(|i| lambda[i] * error[i]);
            sum = from_fn(|i| sum[i] + direction[i] * error[i]);
            *error = from_fn(|i| error[i] - rate * direction[i]);
        }
        0.5 * sum_lanes(sum)
    }
}

/// AdaGrad-Norm, which divides ε by the square root of the accumulated squared gradient norms. It
/// starts from the same predictor as [`Plain`].
#[derive(Clone, Debug)]
pub struct Adaptive {
    plain: Plain,
    rate: f64,
    squares: f64,
}

impl Adaptive {
    /// Sets the learning rate so that the first step is η = `normalised` times that of gradient
    /// descent with learning rate `2/λ_d`.
    pub fn new(problem: &Problem, normalised: f64) -> Self {
        let plain = Plain::new(problem, 0.0);
        let gradient = plain.squared_gradient().sqrt();
        Self {
            plain,
            rate: 2.0 * normalised / problem.largest() * gradient,
            squares: 0.0,
        }
    }
}

impl Step for Adaptive {
    #[inline(always)]
    fn step(&mut self) -> f64 {
        self.squares += self.plain.squared_gradient();
        self.plain.rate = self.rate / self.squares.sqrt();
        self.plain.step()
    }
}

/// Gradient descent on ½|aw − `u|²_H` over (a, w), starting from (1, c₀w₀). It has a trained scale
/// but no normalisation.
#[derive(Clone, Debug)]
pub struct Product {
    eigenvalues: Lanes,
    target: Lanes,
    weights: Lanes,
    scale: f64,
    rate: f64,
}

impl Product {
    /// Creates the method with one learning rate ε for both a and w.
    pub fn new(problem: &Problem, rate: f64) -> Self {
        let multiple = problem.best_multiple();
        Self {
            eigenvalues: lanes(problem.eigenvalues.iter().copied()),
            target: lanes(problem.target.iter().copied()),
            weights: lanes(problem.start.iter().map(|w| multiple * w)),
            scale: 1.0,
            rate,
        }
    }
}

impl Step for Product {
    #[inline(always)]
    fn step(&mut self) -> f64 {
        let scale = self.scale;
        let step_size = self.rate * self.scale;

        let mut sum = [0.0; 8];
        let mut scale_gradient = [0.0; 8];
        let vectors = self.eigenvalues.iter().zip(&self.target);
        for ((lambda, target), weights) in vectors.zip(&mut self.weights) {
            let remainder: [f64; 8] = from_fn(|i| target[i] - scale * weights[i]);
            let direction: [f64; 8] = from_fn(|i| lambda[i] * remainder[i]);
            sum = from_fn(|i| sum[i] + direction[i] * remainder[i]);
            scale_gradient = from_fn(|i| scale_gradient[i] + direction[i] * weights[i]);
            *weights = from_fn(|i| weights[i] + step_size * direction[i]);
        }

        self.scale += self.rate * sum_lanes(scale_gradient);
        0.5 * sum_lanes(sum)
    }
}

/// Returns the minimum number of steps in which gradient descent reaches the excess loss `target`,
/// over the learning rates 0.70, 0.71, …, 0.99 times `2/λ_d`.
pub fn tuned(problem: &Problem, target: f64) -> Option<u64> {
    let percent = (70..=99).rev();
    let rates = percent.map(|x| f64::from(x) / 50.0 / problem.largest());
    let max_steps = (100.0 * problem.condition()) as u64;

    let mut best = None;
    for rate in rates {
        match Run::new(Plain::new(problem, rate)).until(target, best.unwrap_or(max_steps)) {
            // The excess after a fixed number of steps is convex in the rate, so all smaller rates
            // are slower too.
            None if best.is_some() => break,
            steps => best = steps,
        }
    }
    best
}

/// Returns the excess loss of plain gradient descent from w₀ itself, in closed form.
pub fn plain_loss(problem: &Problem, rate: f64, steps: u64) -> f64 {
    let errors = problem
        .start
        .iter()
        .zip(&problem.target)
        .map(|(w, u)| w - u);
    let term = |(e, lambda): (f64, &f64)| {
        lambda * e * e * libm::pow(1.0 - rate * lambda, 2.0 * steps as f64)
    };
    0.5 * errors.zip(&problem.eigenvalues).map(term).sum::<f64>()
}

/// Returns the minimum of [`plain_loss`] over all stable learning rates. That loss is convex in the
/// rate, so a ternary search finds it.
pub fn tuned_plain_loss(problem: &Problem, steps: u64) -> f64 {
    let loss = |rate| plain_loss(problem, rate, steps);
    let (mut low, mut high) = (0.0, 2.0 / problem.largest());
    // The interval shrinks to a ten-millionth of its length.
    for _ in 0..40 {
        let third = (high - low) / 3.0;
        if loss(low + third) < loss(high - third) {
            high -= third;
        } else {
            low += third;
        }
    }
    loss(low)
}
