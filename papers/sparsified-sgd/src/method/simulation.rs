//! Runs the plain form on slices, and measures the constant ξ of the paper's Assumption 1.

use faer::Col;
use harness_numerics::kernels::{axpy, norm};
use harness_numerics::random::select_front;
use rand_chacha::ChaCha8Rng;

use crate::method::adapter::{as_slice, to_column};
use crate::method::plain;

/// The state of the plain form: the parameters v, which start at 0, and each node's residual.
pub(crate) struct Simulation {
    v: Col<f64>,
    e: Vec<Col<f64>>,
    k: usize,
    /// Whether the nodes keep their residuals. The controls discard them.
    pub(crate) error_feedback: bool,
    /// The indices from which a control draws k at random, instead of taking the largest entries.
    pub(crate) random_entries: Option<(Vec<usize>, ChaCha8Rng)>,
}

impl Simulation {
    /// Creates `nodes` nodes, each of which sends `k` of `n` entries.
    pub(crate) fn new(n: usize, nodes: usize, k: usize) -> Self {
        Self {
            v: Col::zeros(n),
            e: vec![Col::zeros(n); nodes],
            k,
            error_feedback: true,
            random_entries: None,
        }
    }

    pub(crate) fn parameters(&self) -> &[f64] {
        as_slice(&self.v)
    }

    /// Takes one step, and returns the nodes' messages. `g(p, v)` is a gradient of node p.
    pub(crate) fn step(
        &mut self,
        alpha: f64,
        mut g: impl FnMut(usize, &[f64]) -> Vec<f64>,
    ) -> Vec<Col<f64>> {
        let select = |a: &Col<f64>| match &mut self.random_entries {
            None => plain::keep_top_k(a, self.k),
            Some((indices, rng)) => {
                select_front(rng, indices, self.k);
                let mut kept = Col::<f64>::zeros(a.nrows());
                // A task need not store entries that are always zero.
                let stored = indices.iter().take(self.k).filter(|&&i| i < a.nrows());
                stored.for_each(|&i| kept[i] = a[i]);
                kept
            }
        };
        let g = |p, v: &Col<f64>| to_column(&g(p, as_slice(v)));
        let messages = plain::step(&mut self.v, &mut self.e, select, alpha, g);
        if !self.error_feedback {
            self.e.fill(Col::zeros(self.v.nrows()));
        }
        messages
    }

    /// Takes one step, and returns the smallest ξ that satisfies equation 8 in that step:
    /// ‖top-k(mean of a) − mean of top-k(a)‖/‖α·mean of g‖, where a = e + α·g on each node.
    pub(crate) fn step_and_measure_xi(
        &mut self,
        alpha: f64,
        mut g: impl FnMut(usize, &[f64]) -> Vec<f64>,
    ) -> f64 {
        // The number of nodes cancels, so sums replace the means.
        let mut a = vec![0.0; self.v.nrows()];
        self.e.iter().for_each(|e| axpy(1.0, as_slice(e), &mut a));
        let mut update = vec![0.0; a.len()];
        let messages = self.step(alpha, |p, v| {
            let gradient = g(p, v);
            axpy(alpha, &gradient, &mut update);
            gradient
        });
        axpy(1.0, &update, &mut a);

        let mut gap = top_k(&a, self.k);
        for message in &messages {
            axpy(-1.0, as_slice(message), &mut gap);
        }
        norm(&gap) / norm(&update).max(f64::MIN_POSITIVE)
    }
}

/// Applies [`plain::keep_top_k`] to a slice.
pub(crate) fn top_k(a: &[f64], k: usize) -> Vec<f64> {
    as_slice(&plain::keep_top_k(&to_column(a), k)).to_vec()
}
