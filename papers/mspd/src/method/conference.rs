//! The conference version of MSPD (2018, Algorithm 2) as plain Rust. Numbered comments give
//! the algorithm's lines. As in the paper, Θ has one column per node.
//!
//! We correct the dual step size σ, and add the projection onto the ball. This code takes MSPD's steps
//! in the experiments named `conference…`, so an edit here can change the paper's answer.

use faer::{Mat, Row};
use kit_linalg::ordered::product;

use super::plain::{project, running_mean};
use crate::fast::ROUNDING_SLACK;

/// The constants of Algorithm 2.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Parameters {
    /// The number of communication rounds K in each outer iteration.
    pub rounds: u64,
    /// The number of outer iterations T.
    pub outer: u64,
    /// The number of local steps M in each outer iteration.
    pub inner: u64,
    /// q = c₁ᴷ.
    pub q: f64,
    /// The primal step size η.
    pub eta: f64,
    /// The dual step size σ.
    pub sigma: f64,
}

impl Parameters {
    /// Returns the constants that reach the error ε on n nodes, for the radius R, the Lipschitz
    /// constant L and the eigengap γ.
    pub fn new(n: usize, radius: f64, lipschitz: f64, gamma: f64, epsilon: f64) -> Self {
        let k = (1.0 / gamma.sqrt() + ROUNDING_SLACK).floor();
        let count = (4.0 * radius * lipschitz / epsilon).ceil();
        let q = libm::pow((1.0 - gamma.sqrt()) / (1.0 + gamma.sqrt()), k);
        let eta = n as f64 * radius / lipschitz * (1.0 - q) / (1.0 + q);
        Self {
            rounds: k as u64,
            outer: count as u64,
            inner: count as u64,
            q,
            eta,
            // The paper prints τ(1 − q)² as the denominator, which breaks its condition σηλ₁ ≤ 1.
            sigma: (1.0 + q * q) / (eta * (1.0 + q) * (1.0 + q)),
        }
    }
}

/// Returns `P_K(W) = I − T_K(c₂B)/T_K(c₂)`, where `T_K` is the Chebyshev polynomial, c₂ = (1 + γ)/(1 − γ)
/// and B = I − 2W/(1 + γ). The largest eigenvalue of W must be 1. A product with the result takes K rounds.
pub fn accelerated_gossip(w: &Mat<f64>, gamma: f64, k: u64) -> Mat<f64> {
    let identity = Mat::<f64>::identity(w.nrows(), w.nrows());
    let b = &identity - 2.0 / (1.0 + gamma) * w;

    // The recurrence runs on T_k/c₂ᵏ, because c₂ is infinite on a complete graph.
    let r = (1.0 - gamma) / (1.0 + gamma);
    let (mut t, mut t_before) = (b.clone(), identity.clone());
    let (mut a, mut a_before) = (1.0, 1.0);
    for _ in 1..k {
        (t, t_before) = (2.0 * product(&b, &t) - r * r * t_before, t);
        (a, a_before) = (2.0 * a - r * r * a_before, a);
    }
    identity - t / a
}

/// Runs Algorithm 2 and yields Θ after each outer iteration. [`minimise`] describes the arguments.
pub fn iterates(
    gossip: &Mat<f64>,
    g: impl Fn(&Mat<f64>) -> Mat<f64>,
    d: usize,
    radius: f64,
    parameters: Parameters,
) -> impl Iterator<Item = Mat<f64>> {
    let Parameters { eta, sigma, .. } = parameters;
    let n = gossip.nrows() as f64;
    // 1: Θ, Θ_old, Y ← 0
    let zero = Mat::<f64>::zeros(d, gossip.nrows());
    let (mut theta, mut old, mut y) = (zero.clone(), zero.clone(), zero);
    // 2: repeat T times:
    (0..parameters.outer).map(move |_| {
        // 3: Y ← Y − σ·(2Θ − Θ_old)·P_K(W)
        y -= sigma * product(2.0 * &theta - &old, gossip);
        // 4: Θ_old ← Θ
        old.clone_from(&theta);
        let centre = &old + eta * &y;
        // 5: for m = 0, …, M−1:
        for m in (0..parameters.inner).map(|m| m as f64) {
            // 6: Θ ← m/(m + 2)·Θ − 2/(m + 2)·(η/n·G(Θ) − ηY − Θ_old)
            theta = m / (m + 2.0) * &theta - 2.0 / (m + 2.0) * (eta / n * g(&theta) - &centre);
            for column in theta.col_iter_mut() {
                project(column.transpose_mut(), radius);
            }
        }
        // 8: record Θ
        theta.clone()
    })
}

/// Minimises the mean of the nodes' functions over the ball of the given radius in d dimensions.
///
/// `gossip` comes from [`accelerated_gossip`]. Column i of `g(Θ)` is a subgradient of node i's function
/// at column i of Θ.
pub fn minimise(
    gossip: &Mat<f64>,
    g: impl Fn(&Mat<f64>) -> Mat<f64>,
    d: usize,
    radius: f64,
    parameters: Parameters,
) -> Row<f64> {
    // 10: return the mean over all records and nodes
    let records = iterates(gossip, g, d, radius, parameters);
    let means = running_mean(records.map(|theta| theta.transpose().to_owned()), d);
    means.last().unwrap_or_else(|| Row::zeros(d))
}
