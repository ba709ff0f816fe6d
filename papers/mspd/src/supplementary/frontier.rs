//! The accuracy of MSPD against simulated time, with one hard instance for each number k of
//! coordinate pairs.

use harness_cell::ranges::Within;
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use serde::Deserialize;

use crate::experiments::reaching::{Nodes, Pairs, check_thirds, outer_iterations};
use crate::fast::gossip::Gossip;
use crate::problems::LocalFunctions;
use crate::problems::hard_path::HardPath;
use crate::problems::network::{Family, Graph, Network};

/// The iteration counts of MSPD on a path, which do not depend on the delay.
#[derive(Debug, Deserialize)]
pub(crate) struct IterationCounts {
    nodes: Nodes,
    /// The largest k.
    pairs: Pairs,
    #[serde(default)]
    method: Version,
}

/// The version of MSPD.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Version {
    /// Chebyshev gossip and M = ⌈`RL_ℓ`/ε⌉.
    #[default]
    Mspd,
    /// Plain gossip and the printed M = ⌈2`RL_ℓ`√γ/ε⌉.
    Journal,
}

impl Version {
    fn count_iterations(self, problem: &HardPath, gossip: &Gossip) -> Result<Counts, CellError> {
        let lipschitz = problem.local_lipschitz();
        let accuracy = problem.accuracy();
        let x = lipschitz / accuracy;
        let root_gamma = gossip.root_gap;
        let (inner, limit) = match self {
            Self::Mspd => (x.ceil(), 4.0 * x.ceil()),
            Self::Journal => ((2.0 * x * root_gamma).ceil(), 4.0 * x / root_gamma),
        };

        let outer = outer_iterations(problem, gossip, inner as u64, accuracy, limit, || Ok(()))?;
        Ok(Counts {
            lipschitz,
            accuracy,
            outer,
            inner,
        })
    }
}

/// The iteration counts for one instance.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Counts {
    /// The local Lipschitz constant `L_ℓ`.
    lipschitz: f64,
    /// The target accuracy ε.
    accuracy: f64,
    /// The outer iterations T needed to reach ε.
    outer: f64,
    /// The inner steps M.
    inner: f64,
}

impl Shared for IterationCounts {
    const STREAMS: &'static [&'static str] = &["weights"];

    /// The path's eigengap, the rounds per outer iteration, and the counts for k = 1, 2, …
    type Made = (f64, u64, Vec<Counts>);

    fn validate(&self) -> Result<(), AxisError> {
        check_thirds(self.nodes)
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        let nodes = self.nodes.size();
        let path = Network::Of(Family::Path);
        let graph = Graph::new(&path, nodes, &mut setup.stream("weights")?)?;
        let gossip = match self.method {
            Version::Mspd => Gossip::chebyshev(&graph),
            Version::Journal => Gossip::plain(&graph),
        };

        let mut all_counts = Vec::new();
        for pairs in 1..=self.pairs.size() {
            let problem = HardPath::random(nodes, pairs, false, &mut setup.stream("weights")?);
            all_counts.push(self.method.count_iterations(&problem, &gossip)?);
        }
        Ok((graph.gap, gossip.rounds, all_counts))
    }

    fn bytes((_, _, all_counts): &Self::Made) -> usize {
        size_of_val(&all_counts[..])
    }
}

/// Measures the time to each accuracy for one delay.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Frontier {
    delay: Within<0, 1_000_000>,
}

/// A in the model time = A X² + B Xτ/√γ, where X = RL/ε. A and B lie between the values that were fitted
/// in pilot runs of the conference version.
const COMPUTATION_CONSTANT: f64 = 0.95;
/// B in the same model.
const COMMUNICATION_CONSTANT: f64 = 0.85;

impl Experiment for Frontier {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (gap, rounds, all_counts) = &*cell.shared::<IterationCounts>()?;
        for (pairs, counts) in (1..).zip(all_counts) {
            let time = counts.outer * (*rounds as f64 * *self.delay + counts.inner);

            // Solve the fitted model for the ε that it predicts at this time.
            let network = COMMUNICATION_CONSTANT * *self.delay / gap.sqrt();
            let root = (0.25 * network * network + COMPUTATION_CONSTANT * time).sqrt();
            let values = [
                ("time", time),
                ("accuracy", counts.accuracy),
                ("fitted", counts.lipschitz * (0.5 * network + root) / time),
                ("communication", counts.lipschitz * network / time),
            ];
            cell.at(pairs, &values)?;
        }
        Ok(Outcome::Done)
    }
}
