//! Exact ADMM as Douglas–Rachford splitting. It solves a linear system in `AAᵀ` + I where LADMM
//! takes a gradient step.
//!
//! S is soft thresholding, and z and e are Z and E before it.

use harness_numerics::dense::solve_positive_definite;
use harness_numerics::kernels::dot;
use harness_numerics::products::{View, add_product};
use harness_numerics::real::Real;

use crate::layer::{Problem, State, grid, grid_search, soft_threshold};

/// Returns M = (`AAᵀ` + I)⁻¹.
fn inverse<T: Real>(problem: &Problem<T>) -> Vec<T> {
    let (m, d) = (problem.rows, problem.columns);
    let matrix: Vec<f64> = problem.matrix.iter().map(|a| a.to_f64()).collect();
    let row = |i: usize| &matrix[i * d..(i + 1) * d];
    let identity = |index: usize| f64::from(index / m == index % m);
    let sum: Vec<f64> = (0..m * m)
        .map(|index| dot(row(index / m), row(index % m)) + identity(index))
        .collect();

    let mut inverse: Vec<f64> = (0..m * m).map(identity).collect();
    for column in inverse.chunks_exact_mut(m) {
        // No eigenvalue is below 1, so this cannot fail.
        solve_positive_definite(&sum, column);
    }
    inverse.into_iter().map(T::from_f64).collect()
}

/// Returns the initial state and the state after each iteration, for step size γ and relaxation ρ.
/// The multiplier L stays 0.
pub fn states<T: Real>(
    problem: &Problem<T>,
    x: &[T],
    depth: usize,
    parameters: [f64; 2],
) -> Vec<State<T>> {
    let (m, d) = (problem.rows, problem.columns);
    let [gamma, rho] = parameters.map(T::from_f64);
    let inverse = inverse(problem);

    let mut states = vec![State::new(problem, x)];
    let mut state = states[0].clone();
    let mut z = state.z.clone();
    let mut e = state.e.clone();
    let mut minus_reflected = z.clone();
    let mut minus_nu = e.clone();

    for _ in 0..depth {
        // Z = S(z), E = S(e)
        for i in 0..z.len() {
            state.z[i] = soft_threshold(z[i], gamma * problem.weight);
            minus_reflected[i] = z[i] - state.z[i] - state.z[i];
        }
        for i in 0..e.len() {
            state.e[i] = soft_threshold(e[i], gamma);
            state.t[i] = state.e[i] + state.e[i] - e[i] - x[i];
        }

        // ν = M(A(2Z − z) + 2E − e − X), stored as −ρν
        let minus = View::rows(&minus_reflected, d);
        add_product(minus, &problem.minus_transposed, d, m, &mut state.t);
        state.t.iter_mut().for_each(|t| *t = -(rho * *t));
        minus_nu.fill(T::ZERO);
        add_product(View::rows(&state.t, m), &inverse, m, m, &mut minus_nu);

        // z ← z + ρ(Z − z − Aᵀν), e ← e + ρ(E − e − ν)
        for (z, new) in z.iter_mut().zip(&state.z) {
            *z += rho * (*new - *z);
        }
        add_product(View::rows(&minus_nu, m), &problem.matrix, m, d, &mut z);
        problem.residual(x, &state.z, &mut state.r);
        for i in 0..e.len() {
            let change = rho * (state.e[i] - e[i]) + minus_nu[i];
            e[i] += change;
            state.t[i] = state.e[i] - state.r[i];
        }
        states.push(state.clone());
    }
    states
}

/// Returns the [γ, ρ] that minimises `score` after `depth` iterations.
pub fn tuned<T: Real>(
    problem: &Problem<T>,
    x: &[T],
    depth: usize,
    score: impl Fn(&State<T>) -> f64,
) -> [f64; 2] {
    grid_search(grid(-4.0, 0.5, &[1.0, 1.4, 1.8]), |parameters| {
        score(&states(problem, x, depth, parameters)[depth])
    })
}
