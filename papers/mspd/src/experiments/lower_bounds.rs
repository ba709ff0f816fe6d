//! The lower bounds: Theorems 8 and 14 of the journal version, and 2 and 3 of the conference version.

use harness_cell::ranges::{BoundedInt, Within};
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome};
use serde::Deserialize;

use crate::experiments::reaching::Nodes;
use crate::extremes::min_or_nan;
use crate::fast::fused::{Descent, PrimalDual, decreasing, simulation};
use crate::fast::gossip::Gossip;
use crate::fast::primal_dual::iterations_within;
use crate::method::{Graph, Iterates, Mspd};
use crate::problems::LocalFunctions;
use crate::problems::worst_case::WorstCase;

pub(super) type Horizon = BoundedInt<1, 3_000>;
pub(super) type Delay = Within<1, 1_000_000>;

/// Returns the path with the given number of nodes.
pub(super) fn path(nodes: usize) -> Result<Graph, CellError> {
    let edges: Vec<_> = (1..nodes).map(|node| (node - 1, node)).collect();
    Graph::from_edges(nodes, &edges).map_err(|error| CellError::Bug(error.to_string()))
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
pub(super) enum Theorem {
    /// Theorem 8: the two end nodes hold the function.
    Centralised,
    /// Theorem 14: the outer thirds of the path hold it.
    Decentralised,
}

impl Theorem {
    /// Returns the number of nodes at each end of the path that hold the function.
    pub(super) const fn group_size(self, nodes: usize) -> usize {
        match self {
            Self::Centralised => 1,
            Self::Decentralised => (nodes + 1) / 3,
        }
    }

    /// Returns the bound √(1/(1 + c)² + 1/(1 + t))/36 on the error until time t, for the delay τ. Here c is
    /// proportional to the number of times that a message can cross the path.
    ///
    /// Theorem 14 is Theorem 8 with `L_ℓ = 3 L_g`, so both have the constant 1/36 here.
    fn lower_bound(self, path: &Graph, t: f64, tau: f64) -> f64 {
        let diameter = (path.nodes - 1) as f64;
        let c = match self {
            Self::Centralised => t / (2.0 * diameter * tau),
            Self::Decentralised => 2.0 * t * path.gap.sqrt() / tau,
        };
        libm::hypot(1.0 / (1.0 + c), 1.0 / (1.0 + t).sqrt()) / 36.0
    }
}

/// The initial step sizes of descent, in units of R/L.
const INITIAL_STEP_SIZES: [f64; 5] = [0.01, 0.03, 0.1, 0.3, 1.0];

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
        let nodes = self.nodes.size();
        let graph = path(nodes)?;
        let group = self.theorem.group_size(nodes);
        let problem = WorstCase::new(nodes, group, *self.horizon, *self.delay);

        // The function is 0 at the starting point.
        let mut lowest = -problem.optimum();
        let mut iterations = 0;
        self.run_method(&graph, &problem, |iterates| {
            lowest = min_or_nan(lowest, iterates.errors(&problem).best);
            lowest = min_or_nan(lowest, iterates.last_errors(&problem).best);
            iterations = iterates.count;
            cell.check_stop()
        })?;

        let t = *self.horizon as f64;
        let bound = self.theorem.lower_bound(&graph, t, *self.delay);
        cell.scalars(&[
            ("lowest-over-bound", lowest / bound),
            ("lowest-over-floor", lowest / problem.floor()),
            ("iterations", iterations as f64),
        ])?;
        Ok(Outcome::Done)
    }
}

impl LowerBound {
    /// Runs the method until its time is up, and calls `observe` after every iteration.
    fn run_method(
        &self,
        graph: &Graph,
        problem: &WorstCase,
        mut observe: impl FnMut(&Iterates) -> Result<(), CellError>,
    ) -> Result<(), CellError> {
        let time = *self.horizon as f64 * self.overrun.map_or(1.0, |factor| *factor as f64);
        let gossip = Gossip::plain(graph);

        match self.method {
            Method::Journal => {
                let schedule = Mspd::journal_within(&simulation(graph, problem), time, *self.delay);
                let mut method = PrimalDual::new(problem, &gossip, schedule.inner);
                for _ in 0..schedule.outer {
                    method.step();
                    observe(&method.iterates)?;
                }
            }
            Method::Descent => {
                let averaging = gossip.averaging();
                for first in INITIAL_STEP_SIZES {
                    let mut method = Descent::new(problem, &averaging, 1, 1.0, decreasing(first));
                    for _ in 0..iterations_within(time, 1.0 + *self.delay) {
                        method.step();
                        observe(&method.iterates)?;
                    }
                }
            }
        }
        Ok(())
    }
}
