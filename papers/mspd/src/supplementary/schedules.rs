//! The error that a fixed number of inner steps leaves after a given number of rounds.

use harness_cell::ranges::BoundedInt;
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use serde::Deserialize;

use crate::experiments::reaching::{Hard, Method};
use crate::fast::fused::{Descent, PrimalDual, decreasing};
use crate::fast::gossip::Gossip;
use crate::problems::LocalFunctions;
use crate::problems::hard_path::HardPath;

/// Measures the error relative to the communication lower bound after a given number of rounds.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ErrorAfterRounds {
    method: Method,
    inner: BoundedInt<1, 10_000>,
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
        let worst = if self.method.is_primal_dual() {
            self.mspd_error(problem, &gossip, steps, cell)?
        } else {
            self.descent_error(problem, &gossip, steps, cell)?
        };

        let floor = -problem.optimum();
        cell.scalar("worst-over-floor", worst / floor)?;
        Ok(Outcome::Done)
    }
}

impl ErrorAfterRounds {
    /// Returns the worst node's final error.
    fn mspd_error(
        &self,
        problem: &HardPath,
        gossip: &Gossip,
        steps: u64,
        cell: &CellContext<'_>,
    ) -> Result<f64, CellError> {
        let mut worst = f64::INFINITY;
        let mut method = PrimalDual::new(problem, gossip, *self.inner);
        for _ in 0..steps {
            cell.check_stop()?;
            method.step();
            worst = method.iterates.errors(problem).worst;
        }
        Ok(worst)
    }

    /// Returns the error of the worst node, at its best setting and iteration.
    fn descent_error(
        &self,
        problem: &HardPath,
        averaging: &Gossip,
        steps: u64,
        cell: &CellContext<'_>,
    ) -> Result<f64, CellError> {
        let locals: &[u64] = match self.method {
            Method::ChebyshevDescent => &[1, 4, 30],
            _ => &[1],
        };

        let mut worst = f64::INFINITY;
        for &local in locals {
            let factor = 1.0 / (local as f64).sqrt();
            for first in [0.03, 0.1, 0.3, 1.0, 3.0] {
                let mut method = Descent::new(problem, averaging, local, factor, decreasing(first));
                for _ in 0..steps {
                    cell.check_stop()?;
                    method.step();
                    worst = worst.min(method.iterates.error(problem));
                }
            }
        }
        Ok(worst)
    }
}
