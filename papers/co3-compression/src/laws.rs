//! Symmetric distributions for modelling the entries of a gradient.

use harness_numerics::kernels::squared_norm;
use libm::{exp, lgamma, log, pow};
use serde::Deserialize;

/// A family of symmetric distributions in which |X/α|^p is gamma-distributed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Family {
    /// The generalised normal distribution, with density ∝ exp(−|x/α|^β).
    Gennorm,
    /// The double Weibull distribution, in which |X/α|^k is exponential.
    Weibull,
    /// `Gennorm` with β = 1.
    Laplace,
    /// `Gennorm` with β = 2.
    Normal,
}

/// A distribution from a [`Family`].
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Law {
    /// The exponent β or k.
    pub power: f64,
    /// The scale α.
    pub scale: f64,
    /// The shape of the gamma distribution: 1/β, or 1 for the Weibull family.
    shape: f64,
    /// E|X|.
    mean: f64,
}

impl Family {
    /// Returns the lower and upper bounds on the reciprocal of the exponent.
    const fn inverse_powers(self) -> [f64; 2] {
        match self {
            Self::Gennorm | Self::Weibull => [0.2, 5.0],
            Self::Laplace => [1.0; 2],
            Self::Normal => [0.5; 2],
        }
    }

    fn shape(self, inverse_power: f64) -> f64 {
        if self == Self::Weibull {
            1.0
        } else {
            inverse_power
        }
    }

    /// Returns the distribution with the given exponent and scale.
    pub fn law(self, power: f64, scale: f64) -> Law {
        let shape = self.shape(1.0 / power);
        Law {
            power,
            scale,
            shape,
            mean: scale * exp(lgamma(shape + 1.0 / power) - lgamma(shape)),
        }
    }

    /// Fits the non-zero entries by matching their mean square and, if the exponent is free, their
    /// mean magnitude. Returns `None` if all entries are equal.
    pub fn fit(self, entries: &[f64]) -> Option<Law> {
        let first = *entries.first()?;
        if !entries.iter().any(|x| (x - first).abs() > 0.0) {
            return None;
        }

        let (count, sum) = entries.iter().fold((0_u64, 0.0), |(count, sum), x| {
            (count + u64::from(x.abs() > 0.0), sum + x.abs())
        });
        let count = count as f64;
        let magnitude = sum / count;
        let deviation = (squared_norm(entries) / count).sqrt();

        // The ratio of these two moments determines the exponent.
        let ratio = log(magnitude / deviation);
        let inverse = root(self.inverse_powers(), |inverse| {
            let shape = self.shape(inverse);
            // ln(E|X|/√E X²).
            let squares = lgamma(shape) + lgamma(shape + 2.0 * inverse);
            lgamma(shape + inverse) - 0.5 * squares - ratio
        });

        // The mean square then determines the scale.
        let shape = self.shape(inverse);
        let growth = lgamma(shape + 2.0 * inverse) - lgamma(shape);
        Some(self.law(1.0 / inverse, deviation * exp(-0.5 * growth)))
    }
}

/// Finds a root of `function` in an interval by the Illinois variant of regula falsi. Without a
/// sign change, returns the endpoint with the smaller absolute value.
pub fn root([mut before, mut last]: [f64; 2], function: impl Fn(f64) -> f64) -> f64 {
    // `weight` is the value at `before`, which is halved whenever that end stays in place.
    let mut weight = function(before);
    let mut value = function(last);
    if weight * value >= 0.0 {
        return if weight.abs() < value.abs() {
            before
        } else {
            last
        };
    }

    for _ in 0..30 {
        let next = before + (last - before) * weight / (weight - value);
        let next_value = function(next);
        if next_value * value < 0.0 {
            (before, weight) = (last, value);
        } else {
            weight *= 0.5;
        }
        (last, value) = (next, next_value);
        if value.abs() < 1e-12 {
            break;
        }
    }
    last
}

impl Law {
    /// Returns P(|X| ≤ size) and the partial mean E(|X|; |X| ≤ size).
    pub fn up_to(&self, size: f64) -> [f64; 2] {
        let argument = pow(size / self.scale, self.power);
        let next = self.shape + 1.0 / self.power;
        [
            gamma_probability(self.shape, argument),
            self.mean * gamma_probability(next, argument),
        ]
    }

    /// Returns the quantiles at the given probabilities, interpolated from 512 points.
    pub fn quantiles(&self, probabilities: impl IntoIterator<Item = f64>) -> Vec<f64> {
        const POINTS: usize = 512;

        // Tabulate P(|X| ≤ size) against the size, most densely near zero.
        let points: Vec<(f64, f64)> = (0..=POINTS)
            .map(|index| {
                let fraction = index as f64 / POINTS as f64;
                let argument = GAMMA_CUTOFF * fraction * fraction;
                let size = self.scale * pow(argument, 1.0 / self.power);
                (gamma_probability(self.shape, argument), size)
            })
            .collect();

        probabilities
            .into_iter()
            .map(|p| {
                let inside = (2.0 * p - 1.0).abs();
                let above = points
                    .partition_point(|(probability, _)| *probability < inside)
                    .clamp(1, POINTS);
                let (low, from) = points[above - 1];
                let (high, to) = points[above];
                let size = from + (to - from) * (inside - low) / (high - low);
                size.copysign(p - 0.5)
            })
            .collect()
    }

    /// Returns the root-mean-square distance between the sorted entries and the quantiles at (i +
    /// ½)/n, excluding the first and last.
    pub fn distance(&self, sorted: &[f64]) -> f64 {
        let count = sorted.len();
        let inner = 1..count - 1;
        let probabilities = inner.clone().map(|i| (i as f64 + 0.5) / count as f64);
        let pairs = self
            .quantiles(probabilities)
            .into_iter()
            .zip(&sorted[inner]);
        let squares: f64 = pairs.map(|(q, x)| (q - x) * (q - x)).sum();
        (squares / (count - 2) as f64).sqrt()
    }

    /// Returns the magnitudes of the levels ±l that minimise the mean squared quantisation error.
    /// Each level is the conditional mean of its cell (Lloyd 1982, Max 1960).
    pub fn lloyd_max(&self, count: usize) -> Vec<f64> {
        let mut levels: Vec<f64> = (0..count)
            .map(|index| self.mean * (2 * index + 1) as f64 / count as f64)
            .collect();

        for _ in 0..10_000 {
            let mut below = [0.0; 2];
            let mut change = 0.0_f64;
            for index in 0..count {
                let next = levels.get(index + 1);
                let boundary = next.map_or(f64::INFINITY, |next| 0.5 * (levels[index] + next));
                let up_to = self.up_to(boundary);
                let level = (up_to[1] - below[1]) / (up_to[0] - below[0]);
                change = change.max((level / levels[index] - 1.0).abs());
                levels[index] = level;
                below = up_to;
            }
            if change < 1e-7 {
                break;
            }
        }
        levels
    }
}

/// A gamma distribution of shape at most 10 has at most 10⁻¹⁵ of its mass above this value.
const GAMMA_CUTOFF: f64 = 60.0;

/// Evaluates the gamma CDF by its power series.
fn gamma_probability(shape: f64, argument: f64) -> f64 {
    if argument >= GAMMA_CUTOFF {
        return 1.0;
    }

    let mut term = 1.0;
    let mut sum = 1.0;
    let mut divisor = shape;
    while term > 1e-16 * sum {
        divisor += 1.0;
        term *= argument / divisor;
        sum += term;
    }
    sum * exp(shape * log(argument) - argument - lgamma(shape + 1.0))
}
