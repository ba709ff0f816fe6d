//! The orthogonal factor of a square matrix, by Householder reflections.

use harness_numerics::kernels::vectorised_call;

/// Buffers for matrices of one order.
pub(super) struct Householder {
    order: usize,
    /// Row k holds the unit vector of reflection k in its entries from k on.
    reflectors: Vec<f32>,
    projection: Vec<f32>,
}

impl Householder {
    pub(super) fn new(order: usize) -> Self {
        Self {
            order,
            reflectors: vec![0.0; order * order],
            projection: vec![0.0; order],
        }
    }

    /// Replaces a row-major matrix by the Q of its QR factorisation, which is orthogonal whatever the rank.
    pub(super) fn orthonormalise(&mut self, matrix: &mut [f32]) {
        let Self {
            order: n,
            reflectors,
            projection,
        } = self;
        let n = *n;

        vectorised_call(
            #[inline(always)]
            || {
                for (k, reflector) in reflectors.chunks_exact_mut(n).enumerate() {
                    let column = || {
                        matrix[k * n + k..]
                            .iter()
                            .step_by(n)
                            .map(|entry| f64::from(*entry))
                    };
                    // The squares of small entries would underflow in single precision.
                    let length = column().map(|entry| entry * entry).sum::<f64>().sqrt();
                    let first = f64::from(matrix[k * n + k]);
                    let head = first + length.copysign(first);
                    let scale = if length > 0.0 {
                        1.0 / (2.0 * length * head.abs()).sqrt()
                    } else {
                        0.0
                    };

                    reflector[k..]
                        .iter_mut()
                        .zip(column())
                        .for_each(|(v, entry)| *v = (scale * entry) as f32);
                    reflector[k] = (scale * head) as f32;
                    reflect(matrix, k, reflector, projection);
                }

                // Q is the product of the reflections.
                matrix.fill(0.0);
                matrix
                    .iter_mut()
                    .step_by(n + 1)
                    .for_each(|entry| *entry = 1.0);
                for (k, reflector) in reflectors.chunks_exact(n).enumerate().rev() {
                    reflect(matrix, k, reflector, projection);
                }
            },
        );
    }
}

/// Multiplies the rows from k on by I − 2vvᵀ. Their columns before k are zero or no longer needed.
#[inline(always)]
fn reflect(matrix: &mut [f32], k: usize, v: &[f32], projection: &mut [f32]) {
    // Starting at a multiple of 32 columns spares the loops a scalar remainder.
    let start = k / 32 * 32;
    let n = v.len();
    let projection = &mut projection[start..];
    projection.fill(0.0);

    for (row, v) in matrix.chunks_exact(n).zip(v).skip(k) {
        projection
            .iter_mut()
            .zip(&row[start..])
            .for_each(|(p, entry)| *p += v * entry);
    }

    for (row, v) in matrix.chunks_exact_mut(n).zip(v).skip(k) {
        row[start..]
            .iter_mut()
            .zip(&*projection)
            .for_each(|(entry, p)| *entry -= 2.0 * v * p);
    }
}

#[cfg(test)]
mod tests {
    use harness_numerics::normal::normal_vector;

    use super::*;

    #[test]
    fn the_factor_is_that_of_faer_up_to_signs() {
        let matrix = normal_vector(&mut kit_race::seeded(1, 0), 1.0, 45 * 45);
        let expected = kit_linalg::qr(&matrix, 45, 45).expect("full rank").q;
        let mut q: Vec<f32> = matrix.iter().map(|entry| *entry as f32).collect();
        Householder::new(45).orthonormalise(&mut q);
        for (found, expected) in q.iter().zip(expected) {
            assert!((f64::from(found.abs()) - expected.abs()).abs() < 1e-4);
        }
    }

    #[test]
    fn the_factor_is_orthogonal_and_leaves_a_triangle_even_without_full_rank() {
        for (n, rank) in [(1, 1), (5, 5), (45, 45), (45, 7), (6, 0)] {
            let draws = normal_vector(&mut kit_race::seeded(n as u64, 0), 1.0, n * n);
            let entry = |(index, x): (usize, &f64)| if index % n < rank { *x as f32 } else { 0.0 };
            let matrix: Vec<f32> = draws.iter().enumerate().map(entry).collect();
            let mut q = matrix.clone();
            Householder::new(n).orthonormalise(&mut q);
            let dot = |right: &[f32], i: usize, j: usize| {
                (0..n).map(|k| q[k * n + i] * right[k * n + j]).sum::<f32>()
            };
            for (i, j) in (0..n).flat_map(|i| (0..=i).map(move |j| (i, j))) {
                assert!(
                    (dot(&q, i, j) - f32::from(i == j)).abs() < 1e-5,
                    "QᵀQ, order {n}"
                );
                assert!(i == j || dot(&matrix, i, j).abs() < 1e-5, "R, order {n}");
            }
        }
    }
}
