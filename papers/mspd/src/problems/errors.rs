//! The suboptimality of a method's iterates on a problem with a known minimum.

use harness_numerics::kernels::inlined::axpy;

use crate::fast::iterates::Iterates;
use crate::problems::LocalFunctions;

/// The suboptimalities f̄ − f* of one state.
#[derive(Clone, Copy, Debug)]
pub struct Errors {
    /// The error at the mean over nodes, which Theorem 4 bounds.
    pub mean: f64,
    /// The error at the worst node.
    pub worst: f64,
    /// The error at the best node.
    pub best: f64,
}

impl Iterates {
    /// Returns the errors of the last iterate.
    pub fn last_errors(&self, problem: &impl LocalFunctions) -> Errors {
        errors(problem, &self.last, 1.0)
    }

    /// Returns whether every node's average has an error of at most `accuracy`.
    pub fn are_within(&self, accuracy: f64, problem: &impl LocalFunctions) -> bool {
        within(problem, &self.sum, 1.0 / self.count.max(1) as f64, accuracy)
    }

    /// Returns the errors of the nodes' averages, or of the starting point before the first step.
    pub fn errors(&self, problem: &impl LocalFunctions) -> Errors {
        errors(problem, &self.sum, 1.0 / self.count.max(1) as f64)
    }

    /// Returns the worst node's error, for the better of the average and the last iterate.
    pub fn error(&self, problem: &impl LocalFunctions) -> f64 {
        let average = self.errors(problem).worst;
        average.min(self.last_errors(problem).worst)
    }
}

/// Returns whether every row of `factor` × `state` has an error of at most `accuracy`.
pub(crate) fn within(
    problem: &impl LocalFunctions,
    state: &[f64],
    factor: f64,
    accuracy: f64,
) -> bool {
    let mut row = vec![0.0; problem.dimension()];
    let threshold = problem.optimum() + accuracy;
    state.chunks_exact(row.len()).all(|entries| {
        row.fill(0.0);
        axpy(factor, entries, &mut row);
        problem.average(&row) <= threshold
    })
}

/// Returns the errors of `factor` × `state`.
fn errors(problem: &impl LocalFunctions, state: &[f64], factor: f64) -> Errors {
    let weight = factor / problem.nodes() as f64;
    let mut mean = vec![0.0; problem.dimension()];
    let mut row = mean.clone();
    let mut worst = f64::NEG_INFINITY;
    let mut best = f64::INFINITY;

    for entries in state.chunks_exact(mean.len()) {
        row.fill(0.0);
        axpy(factor, entries, &mut row);
        axpy(weight, entries, &mut mean);
        let error = problem.average(&row) - problem.optimum();
        worst = worst.max(error);
        best = best.min(error);
    }

    let mean = problem.average(&mean) - problem.optimum();
    Errors { mean, worst, best }
}
