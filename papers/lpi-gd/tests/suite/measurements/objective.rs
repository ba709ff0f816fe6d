//! A weighted sum of logistic losses.

use harness_numerics::dense::solve_positive_definite;

pub(super) fn dot(x: &[f64], y: &[f64]) -> f64 {
    x.iter().zip(y).map(|(x, y)| x * y).sum()
}

/// Returns x + a·y.
pub(super) fn add(x: &[f64], a: f64, y: &[f64]) -> Vec<f64> {
    x.iter().zip(y).map(|(x, y)| x + a * y).collect()
}

pub(super) fn sigmoid(z: f64) -> f64 {
    1.0 / (1.0 + libm::exp(-z))
}

/// The loss ln(1 + eᶻ) − qz + (μ/2)‖θ‖² of one point, where z = ⟨φ, θ⟩.
pub(super) struct Term {
    pub(super) phi: Vec<f64>,
    pub(super) q: f64,
    pub(super) weight: f64,
}

pub(super) struct Objective {
    pub(super) terms: Vec<Term>,
    pub(super) mu: f64,
}

impl Objective {
    pub(super) fn origin(&self) -> Vec<f64> {
        vec![0.0; self.terms[0].phi.len()]
    }

    pub(super) fn value(&self, theta: &[f64]) -> f64 {
        let mut sum = 0.5 * self.mu * dot(theta, theta);
        for Term { phi, q, weight } in &self.terms {
            let z = dot(phi, theta);
            sum += weight * (libm::log1p(libm::exp(z)) - q * z);
        }
        sum
    }

    /// Returns the gradient of one term, without its weight: one oracle call.
    pub(super) fn oracle(&self, term: &Term, theta: &[f64]) -> Vec<f64> {
        let error = sigmoid(dot(&term.phi, theta)) - term.q;
        term.phi
            .iter()
            .zip(theta)
            .map(|(phi, theta)| error * phi + self.mu * theta)
            .collect()
    }

    pub(super) fn gradient(&self, theta: &[f64]) -> Vec<f64> {
        let mut sum = self.origin();
        for term in &self.terms {
            sum = add(&sum, term.weight, &self.oracle(term, theta));
        }
        sum
    }

    /// Runs Newton's method to convergence, with differences of gradients for the Hessian.
    pub(super) fn minimiser(&self) -> Vec<f64> {
        const SHIFT: f64 = 1e-6;
        let mut theta = self.origin();
        for _ in 0..100 {
            let mut step = self.gradient(&theta);
            if dot(&step, &step).sqrt() < 1e-13 {
                return theta;
            }

            let mut hessian = Vec::new();
            for j in 0..theta.len() {
                let mut shifted = theta.clone();
                shifted[j] += SHIFT;
                hessian.extend(
                    add(&self.gradient(&shifted), -1.0, &step)
                        .iter()
                        .map(|x| x / SHIFT),
                );
            }
            assert!(solve_positive_definite(&hessian, &mut step));
            theta = add(&theta, -1.0, &step);
        }
        panic!("Newton's method did not converge");
    }
}
