//! Regularised logistic regression: f(x) = Σ ℓ(aᵢᵀx)/n + λ‖x‖²/2, with the loss ℓ(z) = ln(1 + e⁻ᶻ).

use faer::linalg::matmul::matmul;
use faer::linalg::matmul::triangular::{self, BlockStructure};
use faer::{Accum, Col, ColRef, Mat, Par, unzip, zip};
use harness_numerics::random::shuffle;
use rand_chacha::ChaCha8Rng;

/// Returns ℓ(z), in a form that cannot overflow.
fn loss(z: f64) -> f64 {
    (-z).max(0.0) + (-z.abs()).exp().ln_1p()
}

/// Returns ℓ′(z).
fn derivative(z: f64) -> f64 {
    -1.0 / (1.0 + z.exp())
}

/// A problem with n examples of d features.
#[derive(Clone, Debug)]
pub struct Problem {
    /// The examples aᵢ, multiplied by their labels ±1. They are the columns of a d × n matrix,
    /// because faer stores columns contiguously.
    pub examples: Mat<f64>,
    /// The weight λ > 0 of the regulariser.
    pub lambda: f64,
}

impl Problem {
    /// Returns f(x). This serves the evaluation, so it counts no pass.
    pub fn value(&self, x: &Col<f64>) -> f64 {
        self.value_from(&(self.examples.transpose() * x), x)
    }

    /// Returns f(x), given the margins aᵢᵀx.
    fn value_from(&self, margins: &Col<f64>, x: &Col<f64>) -> f64 {
        let total: f64 = margins.iter().map(|z| loss(*z)).sum();
        total / margins.nrows() as f64 + 0.5 * self.lambda * x.squared_norm_l2()
    }
}

/// A solver's access to a problem. It counts the examples that the solver reads.
#[derive(Debug)]
pub struct Oracle<'a> {
    /// The number of examples.
    pub n: usize,
    /// The number of features.
    pub d: usize,
    /// The weight of the regulariser, and so a lower bound on the curvature.
    pub lambda: f64,
    problem: &'a Problem,
    rng: ChaCha8Rng,
    examples_read: usize,
    /// The margins aᵢᵀx and the derivatives ℓ′(aᵢᵀx) at the point of the last gradient.
    margins: Col<f64>,
    derivatives: Col<f64>,
    /// A buffer for the Hessian, which stays empty unless a solver asks for one.
    scaled: Mat<f64>,
}

impl<'a> Oracle<'a> {
    /// Creates an oracle that has read no example yet.
    pub fn new(problem: &'a Problem, rng: ChaCha8Rng) -> Self {
        let (d, n) = problem.examples.shape();
        Self {
            n,
            d,
            lambda: problem.lambda,
            problem,
            rng,
            examples_read: 0,
            margins: Col::zeros(n),
            derivatives: Col::zeros(n),
            scaled: Mat::new(),
        }
    }

    /// Returns the number of passes over the data so far.
    pub fn passes(&self) -> f64 {
        self.examples_read as f64 / self.n as f64
    }

    /// Writes ∇f(x) = Σ ℓ′(aᵢᵀx) aᵢ/n + λx to `g`, in one pass.
    pub fn gradient(&mut self, x: &Col<f64>, g: &mut Col<f64>) {
        let a = &self.problem.examples;
        self.examples_read += self.n;

        matmul(
            &mut self.margins,
            Accum::Replace,
            a.transpose(),
            x,
            1.0,
            Par::Seq,
        );
        zip!(&mut self.derivatives, &self.margins).for_each(|unzip!(r, z)| *r = derivative(*z));
        zip!(&mut *g, x).for_each(|unzip!(g, x)| *g = self.lambda * x);
        matmul(
            g,
            Accum::Add,
            a,
            &self.derivatives,
            1.0 / self.n as f64,
            Par::Seq,
        );
    }

    /// Like [`Self::gradient`], but also returns f(x) from the same pass.
    pub fn value_and_gradient(&mut self, x: &Col<f64>, g: &mut Col<f64>) -> f64 {
        self.gradient(x, g);
        self.problem.value_from(&self.margins, x)
    }

    /// Writes the lower triangle of the Hessian at the point of the last gradient to `h`, in one pass.
    pub fn hessian(&mut self, h: &mut Mat<f64>) {
        self.examples_read += self.n;

        // ∇²f = BBᵀ/n + λI, where B has the columns √ℓ″ aᵢ, and ℓ″ = −ℓ′(1 + ℓ′).
        self.scaled.resize_with(self.d, self.n, |_, _| 0.0);
        for (i, r) in self.derivatives.iter().enumerate() {
            let weight = (-r * (1.0 + r)).sqrt();
            zip!(self.scaled.col_mut(i), self.problem.examples.col(i))
                .for_each(|unzip!(b, a)| *b = weight * a);
        }

        let (lower, full) = (BlockStructure::TriangularLower, BlockStructure::Rectangular);
        let (b, scale) = (&self.scaled, 1.0 / self.n as f64);
        triangular::matmul(
            &mut *h,
            lower,
            Accum::Replace,
            b,
            full,
            b.transpose(),
            full,
            scale,
            Par::Seq,
        );
        (0..self.d).for_each(|j| h[(j, j)] += self.lambda);
    }

    /// Returns the example aᵢ and the derivative ℓ′(aᵢᵀx), in 1/n of a pass.
    pub fn example(&mut self, i: usize, x: &Col<f64>) -> (ColRef<'a, f64>, f64) {
        self.examples_read += 1;
        let a = self.problem.examples.col(i);
        (a, derivative(a.transpose() * x))
    }

    /// Returns ℓ′(aᵢᵀx) at the point of the last gradient. It was stored then, so it costs no pass.
    pub fn stored_derivative(&self, i: usize) -> f64 {
        self.derivatives[i]
    }

    /// Puts the indices of the examples in a random order.
    pub fn shuffle(&mut self, indices: &mut [usize]) {
        shuffle(&mut self.rng, indices);
    }
}
