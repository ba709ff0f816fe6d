//! Logistic regression on dense rows.

use harness_numerics::random::unit;
use rand_chacha::ChaCha8Rng;

use super::naive_sgd::{Sgd, random_shards};
use super::vector::{add, dot, norm, scale};

/// f(x) = (1/m) Σ ln(1 + e^(−y aᵀx)) + (1/2m)‖x‖².
pub(super) struct Logistic {
    pub(super) rows: Vec<Vec<f64>>,
    pub(super) labels: Vec<f64>,
}

impl Logistic {
    pub(super) fn origin(&self) -> Vec<f64> {
        vec![0.0; self.rows[0].len()]
    }

    pub(super) fn all_rows(&self) -> Vec<u32> {
        (0..self.rows.len() as u32).collect()
    }

    pub(super) fn random_shards(&self) -> Vec<Vec<u32>> {
        random_shards(self.rows.len(), 8)
    }

    pub(super) fn value(&self, x: &[f64]) -> f64 {
        let mut sum = 0.5 * dot(x, x);
        for (a, y) in self.rows.iter().zip(&self.labels) {
            sum += libm::log1p(libm::exp(-y * dot(a, x)));
        }
        sum / self.rows.len() as f64
    }

    /// Returns the mean gradient of some rows, without the penalty.
    pub(super) fn gradient(&self, x: &[f64], rows: &[u32]) -> Vec<f64> {
        let mut sum = self.origin();
        for &row in rows {
            let a = &self.rows[row as usize];
            let y = self.labels[row as usize];
            sum = add(&sum, -y / (1.0 + libm::exp(y * dot(a, x))), a);
        }
        scale(1.0 / rows.len() as f64, &sum)
    }

    /// Runs gradient descent to convergence. Rows of unit length allow a step size of 4.
    pub(super) fn minimiser(&self) -> Vec<f64> {
        let mut x = self.origin();
        loop {
            let g = add(
                &self.gradient(&x, &self.all_rows()),
                1.0 / self.rows.len() as f64,
                &x,
            );
            if norm(&g) < 1e-12 {
                return x;
            }
            x = add(&x, -4.0, &g);
        }
    }

    /// Starts SGD, whose nodes add the gradient of the penalty.
    pub(super) fn sgd(
        &self,
        start: &[f64],
        shards: &[Vec<u32>],
        method: &'static str,
        k: usize,
    ) -> Sgd {
        Sgd {
            shared_ridge: 1.0 / self.rows.len() as f64,
            ..Sgd::new(start, shards, method, k)
        }
    }
}

pub(super) fn sign(is_positive: bool) -> f64 {
    if is_positive { 1.0 } else { -1.0 }
}

/// Draws +1 with probability σ(4z), and −1 otherwise.
pub(super) fn draw_label(z: f64, rng: &mut ChaCha8Rng) -> f64 {
    sign(unit(rng) < 1.0 / (1.0 + libm::exp(-4.0 * z)))
}
