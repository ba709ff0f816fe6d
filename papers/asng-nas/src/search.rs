//! The adaptive stochastic natural gradient method (ASNG) and its baselines, which update a
//! distribution over architectures from pairwise comparisons.
//!
//! Numbered comments quote the pseudo-code of the paper's page. The caller samples the architectures
//! and trains the weights (lines 1 and 2), as `OneShot::step` in `one_shot.rs` does.
#![expect(
    clippy::inline_always,
    reason = "must be inlined into code that is compiled for wider vectors"
)]

use std::cmp::Ordering;

use harness_numerics::kernels::inlined::dot;
use harness_numerics::kernels::vectorised_call;
use kit_optimisers::{Adam, Betas};
use libm::exp;
use serde::Deserialize;

use crate::distribution::{Distribution, Pair};

/// The default threshold α.
const THRESHOLD: f64 = 1.5;

impl Search {
    /// Updates the distribution from the losses of two architectures. A tie changes nothing.
    pub fn learn(&mut self, pair: &Pair, losses: [f64; 2]) {
        // 3: sample two more; if their losses tie, skip the rest
        let half = match losses[0].partial_cmp(&losses[1]) {
            Some(Ordering::Less) => 0.5,
            Some(Ordering::Greater) => -0.5,
            _ => return,
        };
        vectorised_call(
            #[inline(always)]
            || self.step(pair, half),
        );
    }

    /// Takes one step. `half` is ½ if the first architecture is better, and −½ otherwise.
    #[inline(always)]
    fn step(&mut self, [one, other]: &Pair, half: f64) {
        // 4: G ← (onehot(better) − onehot(worse)) / 2;  S ← √F·G
        for ((g, one), other) in self.gradient.iter_mut().zip(one).zip(other) {
            *g = half * (one - other);
        }
        let distribution = &mut self.distribution;
        distribution.whiten(&self.gradient, &mut self.whitened);
        let length = dot(&self.whitened, &self.whitened).sqrt();
        if length == 0.0 {
            return; // The two architectures are the same.
        }

        let step_size = self.initial_step / self.step_divisor;
        match self.method {
            Method::Fixed => distribution.step(step_size / length, &self.gradient),
            Method::Adaptive => {
                // 5: θ ← project(θ + δ·G / ‖S‖)
                distribution.step(step_size / length, &self.gradient);
                self.adapt(step_size, length);
            }
            Method::Adam => {
                for g in &mut self.gradient {
                    *g *= -1.0 / length;
                }
                self.adam.begin();
                let theta = &mut distribution.theta;
                self.adam.update(0, theta, &self.gradient);
                distribution.project();
            }
            Method::Plain => {
                distribution.flatten(&mut self.gradient);
                let length = dot(&self.gradient, &self.gradient).sqrt();
                distribution.step(step_size / length, &self.gradient);
            }
        }
    }

    /// Decreases the step size if the directions look like noise, and increases it if they agree.
    #[inline(always)]
    fn adapt(&mut self, step_size: f64, length: f64) {
        // 5: β ← min(1, δ / √N)
        let beta = (step_size / self.distribution.parameters.sqrt()).min(1.0);
        let decay = 1.0 - beta;
        let variance = beta * (2.0 - beta);

        // 6: s ← (1 − β)·s + √(β(2 − β))·S / ‖S‖
        for (s, direction) in self.signal.iter_mut().zip(&self.whitened) {
            *s = decay * *s + variance.sqrt() / length * direction;
        }

        // 7: γ ← (1 − β)²·γ + β(2 − β)
        self.expected_squared_signal = decay * decay * self.expected_squared_signal + variance;

        // 8: δ ← δ·exp(β·(‖s‖² / 1.5 − γ))
        let squared_signal = dot(&self.signal, &self.signal);
        self.step_divisor *=
            exp(beta * (self.expected_squared_signal - squared_signal / self.threshold));
    }

    /// Creates the initial state.
    pub fn new(distribution: Distribution, method: Method, initial_step: f64) -> Self {
        let zeros = vec![0.0; distribution.theta.len()];
        Self {
            distribution,
            method,
            initial_step,
            threshold: THRESHOLD,
            step_divisor: 1.0,
            signal: zeros.clone(),
            expected_squared_signal: 0.0,
            gradient: zeros.clone(),
            adam: Adam::new(zeros.len(), initial_step, Betas::DEFAULT, 1e-8),
            whitened: zeros,
        }
    }

    /// Replaces the default threshold α = 1.5.
    #[must_use]
    pub const fn with_threshold(mut self, threshold: f64) -> Self {
        self.threshold = threshold;
        self
    }

    /// Returns δ, the Fisher norm of the next step.
    pub fn step_size(&self) -> f64 {
        self.initial_step / self.step_divisor
    }
}

/// The state of a search for architectures with a small loss.
#[derive(Clone, Debug)]
pub struct Search {
    /// The distribution `p_θ`.
    pub distribution: Distribution,
    method: Method,
    /// The initial step size δ₀.
    initial_step: f64,
    /// The threshold α. The step size grows if ‖s‖² exceeds α times its value under pure noise.
    threshold: f64,
    /// The ratio Δ of δ₀ to the current step size.
    step_divisor: f64,
    /// The moving average s of the normalised update directions.
    signal: Vec<f64>,
    /// The expected value γ of ‖s‖² under pure noise.
    expected_squared_signal: f64,
    /// The natural gradient G: half the difference between the features of the better and the worse
    /// architecture.
    gradient: Vec<f64>,
    /// The whitened gradient S, whose Euclidean norm is the Fisher norm of G.
    whitened: Vec<f64>,
    adam: Adam<f64>,
}

/// The update rule for θ.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Method {
    /// ASNG: a natural gradient step whose length adapts.
    Adaptive,
    /// A natural gradient step of fixed length.
    Fixed,
    /// Adam on the natural gradient.
    Adam,
    /// An ordinary gradient step of fixed length.
    Plain,
}
