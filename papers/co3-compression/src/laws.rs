//! Symmetric laws that the entries of a gradient may follow.

use harness_numerics::kernels::squared_norm;
use libm::{exp, lgamma, log, pow};
use serde::Deserialize;

/// A family of symmetric laws in which |X/α|^p has a gamma distribution.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Family {
    /// The generalised normal law: density ∝ exp(−|x/α|^β).
    Gennorm,
    /// The double Weibull law: |X/α|^k is exponential.
    Weibull,
    /// `Gennorm` with β = 1.
    Laplace,
    /// `Gennorm` with β = 2.
    Normal,
}

/// A law of such a family.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Law {
    /// β or k.
    pub power: f64,
    /// α.
    pub scale: f64,
    /// The shape of the gamma distribution: 1/β, or 1 for a Weibull law.
    shape: f64,
    /// E|X|.
    mean: f64,
}

impl Family {
    /// The largest and the smallest inverse of the power.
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

    /// The law with this power and scale.
    pub fn law(self, power: f64, scale: f64) -> Law {
        let shape = self.shape(1.0 / power);
        Law {
            power,
            scale,
            shape,
            mean: scale * exp(lgamma(shape + 1.0 / power) - lgamma(shape)),
        }
    }

    /// The law whose mean square and, where the power is free, mean magnitude are those of the
    /// entries that are not 0. `None` unless two entries differ.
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
        let ratio = log(magnitude / deviation);
        let inverse = root(self.inverse_powers(), |inverse| {
            let shape = self.shape(inverse);
            // ln(E|X|/√E X²).
            let squares = lgamma(shape) + lgamma(shape + 2.0 * inverse);
            lgamma(shape + inverse) - 0.5 * squares - ratio
        });
        let shape = self.shape(inverse);
        let growth = lgamma(shape + 2.0 * inverse) - lgamma(shape);
        Some(self.law(1.0 / inverse, deviation * exp(-0.5 * growth)))
    }
}

/// Where a function passes 0 between two places, by false position with halved weights (Illinois
/// method). The end with the smaller value if it does not.
pub fn root([mut before, mut last]: [f64; 2], function: impl Fn(f64) -> f64) -> f64 {
    let [mut weight, mut value] = [function(before), function(last)];
    if weight * value >= 0.0 {
        return if weight.abs() < value.abs() {
            before
        } else {
            last
        };
    }
    for _ in 0..30 {
        let next = before + (last - before) * weight / (weight - value);
        let found = function(next);
        if found * value < 0.0 {
            (before, weight) = (last, value);
        } else {
            weight *= 0.5;
        }
        (last, value) = (next, found);
        if value.abs() < 1e-12 {
            break;
        }
    }
    last
}

impl Law {
    /// P(|X| ≤ size) and E|X|, as far as |X| ≤ size.
    pub fn up_to(&self, size: f64) -> [f64; 2] {
        let argument = pow(size / self.scale, self.power);
        let next = self.shape + 1.0 / self.power;
        [
            gamma_probability(self.shape, argument),
            self.mean * gamma_probability(next, argument),
        ]
    }

    /// x with P(X ≤ x) = p for each of these p, by interpolation between 512 points.
    pub fn quantiles(&self, probabilities: impl IntoIterator<Item = f64>) -> Vec<f64> {
        const POINTS: usize = 512;
        let point = |place: usize| {
            let share = place as f64 / POINTS as f64;
            let argument = LARGEST * share * share;
            let size = self.scale * pow(argument, 1.0 / self.power);
            (gamma_probability(self.shape, argument), size)
        };
        let points: Vec<(f64, f64)> = (0..=POINTS).map(point).collect();
        let quantile = |p: f64| {
            let inside = (2.0 * p - 1.0).abs();
            let above = points.partition_point(|(probability, _)| *probability < inside);
            let above = above.clamp(1, POINTS);
            let ((low, from), (high, to)) = (points[above - 1], points[above]);
            let size = from + (to - from) * (inside - low) / (high - low);
            size.copysign(p - 0.5)
        };
        probabilities.into_iter().map(quantile).collect()
    }

    /// The root mean square distance between entries in rising order and the law's quantiles at
    /// (i + ½)/n, without the first and the last.
    pub fn distance(&self, sorted: &[f64]) -> f64 {
        let count = sorted.len();
        let inner = 1..count - 1;
        let places = inner.clone().map(|i| (i as f64 + 0.5) / count as f64);
        let pairs = self.quantiles(places).into_iter().zip(&sorted[inner]);
        let squares: f64 = pairs.map(|(q, x)| (q - x) * (q - x)).sum();
        (squares / (count - 2) as f64).sqrt()
    }

    /// The magnitudes of the levels ±l that round with the least mean square error: each is the mean
    /// of what is nearest to it (Lloyd 1982, Max 1960).
    pub fn lloyd_max(&self, count: usize) -> Vec<f64> {
        let start = |place| self.mean * (2 * place + 1) as f64 / count as f64;
        let mut levels: Vec<f64> = (0..count).map(start).collect();
        for _ in 0..10_000 {
            let (mut below, mut change) = ([0.0; 2], 0.0_f64);
            for place in 0..count {
                let next = levels.get(place + 1);
                let border = next.map_or(f64::INFINITY, |next| 0.5 * (levels[place] + next));
                let up_to = self.up_to(border);
                let level = (up_to[1] - below[1]) / (up_to[0] - below[0]);
                change = change.max((level / levels[place] - 1.0).abs());
                levels[place] = level;
                below = up_to;
            }
            if change < 1e-7 {
                break;
            }
        }
        levels
    }
}

/// Where a gamma distribution with a shape of at most 10 has no more than 10⁻¹⁵ of its mass above.
const LARGEST: f64 = 60.0;

/// The distribution function of the gamma distribution, by its power series.
fn gamma_probability(shape: f64, argument: f64) -> f64 {
    if argument >= LARGEST {
        return 1.0;
    }
    let (mut term, mut sum, mut divisor) = (1.0, 1.0, shape);
    while term > 1e-16 * sum {
        divisor += 1.0;
        term *= argument / divisor;
        sum += term;
    }
    sum * exp(shape * log(argument) - argument - lgamma(shape + 1.0))
}
