//! Logistic regression with a non-convex regulariser.

use harness_cell::Dataset;
use harness_numerics::kernels::inlined::{axpy, dot};
use harness_numerics::kernels::{self, squared_norm, vectorised_call};
use harness_numerics::{elementary, random};
use kit_tables::{View, unit_rows, views};
use rand_chacha::ChaCha8Rng;

use crate::problems::gradients::{Gradients, scale};

/// The regularisation weight μ.
pub(crate) const PENALTY_WEIGHT: f64 = 0.01;

/// f(x) = (1/m) Σ ln(1 + e^(−y aᵀx)) + μ Σⱼ xⱼ²/(1 + xⱼ²) with rows of unit length.
#[derive(Clone, Debug)]
pub struct Nonconvex {
    pub(crate) dimension: usize,
    /// The rows y a, row-major.
    pub(crate) matrix: Vec<f64>,
    products: Vec<f64>,
    /// The gradient of Σⱼ xⱼ²/(1 + xⱼ²) at the most recent point.
    penalty_gradient: Vec<f64>,
}

impl Nonconvex {
    /// Creates the objective from rows that are already multiplied by their labels.
    pub fn new(matrix: Vec<f64>, dimension: usize) -> Self {
        Self {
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
        let mut normals =
            |count| -> Vec<f64> { (0..count).map(|_| random::standard_normal(rng)).collect() };
        let model = normals(dimension);
        let mut matrix = normals(8 * dimension * dimension);
        unit_rows(&mut matrix, dimension);
        for row in matrix.chunks_exact_mut(dimension) {
            let probability = elementary::sigmoid(4.0 * dot(row, &model));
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
        kernels::matrix_vector(&self.matrix, point, &mut self.products);
        scale(-1.0, &mut self.products);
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
