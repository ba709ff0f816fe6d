//! The released module paths, and deprecated names.

#![expect(deprecated, reason = "implements the deprecated items")]

use harness_cell::Dataset;
use harness_numerics::kernels::{axpy, dot, norm};
use kit_files::network::Network as EdgeList;
use kit_tables::views::BREAST_CANCER;

use crate::extremes::max_or_nan;
use crate::fast::fused::Descent;
use crate::problems::network::connected;
use crate::problems::{LocalFunctions, scale};

/// Precomputed gossip matrices.
pub mod gossip {
    pub use crate::fast::gossip::Gossip;
}

/// An instance that needs both many subgradients and many communication rounds.
pub mod hard_path {
    pub use crate::problems::hard_path::HardPath;
}

/// The mean hinge loss of a table whose rows are partitioned across the nodes.
pub mod hinge {
    pub use crate::problems::hinge::{Hinge, Split, Table};
}

/// The minimum of the mean hinge loss over a ball.
pub mod hinge_minimum {
    pub use crate::problems::hinge_minimum::{MAX_GAP, minimum};
}

/// MSPD and subgradient descent on problems with a known minimum, one iteration at a time.
pub mod methods {
    pub use crate::fast::fused::{Descent, PrimalDual, bound, decreasing};
    pub use crate::fast::iterates::Iterates;
    pub use crate::problems::errors::Errors;
}

/// Graphs and the extreme eigenvalues of their Laplacians.
pub mod network {
    pub use crate::compat::parse;
    pub use crate::problems::network::{Family, Graph, GraphError, Network};
}

/// Distributed randomised smoothing.
pub mod smoothing {
    pub use crate::fast::smoothing::RandomisedSmoothing;
}

/// The paper's worst-case function.
pub mod worst_case {
    pub use crate::problems::worst_case::WorstCase;
}

/// Returns the number of nodes and the edges of an edge list.
///
/// # Errors
/// If the text is not the edge list of a simple, connected graph.
#[deprecated(note = "use `kit_files::network::Network::read` and `Graph::from_edges`")]
pub fn parse(text: &str) -> Result<(usize, Vec<(usize, usize)>), String> {
    connected(EdgeList::read(text)?)
}

impl<P: LocalFunctions> Descent<'_, P> {
    /// Returns the worst node's error, for the better of the average and the last iterate.
    #[deprecated(note = "use `iterates.error(problem)`")]
    pub fn error(&self) -> f64 {
        self.iterates.error(self.problem)
    }
}

/// The hinge loss on the first 568 rows of the shipped breast-cancer dataset, on eight nodes.
///
/// Unlike its replacement, it does not pad the dimension.
#[deprecated(note = "use `hinge::Hinge`")]
#[derive(Clone, Debug)]
pub struct Hinge {
    dimension: usize,
    rows: Vec<f64>,
}

impl Hinge {
    /// The number of nodes.
    pub const NODES: usize = 8;
    const ROWS_PER_NODE: usize = 71;

    /// Partitions the rows across the nodes in the order of the file.
    pub fn new(dataset: &Dataset) -> Self {
        let classes = BREAST_CANCER.of(dataset);
        let dimension = classes.width;
        let mut rows = classes.absorbed();
        scale(1.0 / (dimension as f64).sqrt(), &mut rows);
        Self { dimension, rows }
    }

    fn rows(&self, node: usize) -> impl Iterator<Item = &[f64]> {
        let rows = self.rows.chunks_exact(self.dimension);
        rows.skip(node * Self::ROWS_PER_NODE)
            .take(Self::ROWS_PER_NODE)
    }
}

impl LocalFunctions for Hinge {
    fn nodes(&self) -> usize {
        Self::NODES
    }

    fn dimension(&self) -> usize {
        self.dimension
    }

    fn radius(&self) -> f64 {
        5.0
    }

    fn value(&self, node: usize, x: &[f64]) -> f64 {
        let losses = self
            .rows(node)
            .map(|row| max_or_nan(1.0 - dot(row, x), 0.0));
        losses.sum::<f64>() / Self::ROWS_PER_NODE as f64
    }

    fn subgradient(&self, node: usize, x: &[f64], out: &mut [f64]) {
        out.fill(0.0);
        for row in self.rows(node).filter(|row| dot(row, x) < 1.0) {
            axpy(-1.0 / Self::ROWS_PER_NODE as f64, row, out);
        }
    }

    fn lipschitz(&self, node: usize) -> f64 {
        self.rows(node).map(norm).sum::<f64>() / Self::ROWS_PER_NODE as f64
    }

    fn optimum(&self) -> f64 {
        0.090_931_125_1
    }
}

/// The plain method on slices.
pub(crate) mod plain {
    use faer::Mat;

    use crate::method::plain::{Schedule, minimise};

    /// Runs MSPD with the rows of the gossip matrix. `subgradient(i, x)` returns a subgradient of node
    /// i's function at x.
    #[deprecated(note = "use `minimise`, which takes matrices")]
    pub fn mspd(
        w: &[Vec<f64>],
        subgradient: impl Fn(usize, &[f64]) -> Vec<f64>,
        d: usize,
        radius: f64,
        schedule: Schedule,
    ) -> Vec<f64> {
        let n = w.len();
        let g = |x: &Mat<f64>| {
            let row = |i| subgradient(i, &x.row(i).iter().copied().collect::<Vec<f64>>());
            let rows: Vec<Vec<f64>> = (0..n).map(row).collect();
            Mat::from_fn(n, d, |i, j| rows[i][j])
        };
        let w = Mat::from_fn(n, n, |i, j| w[i][j]);
        minimise(&w, g, d, radius, schedule)
            .iter()
            .copied()
            .collect()
    }
}
