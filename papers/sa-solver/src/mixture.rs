//! Random one-dimensional Gaussian mixtures and the Wasserstein distance.

use std::f64::consts::{FRAC_1_SQRT_2, PI};

use harness_numerics::random::uniform;
use libm::{erfc, exp};
use rand_chacha::ChaCha8Rng;

use crate::schedule::{noise, signal};

/// A mixture component.
#[derive(Clone, Copy, Debug)]
pub struct Component {
    /// The mixture weight.
    pub weight: f64,
    /// The mean.
    pub mean: f64,
    /// The standard deviation.
    pub deviation: f64,
}

/// A mixture of at most [`Mixture::MOST`] Gaussians.
#[derive(Clone, Debug)]
pub struct Mixture(pub Vec<Component>);

impl Mixture {
    /// The maximum number of components.
    pub const MOST: usize = 8;

    /// Creates the standard normal distribution, which the diffusion leaves unchanged.
    pub fn standard_normal() -> Self {
        Self(vec![Component {
            weight: 1.0,
            mean: 0.0,
            deviation: 1.0,
        }])
    }

    /// Draws a mixture and standardises it to mean 0 and variance 1.
    pub fn draw(count: usize, deviations: [f64; 2], rng: &mut ChaCha8Rng) -> Self {
        let components = (0..count).map(|_| Component {
            weight: uniform(rng, 0.5, 1.5),
            mean: uniform(rng, -1.5, 1.5),
            deviation: uniform(rng, deviations[0], deviations[1]),
        });
        let mut mixture = Self(components.collect());

        let total = mixture.weighted_sum(|_| 1.0);
        let mean = mixture.weighted_sum(|component| component.mean) / total;
        let squares = mixture.weighted_sum(|component| {
            let distance = component.mean - mean;
            distance * distance + component.deviation * component.deviation
        });
        let scale = (squares / total).sqrt();

        for component in &mut mixture.0 {
            component.weight /= total;
            component.mean = (component.mean - mean) / scale;
            component.deviation /= scale;
        }
        mixture
    }

    fn weighted_sum(&self, function: impl Fn(&Component) -> f64) -> f64 {
        self.0
            .iter()
            .map(|component| component.weight * function(component))
            .sum()
    }

    /// Returns the distribution of αx + σξ for x from this mixture, standard normal ξ and λ =
    /// ln(α/σ).
    #[must_use]
    pub fn noisy(&self, lambda: f64) -> Self {
        let (signal, noise) = (signal(lambda), noise(lambda));
        let components = self.0.iter().map(|component| Component {
            weight: component.weight,
            mean: signal * component.mean,
            deviation: libm::hypot(signal * component.deviation, noise),
        });
        Self(components.collect())
    }

    /// Returns the cumulative distribution function and the density at x.
    pub fn distribution(&self, x: f64) -> [f64; 2] {
        let standard = |component: &Component| (x - component.mean) / component.deviation;
        let cdf = self.weighted_sum(|component| 0.5 * erfc(-standard(component) * FRAC_1_SQRT_2));
        let density = self.weighted_sum(|component| {
            let z = standard(component);
            exp(-0.5 * z * z) / (component.deviation * (2.0 * PI).sqrt())
        });
        [cdf, density]
    }

    /// Returns the quantiles at (i + ½)/count, in ascending order.
    pub fn quantiles(&self, count: usize) -> Vec<f64> {
        let mut low = self.tail_bound(-1.0);
        let high = self.tail_bound(1.0);

        // Each quantile is a lower bound for the next.
        let mut quantiles = Vec::with_capacity(count);
        for index in 0..count as u32 {
            let probability = (f64::from(index) + 0.5) / count as f64;
            low = self.find_quantile(probability, low, high);
            quantiles.push(low);
        }
        quantiles
    }

    /// Returns a point nine standard deviations beyond every component, in the direction of `sign`.
    fn tail_bound(&self, sign: f64) -> f64 {
        let tail_bounds = self
            .0
            .iter()
            .map(|component| sign * component.mean + 9.0 * component.deviation);
        sign * tail_bounds.fold(f64::NEG_INFINITY, f64::max)
    }

    /// Finds a quantile by Newton's method, with bisection whenever a step leaves the bracket.
    fn find_quantile(&self, probability: f64, mut low: f64, mut high: f64) -> f64 {
        let mut x = low;
        for _ in 0..100 {
            let [cdf, density] = self.distribution(x);
            if cdf < probability {
                low = x;
            } else {
                high = x;
            }

            let newton = x - (cdf - probability) / density;
            let next = if (low..=high).contains(&newton) {
                newton
            } else {
                0.5 * (low + high)
            };

            let change = (next - x).abs();
            x = next;
            if change < 1e-12 {
                break;
            }
        }
        x
    }
}

/// Sorts the sample and returns its Wasserstein-1 distance from a distribution with these
/// quantiles.
pub fn wasserstein(sample: &mut [f64], quantiles: &[f64]) -> f64 {
    sample.sort_unstable_by(f64::total_cmp);
    let pairs = sample.iter().zip(quantiles);
    pairs.map(|(x, quantile)| (x - quantile).abs()).sum::<f64>() / sample.len() as f64
}
