//! Linearised ADMM for min α‖Z‖₁ + ‖E‖₁ subject to AZ + E = X. One iteration is one layer of
//! D-LADMM.
//!
//! Problems are solved in batches: each X is a row of a row-major matrix, as are its Z, E and L.
//!
//! Numbered comments quote the pseudo-code of the paper's page. Its symbols have these names here:
//!
//! | Page | λ | r | x − A·z | b | c | θ | φ |
//! |---|---|---|---|---|---|---|---|
//! | Field | `l` | `t` | `r` | `b1` | `b2` | `theta1` | `theta2` |
//! | Comments | L | T | R | b₁ | b₂ | θ₁ | θ₂ |

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::iter::repeat_n;

use harness_numerics::kernels::vectorised_call;
use harness_numerics::order::nan_last;
use harness_numerics::products::{View, add_product};
use harness_numerics::real::Real;
use harness_numerics::spectrum::largest_singular_value;

impl<T: Real> Layer<T> {
    /// Applies the layer to a batch.
    #[inline(always)]
    fn apply(&self, problem: &Problem<T>, x: &[T], state: &mut State<T>) {
        let (m, d) = (problem.rows, problem.columns);
        let (b1, b2, theta2) = (&self.b1[..m], &self.b2[..m], &self.theta2[..m]);

        // 4: z ← shrink(z − W·(λ + b∘r), θ), with V = λ + b∘r
        let duals = state.l.chunks_exact(m).zip(state.t.chunks_exact(m));
        for (minus_v, (l, t)) in state.minus_v.chunks_exact_mut(m).zip(duals) {
            for i in 0..m {
                minus_v[i] = -(l[i] + b1[i] * t[i]);
            }
        }
        let minus_v = View::rows(&state.minus_v, m);
        add_product(minus_v, &self.matrix, m, d, &mut state.z);
        for z in state.z.chunks_exact_mut(d) {
            for (z, theta1) in z.iter_mut().zip(&self.theta1) {
                *z = soft_threshold(*z, *theta1);
            }
        }

        problem.residual(x, &state.z, &mut state.r);
        for row in (0..x.len()).step_by(m).map(|start| start..start + m) {
            let (r, e) = (&state.r[row.clone()], &mut state.e[row.clone()]);
            let (t, l) = (&mut state.t[row.clone()], &mut state.l[row]);
            for i in 0..m {
                // 5: e ← shrink(x − A·z − c∘λ, φ)
                e[i] = soft_threshold(r[i] - b2[i] * l[i], theta2[i]);
                // 6: r ← A·z + e − x
                t[i] = e[i] - r[i];
                // 7: λ ← λ + b∘r
                l[i] += b1[i] * t[i];
            }
        }
    }

    /// Returns the parameter vectors in field order.
    pub fn parts(&mut self) -> [&mut Vec<T>; 5] {
        [
            &mut self.matrix,
            &mut self.theta1,
            &mut self.theta2,
            &mut self.b1,
            &mut self.b2,
        ]
    }

    /// Creates a matched layer: W = diag(s)Aᵀ, θ₁ = αs, b₁ = β and b₂ = θ₂ = 1/β. Every solution of
    /// every problem is a fixed point of it.
    pub fn matched(problem: &Problem<T>, s: &[T], beta: &[T]) -> Self {
        let entries = problem.matrix.iter().zip(s.iter().cycle());
        let inverse: Vec<T> = beta.iter().map(|beta| T::ONE / *beta).collect();
        Self {
            matrix: entries.map(|(a, s)| *a * *s).collect(),
            theta1: s.iter().map(|s| problem.weight * *s).collect(),
            theta2: inverse.clone(),
            b1: beta.to_vec(),
            b2: inverse,
        }
    }

    /// Returns s and β of a matched layer.
    pub fn matched_parameters(&self, problem: &Problem<T>) -> [Vec<T>; 2] {
        let s = self.theta1.iter().map(|theta| *theta / problem.weight);
        [s.collect(), self.b1.clone()]
    }

    /// Creates one iteration of linearised ADMM with penalty β and linearisation constant
    /// η = e‖A‖².
    pub fn ladmm(problem: &Problem<T>, [beta, e]: [f64; 2]) -> Self {
        let s = T::from_f64(1.0 / (beta * e * problem.squared_norm));
        let beta = vec![T::from_f64(beta); problem.rows];
        Self::matched(problem, &vec![s; problem.columns], &beta)
    }

    /// Rewrites an iteration of LADMM for the multiplier L/β. It then has b₁ = b₂ = 1, like the layers
    /// from which the authors' script starts, and gives the same Z and E.
    #[must_use]
    pub fn with_unit_penalties(mut self) -> Self {
        let beta = self.b1[0];
        self.matrix.iter_mut().for_each(|entry| *entry *= beta);
        self.b1.fill(T::ONE);
        self.b2.fill(T::ONE);
        self
    }
}

/// The parameters of a layer.
#[derive(Clone, Debug)]
pub struct Layer<T> {
    /// Wᵀ, of shape m × d like A.
    pub matrix: Vec<T>,
    /// The threshold θ₁ for Z.
    pub theta1: Vec<T>,
    /// The threshold θ₂ for E.
    pub theta2: Vec<T>,
    /// The penalty b₁, which is the step size of L.
    pub b1: Vec<T>,
    /// The weight b₂ of L in the update of E.
    pub b2: Vec<T>,
}

/// The data shared by all problems.
#[derive(Clone, Debug)]
pub struct Problem<T> {
    /// The number of rows m of A.
    pub rows: usize,
    /// The number of columns d of A.
    pub columns: usize,
    /// The m × d matrix A.
    pub matrix: Vec<T>,
    /// −Aᵀ, stored negated because the matrix product only accumulates.
    pub(crate) minus_transposed: Vec<T>,
    /// The regularisation weight α.
    pub weight: T,
    /// ‖A‖², the largest eigenvalue of `AAᵀ`.
    pub squared_norm: f64,
}

impl<T: Real> Problem<T> {
    /// Creates the problem from the concatenated columns of A, each of length `rows`.
    pub fn new(rows: usize, transposed: &[f64], weight: f64) -> Self {
        let columns = transposed.len() / rows;
        let transposed: Vec<T> = transposed.iter().copied().map(T::from_f64).collect();
        let mut problem = Self {
            rows,
            columns,
            matrix: transposed.clone(),
            minus_transposed: transposed.iter().map(|a| -*a).collect(),
            weight: T::from_f64(weight),
            squared_norm: 0.0,
        };

        transpose(&transposed, rows, &mut problem.matrix);
        problem.squared_norm = problem.curvature(&vec![T::ONE; columns], &vec![T::ONE; rows]);
        problem
    }

    /// Returns the largest eigenvalue of diag(β)^½ A diag(s) Aᵀ diag(β)^½.
    pub fn curvature(&self, s: &[T], beta: &[T]) -> f64 {
        let rows = self.matrix.chunks_exact(self.columns).zip(beta);
        let scaled: Vec<f64> = rows
            .flat_map(|(row, beta)| {
                let entries = row.iter().zip(s);
                entries.map(|(a, s)| a.to_f64() * (s.to_f64() * beta.to_f64()).sqrt())
            })
            .collect();

        // The SVD fails on non-finite entries.
        let largest = largest_singular_value(&scaled, self.rows, self.columns);
        largest.map_or(f64::NAN, |value| value * value)
    }

    /// Computes out ← X − AZ.
    pub fn residual(&self, x: &[T], z: &[T], out: &mut [T]) {
        out.copy_from_slice(x);
        let z = View::rows(z, self.columns);
        add_product(z, &self.minus_transposed, self.columns, self.rows, out);
    }
}

/// Writes the transpose of a matrix with `columns` columns to `out`.
pub(crate) fn transpose<T: Copy>(matrix: &[T], columns: usize, out: &mut [T]) {
    let rows = matrix.len() / columns;
    for (column, out) in out.chunks_exact_mut(rows).enumerate() {
        for (out, row) in out.iter_mut().zip(matrix.chunks_exact(columns)) {
            *out = row[column];
        }
    }
}

/// Returns ‖x‖₁, summed in double precision.
pub fn size<T: Real>(values: &[T]) -> f64 {
    // Eight independent sums hide the latency of addition.
    let mut sums = [0.0; 8];
    for (index, value) in values.iter().enumerate() {
        sums[index % 8] += value.abs().to_f64();
    }
    sums.into_iter().sum()
}

/// Soft thresholding: `S_t(x)` = sign(x)·max(|x| − t, 0).
#[inline(always)]
pub(crate) fn soft_threshold<T: Real>(x: T, t: T) -> T {
    let upper = if x < t { x } else { t };
    x - if upper > -t { upper } else { -t }
}

/// The iterates of a batch between two layers, including the values that backpropagation needs.
#[derive(Clone, Debug)]
pub struct State<T> {
    /// The current solution Z.
    pub z: Vec<T>,
    /// The current error term E.
    pub e: Vec<T>,
    /// R = X − AZ, the value of E that would make Z feasible.
    pub r: Vec<T>,
    /// The constraint violation T = AZ + E − X.
    pub t: Vec<T>,
    /// The Lagrange multiplier L.
    pub l: Vec<T>,
    /// −V, where V is the multiplier used in the update of Z.
    pub(crate) minus_v: Vec<T>,
}

impl<T: Real> State<T> {
    /// Creates the initial state Z = 0, E = 0 and L = 0.
    pub fn new(problem: &Problem<T>, x: &[T]) -> Self {
        // 2: z ← 0;  λ ← 0;  r ← −x
        let zeros = vec![T::ZERO; x.len()];
        Self {
            z: vec![T::ZERO; x.len() / problem.rows * problem.columns],
            e: zeros.clone(),
            r: x.to_vec(),
            t: x.iter().map(|x| -*x).collect(),
            l: zeros.clone(),
            minus_v: zeros,
        }
    }

    /// Applies one layer.
    pub fn step(&mut self, problem: &Problem<T>, x: &[T], layer: &Layer<T>) {
        vectorised_call(
            #[inline(always)]
            || layer.apply(problem, x, self),
        );
    }

    /// Returns F(Z) = α‖Z‖₁ + ‖X − AZ‖₁, summed over the batch.
    pub fn objective(&self, problem: &Problem<T>) -> f64 {
        problem.weight.to_f64() * size(&self.z) + size(&self.r)
    }
}

/// Returns the initial state and the state after each layer.
pub fn states<T: Real>(problem: &Problem<T>, x: &[T], layers: &[Layer<T>]) -> Vec<State<T>> {
    let mut states = vec![State::new(problem, x)];
    // 3: for each layer, with its own W, b, c, θ, φ:
    for layer in layers {
        let mut state = states[states.len() - 1].clone();
        state.step(problem, x, layer);
        states.push(state);
    }
    states
}

/// Returns the state after the last layer.
pub(crate) fn output<'a, T: Real + 'a>(
    problem: &Problem<T>,
    x: &[T],
    layers: impl IntoIterator<Item = &'a Layer<T>>,
) -> State<T> {
    let mut state = State::new(problem, x);
    for layer in layers {
        state.step(problem, x, layer);
    }
    state
}

/// Returns the LADMM iteration, among all [β, e] in `grid`, that minimises `score` after `depth`
/// iterations.
pub fn tuned_ladmm<T: Real>(
    problem: &Problem<T>,
    x: &[T],
    depth: usize,
    grid: Vec<[f64; 2]>,
    score: impl Fn(&State<T>) -> f64,
) -> Layer<T> {
    let best = grid_search(grid, |parameters| {
        let layer = Layer::ladmm(problem, parameters);
        score(&output(problem, x, repeat_n(&layer, depth)))
    });
    Layer::ladmm(problem, best)
}

/// Returns the first grid point with the minimum score.
pub(crate) fn grid_search(grid: Vec<[f64; 2]>, score: impl Fn([f64; 2]) -> f64) -> [f64; 2] {
    grid.into_iter()
        .map(|pair| (score(pair), pair))
        .min_by(|a, b| nan_last(&a.0, &b.0))
        .map_or([1.0; 2], |(_, pair)| pair)
}

/// Returns all pairs of 2ᵏ, for k from `first` to `last` in steps of ½, with a value from `others`.
pub(crate) fn grid(first: f64, last: f64, others: &[f64]) -> Vec<[f64; 2]> {
    (0..=(2.0 * (last - first)) as usize)
        .map(|k| libm::exp2(first + 0.5 * k as f64))
        .flat_map(|power| others.iter().map(move |other| [power, *other]))
        .collect()
}
