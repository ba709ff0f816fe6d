//! The Lanczos method for a symmetric matrix given by matrix–vector products.

use harness_numerics::kernels::{axpy, dot, matrix_vector, norm, transposed_vector};

use crate::tridiagonal::Tridiagonal;

/// A discrete measure on the real line, such as a weighted spectrum or a quadrature rule.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Measure {
    /// The locations of the point masses.
    pub nodes: Vec<f64>,
    /// The mass at each node.
    pub weights: Vec<f64>,
}

impl Measure {
    /// Creates the uniform probability measure on `nodes`.
    pub fn uniform(nodes: Vec<f64>) -> Self {
        let weights = vec![1.0 / nodes.len() as f64; nodes.len()];
        Self { nodes, weights }
    }

    /// Returns the integral of `function` with respect to the measure.
    pub fn integral(&self, function: impl Fn(f64) -> f64) -> f64 {
        let terms = self.nodes.iter().zip(&self.weights);
        terms.map(|(node, weight)| weight * function(*node)).sum()
    }
}

/// The Krylov space is exhausted when the residual norm falls below this.
const BREAKDOWN_TOLERANCE: f64 = 1e-12;

/// The Lanczos iteration for a symmetric matrix H. After m matrix–vector products, V = (v₁, …, vₘ)
/// is orthonormal and `VᵀHV` is tridiagonal.
#[derive(Clone, Debug)]
pub struct Lanczos {
    /// The tridiagonal matrix `VᵀHV`.
    pub matrix: Tridiagonal,
    /// The concatenated Lanczos vectors v₁, v₂, …, including the next one.
    basis: Vec<f64>,
    order: usize,
    /// The norm of the next Lanczos vector before normalisation.
    residual_norm: f64,
    orthogonalised: bool,
    residual: Vec<f64>,
    coefficients: Vec<f64>,
    correction: Vec<f64>,
}

impl Lanczos {
    /// Starts the iteration from a non-zero vector.
    ///
    /// `orthogonalised` enables full reorthogonalisation. Without it, each vector is orthogonalised
    /// only against the last two, and rounding produces spurious copies of eigenvalues.
    pub fn new(start: &[f64], orthogonalised: bool) -> Self {
        let length = norm(start);
        Self {
            matrix: Tridiagonal::default(),
            basis: start.iter().map(|entry| entry / length).collect(),
            order: start.len(),
            residual_norm: 1.0,
            orthogonalised,
            residual: vec![0.0; start.len()],
            coefficients: Vec::new(),
            correction: vec![0.0; start.len()],
        }
    }

    /// Performs one iteration. `multiply(x, out)` must write H x to `out`.
    ///
    /// Does nothing once the Krylov space is exhausted; the quadrature rule is then exact.
    pub fn step(&mut self, multiply: impl FnOnce(&[f64], &mut [f64])) {
        if self.residual_norm < BREAKDOWN_TOLERANCE {
            return;
        }

        // The three-term recurrence: r = H vₘ − β vₘ₋₁ − α vₘ.
        let count = self.matrix.diagonal.len();
        let (before, last) = self.basis.split_at(count * self.order);
        multiply(last, &mut self.residual);
        if count > 0 {
            self.matrix.beside.push(self.residual_norm);
            axpy(
                -self.residual_norm,
                &before[(count - 1) * self.order..],
                &mut self.residual,
            );
        }
        let alpha = dot(last, &self.residual);
        axpy(-alpha, last, &mut self.residual);
        self.matrix.diagonal.push(alpha);

        // A second pass of Gram–Schmidt removes the rounding errors of the first.
        if self.orthogonalised {
            self.coefficients.resize(count + 1, 0.0);
            for _ in 0..2 {
                matrix_vector(&self.basis, &self.residual, &mut self.coefficients);
                transposed_vector(&self.basis, &self.coefficients, &mut self.correction);
                axpy(-1.0, &self.correction, &mut self.residual);
            }
        }

        self.residual_norm = norm(&self.residual);
        let is_exhausted = self.residual_norm < BREAKDOWN_TOLERANCE;
        if !is_exhausted {
            let next = self.residual.iter().map(|entry| entry / self.residual_norm);
            self.basis.extend(next);
        }
    }

    /// Returns the Gaussian quadrature rule for the spectral measure of v₁: Σ ω p(l) = v₁ᵀ p(H) v₁
    /// for every polynomial p of degree at most 2m − 1 (Golub and Welsch 1969).
    pub fn rule(&self) -> Measure {
        let mut first = vec![0.0; self.matrix.diagonal.len()];
        if let Some(entry) = first.first_mut() {
            *entry = 1.0;
        }

        let nodes = self.matrix.eigenvalues(&mut first);
        for entry in &mut first {
            *entry *= *entry;
        }
        Measure {
            nodes,
            weights: first,
        }
    }

    /// Returns up to `count` of the largest Ritz values in descending order, and their concatenated
    /// unit Ritz vectors.
    pub fn largest(&self, count: usize) -> (Vec<f64>, Vec<f64>) {
        let steps = self.matrix.diagonal.len();
        let mut vectors = vec![0.0; steps * steps];
        vectors.iter_mut().step_by(steps + 1).for_each(|x| *x = 1.0);
        let mut values = self.matrix.eigenvalues(&mut vectors);

        let count = count.min(steps);
        let mut ritz_vectors = vec![0.0; count * self.order];
        let largest = vectors.chunks_exact(steps.max(1)).rev();
        for (out, coefficients) in ritz_vectors.chunks_exact_mut(self.order).zip(largest) {
            transposed_vector(&self.basis[..steps * self.order], coefficients, out);
        }

        values.reverse();
        values.truncate(count);
        (values, ritz_vectors)
    }
}
