//! Minimisers of convex functions, such as the logistic loss on data that cannot be separated.

use harness_numerics::elementary::{exp, ln, sigmoid, softplus};
use harness_numerics::kernels::{axpy, dot, norm};
use harness_numerics::newton::{Smooth, minimise};

use crate::problems::separator::Rows;

/// Minimises a convex function by Newton's method, or returns `None` if it does not converge.
pub(crate) fn converged_minimiser(function: &mut impl Smooth, start: Vec<f64>) -> Option<Vec<f64>> {
    let point = minimise(function, start)?;
    let mut gradient = point.clone();
    function.gradient(&point, &mut gradient);
    (norm(&gradient) <= 1e-4 * (1.0 + norm(&point))).then_some(point)
}

/// The objective Σ ln(1 + e^(−w·xₙ)).
pub(crate) struct LogisticLoss<'a>(pub(crate) &'a Rows);

impl Smooth for LogisticLoss<'_> {
    fn value(&mut self, point: &[f64]) -> f64 {
        // The published noise floors depend on the rounding of this logarithm.
        let loss = |u: f64| exp(if u > 30.0 { -u } else { ln(softplus(-u)) });
        self.0.margins(point).into_iter().map(loss).sum()
    }

    fn gradient(&mut self, point: &[f64], out: &mut [f64]) {
        out.fill(0.0);
        for row in self.0.each() {
            axpy(-exp(-softplus(dot(row, point))), row, out);
        }
    }

    fn hessian(&mut self, point: &[f64], out: &mut [f64]) {
        out.fill(0.0);
        for row in self.0.each() {
            let u = dot(row, point);
            let curvature = exp(-softplus(u)) * sigmoid(u);
            for (x, line) in row.iter().zip(out.chunks_exact_mut(point.len())) {
                axpy(curvature * x, row, line);
            }
        }
    }
}
