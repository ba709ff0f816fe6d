//! Logistic regression with a non-convex regulariser.

use std::array::from_fn;

use harness_cell::Dataset;
use harness_numerics::kernels::inlined::{axpy, dot};
use harness_numerics::kernels::{self, squared_norm, vectorised_call};
use harness_numerics::{elementary, random};
use kit_tables::{View, unit_rows, views};
use rand_chacha::ChaCha8Rng;

use crate::problems::gaussian_vector;
use crate::problems::gradients::{Gradients, scale};

/// The regularisation weight μ.
pub(crate) const PENALTY_WEIGHT: f64 = 0.01;

/// The number of rows whose products share a SIMD vector.
const GROUP: usize = 4;

/// f(x) = (1/m) Σ ln(1 + e^(−y aᵀx)) + μ Σⱼ xⱼ²/(1 + xⱼ²) with rows of unit length.
#[derive(Clone, Debug)]
pub struct Nonconvex {
    pub(crate) dimension: usize,
    /// The rows y a, row-major.
    pub(crate) matrix: Vec<f64>,
    /// The same rows in groups of four, by column.
    groups: Vec<[f64; GROUP]>,
    products: Vec<f64>,
    /// The gradient of Σⱼ xⱼ²/(1 + xⱼ²) at the most recent point.
    penalty_gradient: Vec<f64>,
}

impl Nonconvex {
    /// Creates the objective from rows that are already multiplied by their labels.
    pub fn new(matrix: Vec<f64>, dimension: usize) -> Self {
        // The last group is padded with zeros.
        let mut groups = Vec::new();
        for rows in matrix.chunks(GROUP * dimension) {
            for column in 0..dimension {
                groups.push(from_fn(|row| {
                    rows.get(row * dimension + column).copied().unwrap_or(0.0)
                }));
            }
        }

        Self {
            groups,
            products: vec![0.0; matrix.len() / dimension],
            penalty_gradient: vec![0.0; dimension],
            matrix,
            dimension,
        }
    }

    /// Creates the objective for the breast-cancer data, with standardised columns and then unit
    /// rows. Benign is +1.
    pub fn cancer(dataset: &Dataset) -> Self {
        let view = View {
            bias: false,
            ..views::BREAST_CANCER
        };
        let mut classes = view.of(dataset);
        unit_rows(&mut classes.inputs, classes.width);
        let width = classes.width;
        Self::new(classes.absorbed(), width)
    }

    /// Draws a dimension n and m = 8n Gaussian rows of unit length. A label is +1 with probability
    /// σ(4aᵀw), for a Gaussian w.
    pub fn drawn([smallest, largest]: [u32; 2], rng: &mut ChaCha8Rng) -> Self {
        let dimension = (smallest + random::uniform_below(rng, largest - smallest + 1)) as usize;
        let w = gaussian_vector(dimension, rng);
        let rows = 8 * dimension;
        let mut matrix = gaussian_vector(rows * dimension, rng);
        unit_rows(&mut matrix, dimension);

        for row in matrix.chunks_exact_mut(dimension) {
            let probability = elementary::sigmoid(4.0 * dot(row, &w));
            if random::unit(rng) >= probability {
                scale(-1.0, row);
            }
        }
        Self::new(matrix, dimension)
    }

    /// Returns the number of rows m.
    pub const fn rows(&self) -> usize {
        self.products.len()
    }

    /// Writes ∇f(point) to `gradient` and returns its squared norm.
    pub fn squared_gradient(&mut self, point: &[f64], gradient: &mut Vec<f64>) -> f64 {
        gradient.resize(self.dimension, 0.0);
        negated_products(&self.groups, point, &mut self.products);
        elementary::sigmoid_in_place(&mut self.products);
        kernels::transposed_vector(&self.matrix, &self.products, gradient);
        let weight = -1.0 / self.rows() as f64;
        scale(weight, gradient);

        self.update_penalty_gradient(point);
        axpy(PENALTY_WEIGHT, &self.penalty_gradient, gradient);
        squared_norm(gradient)
    }

    fn update_penalty_gradient(&mut self, point: &[f64]) {
        for (derivative, x) in self.penalty_gradient.iter_mut().zip(point) {
            let denominator = 1.0 + x * x;
            *derivative = 2.0 * x / (denominator * denominator);
        }
    }
}

/// Writes −aᵀx for each row a, with the bits of [`dot`]. The rows are short, so separate dot products
/// would spend most of their time adding up lanes.
fn negated_products(groups: &[[f64; GROUP]], point: &[f64], out: &mut [f64]) {
    const SUMS: usize = 8;
    let (blocks, rest) = point.as_chunks::<SUMS>();
    vectorised_call(
        #[inline(always)]
        || {
            for (out, columns) in out.chunks_mut(GROUP).zip(groups.chunks_exact(point.len())) {
                let (column_blocks, last_columns) = columns.as_chunks::<SUMS>();
                let add = |sum: [f64; GROUP], column: [f64; GROUP], x: f64| {
                    from_fn(|row| sum[row] + column[row] * x)
                };
                let mut sums = [[0.0; GROUP]; SUMS];
                for (columns, x) in column_blocks.iter().zip(blocks) {
                    for index in 0..SUMS {
                        sums[index] = add(sums[index], columns[index], x[index]);
                    }
                }
                for (index, sum) in sums.iter_mut().enumerate() {
                    if let (Some(column), Some(x)) = (last_columns.get(index), rest.get(index)) {
                        *sum = add(*sum, *column, *x);
                    }
                }

                let products: [f64; GROUP] = from_fn(|row| {
                    let sum = |index: usize| sums[index][row];
                    -(((sum(0) + sum(1)) + (sum(2) + sum(3)))
                        + ((sum(4) + sum(5)) + (sum(6) + sum(7))))
                });
                match out.as_mut_array() {
                    Some(out) => *out = products,
                    None => out.copy_from_slice(&products[..out.len()]),
                }
            }
        },
    );
}

impl Gradients for Nonconvex {
    fn add_gradient(&mut self, point: &[f64], rows: &[u32], factor: f64, out: &mut [f64]) {
        self.update_penalty_gradient(point);
        self.add_another(point, rows, factor, out);
    }

    fn add_another(&mut self, point: &[f64], rows: &[u32], factor: f64, out: &mut [f64]) {
        let weight = factor / rows.len() as f64;
        vectorised_call(
            #[inline(always)]
            || {
                axpy(factor * PENALTY_WEIGHT, &self.penalty_gradient, out);
                for row in rows {
                    let start = *row as usize * self.dimension;
                    let row = &self.matrix[start..start + self.dimension];
                    let derivative = -elementary::sigmoid(-dot(row, point));
                    axpy(weight * derivative, row, out);
                }
            },
        );
    }
}

#[cfg(test)]
mod tests {
    use harness_numerics::normal::normal_vector;
    use harness_testkit::near;
    use rand::SeedableRng;

    use super::*;

    #[test]
    fn grouped_products_have_the_bits_of_dot_products() {
        let rng = &mut ChaCha8Rng::seed_from_u64(1);
        for (rows, dimension) in [(1, 1), (4, 8), (7, 5), (10, 23), (569, 30)] {
            let mut model = Nonconvex::new(normal_vector(rng, 1.0, rows * dimension), dimension);
            let point = normal_vector(rng, 1.0, dimension);
            negated_products(&model.groups, &point, &mut model.products);
            let rows = model.matrix.chunks_exact(dimension);
            let expected: Vec<f64> = rows.map(|row| -dot(row, &point)).collect();
            near(&model.products, &expected, 0.0);
        }
    }
}
