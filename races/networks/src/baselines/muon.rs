//! Muon (Jordan et al. 2024): Nesterov momentum, orthogonalised for each hidden weight matrix.

use harness_numerics::kernels::norm;
use kit_layers::product::{Matrix, blend_product, multiply};
use kit_race::{Settings, Stop};
use optimisers::{LayerKind, Oracle};

use super::{BETA_2, Schedule, WARM_UP, iterate, matrix_shape, momentum, new_adam};

/// The coefficients a, b and c of the Newton–Schulz iteration X ← (aI + bA + cA²)X, where `A = XXᵀ`.
const COEFFICIENTS: [f32; 3] = [3.4445, -4.7750, 2.0315];
const NEWTON_SCHULZ_STEPS: usize = 5;

/// Muon for the hidden matrices, and AdamW with β₁ = 0.9 for the embedding, the head and the vectors.
///
/// A matrix update is scaled by 0.2 √max(rows, columns) to match AdamW's size (Liu et al. 2025), so one
/// learning rate serves both.
pub fn muon(oracle: &mut dyn Oracle, settings: &Settings<'_>) -> Result<Vec<f64>, Stop> {
    let schedule = Schedule::new(oracle, settings, WARM_UP);
    let beta = momentum(settings);
    let layers = oracle.layers();

    let mut adam = new_adam(oracle, [0.9, BETA_2]);
    let mut average = vec![0.0; oracle.start().len()];
    let mut direction = Vec::new();
    let mut buffers = Buffers::default();

    iterate(
        oracle,
        #[inline(always)]
        |t, x, gradient| {
            adam.set_step_size(schedule.at(t));
            adam.begin();
            for layer in &layers {
                let x = &mut x[layer.range.clone()];
                let gradient = &gradient[layer.range.clone()];
                let (LayerKind::Matrix, Some((rows, columns))) = (layer.kind, matrix_shape(layer))
                else {
                    adam.update(layer.range.start, x, gradient);
                    continue;
                };

                direction.resize(x.len(), 0.0);
                let state = average[layer.range.clone()].iter_mut().zip(&mut direction);
                for ((m, direction), g) in state.zip(gradient) {
                    *m = beta * *m + (1.0 - beta) * g;
                    *direction = beta * *m + (1.0 - beta) * g;
                }

                let step = schedule.at(t) * 0.2 * (rows.max(columns) as f64).sqrt();
                let orthogonal = buffers.orthogonalise(&direction, rows, columns);
                for (x, update) in x.iter_mut().zip(orthogonal) {
                    *x -= step * f64::from(*update);
                }
            }
        },
    )
}

#[derive(Default)]
struct Buffers {
    x: Vec<f32>,
    next: Vec<f32>,
    gram: Vec<f32>,
    polynomial: Vec<f32>,
}

impl Buffers {
    /// Returns the Newton–Schulz approximation of `UVᵀ`, where `matrix = UΣVᵀ`.
    fn orthogonalise(&mut self, matrix: &[f64], rows: usize, columns: usize) -> &[f32] {
        let Self {
            x,
            next,
            gram,
            polynomial,
        } = self;
        let [a, b, c] = COEFFICIENTS;
        let n = rows.min(columns);
        let is_wide = rows <= columns;

        let scale = 1.0 / norm(matrix).max(1e-7);
        x.clear();
        x.extend(matrix.iter().map(|entry| (scale * entry) as f32));
        next.resize(x.len(), 0.0);
        gram.resize(n * n, 0.0);

        for _ in 0..NEWTON_SCHULZ_STEPS {
            // The polynomial acts on the shorter side.
            let view = Matrix::new(x, rows, columns);
            let wide = if is_wide { view } else { view.t() };
            multiply(wide, wide.t(), gram);

            polynomial.clone_from(gram);
            blend_product(
                b,
                c,
                Matrix::new(gram, n, n),
                Matrix::new(gram, n, n),
                polynomial,
            );
            polynomial
                .iter_mut()
                .step_by(n + 1)
                .for_each(|entry| *entry += a);

            let polynomial = Matrix::new(polynomial, n, n);
            if is_wide {
                multiply(polynomial, view, next);
            } else {
                multiply(view, polynomial, next);
            }
            std::mem::swap(x, next);
        }
        x
    }
}
