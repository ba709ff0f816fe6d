//! Experiments on the hard paths: what it takes to reach ε, and what is left of a floor.

use harness_cell::ranges::BoundedInt;
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use kit_optimisers::StepSizes;
use serde::Deserialize;

use crate::gossip::Gossip;
use crate::hard_path::HardPath;
use crate::methods::{Descent, PrimalDual, decreasing};
use crate::network::{Graph, Network};
use crate::problems::LocalFunctions;

pub(crate) type Nodes = BoundedInt<3, 99>;
/// k: beyond, a run takes minutes.
pub(crate) type Pairs = BoundedInt<1, 12>;

/// A network with the hard functions on it.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Hard {
    graph: Network,
    nodes: Nodes,
    pairs: Pairs,
    /// Whether β = 0.
    #[serde(default)]
    communication_alone: bool,
}

/// Refuses numbers of nodes without thirds.
pub(crate) fn thirds(nodes: Nodes) -> Result<(), AxisError> {
    let message = "the hard functions need a multiple of 3 nodes";
    let refuse = || AxisError::invalid("nodes", message);
    nodes.is_multiple_of(3).then_some(()).ok_or_else(refuse)
}

impl Shared for Hard {
    const STREAMS: &'static [&'static str] = &["weights"];

    type Made = (Graph, HardPath);

    fn validate(&self) -> Result<(), AxisError> {
        thirds(self.nodes)?;
        self.graph.check(self.nodes.size())
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        let mut rng = setup.stream("weights")?;
        let (nodes, pairs) = (self.nodes.size(), self.pairs.size());
        let problem = HardPath::random(nodes, pairs, self.communication_alone, &mut rng);
        Ok((Graph::new(&self.graph, nodes, &mut rng)?, problem))
    }

    fn bytes((graph, problem): &Self::Made) -> usize {
        8 * (graph.nodes * graph.nodes + 4 * problem.nodes())
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Method {
    /// Chebyshev gossip, M local steps.
    Mspd,
    /// The same with one plain round in each outer iteration.
    SingleStep,
    /// Subgradient descent with Chebyshev gossip and several local steps.
    ChebyshevDescent,
    /// Decentralised descent: one plain round, one subgradient.
    Descent,
    /// One subgradient between exact averages.
    ExactDescent,
}

impl Method {
    /// The gossip of a primal–dual method, or the averaging matrix of a descent.
    pub(crate) fn gossip(self, graph: &Graph) -> Gossip {
        match self {
            Self::Mspd => Gossip::chebyshev(graph),
            Self::SingleStep => Gossip::plain(graph),
            Self::ChebyshevDescent => Gossip::chebyshev(graph).averaging(),
            Self::Descent => Gossip::plain(graph).averaging(),
            Self::ExactDescent => Gossip::exact(graph.nodes),
        }
    }

    pub(crate) const fn is_primal_dual(self) -> bool {
        matches!(self, Self::Mspd | Self::SingleStep)
    }
}

/// The first outer iteration after which the average of the worst node is at the accuracy; infinite
/// if there is none up to `most`.
pub(crate) fn outer_iterations(
    problem: &impl LocalFunctions,
    gossip: &Gossip,
    inner: u64,
    accuracy: f64,
    most: f64,
    check_stop: impl Fn() -> Result<(), CellError>,
) -> Result<f64, CellError> {
    let mut method = PrimalDual::new(problem, gossip, inner);
    while (method.iterates.count as f64) < most {
        check_stop()?;
        method.step();
        if method.iterates.are_within(accuracy, problem) {
            return Ok(method.iterates.count as f64);
        }
    }
    Ok(f64::INFINITY)
}

/// Step sizes that descent with Chebyshev gossip is tuned over.
const TUNED: [StepSizes; 4] = [
    decreasing(1.0),
    decreasing(0.3),
    StepSizes::Constant(0.1),
    StepSizes::Constant(0.03),
];
/// The same for plain descent.
const TUNED_PLAIN: [StepSizes; 3] = [decreasing(1.0), decreasing(0.3), decreasing(0.1)];

/// τ at which times are recorded.
const DELAYS: [(&str, f64); 8] = [
    ("time-0", 0.0),
    ("time-1", 1.0),
    ("time-3", 3.0),
    ("time-10", 10.0),
    ("time-30", 30.0),
    ("time-100", 100.0),
    ("time-300", 300.0),
    ("time-1000", 1000.0),
];

/// Outer iterations, rounds and subgradients until ε.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Reach {
    method: Method,
    #[serde(default)]
    inner_steps: InnerSteps,
}

/// M of the primal–dual methods, X = `RL_ℓ/ε`.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum InnerSteps {
    /// ⌈X⌉.
    #[default]
    Linear,
    /// ⌈3X⌉.
    Triple,
    /// ⌈X²/29⌉.
    Quadratic,
}

impl Reach {
    /// For each ℓ: phases (outer iterations) until ε, rounds and subgradients in each.
    fn costs(
        &self,
        graph: &Graph,
        problem: &HardPath,
        cell: &CellContext<'_>,
    ) -> Result<Vec<[f64; 3]>, CellError> {
        let gossip = self.method.gossip(graph);
        let (rounds, accuracy) = (gossip.rounds as f64, problem.accuracy());
        if self.method.is_primal_dual() {
            let x = problem.local_lipschitz() / accuracy;
            let inner = match self.inner_steps {
                InnerSteps::Linear => x,
                InnerSteps::Triple => 3.0 * x,
                InnerSteps::Quadratic => x * x / 29.0,
            };
            let inner = inner.ceil();
            let most = match self.method {
                Method::Mspd => 4.0 * inner,
                _ => 4.0 * inner / gossip.root_gap,
            };
            let stop = || cell.check_stop();
            let phases = outer_iterations(problem, &gossip, inner as u64, accuracy, most, stop)?;
            return Ok(vec![[phases, rounds, inner]]);
        }
        let (locals, sizes, most): (&[u64], &[StepSizes], f64) = match self.method {
            Method::ChebyshevDescent => {
                let most = 8.0 * problem.least_subgradients() as f64;
                (&[1, 4, 16], &TUNED, most)
            }
            _ => (&[1], &TUNED_PLAIN, 100.0 / graph.gap),
        };
        let mut costs = Vec::new();
        for &local in locals {
            let factor = 1.0 / (local as f64).sqrt();
            let begin = |sizes: &StepSizes| Descent::new(problem, &gossip, local, factor, *sizes);
            // Side by side: the first to arrive ends the search of all.
            let mut methods: Vec<_> = sizes.iter().map(begin).collect();
            let mut arrives = || {
                methods.iter_mut().for_each(Descent::step);
                methods.iter().any(|method| method.is_within(accuracy))
            };
            let mut phases = f64::INFINITY;
            for phase in 1..=(most / local as f64).ceil() as u64 {
                cell.check_stop()?;
                if arrives() {
                    phases = phase as f64;
                    break;
                }
            }
            costs.push([phases, rounds, local as f64]);
        }
        Ok(costs)
    }
}

impl Experiment for Reach {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let hard = cell.shared::<Hard>()?;
        let (graph, problem) = &*hard;
        let costs = self.costs(graph, problem, cell)?;
        let least =
            |of: &dyn Fn(&[f64; 3]) -> f64| costs.iter().map(of).fold(f64::INFINITY, f64::min);
        let time = |delay: f64| least(&|[phases, rounds, local]| phases * (rounds * delay + local));
        let subgradients = problem.least_subgradients() as f64;
        let floor = |delay: f64| subgradients.max(delay * problem.wall() as f64);
        let over = DELAYS.map(|(_, delay)| time(delay) / floor(delay));
        cell.scalars(&DELAYS.map(|(name, delay)| (name, time(delay))))?;
        cell.scalars(&[
            ("iterations", least(&|[phases, ..]| *phases)),
            ("rounds", least(&|[phases, rounds, _]| phases * rounds)),
            ("subgradients-per-dimension", time(0.0) / subgradients),
            ("time-over-floor", over.into_iter().fold(0.0, f64::max)),
            (
                "inverse-accuracy",
                problem.local_lipschitz() / problem.accuracy(),
            ),
            ("gap", graph.gap),
        ])?;
        Ok(Outcome::Done)
    }
}
