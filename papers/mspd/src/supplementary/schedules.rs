//! Experiments with fixed schedules: the error that they leave, and the inner steps that they need.
//!
//! X is the inverse accuracy `RL_ℓ/ε`.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use serde::Deserialize;

use crate::experiments::reaching::{Hard, Method, Pairs, outer_iterations};
use crate::extremes::{max_or_nan, min_or_nan};
use crate::fast::fused::{Descent, PrimalDual, bound, decreasing};
use crate::fast::gossip::Gossip;
use crate::problems::LocalFunctions;
use crate::problems::hard_path::HardPath;
use crate::problems::hinge::{Hinge, Split, Table};
use crate::problems::network::{Family, Graph, Network};

type Inner = BoundedInt<1, 10_000>;

/// Measures the error after T = M = ⌈factor × X⌉, and its largest ratio to the theoretical bounds
/// during the run.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Scheduled {
    factor: Positive,
    /// Whether the iterates stay at the starting point, as a control.
    #[serde(default)]
    at_rest: bool,
}

impl Experiment for Scheduled {
    fn validate(&self) -> Result<(), AxisError> {
        if *self.factor > 100.0 {
            let message = "a schedule has a factor of at most 100";
            return Err(AxisError::invalid("factor", message));
        }
        Ok(())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (graph, problem) = &*cell.shared::<Hard>()?;
        let gossip = Gossip::chebyshev(graph);
        let count = (*self.factor * problem.local_lipschitz() / problem.accuracy()).ceil();
        let mut method = PrimalDual::new(problem, &gossip, count as u64);

        let mut defects = 0.0;
        let mut over_bound = 0.0_f64;
        let mut over_certificate = 0.0_f64;
        for t in 1..=count as u64 {
            cell.check_stop()?;
            if !self.at_rest {
                method.step();
                defects += method.defect();
            }
            let error = method.iterates.errors(problem).mean;
            let certificate = bound(problem, &gossip, t, f64::INFINITY) + defects / t as f64;
            over_bound = max_or_nan(over_bound, error / bound(problem, &gossip, t, count));
            over_certificate = max_or_nan(over_certificate, error / certificate);
        }

        let errors = method.iterates.errors(problem);
        cell.scalars(&[
            ("relative-error", errors.worst / problem.accuracy()),
            ("error-over-bound", over_bound),
            ("error-over-certificate", over_certificate),
        ])?;
        Ok(Outcome::Done)
    }
}

/// Measures the outer iterations of MSPD for a given M, or searches for the smallest M for which T
/// ≤ 2X suffices.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct InnerNeeded {
    problem: Problem,
    pairs: Pairs,
    inner: Option<Inner>,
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

        let outer = |inner: f64, limit| {
            let stop = || cell.check_stop();
            outer_iterations(problem, &gossip, inner as u64, accuracy, limit, stop)
        };
        let (inner, iterations) = if let Some(inner) = self.inner {
            let inner = *inner as f64;
            (inner, outer(inner, 4.0 * x)?)
        } else {
            // Raise M by a tenth, and by at least 1, until it suffices or exceeds the theorem's 4X.
            let mut inner = 3.0_f64;
            loop {
                let iterations = outer(inner.round(), 2.0 * x)?;
                if iterations.is_finite() || inner > 4.0 * x {
                    break (inner.round(), iterations);
                }
                inner = (1.1 * inner).max(inner.round() + 1.0);
            }
        };

        cell.scalars(&[
            ("inner", inner),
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
        if self.method == Method::Journal {
            let message = "`journal` chooses its own inner steps; use `single-step` to set them";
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
