//! Precomputed gossip matrices. The experiments simulate K rounds of gossip with one product by
//! such a matrix G.

use std::ops::Range;

use harness_numerics::products::{View, add_product};

use crate::fast::mixing::{Mixing, Polynomial, averaging_weight};
use crate::problems::network::{Graph, identity};

/// The number of matrix rows in one block of the product.
const ROWS: usize = 4;

/// A gossip matrix, with bounds on its spectrum and its cost in communication rounds.
#[derive(Clone, Debug)]
pub struct Gossip {
    nodes: usize,
    matrix: Vec<f64>,
    /// The range of non-zero columns in each block of rows.
    support: Vec<Range<usize>>,
    /// The number of rounds K per product.
    pub rounds: u64,
    /// √γ', a lower bound on the square root of the normalised eigengap.
    pub root_gap: f64,
    /// `λ_1'`, an upper bound on the largest eigenvalue.
    pub largest: f64,
}

impl Gossip {
    fn new(nodes: usize, matrix: Vec<f64>, rounds: u64, root_gap: f64, largest: f64) -> Self {
        let blocks = matrix.chunks(ROWS * nodes);
        Self {
            nodes,
            support: blocks.map(|rows| non_zero_columns(rows, nodes)).collect(),
            matrix,
            rounds,
            root_gap,
            largest,
        }
    }

    /// Returns the Laplacian W, which costs one round.
    pub fn plain(graph: &Graph) -> Self {
        let laplacian = graph.laplacian_matrix();
        Self::new(graph.nodes, laplacian, 1, graph.gap.sqrt(), graph.largest)
    }

    /// Returns the Chebyshev polynomial `P_K(W)`. Entries for nodes more than K hops apart are
    /// exactly 0.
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

    /// Returns `I − 2G/((1 + γ')λ_1')`, the fastest averaging matrix that needs one product with G.
    #[must_use]
    pub fn averaging(self) -> Self {
        let weight = averaging_weight(self.root_gap, self.largest);
        self.affine(1.0, weight)
    }

    /// Returns `I + ω (Q − I)` for an averaging matrix Q. Heavy-ball momentum β keeps it stable for ω < 1 + β.
    #[must_use]
    pub(crate) fn over_relaxed(self, omega: f64) -> Self {
        self.affine(1.0 - omega, omega)
    }

    /// Returns the exact averaging matrix. It costs a reduction and a broadcast along a path
    /// through all nodes.
    pub fn exact(nodes: usize) -> Self {
        let matrix = vec![1.0 / nodes as f64; nodes * nodes];
        Self::new(nodes, matrix, 2 * (nodes as u64 - 1), 1.0, 1.0)
    }

    /// Returns the square of the matrix, which costs twice the rounds.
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

    /// Returns I − Q² for the [averaging](Self::averaging) matrix Q: the gossip matrix of two products.
    pub(crate) fn repeated(self) -> Self {
        let root_gap = 2.0 * self.root_gap / (1.0 + self.root_gap * self.root_gap);
        let gossip = self.averaging().twice().affine(1.0, -1.0);
        Self::new(gossip.nodes, gossip.matrix, gossip.rounds, root_gap, 1.0)
    }

    /// Returns a I + b G.
    fn affine(mut self, a: f64, b: f64) -> Self {
        for (index, entry) in self.matrix.iter_mut().enumerate() {
            let is_diagonal = index % (self.nodes + 1) == 0;
            *entry = a * f64::from(u8::from(is_diagonal)) + b * *entry;
        }
        self
    }

    /// Writes G X to `out` for an n × d state X.
    pub fn apply(&self, state: &[f64], out: &mut [f64]) {
        out.fill(0.0);
        let width = state.len() / self.nodes;
        let rows = self.matrix.chunks(ROWS * self.nodes).zip(&self.support);
        for ((rows, support), out) in rows.zip(out.chunks_mut(ROWS * width)) {
            let neighbours = &state[support.start * width..support.end * width];
            let matrix = View::rows(&rows[support.start..], self.nodes);
            add_product(matrix, neighbours, support.len(), width, out);
        }
    }
}

/// Returns the shortest range that contains all non-zero columns of a row-major matrix.
fn non_zero_columns(matrix: &[f64], width: usize) -> Range<usize> {
    let column = |index: usize| matrix.iter().skip(index).step_by(width);
    let is_non_zero = |index: &usize| column(*index).any(|entry| entry.abs() > 0.0);
    let end = (0..width).rfind(is_non_zero).map_or(0, |last| last + 1);
    let start = (0..end).find(is_non_zero).unwrap_or(end);
    start..end
}
