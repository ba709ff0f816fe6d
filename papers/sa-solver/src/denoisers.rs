//! Denoisers x̂(x, λ) = E[data | α·data + σ·noise = x], exact and perturbed.
//! Here λ = ln(α/σ).

#![expect(
    clippy::inline_always,
    reason = "compiled for wider vectors by `denoise`"
)]

use std::f64::consts::{FRAC_1_PI, PI, SQRT_2};

use harness_numerics::elementary::exp_of_nonpositive;
use harness_numerics::kernels::{norm, vectorised_call};
use harness_numerics::normal::Paired;
use harness_numerics::random::uniform;
use libm::log;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::methods::Sampler;
use crate::mixture::Mixture;
use crate::schedule::{Grid, noise, signal};

/// An estimator of clean data from noisy data.
pub trait Denoiser {
    /// Writes x̂(x, λ) to `out`, for a batch of independent samples.
    fn denoise(&self, lambda: f64, x: &[f64], out: &mut [f64]);
}

const LANES: usize = 8;

/// A component's posterior given x. Its probability is proportional to exp(offset − precision·(x −
/// centre)²), and its mean is mean + gain·(x − centre).
#[derive(Clone, Copy, Default)]
struct Posterior {
    offset: f64,
    precision: f64,
    centre: f64,
    mean: f64,
    gain: f64,
}

impl Posterior {
    /// Returns the logarithm of the component's unnormalised probability.
    #[inline(always)]
    fn log_probability(&self, x: f64) -> f64 {
        let distance = x - self.centre;
        self.offset - self.precision * distance * distance
    }
}

impl Denoiser for Mixture {
    fn denoise(&self, lambda: f64, x: &[f64], out: &mut [f64]) {
        let (signal, noise) = (signal(lambda), noise(lambda));
        let mut posteriors = [Posterior::default(); Self::MOST];
        for (posterior, component) in posteriors.iter_mut().zip(&self.0) {
            let data_variance = component.deviation * component.deviation;
            let variance = signal * signal * data_variance + noise * noise;
            *posterior = Posterior {
                offset: log(component.weight / variance.sqrt()),
                precision: 0.5 / variance,
                centre: signal * component.mean,
                mean: component.mean,
                gain: signal * data_variance / variance,
            };
        }
        let posteriors = &posteriors[..self.0.len()];

        vectorised_call(
            #[inline(always)]
            || {
                let (blocks, rest) = x.as_chunks();
                let (out_blocks, out_rest) = out.as_chunks_mut();
                for (x, out) in blocks.iter().zip(out_blocks) {
                    *out = posterior_mean(posteriors, x);
                }

                // Pad the remaining samples to a full block.
                let mut last = [0.0; LANES];
                last[..rest.len()].copy_from_slice(rest);
                let last = posterior_mean(posteriors, &last);
                out_rest.copy_from_slice(&last[..rest.len()]);
            },
        );
    }
}

#[inline(always)]
fn posterior_mean(posteriors: &[Posterior], x: &[f64; LANES]) -> [f64; LANES] {
    // The weights are a softmax. Subtracting the largest logarithm keeps them in range.
    let mut max_log = [f64::NEG_INFINITY; LANES];
    for posterior in posteriors {
        for (max_log, x) in max_log.iter_mut().zip(x) {
            let log = posterior.log_probability(*x);
            *max_log = if log > *max_log { log } else { *max_log };
        }
    }

    let mut total = [0.0; LANES];
    let mut sum = [0.0; LANES];
    for posterior in posteriors {
        for lane in 0..LANES {
            let log = posterior.log_probability(x[lane]);
            let weight = exp_of_nonpositive(log - max_log[lane]);
            let distance = x[lane] - posterior.centre;
            total[lane] += weight;
            sum[lane] += weight * (posterior.mean + posterior.gain * distance);
        }
    }

    for (sum, total) in sum.iter_mut().zip(total) {
        *sum /= total;
    }
    sum
}

/// The range of λ in which a denoiser has errors.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Errors {
    /// Nowhere.
    #[default]
    None,
    /// At λ < 0, where the noise is larger than the signal.
    Early,
    /// At λ ≥ 0.
    Late,
    /// Everywhere.
    All,
}

/// The amplitude A of a denoiser's errors.
const ERROR_AMPLITUDE: f64 = 0.3;

/// A mixture's denoiser plus the error Aσ√2 Σ c sin(wx + pλ + f), with A = 0.3, four random waves
/// and Σc² = 1.
#[derive(Clone, Debug)]
pub struct Erroneous<'a> {
    /// The exact denoiser.
    pub exact: &'a Mixture,
    /// The range of λ that is perturbed.
    pub errors: Errors,
    /// The parameters c, w, p and f of each wave.
    waves: [[f64; 4]; 4],
}

impl<'a> Erroneous<'a> {
    /// Creates a denoiser with random errors.
    pub fn draw(exact: &'a Mixture, errors: Errors, rng: &mut ChaCha8Rng) -> Self {
        let mut normal = Paired::default();
        let sizes = [0; 4].map(|_| normal.draw(rng));
        let length = norm(&sizes);
        let waves = sizes.map(|size| {
            let frequency = uniform(rng, 0.3, 2.0);
            let speed = uniform(rng, -0.5, 0.5);
            [size / length, frequency, speed, uniform(rng, 0.0, 2.0 * PI)]
        });
        Self {
            exact,
            errors,
            waves,
        }
    }
}

impl Denoiser for Erroneous<'_> {
    fn denoise(&self, lambda: f64, x: &[f64], out: &mut [f64]) {
        self.exact.denoise(lambda, x, out);
        let is_exact = match self.errors {
            Errors::None => true,
            Errors::Early => lambda >= 0.0,
            Errors::Late => lambda < 0.0,
            Errors::All => false,
        };
        if is_exact {
            return;
        }

        let size = ERROR_AMPLITUDE * SQRT_2 * noise(lambda);
        let waves = self.waves.map(|[c, w, p, f]| [size * c, w, p * lambda + f]);
        vectorised_call(
            #[inline(always)]
            || {
                for (x, out) in x.iter().zip(&mut *out) {
                    for [size, frequency, phase] in waves {
                        *out += size * sine(frequency * x + phase);
                    }
                }
            },
        );
    }
}

/// Returns sin x, to within 1e-9 for |x| < 1000.
#[inline(always)]
pub fn sine(x: f64) -> f64 {
    let half_turns = x * FRAC_1_PI;
    let nearest = half_turns.round_ties_even();
    let pairs = 0.5 * nearest;
    // 1 for an even number of half turns, −1 for an odd one.
    let sign = 1.0 - 4.0 * (pairs - pairs.round_ties_even()).abs();
    let rest = (half_turns - nearest) * PI;
    let z = rest * rest;

    // The Taylor series 1 − z/6 (1 − z/20 (1 − …)).
    let divisors = [156.0, 110.0, 72.0, 42.0, 20.0, 6.0];
    let series = divisors
        .iter()
        .fold(1.0, |sum, divisor| 1.0 - z * (1.0 / divisor) * sum);
    sign * rest * series
}

/// Gaussian data with the given variances. Every sampler is then linear in its initial point and
/// noise, so x holds the coefficients (one row per variance) and the output variances are exact.
#[derive(Clone, Debug)]
pub struct Gaussians(pub Vec<f64>);

impl Denoiser for Gaussians {
    fn denoise(&self, lambda: f64, x: &[f64], out: &mut [f64]) {
        let signal = signal(lambda);
        let width = x.len() / self.0.len();
        let rows = x.chunks_exact(width).zip(out.chunks_exact_mut(width));
        for ((x, out), (data, noisy)) in rows.zip(self.0.iter().zip(self.noisy(lambda))) {
            let factor = signal * data / noisy;
            for (x, out) in x.iter().zip(out) {
                *out = factor * x;
            }
        }
    }
}

impl Gaussians {
    /// Returns the variances of αx + σξ.
    fn noisy(&self, lambda: f64) -> impl Iterator<Item = f64> {
        let (signal, noise) = (signal(lambda), noise(lambda));
        self.0
            .iter()
            .map(move |variance| signal * signal * variance + noise * noise)
    }

    /// Returns `[sampled variance, target variance]` for each coordinate. The output is linear in
    /// the initial point and the noise, so its variance is the sum of the squared coefficients.
    pub fn variances(&self, sampler: &Sampler, grid: Grid, steps: usize) -> Vec<[f64; 2]> {
        let points = sampler.mode.points(grid, steps);
        let width = points.len();
        let mut x = vec![0.0; width * self.0.len()];
        for (row, start) in x.chunks_exact_mut(width).zip(self.noisy(points[0])) {
            row[0] = start.sqrt();
        }

        // Column 0 holds the coefficient of the initial point, and column n that of step n's noise.
        let mut step = 0;
        let mut unit_noise = |draws: &mut [f64]| {
            step += 1;
            draws.fill(0.0);
            for row in draws.chunks_exact_mut(width) {
                row[step] = 1.0;
            }
        };
        sampler.sample(grid, steps, self, &mut unit_noise, &mut x);

        x.chunks_exact(width)
            .map(norm)
            .zip(self.noisy(points[steps]))
            .map(|(deviation, target)| [deviation * deviation, target])
            .collect()
    }

    /// Returns the Fréchet distance from the target, divided by the square root of its total
    /// variance.
    pub fn error(&self, sampler: &Sampler, grid: Grid, steps: usize) -> f64 {
        let variances = self.variances(sampler, grid, steps);
        let squares = variances.iter().map(|[variance, target]| {
            let difference = variance.sqrt() - target.sqrt();
            difference * difference
        });
        let total: f64 = variances.iter().map(|[_, target]| target).sum();
        (squares.sum::<f64>() / total).sqrt()
    }
}
