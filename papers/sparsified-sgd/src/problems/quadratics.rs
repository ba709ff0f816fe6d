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

/// Example 1 of Beznosikov et al. (2020): fₚ(x) = ⟨aₚ, x⟩² + ¼‖x‖² for a₁ = (−3, 2, 2) and its two
/// cyclic shifts. Row p is fₚ.
#[derive(Clone, Copy, Debug)]
pub struct Counterexample;

impl Gradients for Counterexample {
    fn add_gradient(&mut self, point: &[f64], rows: &[u32], factor: f64, out: &mut [f64]) {
        let weight = factor / rows.len() as f64;
        for row in rows {
            let mut direction = [2.0; 3];
            direction[*row as usize] = -3.0;
            let inner: f64 = direction.iter().zip(point).map(|(a, x)| a * x).sum();
            for ((out, a), x) in out.iter_mut().zip(direction).zip(point) {
                *out += weight * (2.0 * inner * a + 0.5 * x);
            }
        }
    }
}
