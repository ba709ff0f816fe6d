//! The stochastic limits in three dimensions, path by path.
//!
//! A layer's weights are one row-major 3 × 4 matrix (A | b).

use std::f64::consts::TAU;

use harness_numerics::normal::normal_vector;
use libm::sin;
use rand_chacha::ChaCha8Rng;

use super::cell::TestCell;
use super::formulas::{
    activate, activation, add, distance, multiply, norm, normals, root_mean_square, scale,
};

/// The fine grid.
const STEPS: usize = 48;
const DT: f64 = 1.0 / STEPS as f64;

/// The values of a vector or a matrix on the fine grid.
type Path = Vec<Vec<f64>>;

/// Returns A h + b.
fn affine(weights: &[f64], h: &[f64]) -> Vec<f64> {
    multiply(weights, &[h[0], h[1], h[2], 1.0])
}

/// Returns (A | 0).
fn without_bias(weights: &[f64]) -> Vec<f64> {
    weights
        .chunks(4)
        .flat_map(|row| [row[0], row[1], row[2], 0.0])
        .collect()
}

/// Returns v(t) at the start of a step.
fn volatility(step: usize) -> f64 {
    1.0 + sin(TAU * step as f64 * DT) / 2.0
}

struct System {
    x: Vec<f64>,
    trend: Vec<f64>,
    /// The loadings (q | r) of each of four Brownian motions.
    joint: Vec<Vec<f64>>,
    /// The loadings (q | 0) of four motions, and then (0 | r) of four others.
    independent: Vec<Vec<f64>>,
}

impl System {
    fn draw(rng: &mut ChaCha8Rng) -> Self {
        let q = normal_vector(rng, f64::sqrt(1.0 / 48.0), 36);
        let mut trend = normal_vector(rng, 1.0, 12);
        for (index, entry) in trend.iter_mut().enumerate() {
            *entry /= f64::sqrt(if index % 4 == 3 { 4.0 } else { 3.0 });
        }
        let direction = normal_vector(rng, 1.0, 3);
        let x = scale(0.6 * f64::sqrt(3.0) / norm(&direction), &direction);

        let mut independent = vec![vec![0.0; 12]; 8];
        for l in 0..4 {
            for i in 0..3 {
                for j in 0..3 {
                    let diagonal = if l == 0 && i == j { 0.5 } else { 0.0 };
                    let loading = q[12 * i + 4 * j + l] + diagonal;
                    independent[l][4 * i + j] = loading;
                    independent[4 + l][4 * i + 3] += loading * x[j];
                }
            }
        }
        let joint = (0..4)
            .map(|l| add(&independent[l], 1.0, &independent[4 + l]))
            .collect();
        Self {
            x,
            trend,
            joint,
            independent,
        }
    }

    fn loadings(&self, noise: &str) -> &[Vec<f64>] {
        match noise {
            "joint" => &self.joint,
            _ => &self.independent,
        }
    }

    /// Draws 16 paths of (Wᴬ | Wᵇ). The experiment draws eight motions of eight paths in each step.
    fn draw_paths(&self, noise: &str, rng: &mut ChaCha8Rng) -> Vec<Path> {
        let mut paths = vec![vec![vec![0.0; 12]]; 16];
        for batch in paths.chunks_mut(8) {
            for n in 0..STEPS {
                let increments = scale(DT.sqrt(), &normals(64, rng));
                for (lane, w) in batch.iter_mut().enumerate() {
                    let mut next = add(&w[n], -DT, &without_bias(&w[n]));
                    for (l, loading) in self.loadings(noise).iter().enumerate() {
                        next = add(&next, volatility(n) * increments[8 * l + lane], loading);
                    }
                    w.push(next);
                }
            }
        }
        paths
    }

    /// Returns the weights of a layer that spans the steps from `start` to `end`.
    fn weights(&self, w: &Path, start: usize, end: usize) -> Vec<f64> {
        let increment = add(&w[end], -1.0, &w[start]);
        add(&increment, (end - start) as f64 * DT, &self.trend)
    }

    /// Returns an equation's drift beyond the trend, for v = 1.
    fn drift(&self, noise: &str, equation: &str, h: &[f64]) -> Vec<f64> {
        let loadings = match equation {
            "drift-free" => &[],
            "uncrossed" => self.loadings("independent"),
            _ => self.loadings(noise),
        };
        let mut drift = vec![0.0; 3];
        for loading in loadings {
            // A diffusion coefficient g(h) adds ½ σ″(0) g², and Stratonovich's correction is ½ g′ g.
            let g = affine(loading, h);
            let squares: Vec<f64> = g.iter().map(|g| g * g).collect();
            drift = add(&drift, 0.25, &squares);
            if equation == "stratonovich" {
                drift = add(&drift, 0.5, &affine(&without_bias(loading), &g));
            }
        }
        drift
    }

    /// Solves an equation by the Euler–Maruyama method.
    fn solve(&self, noise: &str, equation: &str, w: &Path) -> Path {
        let mut h = vec![self.x.clone()];
        for n in 0..STEPS {
            let linear_step = add(&h[n], 1.0, &affine(&self.weights(w, n, n + 1), &h[n]));
            let drift = self.drift(noise, equation, &h[n]);
            let v = volatility(n);
            h.push(add(&linear_step, v * v * DT, &drift));
        }
        h
    }

    /// Returns the largest distance of a softplus network from a solution.
    fn error(&self, depth: usize, w: &Path, solution: &Path) -> f64 {
        let mut h = self.x.clone();
        let mut largest = 0.0_f64;
        for k in 0..depth {
            let (start, end) = (k * STEPS / depth, (k + 1) * STEPS / depth);
            let z = affine(&self.weights(w, start, end), &h);
            h = add(&h, 1.0, &activate(activation("nsp"), &z));
            largest = largest.max(distance(&h, &solution[end]));
        }
        assert!(largest.is_finite());
        largest
    }
}

#[test]
fn each_kind_of_noise_is_compared_with_the_named_equation() {
    for noise in ["independent", "joint"] {
        for equation in ["own", "uncrossed", "stratonovich", "drift-free"] {
            // The 11 paths are rounded up to 16.
            let axes = format!(
                "noise={noise} equation={equation} paths=11 fine-grid={STEPS} \
                 min-depth=4 max-depth=16"
            );
            let cell = TestCell::run("system", &axes);
            cell.assert_steps(&[4, 8, 16]);

            let system = System::draw(&mut cell.stream("coefficients"));
            let paths = system.draw_paths(noise, &mut cell.stream("paths"));
            for depth in [4, 8, 16] {
                let errors: Vec<f64> = paths
                    .iter()
                    .map(|w| system.error(depth, w, &system.solve(noise, equation, w)))
                    .collect();
                cell.assert_at(depth, "error", root_mean_square(&errors));
            }
        }
    }
}

#[test]
fn a_solution_that_is_not_a_number_has_an_infinite_error() {
    let coefficients =
        resnet_scaling::problems::system::Coefficients::draw(&mut crate::seeded_rng(1));
    let mut noise = [[[0.1; 8]; 8]; 4];
    noise[2][0][5] = f64::NAN;
    let errors = coefficients.squared_errors(&coefficients.simulate(&noise, true, 4), 4);
    assert!(errors.iter().all(|error| error.is_infinite()));
}
