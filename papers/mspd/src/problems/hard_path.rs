//! An instance on which every method needs both many subgradients and many communication rounds.

use std::f64::consts::FRAC_1_SQRT_2;

use harness_numerics::kernels::inlined::axpy;
use harness_numerics::random::uniform;
use rand::Rng;

use crate::fast::fused::INTERLEAVED;
use crate::fast::primal_dual::inner_weights;
use crate::fast::tiled_row::TiledRow;
use crate::problems::{LocalFunctions, first_maximum, scale};

/// The number of inner steps from which copying a row into tiles pays off.
const MIN_TILED_STEPS: u64 = 4;

/// The instance Hard2(n, k) on θ = (x, y), where x has 2k + 1 coordinates and y has D = 3(4k +
/// 3)(2k + 1).
///
/// `f_i = α w_i C_i(x) + β v_i max_j y_j` with α = β = √½ and c = 1/√(3(4k + 3)). With j = 1…k,
/// `C_i` is `3c Σ_j |x_{2j} − x_{2j+1}|` on the first third of the nodes,
/// `3c (Σ_j |x_{2j−1} − x_{2j}| − x_1)` on the last third, and 0 in between. The weights w and v
/// are normalised so that the objective, the mean of the `f_i`, does not depend on them.
///
/// A subgradient reveals one coordinate of y. On a path, each new coordinate of x needs a message
/// between the outer thirds. Every method whose iterates lie in the span of its subgradients
/// therefore has an error of at least (√2 − 1)/√(2D) at every node, until it has used D sequential
/// subgradients and (2k − 1)(n/3 + 1) rounds.
///
/// Without the second term (α = 1, β = 0), the error is at least 1/√D until that many rounds.
#[derive(Clone, Debug)]
pub struct HardPath {
    pairs: usize,
    /// `3cα w_i`, or 0 for the middle third of the nodes.
    chain: Vec<f64>,
    /// `β v_i`; empty if the second term is absent.
    max_weights: Vec<f64>,
}

impl HardPath {
    /// Creates the instance for k = `pairs` from the unnormalised weights w and v, one per node. An
    /// empty v omits the second term, so that only communication is hard.
    pub fn new(pairs: usize, mut chain: Vec<f64>, mut max_weights: Vec<f64>) -> Self {
        let term_weight = if max_weights.is_empty() {
            1.0
        } else {
            FRAC_1_SQRT_2
        };
        let chain_mean = 3.0 * term_weight * chain_constant(pairs);

        let third = chain.len() / 3;
        rescale_to_mean(&mut chain[..third], chain_mean);
        rescale_to_mean(&mut chain[2 * third..], chain_mean);
        chain[third..2 * third].fill(0.0);
        rescale_to_mean(&mut max_weights, term_weight);

        Self {
            pairs,
            chain,
            max_weights,
        }
    }

    /// Creates an instance with weights from U(0.5, 1.5). Draws n values for w, then n for v.
    pub fn random(
        nodes: usize,
        pairs: usize,
        communication_only: bool,
        rng: &mut impl Rng,
    ) -> Self {
        let mut draw = |_| uniform(rng, 0.5, 1.5);
        let chain = (0..nodes).map(&mut draw).collect();
        let max_weights = if communication_only {
            Vec::new()
        } else {
            (0..nodes).map(draw).collect()
        };
        Self::new(pairs, chain, max_weights)
    }

    /// Returns D, the lower bound on the number of sequential subgradients.
    pub const fn least_subgradients(&self) -> usize {
        3 * (4 * self.pairs + 3) * (2 * self.pairs + 1)
    }

    /// Returns (2k − 1)(n/3 + 1), the lower bound on the number of rounds on a path.
    pub fn wall(&self) -> u64 {
        ((2 * self.pairs - 1) * (self.nodes() / 3 + 1)) as u64
    }

    /// Returns the target accuracy ε = 0.4/√(2D), which lies below the lower bound on the error.
    pub fn accuracy(&self) -> f64 {
        0.4 / (2.0 * self.least_subgradients() as f64).sqrt()
    }

    /// Returns 2k + 1, the number of coordinates of x.
    #[inline(always)]
    const fn chain_length(&self) -> usize {
        2 * self.pairs + 1
    }

    /// Writes the subgradient of the term `C_i` at x to `out`.
    #[inline(always)]
    fn chain_subgradient(&self, node: usize, x: &[f64], out: &mut [f64]) {
        // The pairs cover every coordinate except the first or the last.
        out[0] = 0.0;
        out[x.len() - 1] = 0.0;

        let factor = self.chain[node];
        let first = self.first_pair(node);
        let pairs = x[first..].chunks_exact(2);
        for (x, out) in pairs.zip(out[first..].chunks_exact_mut(2)) {
            let sign = f64::from(i8::from(x[0] > x[1]) - i8::from(x[0] < x[1]));
            out[0] = factor * sign;
            out[1] = -factor * sign;
        }
        if self.has_linear_term(node) {
            out[0] -= factor;
        }
    }

    /// Gives a node's row the subgradient for its next update.
    #[inline(always)]
    fn set_subgradient(&self, node: usize, row: &mut TiledRow, step_size: f64) {
        let (x, subgradient) = row.x_and_subgradient();
        self.chain_subgradient(node, x, subgradient);
        row.subtract_at_maximum(step_size * self.max_weights[node]);
    }

    /// Returns the zero-based coordinate at which a node's coordinate pairs start: 1 on the first
    /// third of the nodes, and 0 elsewhere.
    #[inline(always)]
    fn first_pair(&self, node: usize) -> usize {
        usize::from(node < self.nodes() / 3)
    }

    /// Returns whether `C_i` has the term `−x_1`. The middle third is treated like the last, with a
    /// weight of 0.
    #[inline(always)]
    fn has_linear_term(&self, node: usize) -> bool {
        self.first_pair(node) == 0
    }
}

fn rescale_to_mean(weights: &mut [f64], mean: f64) {
    let sum: f64 = weights.iter().sum();
    scale(mean * weights.len() as f64 / sum, weights);
}

/// Returns the constant c.
fn chain_constant(pairs: usize) -> f64 {
    1.0 / (3.0 * (4 * pairs + 3) as f64).sqrt()
}

impl LocalFunctions for HardPath {
    fn nodes(&self) -> usize {
        self.chain.len()
    }

    fn dimension(&self) -> usize {
        let chain_length = self.chain_length();
        if self.max_weights.is_empty() {
            chain_length
        } else {
            chain_length + self.least_subgradients()
        }
    }

    #[inline(always)]
    fn value(&self, node: usize, theta: &[f64]) -> f64 {
        let (x, y) = theta.split_at(self.chain_length());
        let first = self.first_pair(node);
        let mut sum = if self.has_linear_term(node) {
            -x[0]
        } else {
            0.0
        };
        for pair in x[first..].chunks_exact(2) {
            sum += (pair[0] - pair[1]).abs();
        }
        let maximum = self.max_weights.get(node).map(|v| v * first_maximum(y).1);
        self.chain[node] * sum + maximum.unwrap_or(0.0)
    }

    #[inline(always)]
    fn subgradient(&self, node: usize, theta: &[f64], out: &mut [f64]) {
        let (x, y) = theta.split_at(self.chain_length());
        let (x_out, y_out) = out.split_at_mut(x.len());
        self.chain_subgradient(node, x, x_out);
        y_out.fill(0.0);
        if let Some(weight) = self.max_weights.get(node) {
            y_out[first_maximum(y).0] = *weight;
        }
    }

    /// Sets θ ← old · θ + new · (anchor − `step_size` · g), where g is a subgradient of `f_i` at θ.
    /// Only one of the y coordinates of g is non-zero.
    #[inline(always)]
    fn approach(
        &self,
        node: usize,
        theta: &mut [f64],
        anchor: &[f64],
        [old, new]: [f64; 2],
        step_size: f64,
        work: &mut [f64],
    ) {
        let chain_length = self.chain_length();
        let blend = |x: f64, anchor: f64, g: f64| old * x + new * (anchor - step_size * g);
        let (x, y) = theta.split_at_mut(chain_length);
        let (x_anchor, y_anchor) = anchor.split_at(chain_length);

        self.chain_subgradient(node, x, &mut work[..chain_length]);
        for ((x, anchor), g) in x.iter_mut().zip(x_anchor).zip(work) {
            *x = blend(*x, *anchor, *g);
        }

        let Some(weight) = self.max_weights.get(node) else {
            return;
        };
        let index = first_maximum(y).0;
        let updated = blend(y[index], y_anchor[index], *weight);
        for (y, anchor) in y.iter_mut().zip(y_anchor) {
            *y = old * *y + new * anchor;
        }
        y[index] = updated;
    }

    /// Takes MSPD's inner steps on every node. `thetas` and `anchors` have one row per node.
    ///
    /// The steps minimise `f_i(θ) + ‖θ − anchor‖² / (2 step_size)` approximately. Step m sets
    /// θ ← old · θ + new · (anchor − `step_size` · g) and projects θ onto the feasible ball, where g
    /// is a subgradient of `f_i` at θ, and old and new are `inner_weights(m)`.
    ///
    /// Returns `false`, and changes nothing, if there is no y or too few steps for tiles to pay off.
    #[inline(always)]
    fn fused_inner_steps(
        &self,
        thetas: &mut [f64],
        anchors: &[f64],
        inner_steps: u64,
        step_size: f64,
    ) -> bool {
        let has_max_terms = self.max_weights.len() >= self.nodes();
        if !has_max_terms || inner_steps < MIN_TILED_STEPS {
            return false;
        }

        let dimension = self.dimension();
        let row = TiledRow::new(self.chain_length(), self.least_subgradients());
        let mut rows = vec![row; INTERLEAVED];
        for first in (0..self.nodes()).step_by(INTERLEAVED) {
            let rows = &mut rows[..INTERLEAVED.min(self.nodes() - first)];
            for (node, row) in (first..).zip(&mut *rows) {
                let range = node * dimension..(node + 1) * dimension;
                row.load(&thetas[range.clone()], &anchors[range]);
                self.set_subgradient(node, row, step_size);
            }

            // Each stage waits for the previous one, so it runs one row later, behind another update.
            for m in 0..inner_steps {
                let weights = inner_weights(m as f64);
                for index in 0..rows.len() + 2 {
                    if let Some(row) = rows.get_mut(index) {
                        row.update(weights, step_size);
                    }
                    if let Some(row) = rows.get_mut(index.wrapping_sub(1)) {
                        row.project(self.radius());
                    }
                    if let Some(index) = index.checked_sub(2) {
                        rows[index].find_maximum();
                        self.set_subgradient(first + index, &mut rows[index], step_size);
                    }
                }
            }

            for (node, row) in (first..).zip(&*rows) {
                row.store(&mut thetas[node * dimension..][..dimension]);
            }
        }
        true
    }

    /// Sets θ ← θ − `step_size` · g for a subgradient g, which changes only one coordinate of y.
    #[inline(always)]
    fn descend(&self, node: usize, theta: &mut [f64], step_size: f64, work: &mut [f64]) {
        let (x, y) = theta.split_at_mut(self.chain_length());
        self.chain_subgradient(node, x, &mut work[..x.len()]);
        axpy(-step_size, work, x);
        if let Some(weight) = self.max_weights.get(node) {
            y[first_maximum(y).0] -= step_size * weight;
        }
    }

    fn lipschitz(&self, node: usize) -> f64 {
        // The pairs give 2k entries ±1. The term −x₁ turns one of them into −2, which adds 3.
        let squared_norm = 2 * self.pairs + if self.has_linear_term(node) { 3 } else { 0 };
        let chain = self.chain[node] * (squared_norm as f64).sqrt();
        libm::hypot(chain, self.max_weights.get(node).copied().unwrap_or(0.0))
    }

    fn average(&self, theta: &[f64]) -> f64 {
        let (x, y) = theta.split_at(self.chain_length());
        let variation: f64 = x.windows(2).map(|pair| (pair[0] - pair[1]).abs()).sum();
        let chain = chain_constant(self.pairs) * (variation - x[0]);
        if self.max_weights.is_empty() {
            return chain;
        }
        FRAC_1_SQRT_2 * (chain + first_maximum(y).1)
    }

    fn optimum(&self) -> f64 {
        -1.0 / (self.least_subgradients() as f64).sqrt()
    }
}
