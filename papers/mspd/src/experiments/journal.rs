//! Experiments on the journal's theorems: MSPD's printed schedule, and the lower bounds.

use std::marker::PhantomData;

use harness_cell::ranges::{BoundedInt, Within};
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared};
use serde::Deserialize;

use crate::experiments::reaching::Nodes;
use crate::fast::fused::{Descent, PrimalDual, decreasing, simulation};
use crate::fast::gossip::Gossip;
use crate::fast::primal_dual::iterations_within;
use crate::method::{Graph, Iterates, Mspd};
use crate::problems::LocalFunctions;
use crate::problems::hard_path::HardPath;
use crate::problems::worst_case::WorstCase;

/// A problem with a target accuracy below its lower bound.
pub(crate) trait Target: LocalFunctions {
    /// Returns the accuracy ε.
    fn target(&self) -> f64;
}

impl Target for HardPath {
    fn target(&self) -> f64 {
        self.accuracy()
    }
}

impl Target for WorstCase {
    fn target(&self) -> f64 {
        0.5 * self.floor()
    }
}

type Horizon = BoundedInt<1, 3_000>;
type Delay = Within<1, 1_000_000>;

/// A path with the worst-case function of Theorem 14.
#[derive(Debug, Deserialize)]
pub(crate) struct WorstCasePath {
    nodes: Nodes,
    horizon: Horizon,
    delay: Delay,
}

impl Shared for WorstCasePath {
    const STREAMS: &'static [&'static str] = &[];

    type Made = (Graph, WorstCase);

    fn make(&self, _: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        let nodes = self.nodes.size();
        let problem = WorstCase::new(nodes, (nodes + 1) / 3, *self.horizon, *self.delay);
        Ok((path(nodes)?, problem))
    }

    fn bytes((graph, _): &Self::Made) -> usize {
        24 * graph.nodes
    }
}

fn path(nodes: usize) -> Result<Graph, CellError> {
    let edges: Vec<_> = (1..nodes).map(|node| (node - 1, node)).collect();
    Graph::from_edges(nodes, &edges).map_err(|error| CellError::Bug(error.to_string()))
}

/// Runs Algorithm 3 on the problem `S`, and compares its error with ε and with Theorem 18.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", bound = "")]
pub(crate) struct JournalSchedule<S> {
    /// The divisor of the printed T and M, as a control.
    shorten: Option<BoundedInt<1, 1_000>>,
    /// Whether the iterates stay at the starting point, as a control.
    #[serde(default)]
    at_rest: bool,
    #[serde(skip)]
    on: PhantomData<S>,
}

impl<P: Target, S: Shared<Made = (Graph, P)>> Experiment for JournalSchedule<S> {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let instance = cell.shared::<S>()?;
        let (graph, problem) = &*instance;
        let divisor = self.shorten.map_or(1.0, |divisor| *divisor as f64);
        let Mspd { outer, inner, .. } =
            Mspd::journal(&simulation(graph, problem), divisor * problem.target());
        let gossip = Gossip::plain(graph);
        let (scale, root) = (
            problem.radius() * problem.local_lipschitz(),
            gossip.root_gap,
        );
        let bound = |t: u64| scale * (1.0 / (root * t as f64) + root / inner as f64);

        let mut method = PrimalDual::new(problem, &gossip, inner);
        let mut over_bound = 0.0_f64;
        for t in 1..=outer {
            cell.check_stop()?;
            if !self.at_rest {
                method.step();
            }
            let error = problem.average(&method.iterates.mean()) - problem.optimum();
            over_bound = over_bound.max(error / bound(t));
        }
        let errors = method.iterates.errors(problem);
        cell.scalars(&[
            ("mean-over-accuracy", errors.mean / problem.target()),
            ("worst-over-accuracy", errors.worst / problem.target()),
            ("error-over-bound", over_bound),
            ("iterations", outer as f64),
            ("inner", inner as f64),
        ])?;
        Ok(Outcome::Done)
    }
}

/// Measures the lowest error of any node until time t, on the worst-case function built for t.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct LowerBound {
    theorem: Theorem,
    nodes: Nodes,
    horizon: Horizon,
    delay: Delay,
    method: Method,
    /// The running time as a multiple of t, as a control.
    overrun: Option<BoundedInt<1, 100_000>>,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Theorem {
    /// Theorem 8: the two end nodes hold the function.
    Centralised,
    /// Theorem 14: the outer thirds of the path hold it.
    Decentralised,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    /// The journal's MSPD, with the schedule that fits the time.
    Journal,
    /// Decentralised subgradient descent with the best of five step sizes.
    Descent,
}

impl Experiment for LowerBound {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (nodes, t, delay) = (self.nodes.size(), *self.horizon as f64, *self.delay);
        let graph = path(nodes)?;
        // Theorem 14 is Theorem 8 with L_ℓ = 3 L_g, so both have the constant 1/36 here.
        let (group, crossings) = match self.theorem {
            Theorem::Centralised => (1, t / (2.0 * (nodes - 1) as f64 * delay)),
            Theorem::Decentralised => ((nodes + 1) / 3, 2.0 * t * graph.gap.sqrt() / delay),
        };
        let bound = libm::hypot(1.0 / (1.0 + crossings), 1.0 / (1.0 + t).sqrt()) / 36.0;
        let problem = WorstCase::new(nodes, group, *self.horizon, delay);

        let time = t * self.overrun.map_or(1.0, |factor| *factor as f64);
        let (mut lowest, mut iterations) = (-problem.optimum(), 0);
        let mut observe = |iterates: &Iterates| {
            lowest = lowest.min(iterates.errors(&problem).best);
            lowest = lowest.min(iterates.last_errors(&problem).best);
            iterations = iterates.count;
            cell.check_stop()
        };
        match self.method {
            Method::Journal => {
                let schedule = Mspd::journal_within(&simulation(&graph, &problem), time, delay);
                let gossip = Gossip::plain(&graph);
                let mut method = PrimalDual::new(&problem, &gossip, schedule.inner);
                for _ in 0..schedule.outer {
                    method.step();
                    observe(&method.iterates)?;
                }
            }
            Method::Descent => {
                let averaging = Gossip::plain(&graph).averaging();
                for first in [0.01, 0.03, 0.1, 0.3, 1.0] {
                    let mut method = Descent::new(&problem, &averaging, 1, 1.0, decreasing(first));
                    for _ in 0..iterations_within(time, 1.0 + delay) {
                        method.step();
                        observe(&method.iterates)?;
                    }
                }
            }
        }
        cell.scalars(&[
            ("lowest-over-bound", lowest / bound),
            ("lowest-over-floor", lowest / problem.floor()),
            ("iterations", iterations as f64),
        ])?;
        Ok(Outcome::Done)
    }
}
