//! The rounds and subgradients that MSPD needs on the paper's worst-case function.

use harness_cell::ranges::BoundedInt;
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use serde::Deserialize;

use crate::experiments::guarantee::Target;
use crate::experiments::lower_bounds::path;
use crate::experiments::reaching::Nodes;
use crate::fast::fused::{PrimalDual, simulation};
use crate::fast::gossip::Gossip;
use crate::method::Mspd;
use crate::problems::LocalFunctions;
use crate::problems::worst_case::WorstCase;

/// Counts the rounds until every node's average is within ε, on equation 18 with k = `pairs` and l = k².
/// With this l, both terms of the lower bound fall as 1/k.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct WorstCaseRates {
    nodes: Nodes,
    pairs: BoundedInt<1, 64>,
    method: Method,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    /// The printed η and M.
    Journal,
    /// M = 1, with the best step size. With the printed η, it stalls above ε.
    OneStep,
}

/// The powers of two by which the step size of [`Method::OneStep`] may differ from the printed one.
const LOG_STEP_FACTORS: [i32; 9] = [1, 0, -1, -2, -3, -4, -5, -6, -7];

impl Experiment for WorstCaseRates {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (nodes, pairs) = (self.nodes.size(), self.pairs.size());
        let graph = path(nodes)?;
        let problem = WorstCase::with_sizes(nodes, (nodes + 1) / 3, pairs, pairs * pairs);
        let epsilon = problem.target();
        let printed = Mspd::journal(&simulation(&graph, &problem), epsilon);

        let (inner, powers): (u64, &[i32]) = match self.method {
            Method::Journal => (printed.inner, &[0]),
            Method::OneStep => (1, &LOG_STEP_FACTORS),
        };
        let gossip = Gossip::plain(&graph);
        let mut runs = Vec::new();
        for &power in powers {
            let factor = libm::ldexp(1.0, power);
            let method = PrimalDual::with_steps(&problem, &gossip, inner, factor);
            runs.push((factor, method));
        }

        // All step sizes run in lockstep, so the first to reach ε ends the search. They give up after twice
        // the printed number of subgradients.
        let limit = 2 * printed.outer * printed.inner / inner;
        for rounds in 1..=limit {
            cell.check_stop()?;
            for (factor, method) in &mut runs {
                method.step();
                if method.iterates.are_within(epsilon, &problem) {
                    cell.scalars(&[
                        ("rounds", rounds as f64),
                        ("time-0", (rounds * inner) as f64),
                        ("inner", inner as f64),
                        ("step-factor", *factor),
                        ("inverse-accuracy", problem.local_lipschitz() / epsilon),
                    ])?;
                    return Ok(Outcome::Done);
                }
            }
        }
        Ok(Outcome::OutOfBudget { step: limit })
    }
}
