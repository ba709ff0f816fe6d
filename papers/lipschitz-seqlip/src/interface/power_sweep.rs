//! The authors' search for convolutional networks, `optim_nn_pca_greedy`.
//!
//! [`Interface::sweep`] updates a whole decomposition after each flip, which is too slow for thousands of units. Here
//! the power method follows the top singular vector alone.

use harness_numerics::kernels::{axpy, dot, matrix_vector, norm, transposed_vector};
use kit_spectra::{Matrix, normalise};

use super::{Interface, add_outer};

/// The authors' limit on the number of sweeps.
const SWEEPS: usize = 11;
const MAX_ITERATIONS: usize = 1000;
/// The relative increase of the norm at which the power method stops.
const TOLERANCE: f64 = 1e-11;
/// The relative gain that a flip needs. It exceeds the power method's error.
const MARGIN: f64 = 1e-9;

impl Interface {
    /// Starts at σ = 1 and accepts every improving flip in the given order, until a sweep changes nothing.
    pub(crate) fn power_sweep(&self, order: &[usize]) -> f64 {
        let mut product = self.product(&vec![1.0; self.units()]);
        let svd = product.svd();
        if svd.values.is_empty() {
            return 0.0;
        }

        let mut best = svd.norm();
        let mut top = svd.right.row(0).to_vec();
        let mut trial = top.clone();
        let mut image = vec![0.0; product.rows];
        let mut signs = vec![-1.0; self.units()];

        for _ in 0..SWEEPS {
            let before = best;
            for &unit in order {
                let sign = signs[unit];
                let (a, b) = (self.left.row(unit), self.right.row(unit));
                trial.copy_from_slice(&top);
                let flipped = updated_norm(&product, sign, a, b, &mut trial, &mut image);
                if flipped > best * (1.0 + MARGIN) {
                    add_outer(&mut product, sign, a, b);
                    std::mem::swap(&mut top, &mut trial);
                    best = flipped;
                    signs[unit] = -sign;
                }
            }
            if best <= before {
                break;
            }
        }
        best
    }
}

/// Returns ‖C + sign · abᵀ‖ by the power method from the unit vector `v`, which becomes the top right singular vector.
fn updated_norm(
    matrix: &Matrix,
    sign: f64,
    a: &[f64],
    b: &[f64],
    v: &mut [f64],
    image: &mut [f64],
) -> f64 {
    let mut value = 0.0;
    for _ in 0..MAX_ITERATIONS {
        matrix_vector(&matrix.entries, v, image);
        axpy(sign * dot(b, v), a, image);
        let before = value;
        value = norm(image);
        if value - before <= TOLERANCE * value {
            break;
        }

        transposed_vector(&matrix.entries, image, v);
        axpy(sign * dot(a, image), b, v);
        normalise(v);
    }
    value
}

#[cfg(test)]
mod tests {
    use harness_numerics::normal::normal_vector;
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::*;

    #[test]
    fn it_matches_the_sweep_with_exact_norms() {
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let order: Vec<usize> = (0..300).collect();
        for _ in 0..5 {
            let [left, right] =
                [12, 20].map(|rank| Matrix::new(rank, normal_vector(&mut rng, 1.0, 300 * rank)));
            let interface = Interface::new(left, right);
            assert!((interface.power_sweep(&order) / interface.sweep() - 1.0).abs() < 1e-8);
        }
    }
}
