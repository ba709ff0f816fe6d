//! A plain loop that keeps every excess loss of a run.

use bn_gd_ols::descent::{Normalised, Plain, Step};
use bn_gd_ols::problem::Problem;

/// Starts batch normalisation at the normalised learning rate η, with a rate of 1 for the scale.
pub(super) fn normalised(problem: &Problem, start_scale: f64, eta: f64) -> Normalised {
    Normalised::new(problem, start_scale, problem.rate(eta), 1.0)
}

/// Starts gradient descent at η times its stability limit.
pub(super) fn plain(problem: &Problem, eta: f64) -> Plain {
    Plain::new(problem, 2.0 * eta / problem.largest())
}

/// Returns the learning rates from 10^`lowest` to 10^`highest`.
pub(super) fn rates(lowest: i32, highest: i32, per_decade: i32) -> impl Iterator<Item = f64> {
    (0..=(highest - lowest) * per_decade).map(move |index| {
        libm::pow(
            10.0,
            f64::from(lowest) + f64::from(index) / f64::from(per_decade),
        )
    })
}

/// Returns each iterate's excess loss over the initial one, until that is at most `fraction` or
/// infinite, or the budget ends.
pub(super) fn trace(method: &mut dyn Step, fraction: f64, budget: usize) -> Vec<f64> {
    let initial = method.step();
    let mut trace = vec![1.0];
    for _ in 0..budget {
        // `min` turns NaN into infinity.
        let excess = (method.step() / initial).min(f64::INFINITY);
        trace.push(excess);
        if excess <= fraction || excess.is_infinite() {
            break;
        }
    }
    trace
}

/// Returns the number of steps that reduce the excess loss to `fraction` of its initial value.
pub(super) fn steps(method: &mut dyn Step, fraction: f64, budget: usize) -> Option<usize> {
    trace(method, fraction, budget)
        .iter()
        .position(|excess| *excess <= fraction)
}
