//! Ridge regression with dense rows of unit length, with its exact minimiser and gradient moments.

use harness_cell::user_file::remark;
use harness_numerics::kernels::{self, Code, axpy, inlined, norm, squared_norm, vectorised};
use kit_tables::unit_rows;
use rand_chacha::ChaCha8Rng;

use crate::problems::gaussian_vector;
use crate::problems::gradients::{Gradients, scale};

/// f(x) = (1/2m)‖Ax − b‖² + (λ/2)‖x‖².
#[derive(Clone, Debug)]
pub struct Regression {
    dimension: usize,
    matrix: Vec<f64>,
    targets: Vec<f64>,
    ridge: f64,
    /// The minimiser x*.
    pub minimiser: Vec<f64>,
}

impl Regression {
    /// Draws Gaussian rows scaled to unit length and targets b = A x + noise, with Gaussian x and
    /// noise. λ is `ridge`.
    pub fn drawn(
        dimension: usize,
        rows: usize,
        noise: f64,
        ridge: f64,
        rng: &mut ChaCha8Rng,
    ) -> Self {
        let mut matrix = gaussian_vector(rows * dimension, rng);
        unit_rows(&mut matrix, dimension);

        let signal = gaussian_vector(dimension, rng);
        let mut targets = vec![0.0; rows];
        kernels::matrix_vector(&matrix, &signal, &mut targets);
        axpy(noise, &gaussian_vector(rows, rng), &mut targets);

        let mut problem = Self {
            dimension,
            matrix,
            targets,
            ridge,
            minimiser: Vec::new(),
        };
        problem.minimiser = problem.solve_normal_equations();
        problem
    }

    /// Solves ∇²f x = Aᵀb/m, and warns if the solution is inaccurate.
    fn solve_normal_equations(&self) -> Vec<f64> {
        /// The relative residual at which the solver stops.
        const TOLERANCE: f64 = 1e-13;
        /// The relative residual above which the user is warned.
        const MAX_RESIDUAL: f64 = 1e-8;

        let mut rhs = vec![0.0; self.dimension];
        kernels::transposed_vector(&self.matrix, &self.targets, &mut rhs);
        scale(1.0 / self.rows() as f64, &mut rhs);
        let solution = solve(
            |x, out| self.hessian_product(x, out),
            &rhs,
            TOLERANCE * norm(&rhs),
        );

        let mut residual = vec![0.0; self.dimension];
        self.hessian_product(&solution, &mut residual);
        axpy(-1.0, &rhs, &mut residual);
        if norm(&residual) > MAX_RESIDUAL * norm(&rhs) {
            let message =
                "conjugate gradients did not converge; distances to the minimiser are inexact";
            remark("sparsified-sgd", message);
        }
        solution
    }

    /// Returns the number of rows m.
    pub const fn rows(&self) -> usize {
        self.targets.len()
    }

    /// Writes the Hessian-vector product ∇²f · direction to `out`.
    fn hessian_product(&self, direction: &[f64], out: &mut [f64]) {
        let mut products = vec![0.0; self.rows()];
        kernels::matrix_vector(&self.matrix, direction, &mut products);
        scale(1.0 / self.rows() as f64, &mut products);
        kernels::transposed_vector(&self.matrix, &products, out);
        axpy(self.ridge, direction, out);
    }

    /// Returns the Hessian ∇²f, row-major.
    pub fn hessian(&self) -> Vec<f64> {
        let mut hessian = vec![0.0; self.dimension * self.dimension];
        for row in self.matrix.chunks_exact(self.dimension) {
            for (entry, out) in row.iter().zip(hessian.chunks_exact_mut(self.dimension)) {
                axpy(entry / self.rows() as f64, row, out);
            }
        }

        let diagonal = hessian.iter_mut().step_by(self.dimension + 1);
        diagonal.for_each(|entry| *entry += self.ridge);
        hessian
    }

    /// Returns E‖G̃(x)‖² when each node samples one row of its partition: ‖ḡ‖² + (1/P²) Σₚ (E‖G^p‖²
    /// − ‖ḡₚ‖²). Here G^p is the stochastic gradient of node p, ḡₚ is its expectation, and G̃ and ḡ
    /// are their means over the P nodes.
    pub fn second_moment(&self, point: &[f64], partitions: &[Vec<u32>]) -> f64 {
        let nodes = partitions.len() as f64;
        let mut mean = vec![0.0; self.dimension];
        let mut variance = 0.0;
        for partition in partitions {
            let local = self.gradient(point, partition);
            let squares = partition
                .iter()
                .map(|row| squared_norm(&self.gradient(point, &[*row])));
            variance += squares.sum::<f64>() / partition.len() as f64 - squared_norm(&local);
            axpy(1.0 / nodes, &local, &mut mean);
        }
        squared_norm(&mean) + variance / (nodes * nodes)
    }

    /// Returns the mean gradient of some rows.
    fn gradient(&self, point: &[f64], rows: &[u32]) -> Vec<f64> {
        let mut gradient = vec![0.0; self.dimension];
        let mut model = self;
        model.add_gradient(point, rows, 1.0, &mut gradient);
        gradient
    }
}

impl Gradients for &Regression {
    fn add_gradient(&mut self, point: &[f64], rows: &[u32], factor: f64, out: &mut [f64]) {
        vectorised(AddGradient {
            model: self,
            point,
            rows,
            factor,
            out,
        });
    }
}

/// The gradient of a batch, as one vectorised kernel.
struct AddGradient<'a> {
    model: &'a Regression,
    point: &'a [f64],
    rows: &'a [u32],
    factor: f64,
    out: &'a mut [f64],
}

impl Code for AddGradient<'_> {
    type Output = ();

    #[expect(
        clippy::inline_always,
        reason = "must be inlined into code that is compiled for wider vectors"
    )]
    #[inline(always)]
    fn call(self) {
        let model = self.model;
        inlined::axpy(self.factor * model.ridge, self.point, self.out);
        let weight = self.factor / self.rows.len() as f64;
        for row in self.rows {
            let index = *row as usize;
            let row = &model.matrix[index * model.dimension..(index + 1) * model.dimension];
            let residual = inlined::dot(row, self.point) - model.targets[index];
            inlined::axpy(weight * residual, row, self.out);
        }
    }
}

/// Solves a positive definite system by conjugate gradients from 0. Stops when the residual norm is
/// at most `tolerance`, or after 2,000 iterations.
pub fn solve(operator: impl Fn(&[f64], &mut [f64]), target: &[f64], tolerance: f64) -> Vec<f64> {
    const MAX_ITERATIONS: usize = 2000;
    let mut solution = vec![0.0; target.len()];
    let mut residual = target.to_vec();
    let mut direction = target.to_vec();
    let mut product = vec![0.0; target.len()];
    let mut squared_residual = squared_norm(&residual);

    for _ in 0..MAX_ITERATIONS {
        if squared_residual.sqrt() <= tolerance {
            break;
        }

        operator(&direction, &mut product);
        let step = squared_residual / kernels::dot(&direction, &product);
        axpy(step, &direction, &mut solution);
        axpy(-step, &product, &mut residual);

        let next = squared_norm(&residual);
        for (direction, residual) in direction.iter_mut().zip(&residual) {
            *direction = residual + next / squared_residual * *direction;
        }
        squared_residual = next;
    }
    solution
}
