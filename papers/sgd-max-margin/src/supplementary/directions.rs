//! Limit directions other than the maximum margin, and angles to them.

use harness_numerics::kernels::{axpy, dot};
use harness_numerics::newton::Smooth;

use crate::problems::data::Instance;
use crate::problems::separator::Rows;
use crate::supplementary::minimum::converged_minimiser;

/// Returns the angle between two vectors in the plane.
pub fn angle(a: &[f64], b: &[f64]) -> f64 {
    libm::atan2((a[0] * b[1] - a[1] * b[0]).abs(), dot(a, b))
}

/// Returns the limit direction of gradient descent on a loss with a polynomial tail: the v that
/// minimises Σ 1/(xₙ·v) + ½‖v‖². It depends on all rows, not only on the support vectors.
pub fn polynomial_limit(set: &Instance) -> Vec<f64> {
    let limit = converged_minimiser(&mut Barrier(&set.rows), set.separator.weights.clone());
    // Non-separable data have no limit, and an unconverged point is not one.
    limit.unwrap_or_else(|| vec![f64::NAN; set.rows.dimension])
}

/// The objective of [`polynomial_limit`].
struct Barrier<'a>(&'a Rows);

impl Smooth for Barrier<'_> {
    fn value(&mut self, point: &[f64]) -> f64 {
        let inverse = |u: f64| if u > 0.0 { 1.0 / u } else { f64::INFINITY };
        let margins = self.0.margins(point).into_iter();
        margins.map(inverse).sum::<f64>() + 0.5 * dot(point, point)
    }

    fn gradient(&mut self, point: &[f64], out: &mut [f64]) {
        out.copy_from_slice(point);
        for row in self.0.each() {
            let margin = dot(row, point);
            axpy(-1.0 / (margin * margin), row, out);
        }
    }

    fn hessian(&mut self, point: &[f64], out: &mut [f64]) {
        out.fill(0.0);
        for entry in out.iter_mut().step_by(point.len() + 1) {
            *entry = 1.0;
        }
        for row in self.0.each() {
            let margin = dot(row, point);
            for (x, line) in row.iter().zip(out.chunks_exact_mut(point.len())) {
                axpy(2.0 * x / (margin * margin * margin), row, line);
            }
        }
    }
}
