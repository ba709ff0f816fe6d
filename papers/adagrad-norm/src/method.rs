//! AdaGrad-Norm for your own training loop.
//!
#![doc = include_str!("../EXAMPLE.md")]

use harness_numerics::kernels::squared_norm;

use crate::methods::{Descent, Method};

/// AdaGrad with one step size for all coordinates: b² ← b² + ‖g‖², then x ← x − (η/b) g.
#[derive(Clone, Debug)]
pub struct AdaGradNorm(Descent);

impl AdaGradNorm {
    /// Creates the optimiser from the step size η, which bounds the length of a step, and b₀.
    ///
    /// # Panics
    /// If η or b₀² is not positive.
    pub const fn new(step_size: f64, initial_norm: f64) -> Self {
        assert!(
            step_size > 0.0 && initial_norm * initial_norm > 0.0,
            "the step size and the initial norm must be positive"
        );
        Self(Descent::new(Method::Norm, step_size, initial_norm))
    }

    /// Updates x with an exact or stochastic gradient.
    ///
    /// # Panics
    /// If the lengths differ.
    pub fn step(&mut self, x: &mut [f64], gradient: &[f64]) {
        assert_eq!(x.len(), gradient.len(), "the gradient has the wrong length");
        self.0.step(x, gradient, squared_norm(gradient));
    }

    /// Returns η/b, the factor on the most recent gradient.
    pub fn effective_step_size(&self) -> f64 {
        self.0.step_size / self.0.root()
    }
}
