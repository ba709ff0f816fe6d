//! The minimum of a strongly convex function, by L-BFGS with a certificate.

use std::collections::VecDeque;

use harness_numerics::kernels::{axpy, dot};

const HISTORY: usize = 20;
const MAX_ITERATIONS: usize = 20_000;
const MAX_HALVINGS: usize = 50;

/// The certified distance of the result from the true minimum.
const TOLERANCE: f64 = 1e-12;

/// Returns the minimum of a function that returns its value and writes its gradient.
///
/// Stops when ‖g‖²/(2μ), an upper bound on f − f*, is below the tolerance. Returns `None` if that
/// does not happen.
pub(super) fn minimum(
    mut function: impl FnMut(&[f64], &mut [f64]) -> f64,
    dimension: usize,
    strong_convexity: f64,
) -> Option<f64> {
    let mut x = vec![0.0; dimension];
    let mut gradient = vec![0.0; dimension];
    let mut value = function(&x, &mut gradient);
    let mut history: VecDeque<[Vec<f64>; 2]> = VecDeque::new();

    for _ in 0..MAX_ITERATIONS {
        if dot(&gradient, &gradient) <= 2.0 * strong_convexity * TOLERANCE {
            return Some(value);
        }

        let mut step = direction(&history, &gradient);
        let mut next = x.clone();
        let mut next_gradient = vec![0.0; dimension];
        value = (0..MAX_HALVINGS).find_map(|_| {
            next.copy_from_slice(&x);
            axpy(1.0, &step, &mut next);
            let trial = function(&next, &mut next_gradient);
            // Armijo's condition, with slack for rounding near the minimum.
            if trial <= value + 1e-4 * dot(&gradient, &step) + 1e-14 * value.abs() {
                return Some(trial);
            }
            step.iter_mut().for_each(|entry| *entry *= 0.5);
            None
        })?;

        let mut change = next_gradient.clone();
        axpy(-1.0, &gradient, &mut change);
        if dot(&step, &change) > 0.0 {
            history.push_front([step, change]);
            history.truncate(HISTORY);
        }
        x = next;
        gradient = next_gradient;
    }
    None
}

/// The two-loop recursion over pairs of steps s and gradient changes y, newest first.
fn direction(history: &VecDeque<[Vec<f64>; 2]>, gradient: &[f64]) -> Vec<f64> {
    let mut q: Vec<f64> = gradient.iter().map(|g| -g).collect();
    let mut alphas = Vec::new();
    for [s, y] in history {
        let alpha = dot(s, &q) / dot(s, y);
        axpy(-alpha, y, &mut q);
        alphas.push(alpha);
    }

    if let Some([s, y]) = history.front() {
        let scale = dot(s, y) / dot(y, y);
        q.iter_mut().for_each(|entry| *entry *= scale);
    }

    for ([s, y], alpha) in history.iter().zip(alphas).rev() {
        axpy(alpha - dot(y, &q) / dot(s, y), s, &mut q);
    }
    q
}
