//! Textbook formulas, written without the crate's code.

use harness_numerics::normal::fill_inverted;
use libm::{exp, log, tanh};
use rand_chacha::ChaCha8Rng;

/// An activation function σ.
pub(super) type Sigma = fn(f64) -> f64;

pub(super) fn activation(name: &str) -> Sigma {
    match name {
        "tanh" => tanh,
        "relu" => |z| z.max(0.0),
        "nsp" => |z| 2.0 * log(0.5 + 0.5 * exp(z)),
        "identity" => |z| z,
        _ => panic!("unknown activation `{name}`"),
    }
}

/// Draws standard normal numbers in the sequence that the Brownian paths use.
pub(super) fn normals(count: usize, rng: &mut ChaCha8Rng) -> Vec<f64> {
    let mut values = vec![0.0; count];
    fill_inverted(rng, &mut values);
    values
}

pub(super) fn dot(x: &[f64], y: &[f64]) -> f64 {
    assert_eq!(x.len(), y.len());
    x.iter().zip(y).map(|(x, y)| x * y).sum()
}

pub(super) fn norm(x: &[f64]) -> f64 {
    dot(x, x).sqrt()
}

pub(super) fn distance(x: &[f64], y: &[f64]) -> f64 {
    norm(&add(x, -1.0, y))
}

/// Returns x + factor · y.
pub(super) fn add(x: &[f64], factor: f64, y: &[f64]) -> Vec<f64> {
    assert_eq!(x.len(), y.len());
    x.iter().zip(y).map(|(x, y)| x + factor * y).collect()
}

pub(super) fn scale(factor: f64, x: &[f64]) -> Vec<f64> {
    x.iter().map(|x| factor * x).collect()
}

/// Returns M x for a row-major matrix M.
pub(super) fn multiply(matrix: &[f64], x: &[f64]) -> Vec<f64> {
    matrix.chunks(x.len()).map(|row| dot(row, x)).collect()
}

pub(super) fn activate(sigma: Sigma, z: &[f64]) -> Vec<f64> {
    z.iter().copied().map(sigma).collect()
}

pub(super) fn maximum(values: &[f64]) -> f64 {
    values.iter().copied().fold(f64::NEG_INFINITY, f64::max)
}

pub(super) fn mean(values: &[f64]) -> f64 {
    values.iter().sum::<f64>() / values.len() as f64
}

pub(super) fn root_mean_square(values: &[f64]) -> f64 {
    norm(values) / (values.len() as f64).sqrt()
}

pub(super) fn median(mut values: Vec<f64>) -> f64 {
    if values.is_empty() {
        return f64::NAN;
    }
    values.sort_by(f64::total_cmp);
    mean(&values[(values.len() - 1) / 2..=values.len() / 2])
}

/// Returns the unbiased sample covariance.
pub(super) fn covariance(x: &[f64], y: &[f64]) -> f64 {
    let (mean_x, mean_y) = (mean(x), mean(y));
    let products = x.iter().zip(y).map(|(x, y)| (x - mean_x) * (y - mean_y));
    products.sum::<f64>() / (x.len() as f64 - 1.0)
}

/// A least-squares fit of y ∝ x^exponent on logarithmic axes.
pub(super) struct PowerLaw {
    pub(super) exponent: f64,
    pub(super) r_squared: f64,
}

impl PowerLaw {
    /// Fits the points (x, y). The result is NaN if there are fewer than two.
    pub(super) fn fit(points: &[(f64, f64)]) -> Self {
        let (x, y): (Vec<_>, Vec<_>) = points.iter().map(|&(x, y)| (log(x), log(y))).unzip();
        let exponent = covariance(&x, &y) / covariance(&x, &x);
        let residuals = add(&y, -exponent, &x);
        let r_squared = 1.0 - covariance(&residuals, &residuals) / covariance(&y, &y);
        Self {
            exponent,
            r_squared,
        }
    }
}
