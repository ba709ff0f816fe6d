//! The counterexample to the dual step size σ that the conference version's Algorithm 2 prints.

use harness_cell::ranges::Positive;
use harness_cell::{AxisError, CellContext, CellResult, Experiment, Outcome};
use kit_linalg::ordered::norm;
use serde::Deserialize;

use crate::method::Iterates;
use crate::method::adapter::{PlainConference, solutions};
use crate::method::conference::Parameters;
use crate::problems::LocalFunctions;
use crate::problems::errors::suboptimality;
use crate::supplementary::medians::Medians;

/// The message delay τ.
const DELAY: f64 = 1.0;
/// A run has diverged once the norm of Θ exceeds this multiple of R. Far beyond that, the mean over nodes
/// would consist of rounding errors.
const MAX_RADII: f64 = 1e6;

/// Measures the error after the printed T and M, which Theorem 5 bounds by ε.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct PrintedStep {
    dual_step: DualStep,
    /// Whether the local steps are projected onto the ball. The paper's are not.
    projection: bool,
    /// The target error ε.
    epsilon: Positive,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum DualStep {
    /// σ = (1 + q²)/(τ(1 − q)²).
    Printed,
    /// σ = (1 + q²)/(η(1 − q)²).
    EtaForTau,
    /// σ = (1 + q²)/(η(1 + q)²).
    Corrected,
}

impl Experiment for PrintedStep {
    fn validate(&self) -> Result<(), AxisError> {
        if *self.epsilon < 1e-4 {
            let message = "the target error must be at least 0.0001";
            return Err(AxisError::invalid("epsilon", message));
        }
        Ok(())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (graph, problem) = &*cell.shared::<Medians>()?;
        let mut method = PlainConference::new(graph, problem, *self.epsilon);
        let Parameters { q, eta, sigma, .. } = method.parameters;
        method.parameters.sigma = match self.dual_step {
            DualStep::Printed => (1.0 + q * q) / (DELAY * (1.0 - q) * (1.0 - q)),
            DualStep::EtaForTau => (1.0 + q * q) / (eta * (1.0 - q) * (1.0 - q)),
            DualStep::Corrected => sigma,
        };
        if !self.projection {
            method.radius = f64::INFINITY;
        }

        let limit = MAX_RADII * problem.radius();
        let bounded = method.rounds().take_while(|x| norm(x) <= limit);
        let mut iterates = Iterates::zeros(problem.nodes(), problem.dimension());
        let mut error = f64::NAN;
        for solution in solutions(bounded, &mut iterates) {
            cell.check_stop()?;
            error = suboptimality(problem, &solution);
        }

        if iterates.count < method.parameters.outer {
            let step = iterates.count + 1;
            return Ok(Outcome::Diverged { step });
        }
        cell.scalar("mean-over-accuracy", error / *self.epsilon)?;
        Ok(Outcome::Done)
    }
}
