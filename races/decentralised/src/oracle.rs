//! The interface between a decentralised method and a problem.

use harness_cell::CellError;
use harness_numerics::kernels::norm;
use kit_race::{Attempt, Settings, Stop, finite};

use crate::problems::Instance;

/// A decentralised method: starts at 0, spends the budget and returns a row for each node.
pub type MethodFn = fn(&mut dyn Oracle, &Settings<'_>) -> Result<Vec<f64>, Stop>;

/// The constants of a run, known to every node.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Facts {
    /// The number of nodes n.
    pub nodes: usize,
    /// The dimension d.
    pub dimension: usize,
    /// The simulated time that the method may spend.
    pub budget: u64,
    /// The time of one gossip round. A subgradient takes 1.
    pub delay: u64,
    /// The smallest non-zero eigenvalue of the gossip matrix, whose largest is 1.
    pub gap: f64,
    /// The radius of the feasible ball around 0.
    pub radius: f64,
    /// The root mean square of the nodes' Lipschitz constants.
    pub lipschitz: f64,
    /// A seed for the method's own random numbers.
    pub seed: u64,
}

/// A problem, as a method sees it. Matrices are n × d and row-major, with one row per node.
///
/// A row may depend on other rows only through [`Oracle::gossip`].
pub trait Oracle {
    /// Returns the constants of the run.
    fn facts(&self) -> Facts;

    /// Writes each node's subgradient at its own row.
    ///
    /// # Errors
    /// The end of the run. Pass it on with `?`.
    fn subgradients(&mut self, x: &[f64], out: &mut [f64]) -> Result<(), Stop>;

    /// Writes W X, where W is the graph's Laplacian divided by its largest eigenvalue.
    ///
    /// # Errors
    /// The end of the run. Pass it on with `?`.
    fn gossip(&mut self, x: &[f64], out: &mut [f64]) -> Result<(), Stop>;
}

/// The oracle that keeps the clock and records the error at the points of subgradient queries.
pub(crate) struct MeteredOracle<'a, 'b> {
    instance: &'a Instance,
    attempt: &'a mut Attempt<'b>,
    check_stop: &'a dyn Fn() -> Result<(), CellError>,
    facts: Facts,
    time_spent: u64,
}

impl<'a, 'b> MeteredOracle<'a, 'b> {
    pub(crate) fn new(
        instance: &'a Instance,
        delay: u64,
        attempt: &'a mut Attempt<'b>,
        check_stop: &'a dyn Fn() -> Result<(), CellError>,
    ) -> Result<Self, Stop> {
        let functions = &instance.functions;
        attempt.begin(|| Ok(worst_error(instance, &vec![0.0; functions.dimension()])))?;

        let facts = Facts {
            nodes: functions.nodes(),
            dimension: functions.dimension(),
            budget: attempt.budget,
            delay,
            gap: instance.graph.gap,
            radius: functions.radius(),
            lipschitz: functions.local_lipschitz(),
            seed: attempt.seeds.method,
        };
        Ok(Self {
            instance,
            attempt,
            check_stop,
            facts,
            time_spent: 0,
        })
    }

    /// Returns the error of the method's answer.
    pub(crate) fn error(&self, answer: &[f64]) -> Result<f64, Stop> {
        finite(answer)?;
        Ok(worst_error(self.instance, answer))
    }

    /// Adds the time of a query at `x` to the clock. Stops the run if it has been cancelled, if it
    /// exceeds its budget, or if `x` is not finite.
    fn charge(&mut self, time: u64, x: &[f64]) -> Result<(), Stop> {
        (self.check_stop)()?;
        self.time_spent += time;
        if self.time_spent > self.facts.budget {
            return Err(Stop::Overspent);
        }
        finite(x)
    }
}

/// Returns the largest error among the rows, each projected onto the feasible ball.
fn worst_error(instance: &Instance, x: &[f64]) -> f64 {
    let functions = &instance.functions;
    x.chunks_exact(functions.dimension())
        .map(|row| {
            let scale = (functions.radius() / norm(row)).min(1.0);
            let projected: Vec<f64> = row.iter().map(|entry| scale * entry).collect();
            functions.average(&projected) - functions.optimum()
        })
        .fold(0.0, f64::max)
}

impl Oracle for MeteredOracle<'_, '_> {
    fn facts(&self) -> Facts {
        self.facts
    }

    fn subgradients(&mut self, x: &[f64], out: &mut [f64]) -> Result<(), Stop> {
        self.charge(1, x)?;
        self.attempt
            .observe(self.time_spent as f64, || Ok(worst_error(self.instance, x)))?;
        self.instance.functions.subgradients(x, out);
        Ok(())
    }

    fn gossip(&mut self, x: &[f64], out: &mut [f64]) -> Result<(), Stop> {
        self.charge(self.facts.delay, x)?;
        self.instance.graph.gossip(x, out);
        Ok(())
    }
}
