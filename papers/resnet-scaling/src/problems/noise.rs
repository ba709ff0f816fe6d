//! Brownian noise in the weights.

use harness_numerics::kernels::axpy;

use super::smooth::{Coefficients, sin_cos_2pi};
use crate::fast::network::{Activation, Tanh};

/// Sums groups of rows and scales them, which gives the increments of the same paths on a coarser
/// grid.
pub fn coarsened(rows: &[f64], columns: usize, group: usize, factor: f64) -> Vec<f64> {
    let mut coarse = vec![0.0; rows.len() / group];
    let groups = rows.chunks_exact(group * columns);
    for (sum, rows) in coarse.chunks_exact_mut(columns).zip(groups) {
        for row in rows.chunks_exact(columns) {
            axpy(factor, row, sum);
        }
    }
    coarse
}

/// Returns the output `h_L` of a tanh network, given one row of noise in A per layer.
pub fn noisy_output(coefficients: &Coefficients, alpha: f64, noise: &[f64]) -> Vec<f64> {
    let d = coefficients.start.len();
    let length = (noise.len() / (d * d)) as f64;
    // L^−α and L^−β, where α + β = 1.
    let residual_scale = libm::pow(length, -alpha);
    let weight_scale = libm::pow(length, alpha - 1.0);

    let mut h = coefficients.start.clone();
    let mut pre_activation = vec![0.0; d];
    for (layer, noise) in noise.chunks_exact(d * d).enumerate() {
        coefficients.pre_activation(sin_cos_2pi(layer as f64 / length), &h, &mut pre_activation);
        for (pre_activation, noise) in pre_activation.iter_mut().zip(noise.chunks_exact(d)) {
            let noise_term: f64 = noise.iter().zip(&h).map(|(noise, h)| noise * h).sum();
            *pre_activation = weight_scale * *pre_activation + noise_term;
        }
        for (h, pre_activation) in h.iter_mut().zip(&pre_activation) {
            *h += residual_scale * Tanh::value(*pre_activation);
        }
    }
    h
}
