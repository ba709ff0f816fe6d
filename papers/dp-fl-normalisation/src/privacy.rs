//! Noise calibration by zero-concentrated differential privacy (zCDP; Bun and Steinke 2016), or by
//! Rényi differential privacy if clients are sampled.

use harness_cell::ranges::Positive;
use libm::{exp, lgamma, log, pow, sqrt};
use serde::Deserialize;

/// The privacy parameter δ of all experiments that use this accounting.
pub const DELTA: f64 = 1e-5;

/// The privacy parameter ε.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(
    untagged,
    expecting = "expected a finite number above 0, or `infinite`"
)]
pub enum Epsilon {
    /// A finite ε. Smaller values are more private.
    Finite(Positive),
    /// No privacy, hence no noise.
    Infinite(Infinite),
}

/// The axis value `infinite`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Infinite {
    /// ε = ∞.
    Infinite,
}

impl Epsilon {
    /// Returns the ρ for which ρ-zCDP implies (ε, δ)-differential privacy: ε = ρ + 2√(ρ ln 1/δ).
    pub fn concentrated(self) -> f64 {
        match self {
            Self::Finite(epsilon) => {
                let tail = -log(DELTA);
                let root = sqrt(tail + *epsilon) - sqrt(tail);
                root * root
            }
            Self::Infinite(_) => f64::INFINITY,
        }
    }

    /// Returns σ, the standard deviation of the noise per coordinate of the mean update, in units
    /// of the norm bound C. Replacing one of n clients changes the mean by up to 2C/n in each of K
    /// rounds.
    pub fn noise(self, clients: usize, rounds: usize) -> f64 {
        2.0 / clients as f64 * sqrt(rounds as f64 / (2.0 * self.concentrated()))
    }

    /// Returns the standard deviation of the noise on the sum of the updates, in units of C, if each
    /// client takes part in a round with probability q. It hides the addition or removal of a client.
    pub(crate) fn sampled_noise(self, q: f64, rounds: u64) -> f64 {
        let Self::Finite(target) = self else {
            return 0.0;
        };

        // ε decreases with σ, so bisect on a logarithmic scale.
        let (mut low, mut high) = (1e-2, 1e6);
        for _ in 0..40 {
            let middle = sqrt(low * high);
            if sampled_epsilon(q, middle, rounds) > *target {
                low = middle;
            } else {
                high = middle;
            }
        }
        high
    }

    /// Returns the noise level ν = √(d/ρ)/n that appears in the theory.
    pub fn level(self, clients: usize, dimension: usize) -> f64 {
        sqrt(dimension as f64 / self.concentrated()) / clients as f64
    }
}

/// Returns the ε of several rounds of the sampled Gaussian mechanism, at the best Rényi order.
fn sampled_epsilon(q: f64, sigma: f64, rounds: u64) -> f64 {
    (2..=256)
        .map(|order| {
            rounds as f64 * sampled_divergence(q, sigma, order) - log(DELTA) / f64::from(order - 1)
        })
        .fold(f64::INFINITY, f64::min)
}

/// Returns the Rényi divergence of one round of the sampled Gaussian mechanism (Mironov, Talwar and
/// Zhang 2019, Section 3.3).
fn sampled_divergence(q: f64, sigma: f64, order: u32) -> f64 {
    let n = f64::from(order);
    let term = |k: f64| {
        let log_binomial = lgamma(n + 1.0) - lgamma(k + 1.0) - lgamma(n - k + 1.0);
        let log_probability = log_binomial + k * log(q) + log(pow(1.0 - q, n - k));
        exp(log_probability + (k * k - k) / (2.0 * sigma * sigma))
    };
    log((0..=order).map(f64::from).map(term).sum()) / (n - 1.0)
}

#[cfg(test)]
mod tests {
    use harness_testkit::near;

    use super::*;

    /// The expected values solve ε = min `compute_rdp` + ln(1/δ)/(α − 1) with Opacus 1.6.
    #[test]
    fn the_noise_with_sampled_clients_matches_opacus() {
        let noise = |epsilon, q, rounds| {
            Epsilon::Finite(Positive::new(epsilon).expect("positive")).sampled_noise(q, rounds)
        };
        near(
            &[
                noise(5.0, 0.2, 100),
                noise(1.5, 0.2, 100),
                noise(5.0, 1.0, 10),
            ],
            &[2.364_549_040, 6.814_779_935, 3.334_930_217],
            1e-8,
        );
    }
}
