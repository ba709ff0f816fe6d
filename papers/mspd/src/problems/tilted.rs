//! Functions whose average has a smaller Lipschitz constant than each of them.

use harness_numerics::kernels::inlined::{axpy, dot};
use harness_numerics::kernels::norm;
use harness_numerics::normal::fill_inverted;
use rand::Rng;

use crate::problems::{LocalFunctions, first_maximum, scale};

/// `f_i(θ) = f̄(θ) + s ⟨v_i, θ⟩` with tilts `v_i` that sum to 0. For every strength s, f̄ is
/// 1-Lipschitz while `L_ℓ` is 1 + s.
///
/// f̄ is `max_j θ_j` over the first D coordinates. A method whose iterates lie in the span of its
/// subgradients has an error of at least 1/√D until it has used D sequential subgradients.
#[derive(Clone, Debug)]
pub struct Tilted {
    nodes: usize,
    /// The number D of coordinates in the maximum.
    coordinates: usize,
    strength: f64,
    /// The tilts (n × d), each of norm 1 or 0.
    tilts: Vec<f64>,
}

impl Tilted {
    /// Draws tilts for half the nodes and gives the other half their negatives. If n is odd, the
    /// last node has no tilt.
    pub fn new(nodes: usize, coordinates: usize, strength: f64, rng: &mut impl Rng) -> Self {
        Self::in_dimension(nodes, coordinates, coordinates, strength, rng)
    }

    /// Like [`new`](Self::new) in dimension d, which may exceed D.
    pub(crate) fn in_dimension(
        nodes: usize,
        coordinates: usize,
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
            coordinates,
            strength,
            tilts,
        }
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
        out.fill(0.0);
        out[first_maximum(&x[..self.coordinates]).0] = 1.0;
        if self.strength > 0.0 {
            axpy(self.strength, self.tilt(node), out);
        }
    }

    fn lipschitz(&self, _node: usize) -> f64 {
        1.0 + self.strength
    }

    #[inline(always)]
    fn average(&self, x: &[f64]) -> f64 {
        first_maximum(&x[..self.coordinates]).1
    }

    fn optimum(&self) -> f64 {
        -1.0 / (self.coordinates as f64).sqrt()
    }
}
