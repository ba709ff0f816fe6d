//! The noise of one unit: a factor θ in (0, 1] whose logarithm is normal, truncated to [a, 0].

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_numerics::elementary::{exp, exp_of_nonpositive, ln};

use crate::normal::{cumulative, density, quantile, scaled_tail};

/// The learnt distribution of θ. The prior of ln θ is uniform on [a, 0].
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Posterior {
    /// The location μ, in [a, 0].
    pub location: f64,
    /// The log-scale s = ln σ.
    pub log_deviation: f64,
    /// The lower bound a < 0.
    pub low: f64,
}

/// The standardised truncation bounds, and quantities derived from them.
struct Truncation {
    sigma: f64,
    /// The bounds α and β, in standard deviations from μ.
    bounds: [f64; 2],
    /// φ(α) and φ(β).
    densities: [f64; 2],
    /// Φ(α).
    lower_cdf: f64,
    /// Z = Φ(β) − Φ(α).
    normaliser: f64,
}

impl Posterior {
    #[inline(always)]
    fn truncation(self) -> Truncation {
        let sigma = exp(self.log_deviation);
        let bounds = [(self.low - self.location) / sigma, -self.location / sigma];
        let lower_cdf = cumulative(bounds[0]);
        Truncation {
            sigma,
            bounds,
            densities: bounds.map(density),
            lower_cdf,
            normaliser: cumulative(bounds[1]) - lower_cdf,
        }
    }

    /// Returns the KL divergence from the prior, in closed form.
    pub fn divergence(self) -> f64 {
        /// ½ ln(2πe).
        const ENTROPY: f64 = 1.418_938_533_204_672_7;
        let truncation = self.truncation();
        let [alpha, beta] = truncation.bounds;
        let [density_alpha, density_beta] = truncation.densities;

        let d = alpha * density_alpha - beta * density_beta;
        -self.log_deviation - ln(truncation.normaliser) - d / (2.0 * truncation.normaliser)
            + ln(-self.low)
            - ENTROPY
    }

    /// Returns the derivatives of the KL divergence with respect to μ and s.
    #[inline(always)]
    pub fn divergence_slopes(self) -> [f64; 2] {
        let truncation = self.truncation();
        let [alpha, beta] = truncation.bounds;
        let [density_alpha, density_beta] = truncation.densities;
        let curved_alpha = density_alpha * (1.0 - alpha * alpha);
        let curved_beta = density_beta * (1.0 - beta * beta);

        let normaliser = truncation.normaliser;
        let d = (alpha * density_alpha - beta * density_beta) / normaliser;
        let p = (density_alpha - density_beta) / (truncation.sigma * normaliser);
        let q = (curved_beta - curved_alpha) / (truncation.sigma * normaliser);
        let e = (beta * curved_beta - alpha * curved_alpha) / normaliser;
        [0.5 * (d * p - q) - p, 0.5 * (d * d - e) - d - 1.0]
    }

    /// Returns θ for a uniform sample u, and the derivatives of ln θ with respect to μ and s.
    #[inline(always)]
    pub fn draw(self, u: f64) -> (f64, [f64; 2]) {
        const MIN_PROBABILITY: f64 = 1e-5;

        let truncation = self.truncation();
        let [alpha, beta] = truncation.bounds;
        let [density_alpha, density_beta] = truncation.densities;

        // Invert the distribution function of ln θ.
        let p = truncation.lower_cdf + u * truncation.normaliser;
        let z = quantile(p.clamp(MIN_PROBABILITY, 1.0 - MIN_PROBABILITY));
        let logarithm = (self.location + truncation.sigma * z)
            .max(self.low)
            .min(0.0);

        // The derivatives also pass through both ends of the range of p.
        let left = (1.0 - u) * density_alpha;
        let right = u * density_beta;
        let scale = 1.0 / density(z);
        let derivatives = [
            1.0 - (left + right) * scale,
            truncation.sigma * (z - (alpha * left + beta * right) * scale),
        ];
        (exp_of_nonpositive(logarithm), derivatives)
    }

    /// Returns E θᵏ. Two forms are needed: the first overflows for large σ, and the second for a
    /// narrow posterior far below 0.
    fn moment(self, k: f64) -> f64 {
        let truncation = self.truncation();
        let [alpha, beta] = truncation.bounds;
        let shift = k * truncation.sigma;
        let mass = if shift <= beta {
            exp(k * self.location + 0.5 * shift * shift)
                * (cumulative(beta - shift) - cumulative(alpha - shift))
        } else {
            scaled_tail(shift - beta) * exp(-0.5 * beta * beta)
                - scaled_tail(shift - alpha) * exp(k * self.low - 0.5 * alpha * alpha)
        };
        mass / truncation.normaliser
    }

    /// Returns E θ, which replaces θ after training.
    pub fn mean(self) -> f64 {
        self.moment(1.0)
    }

    /// Returns the signal-to-noise ratio E θ/√Var θ. Units with a ratio of at most 1 are pruned.
    pub fn signal_to_noise(self) -> f64 {
        let mean = self.mean();
        mean / (self.moment(2.0) - mean * mean).sqrt()
    }
}
