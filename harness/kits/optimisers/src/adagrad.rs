//! AdaGrad-Norm: AdaGrad with a single step size for all coordinates.

use harness_numerics::kernels::inlined::dot;

/// AdaGrad-Norm (Ward, Wu and Bottou 2019): b² ← b² + ‖g‖², then w ← w − (η/b) g.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct AdaGradNorm {
    /// The base step size η.
    pub step_size: f64,
    /// The accumulator b².
    pub square: f64,
}

impl AdaGradNorm {
    /// Creates the optimiser with b₀ = `start`.
    pub const fn new(step_size: f64, start: f64) -> Self {
        Self {
            step_size,
            square: start * start,
        }
    }

    /// Takes one step. The parameters are unchanged while b = 0.
    #[inline(always)]
    pub fn step(&mut self, parameters: &mut [f64], gradient: &[f64]) {
        self.square += dot(gradient, gradient);
        if self.square > 0.0 {
            let step_size = self.step_size / self.square.sqrt();
            crate::descend(step_size, parameters, gradient);
        }
    }
}
