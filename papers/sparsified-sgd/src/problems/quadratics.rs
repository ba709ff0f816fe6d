//! Quadratics with exact gradients.

use crate::problems::gradients::Gradients;

/// f(x) = ½ Σ sᵢ xᵢ².
pub(crate) struct Quadratic(pub(crate) Vec<f64>);

impl Gradients for Quadratic {
    fn add_gradient(&mut self, point: &[f64], _rows: &[u32], factor: f64, out: &mut [f64]) {
        for ((out, x), curvature) in out.iter_mut().zip(point).zip(&self.0) {
            *out += factor * curvature * x;
        }
    }
}
