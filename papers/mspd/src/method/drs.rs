//! The paper's second method, distributed randomised smoothing (Algorithm 1), as plain Rust.

use super::plain::{mean, project};

/// Minimises the mean of n functions over the unit ball in d dimensions, if that mean is 1-Lipschitz.
///
/// `subgradient(i, x)` returns a subgradient of node i's function at x. `draw` returns one round's
/// K standard normal vectors, which all nodes share.
pub fn randomised_smoothing(
    n: usize,
    subgradient: impl Fn(usize, &[f64]) -> Vec<f64>,
    d: usize,
    rounds: u64,
    mut draw: impl FnMut() -> Vec<Vec<f64>>,
) -> Vec<f64> {
    let fourth_root = (d as f64).sqrt().sqrt();
    let (mut x, mut z, mut sum) = (vec![0.0; d], vec![0.0; d], vec![0.0; d]);
    let mut alpha = 1.0_f64;
    for t in 0..rounds {
        // Average all nodes' subgradients at K points around y = (1 − α)x + αz.
        let (draws, mut subgradients) = (draw(), Vec::new());
        for noise in &draws {
            let y = |j: usize| (1.0 - alpha) * x[j] + alpha * z[j];
            let point: Vec<f64> = (0..d)
                .map(|j| y(j) + alpha / fourth_root * noise[j])
                .collect();
            subgradients.extend((0..n).map(|i| subgradient(i, &point)));
        }
        let g = mean(&subgradients, d);
        // Take a step of accelerated dual averaging.
        let next_alpha = 2.0 / (1.0 + (1.0 + 4.0 / (alpha * alpha)).sqrt());
        let noise_term = ((t + 2) as f64 / draws.len() as f64).sqrt();
        for j in 0..d {
            sum[j] += g[j] / alpha;
            z[j] = -next_alpha / (2.0 * (fourth_root + noise_term)) * sum[j];
        }
        project(&mut z, 1.0);
        for j in 0..d {
            x[j] = (1.0 - alpha) * x[j] + alpha * z[j];
        }
        alpha = next_alpha;
    }
    x
}
