//! All eigenvalues of a dense symmetric matrix, by Householder tridiagonalisation and QL iteration.

use harness_numerics::kernels::{axpy, dot, inlined, norm, widest_call};
use harness_numerics::order::nan_last;

use crate::matrix::normalise;

/// A symmetric tridiagonal matrix T.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Tridiagonal {
    /// The diagonal T₁₁, T₂₂, ….
    pub diagonal: Vec<f64>,
    /// The off-diagonal T₁₂, T₂₃, …, which is one entry shorter.
    pub beside: Vec<f64>,
}

/// The maximum number of QL steps per eigenvalue. Two or three are typical.
const MAX_QL_STEPS: usize = 60;

impl Tridiagonal {
    /// Returns the eigenvalues in ascending order, by QL iteration with implicit shifts (EISPACK's
    /// `tql2`). Each is accurate to a few ulps of the largest.
    ///
    /// `table` is row-major with as many rows as T. For T = U diag(λ) Uᵀ, it is multiplied by Uᵀ in
    /// place: a column becomes its coordinates in the eigenbasis, and the identity becomes the
    /// eigenvectors, one per row.
    ///
    /// NaN entries propagate to the result.
    pub fn eigenvalues(&self, table: &mut [f64]) -> Vec<f64> {
        let order = self.diagonal.len();
        if order == 0 {
            return Vec::new();
        }

        let width = table.len() / order;
        let mut values = self.diagonal.clone();
        let mut off_diagonal = self.beside.clone();
        off_diagonal.push(0.0);
        let sizes = values
            .iter()
            .zip(&off_diagonal)
            .map(|(d, e)| d.abs() + e.abs());
        let negligible = f64::EPSILON * sizes.fold(0.0, f64::max);

        for first in 0..order {
            let mut steps = 0;
            loop {
                let last = (first..order - 1)
                    .find(|index| off_diagonal[*index].abs() <= negligible)
                    .unwrap_or(order - 1);
                if last == first {
                    break;
                }
                steps += 1;
                if steps > MAX_QL_STEPS {
                    table.fill(f64::NAN);
                    return vec![f64::NAN; order];
                }
                ql_step(&mut values, &mut off_diagonal, first, last, table, width);
            }
        }
        sort_with_rows(&values, table, width)
    }
}

/// Returns the values in ascending order, and puts the rows of `table` into the same order.
fn sort_with_rows(values: &[f64], table: &mut [f64], width: usize) -> Vec<f64> {
    let mut indices: Vec<usize> = (0..values.len()).collect();
    indices.sort_by(|a, b| nan_last(&values[*a], &values[*b]));

    let before = table.to_vec();
    for (index, from) in indices.iter().enumerate() {
        let row = &before[from * width..(from + 1) * width];
        table[index * width..(index + 1) * width].copy_from_slice(row);
    }
    indices.iter().map(|index| values[*index]).collect()
}

/// Performs one QL step with an implicit shift on the block from `first` to `last`.
fn ql_step(
    values: &mut [f64],
    off_diagonal: &mut [f64],
    first: usize,
    last: usize,
    table: &mut [f64],
    width: usize,
) {
    let ratio = (values[first + 1] - values[first]) / (2.0 * off_diagonal[first]);
    let root = (ratio * ratio + 1.0).sqrt().copysign(ratio);
    let mut bulge = values[last] - values[first] + off_diagonal[first] / (ratio + root);

    let (mut sine, mut cosine) = (1.0, 1.0);
    let mut shift = 0.0;
    for index in (first..last).rev() {
        let (over, under) = (sine * off_diagonal[index], cosine * off_diagonal[index]);
        let length = (over * over + bulge * bulge).sqrt();
        off_diagonal[index + 1] = length;
        if length <= 0.0 {
            // The block has split here.
            values[index + 1] -= shift;
            off_diagonal[last] = 0.0;
            return;
        }

        (sine, cosine) = (over / length, bulge / length);
        bulge = values[index + 1] - shift;
        let rotated = (values[index] - bulge) * sine + 2.0 * cosine * under;
        shift = sine * rotated;
        values[index + 1] = bulge + shift;
        bulge = cosine * rotated - under;

        let (above, below) = table.split_at_mut((index + 1) * width);
        let rows = above[index * width..].iter_mut().zip(&mut below[..width]);
        for (upper, lower) in rows {
            (*upper, *lower) = (
                cosine * *upper - sine * *lower,
                sine * *upper + cosine * *lower,
            );
        }
    }

    values[first] -= shift;
    off_diagonal[first] = bulge;
    off_diagonal[last] = 0.0;
}

/// Reduces a row-major symmetric matrix A to T = `QᵀAQ`, and multiplies `vector` by Qᵀ in place.
/// Reads and overwrites the lower triangle of A.
///
/// Householder reflections are applied from the last row upwards. Each reflection's update of A is
/// fused with the next one's product, so the matrix passes through the cache once per reflection.
pub fn tridiagonalise(matrix: &mut [f64], vector: &mut [f64]) -> Tridiagonal {
    let order = vector.len();
    let mut reduced = Tridiagonal {
        diagonal: vec![0.0; order],
        beside: vec![0.0; order.saturating_sub(1)],
    };
    // The pending update to subtract from A is normal · changeᵀ + change · normalᵀ.
    let mut normal = vec![0.0; order];
    let mut change = vec![0.0; order];
    let mut next = vec![0.0; order];
    let mut product = vec![0.0; order];

    for last in (0..order).rev() {
        let (above, row) = matrix.split_at_mut(last * order);
        let row = &mut row[..=last];
        axpy(-normal[last], &change, row);
        axpy(-change[last], &normal, row);
        reduced.diagonal[last] = row[last];
        if last == 0 {
            break;
        }

        // Reflect the off-diagonal part of the row onto its last coordinate, choosing the sign that
        // avoids cancellation.
        next.truncate(last);
        next.copy_from_slice(&row[..last]);
        let length = norm(&next);
        let image = if next[last - 1] > 0.0 {
            -length
        } else {
            length
        };
        reduced.beside[last - 1] = image;
        next[last - 1] -= image;
        normalise(&mut next);

        let projection = dot(&next, &vector[..last]);
        axpy(-2.0 * projection, &next, &mut vector[..last]);

        // Apply the pending update to the rows above, and prepare that of this reflection.
        product.truncate(last);
        change_and_multiply(above, order, [&normal, &change], &next, &mut product);
        let projection = dot(&next, &product);
        for (entry, along) in product.iter_mut().zip(&next) {
            *entry = 2.0 * (*entry - projection * along);
        }
        std::mem::swap(&mut normal, &mut next);
        std::mem::swap(&mut change, &mut product);
    }
    reduced
}

/// The number of partial sums of [`dot`], whose order the rows' products keep.
const LANES: usize = 8;

/// Computes A ← A − normal · changeᵀ − change · normalᵀ and product ← A · direction, using the
/// lower triangle of a symmetric A with row stride `stride`.
fn change_and_multiply(
    matrix: &mut [f64],
    stride: usize,
    [normal, change]: [&[f64]; 2],
    direction: &[f64],
    product: &mut [f64],
) {
    widest_call(
        #[inline(always)]
        || {
            product.fill(0.0);
            for (index, row) in matrix.chunks_exact_mut(stride).enumerate() {
                let (normal_i, change_i) = (normal[index], change[index]);
                let direction_i = direction[index];
                let mut sums = [0.0; LANES];
                // Updates an entry, and adds it to the products of its row and of its column.
                let visit =
                    |entry: f64, [normal, change, direction]: [f64; 3], [row, column]: [f64; 2]| {
                        let entry = entry - (normal_i * change + change_i * normal);
                        [entry, row + entry * direction, column + direction_i * entry]
                    };

                let (blocks, rest) = row[..=index].as_chunks_mut::<LANES>();
                let [normals, changes, directions] =
                    [normal, change, direction].map(<[f64]>::as_chunks::<LANES>);
                let vectors = normals.0.iter().zip(changes.0).zip(directions.0);
                let outputs = blocks.iter_mut().zip(product.as_chunks_mut::<LANES>().0);
                for ((entries, columns), ((n, c), d)) in outputs.zip(vectors) {
                    let (mut new_entries, mut new_columns) = (*entries, *columns);
                    for k in 0..LANES {
                        [new_entries[k], sums[k], new_columns[k]] =
                            visit(entries[k], [n[k], c[k], d[k]], [sums[k], columns[k]]);
                    }
                    (*entries, *columns) = (new_entries, new_columns);
                }

                for ((entry, sum), j) in rest.iter_mut().zip(&mut sums).zip(blocks.len() * LANES..)
                {
                    [*entry, *sum, product[j]] = visit(
                        *entry,
                        [normal[j], change[j], direction[j]],
                        [*sum, product[j]],
                    );
                }
                product[index] = inlined::dot(&sums, &[1.0; LANES]);
            }
        },
    );
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_fused_pass_has_the_bits_of_separate_passes() {
        let wave = |count: usize, rate: f64| -> Vec<f64> {
            (0..count)
                .map(|i| libm::sin(rate * (i * i) as f64))
                .collect()
        };
        let bits = |values: &[f64]| values.iter().map(|x| x.to_bits()).collect::<Vec<_>>();
        for order in [1, 7, 8, 9, 27] {
            let stride = order + 2;
            let [normal, change, direction] = [0.3, 0.7, 1.1].map(|rate| wave(order, rate));
            let [mut fused, mut naive] = [0; 2].map(|_| wave(order * stride, 1.9));
            let (mut product, mut expected) = (vec![1.0; order], vec![0.0; order]);
            change_and_multiply(
                &mut fused,
                stride,
                [&normal, &change],
                &direction,
                &mut product,
            );
            for (i, row) in naive.chunks_exact_mut(stride).enumerate() {
                for j in 0..=i {
                    row[j] -= normal[i] * change[j] + change[i] * normal[j];
                }
                expected[i] = dot(&row[..=i], &direction);
                axpy(direction[i], &row[..i], &mut expected);
            }
            assert_eq!(
                (bits(&fused), bits(&product)),
                (bits(&naive), bits(&expected))
            );
        }
    }
}
