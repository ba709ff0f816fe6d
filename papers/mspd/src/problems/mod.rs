//! Problems min f̄(θ) with `f̄ = (1/n) Σ f_i` over the ball B(R), where only node i knows `f_i`.
//!
//! Every minimum and Lipschitz constant is known. The choice of subgradient is part of a problem:
//! sign(0) = 0 and the *first* of several maximisers reveal as little information as possible.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

pub mod errors;
pub mod hard_path;
pub mod hinge;
pub mod hinge_minimum;
mod median;
pub mod network;
pub(crate) mod oracle;
mod tilted;
pub mod worst_case;

use harness_numerics::kernels::inlined::axpy;

pub use self::median::Median;
pub use self::tilted::Tilted;
use crate::fast::iterates::blend;

/// The nodes' local functions, with their known minimum.
pub trait LocalFunctions {
    /// Returns the number of nodes n.
    fn nodes(&self) -> usize;

    /// Returns the dimension d of θ.
    fn dimension(&self) -> usize;

    /// Returns the radius R of the feasible ball.
    fn radius(&self) -> f64 {
        1.0
    }

    /// Returns `f_i(x)`.
    fn value(&self, node: usize, x: &[f64]) -> f64;

    /// Writes a subgradient of `f_i` at x to `out`.
    fn subgradient(&self, node: usize, x: &[f64], out: &mut [f64]);

    /// Sets x ← old · x + new · (anchor − step · g) for the weights `[old, new]` and a subgradient
    /// g of `f_i` at x. `work` is scratch space of length d.
    #[inline(always)]
    fn approach(
        &self,
        node: usize,
        x: &mut [f64],
        anchor: &[f64],
        weights: [f64; 2],
        step: f64,
        work: &mut [f64],
    ) {
        self.subgradient(node, x, work);
        blend(x, anchor, weights, step, work);
    }

    /// Sets x ← x − size · g for a subgradient g of `f_i` at x. `work` is scratch space of length
    /// d.
    #[inline(always)]
    fn descend(&self, node: usize, x: &mut [f64], size: f64, work: &mut [f64]) {
        self.subgradient(node, x, work);
        axpy(-size, work, x);
    }

    /// Takes MSPD's `inner` projected steps on the n × d state x with a specialised kernel, whose
    /// results must equal those of [`approach`](Self::approach). Returns `false` and leaves x
    /// unchanged if there is no such kernel.
    #[inline(always)]
    fn fused_inner_steps(&self, _x: &mut [f64], _anchors: &[f64], _inner: u64, _step: f64) -> bool {
        false
    }

    /// Returns a Lipschitz constant `L_i` of `f_i`.
    fn lipschitz(&self, node: usize) -> f64;

    /// Returns f̄(x).
    fn average(&self, x: &[f64]) -> f64 {
        let values = (0..self.nodes()).map(|node| self.value(node, x));
        values.sum::<f64>() / self.nodes() as f64
    }

    /// Returns the minimum of f̄ on the ball.
    fn optimum(&self) -> f64;

    /// Returns the local Lipschitz constant `L_ℓ = √((1/n) Σ L_i²)`.
    fn local_lipschitz(&self) -> f64 {
        let squares = (0..self.nodes()).map(|node| self.lipschitz(node) * self.lipschitz(node));
        (squares.sum::<f64>() / self.nodes() as f64).sqrt()
    }
}

/// Sets x ← a x.
#[inline(always)]
pub(crate) fn scale(a: f64, x: &mut [f64]) {
    for entry in x {
        *entry *= a;
    }
}

/// Returns the index and value of the first maximum.
#[inline(always)]
pub(crate) fn first_maximum(x: &[f64]) -> (usize, f64) {
    // Lane-wise maxima do not depend on the order of evaluation, so they vectorise.
    const LANES: usize = 8;
    let larger = |a: f64, b: f64| if b > a { b } else { a };
    let (chunks, rest) = x.as_chunks::<LANES>();
    let mut max = [f64::NEG_INFINITY; LANES];
    for chunk in chunks {
        for lane in 0..LANES {
            max[lane] = larger(max[lane], chunk[lane]);
        }
    }
    let max = max.iter().chain(rest).copied();
    let max = max.fold(f64::NEG_INFINITY, larger);

    #[expect(
        clippy::needless_bitwise_bool,
        reason = "a branch within a chunk would prevent vectorisation"
    )]
    let has_max = |chunk: &[f64; LANES]| chunk.iter().fold(false, |has, x| has | (*x >= max));
    let before = LANES * chunks.iter().position(has_max).unwrap_or(chunks.len());
    let inside = x[before..].iter().position(|entry| *entry >= max);
    (before + inside.unwrap_or(0), max)
}
