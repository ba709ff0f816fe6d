//! Tuning the learning rate `α_t = α₀(1 + t/16)^(−κ)` of SGD on a noisy quadratic `½ Σ h_i w_i²` to
//! minimise the final loss. Each level continues the previous one for twice as many steps.

use harness_numerics::elementary::exp;
use harness_numerics::kernels::{inlined::dot, vectorised_call};
use harness_numerics::random::uniform;
use libm::{exp2, log1p, pow};
use rand::Rng;

use crate::descent::{Objective, Random, sign};

const COORDINATES: usize = 16;

/// The total number of weights in two SGD runs, whose losses are averaged.
const WEIGHTS: usize = 2 * COORDINATES;

/// A learning-rate tuning problem. The variables are ln α₀ and κ.
#[derive(Clone, Debug)]
pub struct RateTuning {
    /// The number of SGD steps at level 0.
    shortest: usize,
    /// The curvatures `h_i`, repeated for each run.
    curvatures: [f64; WEIGHTS],
    /// The initial squared weights `w_i²`.
    start: [f64; WEIGHTS],
    /// The noise level ν. The gradient noise is ν√h ξ, for a random sign ξ.
    noise: f64,
    /// ln(1 + t/16).
    log_times: Vec<f64>,
}

impl RateTuning {
    /// Creates a problem with curvatures `i^(−power)`. The initial squared weights `squares` are
    /// rescaled to a loss of 1.
    pub fn new([shortest, full]: [usize; 2], power: f64, squares: &[f64], noise: f64) -> Self {
        let curvatures: [f64; WEIGHTS] =
            std::array::from_fn(|index| pow((index % COORDINATES + 1) as f64, -power));
        let loss: f64 = squares
            .iter()
            .zip(&curvatures)
            .map(|(v, h)| 0.5 * h * v)
            .sum();
        Self {
            shortest,
            curvatures,
            start: std::array::from_fn(|index| squares[index % COORDINATES] / loss),
            noise,
            log_times: (0..full).map(|t| log1p(t as f64 / 16.0)).collect(),
        }
    }

    /// Draws a random problem.
    pub fn random(lengths: [usize; 2], rng: &mut impl Rng) -> Self {
        let power = uniform(rng, 0.8, 1.5);
        let noise = 0.3 * exp2(uniform(rng, -1.0, 1.0));
        let squares = [(); COORDINATES].map(|()| uniform(rng, 0.5, 2.0));
        Self::new(lengths, power, &squares, noise)
    }
}

impl Objective<2> for RateTuning {
    /// Computes the gradients of the log mean loss by forward-mode differentiation. Noise is drawn
    /// along the loop, so short loops are prefixes of long ones.
    fn gradients(&self, x: &[f64; 2], levels: &[usize], data: &mut Random, out: &mut [[f64; 2]]) {
        // w and its derivatives with respect to ln α₀ and κ.
        let mut w = self.start.map(f64::sqrt);
        let mut by_log_rate = [0.0; WEIGHTS];
        let mut by_decay = [0.0; WEIGHTS];

        let deviations = self.curvatures.map(|h| self.noise * h.sqrt());
        let mut steps_taken = 0;
        for (level, gradient) in levels.iter().zip(out) {
            let steps = self.shortest << level;
            vectorised_call(
                #[inline(always)]
                || {
                    for log_time in &self.log_times[steps_taken..steps] {
                        let rate = exp(x[0] - x[1] * log_time);
                        let noise = data.next_u64();
                        for i in 0..WEIGHTS {
                            let h = self.curvatures[i];
                            let update = rate * (h * w[i] + deviations[i] * sign(noise, i));
                            let contraction = 1.0 - rate * h;
                            w[i] -= update;
                            by_log_rate[i] = contraction * by_log_rate[i] - update;
                            by_decay[i] = contraction * by_decay[i] + log_time * update;
                        }
                    }
                },
            );
            steps_taken = steps;

            let inner_gradient: Vec<f64> =
                self.curvatures.iter().zip(&w).map(|(h, w)| h * w).collect();
            let loss = 0.5 * dot(&inner_gradient, &w);
            *gradient = [
                dot(&inner_gradient, &by_log_rate) / loss,
                dot(&inner_gradient, &by_decay) / loss,
            ];
        }
    }

    /// Returns the exact expected loss of the full loop.
    fn loss(&self, x: &[f64; 2]) -> f64 {
        let mut squares = self.start;
        for log_time in &self.log_times {
            let rate = exp(x[0] - x[1] * log_time);
            for (v, h) in squares.iter_mut().zip(&self.curvatures) {
                let contraction = 1.0 - rate * h;
                let noise = rate * self.noise;
                *v = contraction * contraction * *v + noise * noise * h;
            }
        }

        // The factor is ½ for the quadratic, times ½ for the mean of the two runs.
        squares
            .iter()
            .zip(&self.curvatures)
            .map(|(v, h)| 0.25 * h * v)
            .sum()
    }
}
