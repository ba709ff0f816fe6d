//! Newton's method for smooth convex functions, giving the reference minimisers against which
//! optimality gaps are measured.

use crate::dense::solve_positive_definite;
use crate::kernels::norm;

/// The iteration limit. Quadratic convergence needs about ten iterations.
const MAX_ITERATIONS: usize = 100;
/// The step norm, relative to the point's, at which the iteration has converged.
const STEP_TOLERANCE: f64 = 1e-14;
/// The smallest fraction of a Newton step that backtracking tries.
const MIN_DAMPING: f64 = 1e-6;
/// The relative increase of the value that counts as a rounding error.
const VALUE_TOLERANCE: f64 = 4.0 * f64::EPSILON;

/// A twice-differentiable function.
pub trait Smooth {
    /// Returns the value at `point`.
    fn value(&mut self, point: &[f64]) -> f64;
    /// Writes the gradient at `point` to `out`.
    fn gradient(&mut self, point: &[f64], out: &mut [f64]);
    /// Writes the row-major Hessian at `point` to `out`.
    fn hessian(&mut self, point: &[f64], out: &mut [f64]);
}

/// Minimises `function` by damped Newton steps from `start`.
///
/// Stops when the step norm falls to 10⁻¹⁴ relative to the point's norm, or when backtracking down
/// to a factor of 10⁻⁶ finds no decrease. A distant minimiser in a flat region may not be reached.
///
/// Returns `None` if the Hessian at an iterate is not positive definite.
pub fn minimise(function: &mut impl Smooth, start: Vec<f64>) -> Option<Vec<f64>> {
    minimise_with(function, start, solve_positive_definite)
}

/// Like [`minimise`], with a replacement for [`solve_positive_definite`].
pub fn minimise_with(
    function: &mut impl Smooth,
    start: Vec<f64>,
    solve: impl Fn(&[f64], &mut [f64]) -> bool,
) -> Option<Vec<f64>> {
    let mut point = start;
    let mut trial = point.clone();
    let mut gradient = point.clone();
    let mut step = point.clone();
    let mut hessian = vec![0.0; point.len() * point.len()];
    let mut value = function.value(&point);

    for _ in 0..MAX_ITERATIONS {
        function.gradient(&point, &mut gradient);
        function.hessian(&point, &mut hessian);
        step.copy_from_slice(&gradient);
        if !solve(&hessian, &mut step) {
            return None;
        }

        // Rounding can make the last tiny step look like an increase, which ends the iteration.
        let Some(next_value) = backtrack(function, &point, value, &step, &mut trial) else {
            break;
        };
        value = next_value;
        std::mem::swap(&mut point, &mut trial);

        if norm(&step) <= STEP_TOLERANCE * (1.0 + norm(&point)) {
            break;
        }
    }
    Some(point)
}

/// Halves the step until the value does not increase. Writes that point to `trial`, and returns its value.
fn backtrack(
    function: &mut impl Smooth,
    point: &[f64],
    value: f64,
    step: &[f64],
    trial: &mut [f64],
) -> Option<f64> {
    let mut damping = 1.0;
    while damping >= MIN_DAMPING {
        for (trial, (point, step)) in trial.iter_mut().zip(point.iter().zip(step)) {
            *trial = point - damping * step;
        }
        let next = function.value(trial);
        if next <= value + VALUE_TOLERANCE * value.abs() {
            return Some(next);
        }
        damping *= 0.5;
    }
    None
}
