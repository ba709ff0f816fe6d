//! The instance on which every method needs much computation *and* many rounds.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::f64::consts::FRAC_1_SQRT_2;

use harness_numerics::kernels::inlined::axpy;
use harness_numerics::random::uniform;
use rand::Rng;

use crate::problems::{LocalFunctions, first_largest, scale};

/// Hard2(n, k) on θ = (x, y), x of 2k + 1 and y of D = 3(4k + 3)(2k + 1) coordinates.
///
/// `f_i = α w_i C_i(x) + β v_i max_j y_j` with α = β = √½ and c = 1/√(3(4k + 3)); `C_i` is
/// `3c Σ_j |x_{2j} − x_{2j+1}|` on the first third of the nodes, `3c (Σ_j |x_{2j−1} − x_{2j}| − x_1)`
/// on the last and 0 between, j = 1…k. The weights w, v have such means that f̄ does not depend on
/// them. A subgradient shows one coordinate of y; on a path a new coordinate of x takes a transfer
/// between the outer thirds. So every span method has an error of at least (√2 − 1)/√(2D) at every
/// node until D subgradients in sequence and (2k − 1)(n/3 + 1) rounds are done.
///
/// Without the second part (α = 1, β = 0) the floor before as many rounds is 1/√D.
#[derive(Clone, Debug)]
pub struct HardPath {
    pairs: usize,
    /// `3cα w_i`, 0 between the outer thirds.
    chain: Vec<f64>,
    /// `β v_i`; empty without the second part.
    largest: Vec<f64>,
}

impl HardPath {
    /// The functions with weights w and v (n each, before they are scaled) for k = `pairs`; v is
    /// empty for communication alone.
    pub fn new(pairs: usize, mut chain: Vec<f64>, mut largest: Vec<f64>) -> Self {
        let part = if largest.is_empty() {
            1.0
        } else {
            FRAC_1_SQRT_2
        };
        let to_mean = |weights: &mut [f64], mean: f64| {
            scale(
                mean * weights.len() as f64 / weights.iter().sum::<f64>(),
                weights,
            );
        };
        let third = chain.len() / 3;
        let unit = 3.0 * part * unit(pairs);
        to_mean(&mut chain[..third], unit);
        to_mean(&mut chain[2 * third..], unit);
        chain[third..2 * third].fill(0.0);
        to_mean(&mut largest, part);
        Self {
            pairs,
            chain,
            largest,
        }
    }

    /// The same with weights from U(0.5, 1.5): w, then v, n draws each.
    pub fn random(nodes: usize, pairs: usize, alone: bool, rng: &mut impl Rng) -> Self {
        let mut draw = |_| uniform(rng, 0.5, 1.5);
        let chain = (0..nodes).map(&mut draw).collect();
        let largest = (0..if alone { 0 } else { nodes }).map(draw).collect();
        Self::new(pairs, chain, largest)
    }

    /// D, the subgradients in sequence that every span method needs.
    pub const fn least_subgradients(&self) -> usize {
        3 * (4 * self.pairs + 3) * (2 * self.pairs + 1)
    }

    /// (2k − 1)(n/3 + 1), the rounds that every span method needs on a path.
    pub fn wall(&self) -> u64 {
        ((2 * self.pairs - 1) * (self.nodes() / 3 + 1)) as u64
    }

    /// ε = 0.4/√(2D), below the floor.
    pub fn accuracy(&self) -> f64 {
        0.4 / (2.0 * self.least_subgradients() as f64).sqrt()
    }

    /// What `C_i` adds to a subgradient at x.
    #[inline(always)]
    fn chain_subgradient(&self, node: usize, x: &[f64], out: &mut [f64]) {
        out.fill(0.0);
        let factor = self.chain[node];
        let first = self.first_pair(node);
        let pairs = x[first..].chunks_exact(2);
        for (x, out) in pairs.zip(out[first..].chunks_exact_mut(2)) {
            let sign = f64::from(i8::from(x[0] > x[1]) - i8::from(x[0] < x[1]));
            out[0] = factor * sign;
            out[1] = -factor * sign;
        }
        if first == 0 {
            out[0] -= factor;
        }
    }

    /// The first coordinate (from 0) of the pairs that a node of an outer third knows.
    #[inline(always)]
    fn first_pair(&self, node: usize) -> usize {
        usize::from(node < self.nodes() / 3)
    }
}

/// c.
fn unit(pairs: usize) -> f64 {
    1.0 / (3.0 * (4 * pairs + 3) as f64).sqrt()
}

impl LocalFunctions for HardPath {
    fn nodes(&self) -> usize {
        self.chain.len()
    }

    fn dimension(&self) -> usize {
        let known = 2 * self.pairs + 1;
        known + usize::from(!self.largest.is_empty()) * self.least_subgradients()
    }

    #[inline(always)]
    fn value(&self, node: usize, x: &[f64]) -> f64 {
        let (x, y) = x.split_at(2 * self.pairs + 1);
        let first = self.first_pair(node);
        let mut sum = if first == 0 { -x[0] } else { 0.0 };
        for pair in x[first..].chunks_exact(2) {
            sum += (pair[0] - pair[1]).abs();
        }
        let largest = self.largest.get(node).map(|v| v * first_largest(y).1);
        self.chain[node] * sum + largest.unwrap_or(0.0)
    }

    #[inline(always)]
    fn subgradient(&self, node: usize, x: &[f64], out: &mut [f64]) {
        let (x, y) = x.split_at(2 * self.pairs + 1);
        let (chain, largest) = out.split_at_mut(x.len());
        self.chain_subgradient(node, x, chain);
        largest.fill(0.0);
        if let Some(weight) = self.largest.get(node) {
            largest[first_largest(y).0] = *weight;
        }
    }

    /// One coordinate of y feels the subgradient; the others are spared it.
    #[inline(always)]
    fn approach(
        &self,
        node: usize,
        x: &mut [f64],
        anchor: &[f64],
        [old, new]: [f64; 2],
        share: f64,
        work: &mut [f64],
    ) {
        let known = 2 * self.pairs + 1;
        let step = |x: f64, c: f64, g: f64| old * x + new * (c - share * g);
        let ((x, y), (c, anchor)) = (x.split_at_mut(known), anchor.split_at(known));
        self.chain_subgradient(node, x, &mut work[..known]);
        for ((x, c), g) in x.iter_mut().zip(c).zip(work) {
            *x = step(*x, *c, *g);
        }
        let Some(weight) = self.largest.get(node) else {
            return;
        };
        let place = first_largest(y).0;
        let moved = step(y[place], anchor[place], *weight);
        for (y, c) in y.iter_mut().zip(anchor) {
            *y = old * *y + new * c;
        }
        y[place] = moved;
    }

    /// Only one coordinate of y moves.
    #[inline(always)]
    fn descend(&self, node: usize, x: &mut [f64], size: f64, work: &mut [f64]) {
        let (x, y) = x.split_at_mut(2 * self.pairs + 1);
        self.chain_subgradient(node, x, &mut work[..x.len()]);
        axpy(-size, work, x);
        if let Some(weight) = self.largest.get(node) {
            y[first_largest(y).0] -= size * weight;
        }
    }

    fn lipschitz(&self, node: usize) -> f64 {
        let terms = 2 * self.pairs + 3 * (1 - self.first_pair(node));
        let chain = self.chain[node] * (terms as f64).sqrt();
        libm::hypot(chain, self.largest.get(node).copied().unwrap_or(0.0))
    }

    fn average(&self, x: &[f64]) -> f64 {
        let (x, y) = x.split_at(2 * self.pairs + 1);
        let steps: f64 = x.windows(2).map(|pair| (pair[0] - pair[1]).abs()).sum();
        let chain = unit(self.pairs) * (steps - x[0]);
        if self.largest.is_empty() {
            return chain;
        }
        FRAC_1_SQRT_2 * (chain + first_largest(y).1)
    }

    fn optimum(&self) -> f64 {
        -1.0 / (self.least_subgradients() as f64).sqrt()
    }
}
