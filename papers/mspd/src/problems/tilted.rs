//! Functions whose average has a smaller Lipschitz constant than each of them.

use harness_numerics::kernels::inlined::{axpy, dot};
use harness_numerics::kernels::norm;
use harness_numerics::normal::fill_inverted;
use rand::Rng;

use crate::problems::{LocalFunctions, first_maximum, scale};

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
