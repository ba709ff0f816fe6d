//! Experiments with a fixed number of inner steps: the outer iterations that it needs, and the error that it leaves.

use harness_cell::ranges::BoundedInt;
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use serde::Deserialize;

use crate::experiments::reaching::{Hard, Method, Pairs, outer_iterations};
use crate::extremes::min_or_nan;
use crate::fast::fused::{Descent, PrimalDual, decreasing};
use crate::fast::gossip::Gossip;
use crate::problems::LocalFunctions;
use crate::problems::hard_path::HardPath;
use crate::problems::hinge::{Hinge, Split, Table};
use crate::problems::network::{Family, Graph, Network};

type Inner = BoundedInt<1, 10_000>;

/// Measures the outer iterations that MSPD needs with a given M.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct InnerNeeded {
    problem: Problem,
    pairs: Pairs,
    inner: Inner,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Problem {
    /// The hard instance on a path of 9 nodes.
    Hard,
    /// The hinge loss of real data on a path of 8 nodes, with ε = 0.08/2^k.
    Hinge,
}

const TABLE: Table = Table::BreastCancer;

impl Experiment for InnerNeeded {
    fn datasets(&self) -> Vec<&'static str> {
        match self.problem {
            Problem::Hard => Vec::new(),
            Problem::Hinge => vec![TABLE.dataset()],
        }
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut rng = cell.stream("weights")?;
        if self.problem == Problem::Hinge {
            let accuracy = 0.08 / (1_u64 << *self.pairs) as f64;
            let data = cell.dataset(TABLE.dataset())?;
            let problem = Hinge::try_new(TABLE, data, 8, Split::InOrder, &mut rng)?;
            return self.measure(&problem, accuracy, cell);
        }
        let problem = HardPath::random(9, self.pairs.size(), false, &mut rng);
        self.measure(&problem, problem.accuracy(), cell)
    }
}

impl InnerNeeded {
    fn measure(
        &self,
        problem: &impl LocalFunctions,
        accuracy: f64,
        cell: &CellContext<'_>,
    ) -> CellResult {
        let path = Network::Of(Family::Path);
        let graph = Graph::new(&path, problem.nodes(), &mut cell.stream("weights")?)?;
        let gossip = Gossip::chebyshev(&graph);
        let x = problem.radius() * problem.local_lipschitz() / accuracy;

        let stop = || cell.check_stop();
        let iterations = outer_iterations(problem, &gossip, *self.inner, accuracy, 4.0 * x, stop)?;

        cell.scalars(&[
            ("inner", *self.inner as f64),
            ("iterations", iterations),
            ("inverse-accuracy", x),
        ])?;
        Ok(Outcome::Done)
    }
}

/// Measures the error relative to the communication lower bound after a given number of rounds.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ErrorAfterRounds {
    method: Method,
    inner: Inner,
    /// The number of rounds, in multiples of the lower bound (2k − 1)(n/3 + 1).
    walls: BoundedInt<1, 1_000>,
}

impl Experiment for ErrorAfterRounds {
    fn validate(&self) -> Result<(), AxisError> {
        if matches!(self.method, Method::Journal | Method::Conference) {
            let message =
                "this method chooses its own inner steps; use `single-step` or `mspd` to set them";
            return Err(AxisError::invalid("method", message));
        }
        Ok(())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (graph, problem) = &*cell.shared::<Hard>()?;
        let gossip = self.method.gossip(graph);
        let steps = *self.walls * problem.wall() / gossip.rounds;
        let (worst, lowest) = if self.method.is_primal_dual() {
            self.mspd_errors(problem, &gossip, steps, cell)?
        } else {
            self.descent_errors(problem, &gossip, steps, cell)?
        };

        let floor = -problem.optimum();
        cell.scalars(&[
            ("worst-over-floor", worst / floor),
            ("lowest-over-floor", lowest / floor),
        ])?;
        Ok(Outcome::Done)
    }
}

impl ErrorAfterRounds {
    /// Returns the worst node's final error, and the lowest error of any node at any time.
    fn mspd_errors(
        &self,
        problem: &HardPath,
        gossip: &Gossip,
        steps: u64,
        cell: &CellContext<'_>,
    ) -> Result<(f64, f64), CellError> {
        let mut worst = f64::INFINITY;
        let mut lowest = f64::INFINITY;
        let mut method = PrimalDual::new(problem, gossip, *self.inner);
        for _ in 0..steps {
            cell.check_stop()?;
            method.step();

            let errors = method.iterates.errors(problem);
            worst = errors.worst;
            lowest = min_or_nan(lowest, errors.best);
            lowest = min_or_nan(lowest, method.iterates.last_errors(problem).best);
        }
        Ok((worst, lowest))
    }

    /// Returns the errors of the worst and of the best node, each at its best setting and iteration.
    fn descent_errors(
        &self,
        problem: &HardPath,
        averaging: &Gossip,
        steps: u64,
        cell: &CellContext<'_>,
    ) -> Result<(f64, f64), CellError> {
        let locals: &[u64] = match self.method {
            Method::ChebyshevDescent => &[1, 4, 30],
            _ => &[1],
        };

        let mut worst = f64::INFINITY;
        let mut lowest = f64::INFINITY;
        for &local in locals {
            let factor = 1.0 / (local as f64).sqrt();
            for first in [0.03, 0.1, 0.3, 1.0, 3.0] {
                let mut method = Descent::new(problem, averaging, local, factor, decreasing(first));
                for _ in 0..steps {
                    cell.check_stop()?;
                    method.step();
                    worst = worst.min(method.iterates.error(problem));
                    lowest = min_or_nan(lowest, method.iterates.errors(problem).best);
                    lowest = min_or_nan(lowest, method.iterates.last_errors(problem).best);
                }
            }
        }
        Ok((worst, lowest))
    }
}
