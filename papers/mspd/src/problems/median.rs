//! Weighted medians.

use harness_numerics::normal::fill_inverted;
use harness_numerics::random::{uniform, unit};
use rand::Rng;

use crate::problems::LocalFunctions;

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
        let best: Vec<f64> = (0..dimension)
            .map(|column| weighted_median(centres.iter().skip(column).step_by(dimension), &weights))
            .collect();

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
        let side = |is_positive: bool| if is_positive { 1.0 } else { -1.0 };
        let lipschitz: Vec<f64> = heavy
            .iter()
            .map(|heavy| (1.0 + 0.5 * side(*heavy)) * uniform(rng, 0.8, 1.2))
            .collect();

        let root = (dimension as f64).sqrt();
        let signs: Vec<f64> = (0..dimension).map(|_| side(unit(rng) >= 0.5)).collect();
        let mut centres = vec![0.0; heavy.len() * dimension];
        fill_inverted(rng, &mut centres);
        for (row, heavy) in centres.chunks_exact_mut(dimension).zip(heavy) {
            for (entry, sign) in row.iter_mut().zip(&signs) {
                *entry = (0.4 * side(*heavy) * sign + 0.2 * *entry) / root;
            }
        }
        Self::new(&lipschitz, centres)
    }

    #[inline(always)]
    fn centre(&self, node: usize) -> &[f64] {
        &self.centres[node * self.dimension..][..self.dimension]
    }
}

/// Returns the smallest value at which the cumulative weight reaches half of the total.
fn weighted_median<'a>(values: impl Iterator<Item = &'a f64>, weights: &[f64]) -> f64 {
    let mut pairs: Vec<(&f64, &f64)> = values.zip(weights).collect();
    pairs.sort_by(|a, b| a.0.total_cmp(b.0));

    let half = 0.5 * weights.iter().sum::<f64>();
    let mut cumulative = 0.0;
    for (value, weight) in pairs {
        cumulative += weight;
        if cumulative >= half {
            return *value;
        }
    }
    f64::NAN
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
