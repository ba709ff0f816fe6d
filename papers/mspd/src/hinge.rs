//! Real data: the mean hinge loss of a table whose rows are spread over the nodes.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_cell::ranges::BoundedInt;
use harness_cell::{AxisError, CellError, Dataset, Setup, Shared};
use harness_numerics::kernels::inlined::{axpy, dot};
use harness_numerics::kernels::norm;
use harness_numerics::random::shuffle;
use kit_tables::{Scaling, View, views};
use rand::Rng;
use serde::Deserialize;

use crate::network::{Graph, Network};
use crate::problems::LocalFunctions;

/// A table with two classes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Table {
    /// Tumours: benign or malignant.
    BreastCancer,
    /// Handwritten digits: 4 or 9.
    Digits,
}

/// Which rows a node has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Split {
    /// Neighbours in the file.
    InOrder,
    /// Any.
    Random,
    /// The first nodes have one class, the last the other; else any.
    ByClass,
}

impl Table {
    /// The name of its folder.
    pub const fn dataset(self) -> &'static str {
        match self {
            Self::BreastCancer => "breast-cancer",
            Self::Digits => "digits",
        }
    }

    /// Standardised features and a column of ones.
    const fn view(self) -> View {
        match self {
            Self::BreastCancer => views::BREAST_CANCER,
            Self::Digits => View {
                scaling: Scaling::Standardised,
                bias: true,
                ..views::DIGITS_FOUR_NINE
            },
        }
    }

    /// How many rows are kept, and the least mean loss on them. It comes from an independent
    /// second-order cone solver; the ball's constraint is active.
    const fn kept(self) -> (usize, f64) {
        match self {
            Self::BreastCancer => (568, 0.090_931_125_1),
            Self::Digits => (360, 0.011_869_495_1),
        }
    }
}

/// The mean of max(0, 1 − y aᵀθ) over the rows (a, y) of a table, on B(5). Of n nodes, each knows the
/// terms of its own rows, times n.
#[derive(Clone, Debug)]
pub struct Hinge {
    nodes: usize,
    /// Whole vectors: there are zeros behind the features.
    dimension: usize,
    /// y a, divided by the root of the number of features, for the rows of all nodes.
    rows: Vec<f64>,
    optimum: f64,
}

impl Hinge {
    /// The loss on a table's first rows.
    pub fn new(
        table: Table,
        dataset: &Dataset,
        nodes: usize,
        split: Split,
        rng: &mut impl Rng,
    ) -> Self {
        let classes = table.view().of(dataset);
        let (count, optimum) = table.kept();
        let mut order: Vec<usize> = (0..count).collect();
        if split != Split::InOrder {
            shuffle(rng, &mut order);
        }
        if split == Split::ByClass {
            order.sort_by(|a, b| classes.signs[*a].total_cmp(&classes.signs[*b]));
        }
        let width = classes.width;
        let (dimension, factor) = (width.next_multiple_of(8), 1.0 / (width as f64).sqrt());
        let inputs = classes.absorbed();
        let mut rows = vec![0.0; count * dimension];
        for (row, place) in rows.chunks_exact_mut(dimension).zip(order) {
            for (entry, input) in row.iter_mut().zip(&inputs[place * width..][..width]) {
                *entry = factor * input;
            }
        }
        Self {
            nodes,
            dimension,
            rows,
            optimum,
        }
    }

    /// The rows of a node, whose numbers differ by 1 at most.
    #[inline(always)]
    fn rows(&self, node: usize) -> &[f64] {
        let count = self.rows.len() / self.dimension;
        let first = |node: usize| node * count / self.nodes * self.dimension;
        &self.rows[first(node)..first(node + 1)]
    }

    /// Rows for each node.
    #[inline(always)]
    fn share(&self) -> f64 {
        (self.rows.len() / self.dimension) as f64 / self.nodes as f64
    }
}

impl LocalFunctions for Hinge {
    fn nodes(&self) -> usize {
        self.nodes
    }

    fn dimension(&self) -> usize {
        self.dimension
    }

    fn radius(&self) -> f64 {
        5.0
    }

    #[inline(always)]
    fn value(&self, node: usize, x: &[f64]) -> f64 {
        let rows = self.rows(node).chunks_exact(self.dimension);
        let losses = rows.map(|row| (1.0 - dot(row, x)).max(0.0));
        losses.sum::<f64>() / self.share()
    }

    #[inline(always)]
    fn subgradient(&self, node: usize, x: &[f64], out: &mut [f64]) {
        out.fill(0.0);
        let factor = -1.0 / self.share();
        for row in self.rows(node).chunks_exact(self.dimension) {
            if dot(row, x) < 1.0 {
                axpy(factor, row, out);
            }
        }
    }

    fn lipschitz(&self, node: usize) -> f64 {
        let rows = self.rows(node).chunks_exact(self.dimension);
        rows.map(norm).sum::<f64>() / self.share()
    }

    fn optimum(&self) -> f64 {
        self.optimum
    }
}

/// A network whose nodes share a table.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct RealData {
    graph: Network,
    nodes: BoundedInt<2, 360>,
    table: Table,
    split: Split,
}

impl Shared for RealData {
    const STREAMS: &'static [&'static str] = &["network", "instance"];

    type Made = (Graph, Hinge);

    fn validate(&self) -> Result<(), AxisError> {
        self.graph.check(self.nodes.size())
    }

    fn datasets(&self) -> Vec<&'static str> {
        vec![self.table.dataset()]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        let nodes = self.nodes.size();
        let graph = Graph::new(&self.graph, nodes, &mut setup.stream("network")?)?;
        let data = setup.dataset(self.table.dataset())?;
        let mut rng = setup.stream("instance")?;
        let problem = Hinge::new(self.table, data, nodes, self.split, &mut rng);
        Ok((graph, problem))
    }

    fn bytes((graph, problem): &Self::Made) -> usize {
        8 * (graph.nodes * graph.nodes + problem.rows.len())
    }
}
