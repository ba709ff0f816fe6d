//! The distance of networks with smooth weights from the linear and the neural ODE.

use std::f64::consts::TAU;

use harness_numerics::normal::normal_vector;
use harness_numerics::random::uniform_below;
use libm::{cos, pow, sin};
use rand_chacha::ChaCha8Rng;

use super::cell::TestCell;
use super::formulas::{Sigma, activate, activation, add, distance, multiply, scale};

/// The weights Āₜ = M₀ + sin(2πt) M₁ and b̄ₜ = v₀ + cos(2πt) v₁, and the input x.
pub(super) struct SmoothWeights {
    m0: Vec<f64>,
    m1: Vec<f64>,
    v0: Vec<f64>,
    v1: Vec<f64>,
    pub(super) x: Vec<f64>,
}

impl SmoothWeights {
    pub(super) fn draw(d: usize, rng: &mut ChaCha8Rng) -> Self {
        let mut normals = |variance: f64, count| normal_vector(rng, variance.sqrt(), count);
        Self {
            m0: normals(1.0 / d as f64, d * d),
            m1: normals(1.0 / d as f64, d * d),
            v0: normals(0.25, d),
            v1: normals(0.25, d),
            x: normals(1.0, d),
        }
    }

    /// Returns Āₜ h + b̄ₜ.
    pub(super) fn affine(&self, t: f64, h: &[f64]) -> Vec<f64> {
        let a = add(&self.m0, sin(TAU * t), &self.m1);
        let b = add(&self.v0, cos(TAU * t), &self.v1);
        add(&multiply(&a, h), 1.0, &b)
    }

    /// Returns the states of hₖ₊₁ = hₖ + L^−α σ(L^−β (Āₜ hₖ + b̄ₜ)), where t = k/L.
    fn network(&self, sigma: Sigma, alpha: f64, beta: f64, depth: usize) -> Vec<Vec<f64>> {
        let l = depth as f64;
        let mut h = vec![self.x.clone()];
        for k in 0..depth {
            let z = scale(pow(l, -beta), &self.affine(k as f64 / l, &h[k]));
            h.push(add(&h[k], pow(l, -alpha), &activate(sigma, &z)));
        }
        h
    }

    /// Solves dh/dt = σ(Āₜ h + b̄ₜ) by the classical Runge–Kutta method.
    fn solve(&self, sigma: Sigma, steps: usize) -> Vec<Vec<f64>> {
        let f = |t: f64, h: &[f64]| activate(sigma, &self.affine(t, h));
        let dt = 1.0 / steps as f64;
        let mut h = vec![self.x.clone()];
        for n in 0..steps {
            let t = n as f64 * dt;
            let k1 = f(t, &h[n]);
            let k2 = f(t + dt / 2.0, &add(&h[n], dt / 2.0, &k1));
            let k3 = f(t + dt / 2.0, &add(&h[n], dt / 2.0, &k2));
            let k4 = f(t + dt, &add(&h[n], dt, &k3));
            let sum = add(&add(&k1, 1.0, &k4), 2.0, &add(&k2, 1.0, &k3));
            h.push(add(&h[n], dt / 6.0, &sum));
        }
        h
    }
}

#[test]
fn the_errors_are_the_largest_distances_at_equal_times() {
    for (options, beta) in [
        ("activation=tanh alpha=0.7 excess=0", 0.3),
        ("activation=nsp alpha=0.25 excess=0.15", 0.9),
        ("activation=nsp alpha=1 excess=0", 0.0),
        (
            "activation=tanh alpha=0.6 excess=-0.1 equations=exchanged",
            0.3,
        ),
    ] {
        let cell = TestCell::run("smooth-weights", &format!("max-depth=64 {options}"));
        cell.assert_steps(&[16, 32, 64]);

        let rng = &mut cell.stream("coefficients");
        let dimension = [3, 5, 10, 20][uniform_below(rng, 4) as usize];
        let weights = SmoothWeights::draw(dimension, rng);
        let sigma = activation(cell.text("activation"));
        let mut linear_ode = weights.solve(|z| z, 64);
        let mut neural_ode = weights.solve(sigma, 64);
        if cell.text("equations") == "exchanged" {
            std::mem::swap(&mut linear_ode, &mut neural_ode);
        }

        for depth in [16, 32, 64] {
            let h = weights.network(sigma, cell.number("alpha"), beta, depth);
            let [linear, neural] = [&linear_ode, &neural_ode].map(|ode| {
                (0..=depth)
                    .map(|k| distance(&h[k], &ode[k * 64 / depth]))
                    .fold(0.0, f64::max)
            });
            cell.assert_at(depth, "linear-error", linear);
            cell.assert_at(depth, "neural-error", neural);
            cell.assert_at(depth, "neural-over-linear", neural / linear);
            cell.assert_at(depth, "linear-over-neural", linear / neural);
            cell.assert_at(depth, "displacement", distance(&h[depth], &h[0]));
        }
    }
}
