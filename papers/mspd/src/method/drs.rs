//! The paper's second method, distributed randomised smoothing (Algorithm 1), as plain Rust.

use faer::{Row, RowRef};

use super::plain::project;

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
    let zero = Row::<f64>::zeros(d);
    let (mut x, mut z, mut sum) = (zero.clone(), zero.clone(), zero.clone());
    let mut alpha = 1.0_f64;

    for t in 0..rounds {
        // Average all nodes' subgradients at K points around y.
        let y = (1.0 - alpha) * &x + alpha * &z;
        let draws = draw();
        let mut g = zero.clone();
        for noise in &draws {
            let point = &y + alpha / fourth_root * RowRef::from_slice(noise);
            let point: Vec<f64> = point.iter().copied().collect();
            for i in 0..n {
                g += RowRef::from_slice(&subgradient(i, &point)) / (n * draws.len()) as f64;
            }
        }

        // Take a step of accelerated dual averaging.
        let next_alpha = 2.0 / (1.0 + (1.0 + 4.0 / (alpha * alpha)).sqrt());
        let noise_term = ((t + 2) as f64 / draws.len() as f64).sqrt();
        sum += g / alpha;
        z = -next_alpha / (2.0 * (fourth_root + noise_term)) * &sum;
        project(z.as_mut(), 1.0);
        x = (1.0 - alpha) * &x + alpha * &z;
        alpha = next_alpha;
    }
    x.iter().copied().collect()
}
