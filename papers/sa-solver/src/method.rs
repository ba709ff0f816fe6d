//! SA-Solver with your own denoiser, for a variance-preserving diffusion (α² + σ² = 1).
//!
#![doc = include_str!("../EXAMPLE.md")]

use std::cell::RefCell;

use harness_numerics::normal::fill_inverted;
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::SeedableRng;

use crate::adams::{Adams, Prediction, Sde};
use crate::denoisers::Denoiser;
pub use crate::schedule::{Grid, noise, signal};

/// A stochastic Adams sampler that evaluates the denoiser once per step.
#[derive(Clone, Debug)]
pub struct SaSolver {
    lambdas: Vec<f64>,
    adams: Adams,
}

impl SaSolver {
    /// Creates the authors' default sampler: their `few_steps` mode, with a 3-point predictor and a
    /// 4-point corrector.
    ///
    /// `lambdas` holds λ = ln(α/σ) at the start and after each step. The noise level `tau` is 0 for
    /// the probability-flow ODE and 1 for the usual reverse diffusion.
    ///
    /// # Panics
    /// Unless `lambdas` has at least two values and is finite and strictly increasing.
    pub fn new(lambdas: Vec<f64>, tau: f64) -> Self {
        let is_increasing = lambdas.is_sorted_by(|a, b| a < b && (b - a).is_finite());
        assert!(
            lambdas.len() >= 2 && is_increasing,
            "`lambdas` must hold at least two finite, strictly increasing values"
        );

        let adams = Adams {
            sde: Sde::new(tau),
            prediction: Prediction::Data,
            predictor: 3,
            corrector: 4,
            full_order: false,
            few_steps: true,
        };
        Self { lambdas, adams }
    }

    /// Draws `length` standard normal numbers and transports them to the data distribution.
    ///
    /// `denoiser(λ, x, out)` must overwrite `out` with its prediction of the data. It always receives
    /// the whole vector, which may hold one sample or a batch.
    pub fn sample(
        &self,
        denoiser: impl FnMut(f64, &[f64], &mut [f64]),
        length: usize,
        seed: u64,
    ) -> Vec<f64> {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let mut fill_normal = |out: &mut [f64]| fill_inverted(&mut rng, out);
        let mut x = vec![0.0; length];
        fill_normal(&mut x);

        let denoiser = ClosureDenoiser(RefCell::new(denoiser));
        self.adams
            .solve(&self.lambdas, &denoiser, &mut fill_normal, &mut x);
        x
    }
}

/// Adapts a closure to [`Denoiser`].
struct ClosureDenoiser<F>(RefCell<F>);

impl<F: FnMut(f64, &[f64], &mut [f64])> Denoiser for ClosureDenoiser<F> {
    fn denoise(&self, lambda: f64, x: &[f64], out: &mut [f64]) {
        (self.0.borrow_mut())(lambda, x, out);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_order_without_noise_is_ddim() {
        let mut inputs = Vec::new();
        let denoiser = |_, x: &[f64], out: &mut [f64]| {
            inputs.push(x[0]);
            out[0] = 0.5 * x[0];
        };
        let mut solver = SaSolver::new(vec![-1.0, 0.0, 2.0], 0.0);
        (solver.adams.predictor, solver.adams.corrector) = (1, 0);
        let end = solver.sample(denoiser, 1, 0)[0];
        let ddim =
            |s, t, x: f64| signal(t) * 0.5 * x + noise(t) * (x - signal(s) * 0.5 * x) / noise(s);
        assert_eq!(inputs.len(), 2);
        assert!((end - ddim(0.0, 2.0, ddim(-1.0, 0.0, inputs[0]))).abs() < 1e-12);
    }
}
