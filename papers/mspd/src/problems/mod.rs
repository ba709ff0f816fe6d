//! Problems min f̄(θ) with `f̄ = (1/n) Σ f_i` over the ball B(R), where only node i knows `f_i`.
//!
//! Every minimum and Lipschitz constant is known. The choice of subgradient is part of a problem:
//! sign(0) = 0 and the *first* of several maximisers reveal as little information as possible.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_numerics::kernels::inlined::{axpy, dot};
use harness_numerics::kernels::norm;
use harness_numerics::normal::fill_inverted;
use harness_numerics::random::{uniform, unit};
use rand::Rng;

#[expect(deprecated, reason = "released name")]
pub use crate::compat::Hinge;
use crate::method::iterates::blend;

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
        reason = "stopping in a line would take longer"
    )]
    let has_max = |chunk: &[f64; LANES]| chunk.iter().fold(false, |has, x| has | (*x >= max));
    let before = LANES * chunks.iter().position(has_max).unwrap_or(chunks.len());
    let inside = x[before..].iter().position(|entry| *entry >= max);
    (before + inside.unwrap_or(0), max)
}

/// The 1-Lipschitz function that all nodes of a [`Tilted`] problem share.
#[derive(Clone, Debug)]
pub enum Shape {
    /// ‖θ − c‖ for a point c in the ball.
    Cone(Vec<f64>),
    /// `max_j θ_j` over the first D coordinates. A method whose iterates lie in the span of its
    /// subgradients has an error of at least 1/√D until it has used D sequential subgradients.
    Largest(usize),
}

/// `f_i(θ) = f̄(θ) + s ⟨v_i, θ⟩` with tilts `v_i` that sum to 0. For every strength s, f̄ is
/// 1-Lipschitz while `L_ℓ` is 1 + s.
#[derive(Clone, Debug)]
pub struct Tilted {
    nodes: usize,
    shape: Shape,
    strength: f64,
    /// The tilts (n × d), each of norm 1 or 0.
    tilts: Vec<f64>,
}

impl Tilted {
    /// Draws tilts for half the nodes and gives the other half their negatives. If n is odd, the
    /// last node has no tilt.
    pub fn new(nodes: usize, shape: Shape, strength: f64, rng: &mut impl Rng) -> Self {
        let dimension = match &shape {
            Shape::Cone(apex) => apex.len(),
            Shape::Largest(dimension) => *dimension,
        };
        Self::in_dimension(nodes, shape, dimension, strength, rng)
    }

    /// Like [`new`](Self::new) in dimension d, which may exceed the D of [`Shape::Largest`].
    pub(crate) fn in_dimension(
        nodes: usize,
        shape: Shape,
        dimension: usize,
        strength: f64,
        rng: &mut impl Rng,
    ) -> Self {
        let drawn = (0..nodes / 2).flat_map(|_| unit_vector(rng, dimension));
        let mut tilts: Vec<f64> = drawn.collect();
        let opposite: Vec<f64> = tilts.iter().map(|entry| -entry).collect();
        tilts.extend(opposite);
        tilts.resize(nodes * dimension, 0.0);
        Self {
            nodes,
            shape,
            strength,
            tilts,
        }
    }

    /// Creates cones with a common random apex of norm 0.8, which is drawn before the tilts.
    pub fn cones(nodes: usize, dimension: usize, strength: f64, rng: &mut impl Rng) -> Self {
        let mut apex = unit_vector(rng, dimension);
        scale(0.8, &mut apex);
        Self::new(nodes, Shape::Cone(apex), strength, rng)
    }

    #[inline(always)]
    fn tilt(&self, node: usize) -> &[f64] {
        &self.tilts[node * self.dimension()..][..self.dimension()]
    }
}

/// Draws a point uniformly from the unit sphere.
fn unit_vector(rng: &mut impl Rng, dimension: usize) -> Vec<f64> {
    let mut point = vec![0.0; dimension];
    fill_inverted(rng, &mut point);
    scale(1.0 / norm(&point), &mut point);
    point
}

impl LocalFunctions for Tilted {
    fn nodes(&self) -> usize {
        self.nodes
    }

    fn dimension(&self) -> usize {
        self.tilts.len() / self.nodes
    }

    #[inline(always)]
    fn value(&self, node: usize, x: &[f64]) -> f64 {
        self.average(x) + self.strength * dot(self.tilt(node), x)
    }

    #[inline(always)]
    fn subgradient(&self, node: usize, x: &[f64], out: &mut [f64]) {
        match &self.shape {
            Shape::Cone(apex) => {
                let distance = self.average(x);
                let factor = if distance > 0.0 { 1.0 / distance } else { 0.0 };
                for ((out, x), c) in out.iter_mut().zip(x).zip(apex) {
                    *out = factor * (x - c);
                }
            }
            Shape::Largest(count) => {
                out.fill(0.0);
                out[first_maximum(&x[..*count]).0] = 1.0;
            }
        }
        if self.strength > 0.0 {
            axpy(self.strength, self.tilt(node), out);
        }
    }

    fn lipschitz(&self, _node: usize) -> f64 {
        1.0 + self.strength
    }

    #[inline(always)]
    fn average(&self, x: &[f64]) -> f64 {
        match &self.shape {
            Shape::Cone(apex) => {
                let squares = x.iter().zip(apex).map(|(x, c)| (x - c) * (x - c));
                squares.sum::<f64>().sqrt()
            }
            Shape::Largest(count) => first_maximum(&x[..*count]).1,
        }
    }

    fn optimum(&self) -> f64 {
        match self.shape {
            Shape::Cone(_) => 0.0,
            Shape::Largest(dimension) => -1.0 / (dimension as f64).sqrt(),
        }
    }
}

/// The weighted-median problem `f_i(θ) = (L_i/√d) ‖θ − c_i‖₁`. In the experiments, the nodes with
/// large `L_i` lie on one side of the graph's bottleneck.
#[derive(Clone, Debug)]
pub struct Median {
    dimension: usize,
    /// `L_i/√d`.
    weights: Vec<f64>,
    /// The centres `c_i` (n × d).
    centres: Vec<f64>,
    optimum: f64,
}

impl Median {
    /// Creates the problem from n Lipschitz constants and n × d centres.
    pub fn new(lipschitz: &[f64], centres: Vec<f64>) -> Self {
        let dimension = centres.len() / lipschitz.len();
        let root = (dimension as f64).sqrt();
        let weights: Vec<f64> = lipschitz.iter().map(|constant| constant / root).collect();
        let half = 0.5 * weights.iter().sum::<f64>();
        // A coordinate's weighted median is the first centre at which the cumulative weight reaches
        // one half.
        let median = |column: usize| {
            let centres = centres.iter().skip(column).step_by(dimension);
            let mut weighted: Vec<(&f64, &f64)> = centres.zip(&weights).collect();
            weighted.sort_by(|a, b| a.0.total_cmp(b.0));
            let mut sum = 0.0;
            let found = weighted.iter().find(|(_, weight)| {
                sum += *weight;
                sum >= half
            });
            found.map_or(f64::NAN, |(centre, _)| **centre)
        };
        let best: Vec<f64> = (0..dimension).map(median).collect();
        let mut problem = Self {
            dimension,
            weights,
            centres,
            optimum: f64::NAN,
        };
        problem.optimum = problem.average(&best);
        problem
    }

    /// Draws an instance. `L_i` is about 1.5 on heavy nodes and 0.5 on the others, and `c_i` is
    /// about ±0.4 u for a random unit vector u. Draws n jitters, d signs and n × d normals, in that
    /// order.
    pub fn random(heavy: &[bool], dimension: usize, rng: &mut impl Rng) -> Self {
        let side = |heavy: &bool| if *heavy { 1.0 } else { -1.0 };
        let jittered = |heavy| (1.0 + 0.5 * side(heavy)) * uniform(rng, 0.8, 1.2);
        let lipschitz: Vec<f64> = heavy.iter().map(jittered).collect();
        let root = (dimension as f64).sqrt();
        let signs: Vec<f64> = (0..dimension).map(|_| side(&(unit(rng) >= 0.5))).collect();
        let mut centres = vec![0.0; heavy.len() * dimension];
        fill_inverted(rng, &mut centres);
        for (row, heavy) in centres.chunks_exact_mut(dimension).zip(heavy) {
            for (entry, sign) in row.iter_mut().zip(&signs) {
                *entry = (0.4 * side(heavy) * sign + 0.2 * *entry) / root;
            }
        }
        Self::new(&lipschitz, centres)
    }

    #[inline(always)]
    fn centre(&self, node: usize) -> &[f64] {
        &self.centres[node * self.dimension..][..self.dimension]
    }
}

impl LocalFunctions for Median {
    fn nodes(&self) -> usize {
        self.weights.len()
    }

    fn dimension(&self) -> usize {
        self.dimension
    }

    #[inline(always)]
    fn value(&self, node: usize, x: &[f64]) -> f64 {
        let distances = x.iter().zip(self.centre(node)).map(|(x, c)| (x - c).abs());
        self.weights[node] * distances.sum::<f64>()
    }

    #[inline(always)]
    fn subgradient(&self, node: usize, x: &[f64], out: &mut [f64]) {
        let weight = self.weights[node];
        for ((out, x), c) in out.iter_mut().zip(x).zip(self.centre(node)) {
            let above = if x > c { weight } else { 0.0 };
            let below = if x < c { weight } else { 0.0 };
            *out = above - below;
        }
    }

    fn lipschitz(&self, node: usize) -> f64 {
        self.weights[node] * (self.dimension as f64).sqrt()
    }

    fn optimum(&self) -> f64 {
        self.optimum
    }
}
