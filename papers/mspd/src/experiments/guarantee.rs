//! MSPD's error after its printed schedule, which Theorem 5 of the conference version and Theorem 18 of
//! the journal version bound by ε.

use std::marker::PhantomData;

use harness_cell::ranges::BoundedInt;
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared};
use serde::Deserialize;

use crate::experiments::lower_bounds::{Delay, Horizon, Theorem, path};
use crate::experiments::reaching::Nodes;
use crate::extremes::max_or_nan;
use crate::method::adapter::{Estimates, PlainConference, PlainMspd, solutions};
use crate::method::conference::Parameters;
use crate::method::{Graph, Iterates};
use crate::problems::LocalFunctions;
use crate::problems::errors::suboptimality;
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
        let group = Theorem::Decentralised.group_size(nodes);
        let problem = WorstCase::new(nodes, group, *self.horizon, *self.delay);
        Ok((path(nodes)?, problem))
    }

    fn bytes((graph, _): &Self::Made) -> usize {
        24 * graph.nodes
    }
}

/// Runs a plain form on the problem `S`, and compares its error with ε and with its theorem's bound.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", bound = "")]
pub(crate) struct Guarantee<S> {
    #[serde(default)]
    method: Version,
    /// The divisor of the printed T and M, as a control.
    shorten: Option<BoundedInt<1, 1_000>>,
    /// Whether the iterates stay at the starting point, as a control.
    #[serde(default)]
    at_rest: bool,
    #[serde(skip)]
    on: PhantomData<S>,
}

#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Version {
    /// Algorithm 3 of the journal version.
    #[default]
    Journal,
    /// Algorithm 2 of the conference version, with the corrected σ.
    Conference,
}

impl<P: Target, S: Shared<Made = (Graph, P)>> Experiment for Guarantee<S> {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (graph, problem) = &*cell.shared::<S>()?;
        let rl = problem.radius() * problem.local_lipschitz();
        // T and M are proportional to 1/ε.
        let epsilon = self.shorten.map_or(1.0, |divisor| *divisor as f64) * problem.target();

        match self.method {
            Version::Journal => {
                let mut method = PlainMspd::new(graph, problem, epsilon);
                let (m, root_gamma) = (method.schedule.inner as f64, graph.gap.sqrt());
                if self.at_rest {
                    method.schedule.inner = 0;
                }
                let theorem_18 = |t| rl * (1.0 / (root_gamma * t) + root_gamma / m);
                record_errors(method.rounds(), m, theorem_18, problem, cell)
            }
            Version::Conference => {
                let mut method = PlainConference::new(graph, problem, epsilon);
                let Parameters { q, inner, .. } = method.parameters;
                if self.at_rest {
                    method.parameters.inner = 0;
                }
                // Theorem 4 applies with the eigengap of P_K(W) in place of that of W.
                let (m, root_gamma) = (inner as f64, (1.0 - q) / (1.0 + q));
                let theorem_4 = |t| rl / root_gamma * (1.0 / t + 1.0 / m);
                record_errors(method.rounds(), m, theorem_4, problem, cell)
            }
        }
    }
}

/// Records the errors of a run with M = `inner`. `bound(t)` bounds the error after t outer iterations.
fn record_errors(
    rounds: impl Iterator<Item = Estimates>,
    inner: f64,
    bound: impl Fn(f64) -> f64,
    problem: &impl Target,
    cell: &CellContext<'_>,
) -> CellResult {
    let mut iterates = Iterates::zeros(problem.nodes(), problem.dimension());
    let mut error = f64::NAN;
    let mut over_bound = 0.0_f64;
    for (t, solution) in (1_u64..).zip(solutions(rounds, &mut iterates)) {
        cell.check_stop()?;
        error = suboptimality(problem, &solution);
        over_bound = max_or_nan(over_bound, error / bound(t as f64));
    }

    let errors = iterates.errors(problem);
    cell.scalars(&[
        ("mean-over-accuracy", error / problem.target()),
        ("worst-over-accuracy", errors.worst / problem.target()),
        ("error-over-bound", over_bound),
        ("iterations", iterates.count as f64),
        ("inner", inner),
    ])?;
    Ok(Outcome::Done)
}
