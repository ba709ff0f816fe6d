//! Random weighted-median problems, and the effect of the dual step size at equal computation.

use harness_cell::ranges::BoundedInt;
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use serde::Deserialize;

use crate::fast::fused::PrimalDual;
use crate::fast::gossip::Gossip;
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

/// Measures the errors after N² subgradients per node.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct EqualWork {
    method: Variant,
    iterations: BoundedInt<1, 1_000>,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Variant {
    /// T = M = N with Chebyshev gossip.
    Mspd,
    /// The same, with the printed dual step size, in which η replaces τ.
    MisprintedStep,
}

impl Experiment for EqualWork {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (graph, problem) = &*cell.shared::<Medians>()?;
        let gossip = match self.method {
            Variant::Mspd => Gossip::chebyshev(graph),
            Variant::MisprintedStep => Gossip::chebyshev(graph).misjudged(),
        };

        let mut method = PrimalDual::new(problem, &gossip, *self.iterations);
        for _ in 0..*self.iterations {
            cell.check_stop()?;
            method.step();
        }

        cell.scalars(&[
            ("worst-error", method.iterates.errors(problem).worst),
            ("disagreement", method.iterates.disagreement()),
        ])?;
        Ok(Outcome::Done)
    }
}
