//! The stochastic limits in one dimension, path by path.

use libm::exp;

use super::cell::TestCell;
use super::formulas::{Sigma, activation, normals, root_mean_square};

/// The noise scale a and the input x.
const A: f64 = 0.7;
const X: f64 = -0.5;

/// The fine grid. Times are indices into it.
const STEPS: usize = 96;
const DT: f64 = 1.0 / STEPS as f64;

/// Draws 32 Brownian paths. The experiment draws 16 at a time, step by step.
fn brownian_paths(cell: &TestCell) -> Vec<Vec<f64>> {
    let rng = &mut cell.stream("paths");
    let mut paths = vec![vec![0.0]; 32];
    for batch in paths.chunks_mut(16) {
        for n in 0..STEPS {
            for (path, draw) in batch.iter_mut().zip(normals(16, rng)) {
                path.push(path[n] + DT.sqrt() * draw);
            }
        }
    }
    paths
}

/// The Itô equation dH = a H dB + μ H dt + c H² dt.
struct Equation {
    mu: f64,
    c: f64,
}

impl Equation {
    /// Returns the solution at the end of the Brownian path `b`, if it starts at h.
    fn solve(&self, b: &[f64], h: f64) -> f64 {
        let g = |n: usize| exp(A * (b[n] - b[0]) + (self.mu - A * A / 2.0) * n as f64 * DT);
        let integral: f64 = (1..b.len()).map(|n| g(n - 1).midpoint(g(n)) * DT).sum();
        h * g(b.len() - 1) / (1.0 - self.c * h * integral)
    }
}

/// A network in which each group of layers shares one Brownian increment.
struct Network {
    sigma: Sigma,
    group: usize,
    steps_per_group: usize,
}

impl Network {
    /// Returns the hidden state at the end of the Brownian path `b`, if it starts at h.
    fn forward(&self, b: &[f64], mut h: f64) -> f64 {
        for n in (0..b.len() - 1).step_by(self.steps_per_group) {
            let weight = A * (b[n + self.steps_per_group] - b[n]) / self.group as f64;
            for _ in 0..self.group {
                h += (self.sigma)(weight * h);
            }
        }
        h
    }

    /// Returns the largest errors, between groups, of the state and of the output's derivative.
    fn errors(&self, equation: &Equation, b: &[f64]) -> (f64, f64) {
        let mut forward = 0.0_f64;
        let mut backward = 0.0_f64;
        for n in (0..=STEPS).step_by(self.steps_per_group) {
            let state = self.forward(&b[..=n], X);
            let limit = equation.solve(&b[..=n], X);
            forward = forward.max((state - limit).abs());

            let of_network = derivative(|h| self.forward(&b[n..], h), state);
            let of_limit = derivative(|h| equation.solve(&b[n..], h), limit);
            backward = backward.max((of_network - of_limit).abs());
        }
        (forward, backward)
    }
}

fn derivative(f: impl Fn(f64) -> f64, x: f64) -> f64 {
    (f(x + 1e-5) - f(x - 1e-5)) / 2e-5
}

fn check(options: &str, equation: &Equation) {
    // The 20 paths are rounded up to 32.
    let axes = format!("paths=20 fine-grid={STEPS} min-depth=4 max-depth=16 {options}");
    let cell = TestCell::run("scalar", &axes);
    cell.assert_steps(&[4, 8, 16]);

    let paths = brownian_paths(&cell);
    let group = cell.number("group") as usize;
    for depth in [4, 8, 16] {
        let network = Network {
            sigma: activation(cell.text("activation")),
            group,
            steps_per_group: STEPS * group / depth,
        };
        let (forward, backward): (Vec<_>, Vec<_>) =
            paths.iter().map(|b| network.errors(equation, b)).unzip();
        cell.assert_at(depth, "error", root_mean_square(&forward));
        cell.assert_at(depth, "backward-error", root_mean_square(&backward));
    }
}

#[test]
fn each_network_is_compared_with_the_named_equation() {
    let half = A * A / 2.0;
    for (activation, curvature) in [("nsp", 0.5), ("tanh", 0.0)] {
        for m in [1.0, 2.0, 4.0] {
            for (equation, mu, c) in [
                ("own", half * (m - 1.0) / m, half * curvature / m),
                ("ito", 0.0, half * curvature),
                ("stratonovich", half, 0.0),
                ("drift-free", 0.0, 0.0),
            ] {
                let options = format!("activation={activation} group={m} equation={equation}");
                check(&options, &Equation { mu, c });
            }
        }
    }
}
