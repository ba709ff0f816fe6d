//! Stationary Gaussian processes with unit variance, described by their autocorrelations.

use std::str::FromStr;

use harness_numerics::kernels::{dot, inlined, vectorised_call};
use serde::Deserialize;

use crate::matrices::Lower;

/// A stationary process. Each variant states its autocorrelation at lag h.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(try_from = "String")]
pub enum Process {
    /// Independent in time.
    White,
    /// AR(ρ): ρ^h.
    Autoregressive(f64),
    /// MA(b): b/(1 + b²) at lag 1 and 0 beyond; degenerate at b = ±1.
    MovingAverage(f64),
    /// FI(d), or ARFIMA(0, d, 0): of order h^(2d − 1), which is long memory for 0 < d < ½.
    Fractional(f64),
}

impl FromStr for Process {
    type Err = String;

    fn from_str(word: &str) -> Result<Self, String> {
        let parts = word.split_once(':');
        let number = parts.and_then(|(name, number)| Some((name, number.parse::<f64>().ok()?)));
        match number {
            None if word == "white" => Ok(Self::White),
            Some(("AR", ratio)) if ratio.abs() < 1.0 => Ok(Self::Autoregressive(ratio)),
            Some(("MA", weight)) if weight.abs() <= 1.0 => Ok(Self::MovingAverage(weight)),
            Some(("FI", order)) if order.abs() < 0.5 => Ok(Self::Fractional(order)),
            _ => Err(format!(
                "`{word}` is not a process; allowed: white, AR:ρ with |ρ| < 1, MA:b with |b| ≤ 1, \
                 FI:d with |d| < ½"
            )),
        }
    }
}

impl TryFrom<String> for Process {
    type Error = String;

    fn try_from(word: String) -> Result<Self, String> {
        word.parse()
    }
}

impl Process {
    /// Returns the autocorrelations at lags 0, …, samples − 1.
    pub fn autocorrelations(self, samples: usize) -> Vec<f64> {
        let mut value = 1.0;
        let mut values = Vec::with_capacity(samples);
        for lag in 0..samples {
            let h = lag as f64;
            value *= match self {
                _ if lag == 0 => 1.0,
                Self::Autoregressive(ratio) => ratio,
                Self::MovingAverage(weight) if lag == 1 => weight / (1.0 + weight * weight),
                Self::Fractional(order) => (h - 1.0 + order) / (h - order),
                Self::White | Self::MovingAverage(_) => 0.0,
            };
            values.push(value);
        }
        values
    }

    /// Returns the memory parameter d of a fractional process, or 0 for short memory.
    pub const fn memory(self) -> f64 {
        match self {
            Self::Fractional(order) => order,
            _ => 0.0,
        }
    }
}

/// Converts autocorrelations to those of the process times (−1)^t. This swaps low and high
/// frequencies and preserves the eigenvalues.
pub fn alternate(autocorrelations: &mut [f64]) {
    for value in autocorrelations.iter_mut().skip(1).step_by(2) {
        *value = -*value;
    }
}

/// Returns whether the process is uncorrelated in time.
pub fn is_white(autocorrelations: &[f64]) -> bool {
    autocorrelations[1..].iter().all(|value| *value == 0.0)
}

/// Returns the symmetric Toeplitz matrix of the autocorrelations.
pub fn toeplitz(autocorrelations: &[f64]) -> Vec<f64> {
    let samples = autocorrelations.len();
    let past = autocorrelations[1..].iter().rev();
    let mirrored: Vec<f64> = past.chain(autocorrelations).copied().collect();
    (0..samples)
        .rev()
        .flat_map(|first| &mirrored[first..first + samples])
        .copied()
        .collect()
}

/// Returns tr(ΞΥ)/n² for the autocorrelation matrices Ξ and Υ of two processes at n samples.
pub fn coherence(one: &[f64], other: &[f64]) -> f64 {
    let samples = one.len() as f64;
    let products = one.iter().zip(other).enumerate();
    let terms = products.map(|(lag, (x, y))| (samples - lag as f64) * x * y);
    (2.0 * terms.sum::<f64>() - samples) / (samples * samples)
}

/// Runs the Levinson–Durbin recursion. For t = 0, 1, …, calls `visit` with the weights of `x_0`, …,
/// `x_{t−1}` in the best linear prediction of `x_t`, and its standard error.
fn predict(autocorrelations: &[f64], mut visit: impl FnMut(&[f64], f64)) {
    let samples = autocorrelations.len();
    // The weights fill the end of the first vector and, reversed, the start of the second.
    let mut weights = vec![0.0; samples];
    let mut reversed = vec![0.0; samples];
    let mut variance: f64 = 1.0;

    for time in 0..samples {
        let (next, weights) = weights.split_at_mut(samples - time);
        visit(weights, variance.sqrt());

        if time + 1 < samples {
            let explained = dot(weights, &autocorrelations[1..=time]);
            let partial = (autocorrelations[time + 1] - explained) / variance;
            vectorised_call(
                #[inline(always)]
                || {
                    for (weight, mirrored) in weights.iter_mut().zip(&mut reversed) {
                        let old = *weight;
                        *weight -= partial * *mirrored;
                        *mirrored -= partial * old;
                    }
                },
            );
            next[samples - time - 1] = partial;
            reversed[time] = partial;
            variance *= 1.0 - partial * partial;
        }
    }
}

/// Returns the lower triangular W with W Ξ Wᵀ = I for the autocorrelation matrix Ξ.
pub fn whitening(autocorrelations: &[f64]) -> Vec<f64> {
    let samples = autocorrelations.len();
    let mut matrix = vec![0.0; samples * samples];
    let mut rows = matrix.chunks_exact_mut(samples);
    predict(autocorrelations, |weights, error| {
        if let Some(row) = rows.next() {
            for (entry, weight) in row.iter_mut().zip(weights) {
                *entry = -weight / error;
            }
            row[weights.len()] = 1.0 / error;
        }
    });
    matrix
}

/// Turns white noise into the process in place, for any number of concatenated series.
pub fn colour(autocorrelations: &[f64], series: &mut [f64]) {
    if is_white(autocorrelations) {
        return;
    }

    predict(autocorrelations, |weights, error| {
        vectorised_call(
            #[inline(always)]
            || {
                for values in series.chunks_exact_mut(autocorrelations.len()) {
                    let time = weights.len();
                    values[time] = inlined::dot(weights, values) + error * values[time];
                }
            },
        );
    });
}

/// Like [`colour`], for a matrix whose columns are the series.
pub fn colour_columns(autocorrelations: &[f64], white: Vec<f64>) -> Vec<f64> {
    if is_white(autocorrelations) {
        return white;
    }
    let samples = autocorrelations.len();
    let columns = white.len() / samples;
    Lower::new(&whitening(autocorrelations), samples).solve(&white, columns)
}
