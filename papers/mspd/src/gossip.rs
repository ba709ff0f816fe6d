//! Precomputed gossip matrices. The experiments simulate K rounds of gossip with one product.

use std::ops::Range;

use harness_numerics::products::{View, add_product};

use crate::method::mixing::{Mixing, Polynomial, averaging_weight};
use crate::network::{Graph, identity};

/// Rows of a gossip matrix that are multiplied together.
const ROWS: usize = 4;

/// A gossip matrix, with bounds on its spectrum and what a product with it costs.
#[derive(Clone, Debug)]
pub struct Gossip {
    nodes: usize,
    matrix: Vec<f64>,
    /// For each four rows the columns that are not all 0.
    heard: Vec<Range<usize>>,
    /// K, the rounds of one product.
    pub rounds: u64,
    /// √γ', at most the root of its normalised gap.
    pub root_gap: f64,
    /// `λ_1'`, at least its largest eigenvalue.
    pub largest: f64,
}

impl Gossip {
    fn new(nodes: usize, matrix: Vec<f64>, rounds: u64, root_gap: f64, largest: f64) -> Self {
        let heard = |rows: &[f64]| {
            let column = |place: &usize| rows.iter().skip(*place).step_by(nodes);
            let is_heard = |place: &usize| column(place).any(|entry| entry.abs() > 0.0);
            let end = (0..nodes).rfind(is_heard).map_or(0, |last| last + 1);
            (0..end).find(is_heard).unwrap_or(end)..end
        };
        Self {
            nodes,
            heard: matrix.chunks(ROWS * nodes).map(heard).collect(),
            matrix,
            rounds,
            root_gap,
            largest,
        }
    }

    /// W itself, in one round.
    pub fn plain(graph: &Graph) -> Self {
        let laplacian = graph.laplacian_matrix();
        Self::new(graph.nodes, laplacian, 1, graph.gap.sqrt(), graph.largest)
    }

    /// `P_K(W)`, by its recurrence: entries beyond K hops are exact zeros.
    pub fn chebyshev(graph: &Graph) -> Self {
        let mut polynomial = Polynomial::new(Mixing::Chebyshev, graph.gap, graph.largest);
        let mut matrix = vec![0.0; graph.nodes * graph.nodes];
        let multiply = |x: &[f64], out: &mut [f64]| graph.laplacian(x, out);
        polynomial.apply(multiply, &identity(graph.nodes), &mut matrix);
        let Polynomial {
            rounds,
            root_gap,
            largest,
            ..
        } = polynomial;
        Self::new(graph.nodes, matrix, rounds, root_gap, largest)
    }

    /// The same matrix with `λ_1'` taken for (1 − q)²/(1 + q²): the dual step that a public
    /// re-implementation gives follows from it.
    #[must_use]
    pub fn misjudged(mut self) -> Self {
        self.largest *= self.root_gap * self.root_gap;
        self
    }

    /// `I − 2G/((1 + γ')λ_1')`, which averages as fast as one product can.
    #[must_use]
    pub fn averaging(self) -> Self {
        let weight = averaging_weight(self.root_gap, self.largest);
        self.times(1.0, weight)
    }

    /// The exact mean, at the cost of a broadcast and a collection along a path of all nodes.
    pub fn exact(nodes: usize) -> Self {
        let matrix = vec![1.0 / nodes as f64; nodes * nodes];
        Self::new(nodes, matrix, 2 * (nodes as u64 - 1), 1.0, 1.0)
    }

    /// Two products in one.
    #[must_use]
    pub fn twice(self) -> Self {
        let mut matrix = vec![0.0; self.matrix.len()];
        self.apply(&self.matrix, &mut matrix);
        Self::new(
            self.nodes,
            matrix,
            2 * self.rounds,
            self.root_gap,
            self.largest,
        )
    }

    /// a I + b G.
    fn times(mut self, a: f64, b: f64) -> Self {
        for (place, entry) in self.matrix.iter_mut().enumerate() {
            let one = f64::from(u8::from(place % (self.nodes + 1) == 0));
            *entry = a * one + b * *entry;
        }
        self
    }

    /// out ← G X for an n × d state X.
    pub fn apply(&self, state: &[f64], out: &mut [f64]) {
        out.fill(0.0);
        let width = state.len() / self.nodes;
        let rows = self.matrix.chunks(ROWS * self.nodes).zip(&self.heard);
        for ((rows, heard), out) in rows.zip(out.chunks_mut(ROWS * width)) {
            let near = &state[heard.start * width..heard.end * width];
            let matrix = View::rows(&rows[heard.start..], self.nodes);
            add_product(matrix, near, heard.len(), width, out);
        }
    }
}
