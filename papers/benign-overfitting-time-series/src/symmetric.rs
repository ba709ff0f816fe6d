//! Symmetric matrices that store only their upper triangle.

use harness_numerics::kernels::axpy;
use harness_numerics::products::{View, add_product};

/// A symmetric matrix, stored in bands of rows.
#[derive(Clone, Debug)]
pub(crate) struct Symmetric {
    pub(crate) order: usize,
    pub(crate) bands: Vec<Band>,
}

/// Consecutive rows of a symmetric matrix.
#[derive(Clone, Debug)]
pub(crate) struct Band {
    /// The index of the first row, and of the first stored column.
    pub(crate) first: usize,
    /// The entries from column `first` on, row-major.
    pub(crate) entries: Vec<f64>,
}

impl Symmetric {
    /// Returns A x for each row x. Each entry is summed in the order of the inner index.
    pub(crate) fn apply(&self, rows: &[f64]) -> Vec<f64> {
        let count = rows.len() / self.order;
        let columns = transposed(rows, count, self.order);
        let mut images = vec![0.0; columns.len()];

        for Band { first, entries } in &self.bands {
            let width = self.order - first;
            let height = entries.len() / width;
            let columns = &columns[first * count..];
            let images = &mut images[first * count..];

            // Use the band as columns from the diagonal down, then as rows right of its first block.
            add_product(
                View::transposed(entries, width),
                columns,
                height,
                count,
                images,
            );

            let right = View::rows(&entries[height..], width);
            let columns = &columns[height * count..];
            let images = &mut images[..height * count];
            add_product(right, columns, width - height, count, images);
        }
        transposed(&images, self.order, count)
    }

    /// Returns the sum of the entries at each distance from the diagonal, counting both sides.
    pub(crate) fn lag_sums(&self) -> Vec<f64> {
        let mut sums = vec![0.0; self.order];
        for Band { first, entries } in &self.bands {
            for (index, row) in entries.chunks_exact(self.order - first).enumerate() {
                sums[0] += row[index];
                axpy(2.0, &row[index + 1..], &mut sums[1..]);
            }
        }
        sums
    }
}

/// Returns the transpose of a row-major matrix.
fn transposed(matrix: &[f64], rows: usize, columns: usize) -> Vec<f64> {
    let mut out = vec![0.0; rows * columns];
    for row in 0..rows {
        for column in 0..columns {
            out[column * rows + row] = matrix[row * columns + column];
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use harness_numerics::normal::normal_vector;
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::*;
    use crate::interpolation::wishart_factor;
    use crate::matrices::{Lower, lag_sums};

    #[test]
    fn the_upper_triangle_gives_the_same_bits_as_the_dense_matrix() {
        let rng = &mut ChaCha8Rng::seed_from_u64(0);
        let bits = |values: &[f64]| values.iter().map(|x| x.to_bits()).collect::<Vec<_>>();
        for (order, count) in [(1, 1), (5, 0), (8, 3), (21, 5), (48, 15)] {
            let factor = Lower::new(&wishart_factor(order, 100, 0.01, rng), order);
            let (dense, symmetric) = (factor.inverse(), factor.symmetric_inverse());
            let rows = normal_vector(rng, 1.0, count * order);
            let mut images = vec![0.0; rows.len()];
            add_product(View::rows(&rows, order), &dense, order, order, &mut images);
            assert_eq!(bits(&symmetric.apply(&rows)), bits(&images));
            assert_eq!(bits(&symmetric.lag_sums()), bits(&lag_sums(&dense, order)));
        }
    }
}
