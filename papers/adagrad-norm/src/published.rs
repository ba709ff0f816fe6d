//! The linear regression of the paper's Figures 1 and 2 (JMLR 21, Section 5.1).
//!
//! The paper draws each mini-batch independently. That it does so with replacement is fitted to Figure 1.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_cell::ranges::{AtLeastOne, BoundedInt, Positive};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::kernels::inlined::{axpy, dot, matrix_vector};
use harness_numerics::kernels::vectorised_call;
use harness_numerics::normal::normal_vector;
use harness_numerics::random::unit;
use kit_training::Batches;
use serde::Deserialize;

use crate::methods::{DIVERGED, Descent, Method};
use crate::noisy::reject_methods;

/// The shape of the Gaussian matrix A.
#[derive(Debug, Deserialize)]
pub(crate) struct GaussianMatrix {
    rows: BoundedInt<10, 10_000>,
    unknowns: BoundedInt<10, 100_000>,
}

/// F(x) = ‖Ax − y‖²/(2m), with standard normal A and x♮, y = Ax♮, and x₀ uniform on the unit cube.
pub(crate) struct LeastSquares {
    /// A, row-major.
    matrix: Vec<f64>,
    targets: Vec<f64>,
    start: Vec<f64>,
}

impl LeastSquares {
    /// Writes the mean gradient of the rows in `batch` and returns their mean loss.
    #[inline(always)]
    fn gradient(&self, point: &[f64], batch: &[u32], gradient: &mut [f64]) -> f64 {
        let weight = 1.0 / batch.len() as f64;
        let mut squares = 0.0;
        gradient.fill(0.0);
        for index in batch.iter().map(|index| *index as usize) {
            let row = &self.matrix[index * point.len()..][..point.len()];
            let residual = dot(row, point) - self.targets[index];
            axpy(weight * residual, row, gradient);
            squares += residual * residual;
        }
        0.5 * weight * squares
    }
}

impl Shared for GaussianMatrix {
    const STREAMS: &'static [&'static str] = &["instance"];
    type Made = LeastSquares;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<LeastSquares, CellError> {
        let (rows, unknowns) = (self.rows.size(), self.unknowns.size());
        let rng = &mut setup.stream("instance")?;
        let matrix = normal_vector(rng, 1.0, rows * unknowns);
        let mut targets = vec![0.0; rows];
        matrix_vector(&matrix, &normal_vector(rng, 1.0, unknowns), &mut targets);
        Ok(LeastSquares {
            matrix,
            targets,
            start: (0..unknowns).map(|_| unit(rng)).collect(),
        })
    }

    fn bytes(shared: &LeastSquares) -> usize {
        size_of_val(&shared.matrix[..])
    }
}

/// A run of fixed length with one of the figures' four step-size rules.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct PaperRegression {
    method: Method,
    step_size: Positive,
    /// b₀, the square root of the initial accumulator.
    start: Positive,
    steps: AtLeastOne,
    rows: BoundedInt<10, 10_000>,
    /// The size of a mini-batch, which is drawn with replacement. By default, the gradient is exact.
    batch: Option<BoundedInt<1, 10_000>>,
}

impl Experiment for PaperRegression {
    fn validate(&self) -> Result<(), AxisError> {
        if self.batch.is_some_and(|batch| *batch > *self.rows) {
            let message = format!("must not exceed `rows`, which is {}", *self.rows);
            return Err(AxisError::invalid("batch", message));
        }
        reject_methods(
            self.method,
            &[Method::Unit, Method::Late, Method::Normalised],
        )
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let problem = cell.shared::<GaussianMatrix>()?;
        let mut rng = cell.stream("noise")?;
        let all_rows: Vec<u32> = (0..*self.rows as u32).collect();
        let mut batches = self
            .batch
            .map(|batch| Batches::with_replacement(all_rows.len(), batch.size()));

        let mut point = problem.start.clone();
        let mut gradient = vec![0.0; point.len()];
        let initial_loss = problem.gradient(&point, &all_rows, &mut gradient);
        let initial_norm = dot(&gradient, &gradient).sqrt();

        // `self.start` is b₀, whereas `problem.start` is the initial point x₀.
        let mut descent = Descent::new(self.method, *self.step_size, *self.start);
        for step in 0..*self.steps {
            cell.check_stop()?;
            let batch = batches
                .as_mut()
                .map_or(&all_rows[..], |batches| batches.draw(&mut rng));
            let squared_norm = vectorised_call(
                #[inline(always)]
                || {
                    problem.gradient(&point, batch, &mut gradient);
                    let squared_norm = dot(&gradient, &gradient);
                    descent.step(&mut point, &gradient, squared_norm);
                    squared_norm
                },
            );
            if squared_norm.is_nan() || squared_norm >= DIVERGED {
                return Ok(Outcome::Diverged { step });
            }
        }

        problem.gradient(&point, &all_rows, &mut gradient);
        let norm = dot(&gradient, &gradient).sqrt();
        cell.scalars(&[
            ("initial-loss", initial_loss),
            ("gradient-norm", norm),
            ("relative-norm", norm / initial_norm),
            ("effective-step", *self.step_size / descent.root()),
        ])?;
        Ok(Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn loss_and_gradient_are_means_over_the_batch() {
        let problem = LeastSquares {
            matrix: vec![1.0, 2.0, 3.0, -1.0, 0.0, 4.0],
            targets: vec![1.0, 0.0, 8.0],
            start: vec![1.0, 1.0],
        };
        let mut gradient = [9.0; 2];
        // Rows 2 and 0 have the residuals −4 and 2.
        let loss = problem.gradient(&problem.start, &[2, 0], &mut gradient);
        assert!((loss - 5.0).abs() < 1e-15);
        assert!((gradient[0] - 1.0).abs() < 1e-15 && (gradient[1] + 6.0).abs() < 1e-15);
    }
}
