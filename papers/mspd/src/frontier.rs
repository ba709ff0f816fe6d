//! The accuracy of MSPD against simulated time, with one hard instance for each k.

use harness_cell::ranges::Within;
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use serde::Deserialize;

use crate::gossip::Gossip;
use crate::hard_path::HardPath;
use crate::network::{Family, Graph, Network};
use crate::problems::LocalFunctions;
use crate::reaching::{Nodes, Pairs, outer_iterations, thirds};

/// The iteration counts of MSPD on a path, which do not depend on the delay.
#[derive(Debug, Deserialize)]
pub(crate) struct Needs {
    nodes: Nodes,
    /// The largest k.
    pairs: Pairs,
}

/// The iteration counts for one instance.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Need {
    /// The local Lipschitz constant `L_ℓ`.
    lipschitz: f64,
    /// The target accuracy ε.
    accuracy: f64,
    /// The outer iterations T needed to reach ε.
    outer: f64,
    /// The inner steps M.
    inner: f64,
}

impl Shared for Needs {
    const STREAMS: &'static [&'static str] = &["weights"];

    /// The path's eigengap, the rounds per outer iteration, and the counts for k = 1, 2, …
    type Made = (f64, u64, Vec<Need>);

    fn validate(&self) -> Result<(), AxisError> {
        thirds(self.nodes)
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        let nodes = self.nodes.size();
        let path = Network::Of(Family::Path);
        let graph = Graph::new(&path, nodes, &mut setup.stream("weights")?)?;
        let gossip = Gossip::chebyshev(&graph);
        let need = |pairs| {
            let mut rng = setup.stream("weights")?;
            let problem = HardPath::random(nodes, pairs, false, &mut rng);
            let (lipschitz, accuracy) = (problem.local_lipschitz(), problem.accuracy());
            let inner = (lipschitz / accuracy).ceil();
            let (steps, max_outer) = (inner as u64, 4.0 * inner);
            Ok(Need {
                lipschitz,
                accuracy,
                outer: outer_iterations(&problem, &gossip, steps, accuracy, max_outer, || Ok(()))?,
                inner,
            })
        };
        let needs = (1..=self.pairs.size()).map(need);
        Ok((
            graph.gap,
            gossip.rounds,
            needs.collect::<Result<_, CellError>>()?,
        ))
    }

    fn bytes((_, _, needs): &Self::Made) -> usize {
        size_of_val(&needs[..])
    }
}

/// Measures the time to each accuracy for one delay.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Frontier {
    delay: Within<0, 1_000_000>,
}

impl Experiment for Frontier {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        // The constants of time = A X² + B Xτ/√γ, chosen between the values fitted in pilot runs.
        let (a, b) = (0.95, 0.85);
        let shared = cell.shared::<Needs>()?;
        let (gap, rounds, needs) = &*shared;
        for (pairs, need) in (1..).zip(needs) {
            let time = need.outer * (*rounds as f64 * *self.delay + need.inner);
            // Solve the fitted model for the ε that it predicts at this time.
            let network = b * *self.delay / gap.sqrt();
            let root = (0.25 * network * network + a * time).sqrt();
            let values = [
                ("time", time),
                ("accuracy", need.accuracy),
                ("fitted", need.lipschitz * (0.5 * network + root) / time),
                ("communication", need.lipschitz * network / time),
            ];
            cell.at(pairs, &values)?;
        }
        Ok(Outcome::Done)
    }
}
