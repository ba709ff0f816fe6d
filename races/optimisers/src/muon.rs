//! Muon (Jordan et al. 2024): momentum, orthogonalised for each hidden weight matrix.

use harness_numerics::kernels::norm;
use harness_numerics::products::{View, add_product};
use kit_race::problem::LayerKind;
use kit_race::{Settings, Stop};

use crate::baselines::{adam_schedule, adam_state, iterate_and_average, warm_up};
use crate::oracle::Oracle;

/// The coefficients a, b and c of the Newton–Schulz iteration X ← (aI + bA + cA²)X, where
/// `A = XXᵀ`.
const COEFFICIENTS: [f64; 3] = [3.4445, -4.7750, 2.0315];
const NEWTON_SCHULZ_STEPS: usize = 5;

/// Returns the momentum of step t. As in the authors' training code, it warms up to 0.95.
fn momentum_at(t: u64) -> f64 {
    0.8 + 0.15 * warm_up(t, 1000)
}

/// Muon for hidden weight matrices. Embeddings, the output layer and vectors are left to Adam, as
/// the authors advise. The schedule and the averaging are those of [`adam`](crate::baselines::adam).
///
/// A matrix update is scaled by 0.2 √max(rows, columns) to match Adam's size (Liu et al. 2025), so
/// one learning rate serves both. A tensor with more axes is flattened after its first.
pub fn muon(problem: &mut dyn Oracle, settings: &Settings<'_>) -> Result<Vec<f64>, Stop> {
    let rate = adam_schedule(problem, settings);
    let layers = problem.layers();
    let mut momentum = vec![0.0; problem.start().len()];
    let mut direction = momentum.clone();
    let mut adam = adam_state(problem);
    let mut buffers = Buffers::default();

    iterate_and_average(
        problem,
        #[inline(always)]
        |t, x, gradient| {
            adam.set_step_size(rate(t));
            adam.begin();
            let beta = momentum_at(t);

            for layer in &layers {
                let range = || layer.range.clone();
                let x = &mut x[range()];
                let gradient = &gradient[range()];
                let rows = layer.shape.first().copied().unwrap_or(1);
                let columns: usize = layer.shape.iter().skip(1).product();
                if layer.kind != LayerKind::Matrix || rows.min(columns) < 2 {
                    adam.update(layer.range.start, x, gradient);
                    continue;
                }

                let state = momentum[range()].iter_mut().zip(&mut direction[range()]);
                for ((m, direction), g) in state.zip(gradient) {
                    *m = beta * *m + (1.0 - beta) * g;
                    *direction = beta * *m + (1.0 - beta) * g;
                }

                let step = -rate(t) * 0.2 * (rows.max(columns) as f64).sqrt();
                buffers.add_orthogonalised(step, &direction[range()], columns, x);
            }
        },
    )
}

/// Square matrices of the smaller side's order, and a transpose.
#[derive(Default)]
struct Buffers {
    gram: Vec<f64>,
    polynomial: Vec<f64>,
    total: Vec<f64>,
    product: Vec<f64>,
    transpose: Vec<f64>,
}

impl Buffers {
    /// Adds `step` times the Newton–Schulz approximation of `UVᵀ` to `out`, where `matrix = UΣVᵀ`.
    ///
    /// The iteration runs on the small Gram matrix, so only two products have the full size.
    fn add_orthogonalised(&mut self, step: f64, matrix: &[f64], columns: usize, out: &mut [f64]) {
        let Self {
            gram,
            polynomial,
            total,
            product,
            transpose,
        } = self;
        let rows = matrix.len() / columns;
        let n = rows.min(columns);
        let tall = if rows >= columns {
            matrix
        } else {
            transpose.clear();
            transpose.extend(
                (0..matrix.len()).map(|index| matrix[index % rows * columns + index / rows]),
            );
            transpose
        };
        let multiply = |left: &[f64], right: &[f64], out: &mut Vec<f64>| {
            set_diagonal(out, n, 0.0);
            add_product(View::rows(left, n), right, n, n, out);
        };

        let scale = 1.0 / norm(matrix).max(1e-7);
        set_diagonal(gram, n, 0.0);
        add_product(View::transposed(tall, n), tall, rows.max(columns), n, gram);
        gram.iter_mut().for_each(|entry| *entry *= scale * scale);
        set_diagonal(total, n, step * scale);

        let [a, b, c] = COEFFICIENTS;
        for _ in 0..NEWTON_SCHULZ_STEPS {
            multiply(gram, gram, product);
            set_diagonal(polynomial, n, a);
            for ((p, gram), square) in polynomial.iter_mut().zip(&*gram).zip(&*product) {
                *p += b * gram + c * square;
            }
            multiply(total, polynomial, product);
            std::mem::swap(total, product);
            multiply(polynomial, gram, product);
            multiply(product, polynomial, gram);
        }

        if rows >= columns {
            add_product(View::rows(matrix, columns), total, n, n, out);
        } else {
            add_product(View::transposed(total, n), matrix, n, columns, out);
        }
    }
}

/// Sets `matrix` to `value` times the identity of order n.
fn set_diagonal(matrix: &mut Vec<f64>, n: usize, value: f64) {
    matrix.clear();
    matrix.resize(n * n, 0.0);
    matrix
        .iter_mut()
        .step_by(n + 1)
        .for_each(|entry| *entry = value);
}

#[cfg(test)]
mod tests {
    use harness_testkit::near;

    use super::*;

    #[test]
    fn singular_values_follow_the_scalar_iteration_in_both_orientations() {
        let [a, b, c] = COEFFICIENTS;
        let scalar = |s: f64| (0..5).fold(s / 5.0, |s, _| s * (a + s * s * (b + c * s * s)));
        let (p, q) = (scalar(3.0), scalar(4.0));
        for (matrix, columns, expected) in [
            (
                [0.0, 3.0, 0.0, 0.0, -4.0, 0.0],
                2,
                [0.0, p, 0.0, 0.0, -q, 0.0],
            ),
            (
                [0.0, 3.0, 0.0, 0.0, 0.0, -4.0],
                3,
                [0.0, p, 0.0, 0.0, 0.0, -q],
            ),
        ] {
            let mut out = [0.0; 6];
            Buffers::default().add_orthogonalised(1.0, &matrix, columns, &mut out);
            near(&out, &expected, 1e-12);
        }
    }
}
