//! Random weighted-median problems.

use harness_cell::ranges::BoundedInt;
use harness_cell::{AxisError, CellError, Setup, Shared};
use serde::Deserialize;

use crate::problems::network::{Graph, Network};
use crate::problems::{LocalFunctions, Median};

/// A graph with a random weighted-median problem.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Medians {
    graph: Network,
    nodes: BoundedInt<2, 1_024>,
    dimension: BoundedInt<1, 1_000>,
}

impl Shared for Medians {
    const STREAMS: &'static [&'static str] = &["network", "instance"];

    type Made = (Graph, Median);

    fn validate(&self) -> Result<(), AxisError> {
        self.graph.check(self.nodes.size())
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        let nodes = self.nodes.size();
        let graph = Graph::new(&self.graph, nodes, &mut setup.stream("network")?)?;

        // The heavy nodes lie on one side of the graph's bottleneck.
        let mut order: Vec<usize> = (0..nodes).collect();
        if !self.graph.is_ordered() {
            order.sort_by(|a, b| graph.fiedler[*a].total_cmp(&graph.fiedler[*b]));
        }
        let mut heavy = vec![false; nodes];
        for &node in &order[..nodes / 2] {
            heavy[node] = true;
        }

        let dimension = self.dimension.size();
        let median = Median::random(&heavy, dimension, &mut setup.stream("instance")?);
        Ok((graph, median))
    }

    fn bytes((graph, median): &Self::Made) -> usize {
        8 * graph.nodes * (graph.nodes + median.dimension())
    }
}
