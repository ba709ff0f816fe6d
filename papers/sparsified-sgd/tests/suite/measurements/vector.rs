//! Arithmetic and statistics on slices.

use harness_numerics::random::standard_normal;
use rand_chacha::ChaCha8Rng;

pub(super) fn dot(x: &[f64], y: &[f64]) -> f64 {
    x.iter().zip(y).map(|(x, y)| x * y).sum()
}

pub(super) fn norm(x: &[f64]) -> f64 {
    dot(x, x).sqrt()
}

pub(super) fn distance(x: &[f64], y: &[f64]) -> f64 {
    norm(&add(x, -1.0, y))
}

/// Returns x + a·y.
pub(super) fn add(x: &[f64], a: f64, y: &[f64]) -> Vec<f64> {
    x.iter().zip(y).map(|(x, y)| x + a * y).collect()
}

pub(super) fn scale(a: f64, x: &[f64]) -> Vec<f64> {
    x.iter().map(|x| a * x).collect()
}

pub(super) fn normalise(x: &[f64]) -> Vec<f64> {
    scale(1.0 / norm(x), x)
}

pub(super) fn mean(x: &[f64]) -> f64 {
    x.iter().sum::<f64>() / x.len() as f64
}

pub(super) fn max(x: &[f64]) -> f64 {
    x.iter().copied().fold(f64::NEG_INFINITY, f64::max)
}

pub(super) fn rms(x: &[f64]) -> f64 {
    norm(x) / (x.len() as f64).sqrt()
}

/// Returns the standard deviation of a population.
pub(super) fn deviation(x: &[f64]) -> f64 {
    rms(&add(x, -mean(x), &vec![1.0; x.len()]))
}

pub(super) fn softmax(scores: &[f64]) -> Vec<f64> {
    let odds: Vec<f64> = scores.iter().map(|score| libm::exp(*score)).collect();
    scale(1.0 / odds.iter().sum::<f64>(), &odds)
}

pub(super) fn gaussian(length: usize, rng: &mut ChaCha8Rng) -> Vec<f64> {
    (0..length).map(|_| standard_normal(rng)).collect()
}
