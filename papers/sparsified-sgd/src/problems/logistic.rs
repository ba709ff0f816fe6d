//! Logistic regression on sparse rows.

use harness_numerics::elementary;
use harness_numerics::kernels::{axpy, norm, squared_norm};

use crate::problems::documents::Csr;
use crate::problems::gradients::{Gradients, scale};
use crate::problems::regression::solve;

/// f(x) = (1/m) Σ ln(1 + e^(−y aᵀx)) + (1/2m)‖x‖².
#[derive(Clone, Debug)]
pub struct SparseLogistic {
    /// The rows a.
    pub features: Csr,
    /// The labels y, each −1 or +1.
    pub labels: Vec<f64>,
}

impl SparseLogistic {
    /// Returns 1/m, which is also the regularisation weight.
    pub(crate) fn row_weight(&self) -> f64 {
        1.0 / self.labels.len() as f64
    }

    /// Returns the margin y aᵀx of every row.
    fn margins(&self, point: &[f64]) -> Vec<f64> {
        self.labels
            .iter()
            .enumerate()
            .map(|(row, label)| label * self.features.dot(row, point))
            .collect()
    }

    /// Returns the derivative of a row's loss with respect to aᵀx.
    pub(crate) fn derivative(&self, row: usize, point: &[f64]) -> f64 {
        let label = self.labels[row];
        -label * elementary::sigmoid(-label * self.features.dot(row, point))
    }

    /// Returns the sum of the rows' losses, without the regulariser.
    pub(crate) fn total_loss(&self, point: &[f64]) -> f64 {
        let mut losses = self.margins(point);
        scale(-1.0, &mut losses);
        elementary::softplus_in_place(&mut losses);
        losses.iter().sum()
    }

    /// Returns f(point).
    pub fn value(&self, point: &[f64]) -> f64 {
        self.row_weight() * (self.total_loss(point) + 0.5 * squared_norm(point))
    }

    /// Returns ‖∇f(point)‖.
    pub(crate) fn gradient_norm(&self, point: &[f64]) -> f64 {
        let mut sum = point.to_vec();
        for (row, margin) in self.margins(point).into_iter().enumerate() {
            let factor = -self.labels[row] * elementary::sigmoid(-margin);
            self.features.add_row(row, factor, &mut sum);
        }
        self.row_weight() * norm(&sum)
    }

    /// Returns the minimiser, computed by Newton-CG. Stops when ‖∇f‖ ≤ 1e-8, so that f is accurate
    /// to m/2 · 1e-16, or when rounding prevents further progress.
    pub fn minimiser(&self) -> Vec<f64> {
        const MAX_ITERATIONS: usize = 60;
        const GRADIENT_TOLERANCE: f64 = 1e-8;

        let mut point = vec![0.0; self.features.columns];
        let mut value = self.value(&point);
        for _ in 0..MAX_ITERATIONS {
            let (gradient, curvatures) = self.gradient_and_curvatures(&point);
            let gradient_norm = norm(&gradient);
            if gradient_norm <= GRADIENT_TOLERANCE {
                break;
            }

            // Superlinear convergence needs a tolerance that shrinks faster than the gradient.
            let tolerance = gradient_norm * gradient_norm.sqrt().min(0.1);
            let step = solve(
                |direction, out| self.hessian_product(&curvatures, direction, out),
                &gradient,
                tolerance,
            );

            let Some(next) = self.backtrack(&point, value, &step) else {
                break;
            };
            (point, value) = next;
        }
        point
    }

    /// Returns ∇f(point), and each row's weight c in the Hessian I/m + Σ c aaᵀ.
    fn gradient_and_curvatures(&self, point: &[f64]) -> (Vec<f64>, Vec<f64>) {
        let row_weight = self.row_weight();
        let mut gradient = point.to_vec();
        scale(row_weight, &mut gradient);

        let mut curvatures = Vec::new();
        for (row, margin) in self.margins(point).into_iter().enumerate() {
            let error_probability = elementary::sigmoid(-margin);
            let factor = -row_weight * self.labels[row] * error_probability;
            self.features.add_row(row, factor, &mut gradient);
            curvatures.push(row_weight * error_probability * (1.0 - error_probability));
        }
        (gradient, curvatures)
    }

    /// Writes ∇²f · direction to `out`.
    fn hessian_product(&self, curvatures: &[f64], direction: &[f64], out: &mut [f64]) {
        out.fill(0.0);
        axpy(self.row_weight(), direction, out);
        for (row, curvature) in curvatures.iter().enumerate() {
            let product = self.features.dot(row, direction);
            self.features.add_row(row, curvature * product, out);
        }
    }

    /// Halves the step until the loss falls below `value`, and returns that point with its loss.
    fn backtrack(&self, point: &[f64], value: f64, step: &[f64]) -> Option<(Vec<f64>, f64)> {
        const MIN_DAMPING: f64 = 1e-6;

        let mut damping = 1.0;
        while damping >= MIN_DAMPING {
            let mut next = point.to_vec();
            axpy(-damping, step, &mut next);
            let next_value = self.value(&next);
            if next_value < value {
                return Some((next, next_value));
            }
            damping *= 0.5;
        }
        None
    }
}

impl Gradients for &SparseLogistic {
    fn add_gradient(&mut self, point: &[f64], rows: &[u32], factor: f64, out: &mut [f64]) {
        let row_weight = factor / rows.len() as f64;
        for row in rows {
            let row = *row as usize;
            let derivative = self.derivative(row, point);
            self.features.add_row(row, row_weight * derivative, out);
        }
    }

    fn add_regulariser(&mut self, point: &[f64], factor: f64, out: &mut [f64]) {
        axpy(factor * self.row_weight(), point, out);
    }
}
