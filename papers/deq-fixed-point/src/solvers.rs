//! Solvers for x = f(x) that handle eight independent frames at once.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into `Solver::evaluate`, which is compiled for wider vectors"
)]

use harness_numerics::kernels::vectorised_call;
use harness_numerics::real::Real;
use serde::Deserialize;

use crate::lanes::{Lanes, add, dot, lanes};

/// The number of past evaluations that Anderson acceleration combines.
pub const HISTORY: usize = 6;

/// The rule that computes the next x from f(x).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Rule {
    /// Fixed-point iteration, x ← f(x).
    Plain,
    /// Anderson acceleration with a ridge of 1e-8 times the mean squared residual.
    Anderson,
    /// Anderson acceleration with a fixed ridge of 1e-4, as in the authors' code.
    AndersonFixedRidge,
    /// Broyden's method.
    Broyden,
}

/// Solver state.
#[derive(Clone, Debug)]
pub struct Solver<T> {
    rule: Rule,
    /// The point at which f is evaluated next.
    pub state: Vec<Lanes<T>>,
    /// For each frame, the value f(x) with the smallest residual so far.
    pub best: Vec<Lanes<T>>,
    /// The relative residual ‖f(x) − x‖/‖f(x)‖ of `best`.
    pub residual: Lanes<f64>,
    /// f(x).
    value: Vec<Lanes<T>>,
    /// f(x) − x.
    change: Vec<Lanes<T>>,
    anderson: Anderson<T>,
    broyden: Broyden<T>,
}

impl<T: Real> Solver<T> {
    /// Creates a solver at x = 0, for states of the given length.
    pub fn new(rule: Rule, length: usize) -> Self {
        let zeros = vec![Lanes::default(); length];
        Self {
            rule,
            state: zeros.clone(),
            best: zeros.clone(),
            residual: [f64::INFINITY; _],
            value: zeros.clone(),
            change: zeros,
            anderson: Anderson::default(),
            broyden: Broyden::default(),
        }
    }

    /// Resets the solver to x = 0.
    pub fn restart(&mut self) {
        self.state.fill(Lanes::default());
        self.best.fill(Lanes::default());
        self.residual = [f64::INFINITY; _];
        self.anderson.evaluations = 0;
        self.broyden = Broyden::default();
    }

    /// Returns the current solution: the last f(x) for plain iteration, and otherwise the one with
    /// the smallest residual.
    pub fn solution(&self) -> &[Lanes<T>] {
        match self.rule {
            Rule::Plain => &self.state,
            _ => &self.best,
        }
    }

    /// Evaluates f once and updates the iterate.
    pub fn evaluate(&mut self, f: impl FnOnce(&[Lanes<T>], &mut [Lanes<T>])) {
        f(&self.state, &mut self.value);
        vectorised_call(
            #[inline(always)]
            || self.advance(),
        );
    }

    /// Keeps the best f(x) so far and computes the next x.
    #[inline(always)]
    fn advance(&mut self) {
        self.change.copy_from_slice(&self.value);
        add([-T::ONE; _], &self.state, &mut self.change);
        let squares = [&self.change, &self.value].map(|x| dot(x, x));
        let residual = lanes(|f| (squares[0][f] / squares[1][f]).sqrt().to_f64());

        let is_better = lanes(|f| residual[f] < self.residual[f]);
        if is_better.contains(&true) {
            // Select by multiplying with 0 and 1, because a branch would not be vectorised.
            let new = lanes(|f| T::from_f64(f64::from(is_better[f])));
            for (best, value) in self.best.iter_mut().zip(&self.value) {
                *best = lanes(|f| new[f] * value[f] + (T::ONE - new[f]) * best[f]);
            }
            self.residual = lanes(|f| residual[f].min(self.residual[f]));
        }

        match self.rule {
            Rule::Plain => std::mem::swap(&mut self.state, &mut self.value),
            Rule::Anderson | Rule::AndersonFixedRidge => {
                let ridge = (self.rule == Rule::AndersonFixedRidge).then_some(1e-4);
                let next = &mut self.state;
                self.anderson
                    .step(&mut self.value, &self.change, ridge, next);
            }
            Rule::Broyden => self.broyden.step(&self.change, &mut self.state),
        }
    }
}

/// The recent evaluations that Anderson acceleration stores.
#[derive(Clone, Debug, Default)]
struct Anderson<T> {
    evaluations: usize,
    values: [Vec<Lanes<T>>; HISTORY],
    /// The residuals f(x) − x, in double precision for the linear solve.
    residuals: [Vec<Lanes<f64>>; HISTORY],
    /// The Gram matrix G of the residuals.
    gram: [[Lanes<f64>; HISTORY]; HISTORY],
}

impl<T: Real> Anderson<T> {
    /// Computes x ← Σ αᵢ f(xᵢ), where α minimises ‖Σ αᵢ (f(xᵢ) − xᵢ)‖² + ridge ‖α‖² subject to Σ αᵢ
    /// = 1. The solution is (G + ridge)⁻¹ 1, normalised to sum to 1.
    #[inline(always)]
    fn step(
        &mut self,
        value: &mut Vec<Lanes<T>>,
        change: &[Lanes<T>],
        ridge: Option<f64>,
        x: &mut [Lanes<T>],
    ) {
        // Overwrite the oldest evaluation.
        let newest = self.evaluations % HISTORY;
        let stored = HISTORY.min(self.evaluations + 1);
        self.evaluations += 1;
        self.values[newest].resize(x.len(), Lanes::default());
        std::mem::swap(&mut self.values[newest], value);
        self.residuals[newest].resize(x.len(), Lanes::default());
        for (row, change) in self.residuals[newest].iter_mut().zip(change) {
            *row = lanes(|f| change[f].to_f64());
        }

        for other in 0..stored {
            let product = dot(&self.residuals[newest], &self.residuals[other]);
            self.gram[newest][other] = product;
            self.gram[other][newest] = product;
        }

        let mut matrix = self.gram;
        let trace = (0..stored).fold([0.0; _], |sum, i| lanes(|f| sum[f] + matrix[i][i][f]));
        for (i, row) in matrix.iter_mut().enumerate() {
            // The tiny constant keeps the system solvable when all residuals vanish.
            let relative = |f: usize| 1e-8 * trace[f] / stored as f64 + 1e-300;
            row[i] = lanes(|f| row[i][f] + ridge.unwrap_or_else(|| relative(f)));
        }

        let weights = solve_for_ones(&mut matrix, stored);
        let sum = dot(&weights, &[[1.0; _]; HISTORY]);
        x.fill(Lanes::default());
        for (weight, value) in weights.iter().zip(&self.values).take(stored) {
            add(lanes(|f| T::from_f64(weight[f] / sum[f])), value, x);
        }
    }
}

/// Solves A x = 1 by Gaussian elimination, for the leading `order` × `order` block of a positive
/// definite A.
#[inline(always)]
pub fn solve_for_ones(
    matrix: &mut [[Lanes<f64>; HISTORY]; HISTORY],
    order: usize,
) -> [Lanes<f64>; HISTORY] {
    let mut x = [Lanes::default(); HISTORY];
    x[..order].fill([1.0; _]);
    for pivot in 0..order {
        let upper = matrix[pivot];
        for row in pivot + 1..order {
            let factor = lanes(|f| -matrix[row][pivot][f] / upper[pivot][f]);
            add(factor, &upper[pivot..order], &mut matrix[row][pivot..order]);
            x[row] = lanes(|f| x[row][f] + factor[f] * x[pivot][f]);
        }
    }

    for row in (0..order).rev() {
        let solved_terms = dot(&matrix[row][row + 1..order], &x[row + 1..order]);
        x[row] = lanes(|f| (x[row][f] - solved_terms[f]) / matrix[row][row][f]);
    }
    x
}

/// Broyden's approximation B = −I + Σ uⱼ vⱼᵀ to the inverse Jacobian of g(x) = f(x) − x.
#[derive(Clone, Debug, Default)]
struct Broyden<T> {
    pairs: Vec<[Vec<Lanes<T>>; 2]>,
    /// The last step in x, and g(x) before that step.
    last: Option<[Vec<Lanes<T>>; 2]>,
}

impl<T: Real> Broyden<T> {
    /// Computes x ← x − B g.
    #[inline(always)]
    fn step(&mut self, g: &[Lanes<T>], x: &mut [Lanes<T>]) {
        if let Some([dx, mut dg]) = self.last.take() {
            // `dg` becomes the negated change in g.
            add([-T::ONE; _], g, &mut dg);
            let v = self.transposed_product(&dx);
            let size = dot(&v, &dg);
            // Skip the update in lanes where nothing changed.
            let is_new = size.map(|size| size != T::ZERO);
            let factor = lanes(|f| {
                if is_new[f] {
                    -T::ONE / size[f]
                } else {
                    T::ZERO
                }
            });

            let mut u = self.product(&dg);
            add([T::ONE; _], &dx, &mut u);
            u.iter_mut().for_each(|u| *u = lanes(|f| factor[f] * u[f]));
            self.pairs.push([u, v]);
        }

        let mut dx = self.product(g);
        dx.iter_mut().for_each(|dx| *dx = lanes(|f| -dx[f]));
        add([T::ONE; _], &dx, x);
        self.last = Some([dx, g.to_vec()]);
    }

    /// Returns B x.
    #[inline(always)]
    fn product(&self, x: &[Lanes<T>]) -> Vec<Lanes<T>> {
        let mut product: Vec<Lanes<T>> = x.iter().map(|x| lanes(|f| -x[f])).collect();
        for [u, v] in &self.pairs {
            add(dot(v, x), u, &mut product);
        }
        product
    }

    /// Returns Bᵀ x.
    #[inline(always)]
    fn transposed_product(&self, x: &[Lanes<T>]) -> Vec<Lanes<T>> {
        let mut product: Vec<Lanes<T>> = x.iter().map(|x| lanes(|f| -x[f])).collect();
        for [u, v] in &self.pairs {
            add(dot(u, x), v, &mut product);
        }
        product
    }
}
