//! Compares MSPD with subgradient descent when both get the same options and the same search.
//!
//! A setting is a gossip matrix and a point of five numbers, as in [`Budget::descend`].

use harness_cell::ranges::{BoundedInt, Within};
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment};
use libm::{exp2, pow};
use serde::Deserialize;

use super::Trial;
use super::compass::{Coordinate, compass};
use crate::experiments::equal_time::Budget;
use crate::fast::fused::PrimalDual;
use crate::fast::gossip::Gossip;
use crate::problems::hinge::{Hinge, Split, Table};
use crate::problems::network::{Graph, Network};

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    BestMspd,
    BestDescent,
}

/// Tunes a method on one partition of the rows, and measures it on another.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct BestVariants {
    method: Method,
    table: Table,
    graph: Network,
    nodes: BoundedInt<2, 500>,
    delay: Within<0, 1_000_000>,
    descent_steps: BoundedInt<1, 100_000>,
}

type Setting<'g> = (&'g Gossip, [f64; 5]);

impl Method {
    fn run(
        self,
        budget: &Budget<'_, '_, Hinge>,
        (gossip, point): Setting<'_>,
    ) -> Result<Trial, CellError> {
        match self {
            Self::BestMspd => mspd(budget, (gossip, point)),
            Self::BestDescent => budget.descend(&gossip.clone().averaging(), point),
        }
    }

    /// Returns the best setting of a grid of 36, refined by a compass search.
    fn tune<'g>(
        self,
        budget: &Budget<'_, '_, Hinge>,
        gossips: &'g [Gossip; 2],
    ) -> Result<Setting<'g>, CellError> {
        let mut best = (Trial::NONE, (&gossips[0], [0.0; 5]));
        let mut run = |setting: Setting<'g>| -> Result<_, CellError> {
            let trial = self.run(budget, setting)?;
            if trial.error < best.0.error {
                best = (trial, setting);
            }
            Ok((trial, best))
        };
        let mut start = (Trial::NONE, (&gossips[0], [0.0; 5]));
        for gossip in gossips {
            for log_total in [2.0, 4.0, 6.0] {
                for log_damping in [0.0, -3.0, -5.0] {
                    for log_local in [0.0, 4.0] {
                        (_, start) = run((gossip, [log_total, log_damping, 2.0, 0.98, log_local]))?;
                    }
                }
            }
        }
        let (trial, (gossip, [log_total, log_damping, decay, fraction, log_local])) = start;
        let coordinates = [
            Coordinate::new(log_total, 1.0, [f64::NEG_INFINITY, f64::INFINITY]),
            Coordinate::new(log_damping, 1.0, [-10.0, 0.0]),
            Coordinate::new(decay, 1.0, [0.0, 8.0]),
            Coordinate::new(fraction, 0.1, [0.1, 2.0]),
            Coordinate::new(log_local, 1.0, [0.0, 10.0]),
        ];
        compass(coordinates, trial, |point| Ok(run((gossip, point))?.0))?;
        Ok(best.1)
    }
}

/// Runs MSPD with the options of [`Budget::descend`].
fn mspd(budget: &Budget<'_, '_, Hinge>, (gossip, point): Setting<'_>) -> Result<Trial, CellError> {
    let [log_total, log_damping, decay, fraction, log_local] = point;
    let (momentum, local_steps) = (1.0 - exp2(log_damping), exp2(log_local).round());
    let (step_size, relaxation) = (exp2(log_total + log_damping), fraction * (1.0 + momentum));
    let count = budget.iterations(gossip.rounds, local_steps as u64);
    if count == 0 {
        return Ok(Trial::NONE);
    }
    let mut method = PrimalDual::new(budget.problem, gossip, local_steps as u64);
    let mut buffer = Vec::new();
    for iteration in 0..count {
        budget.cell.check_stop()?;
        let size = step_size * pow(1.0 - iteration as f64 / count as f64, decay);
        method.step_with([size, relaxation, momentum], &mut buffer);
    }
    let error_of_average = method.iterates.errors(budget.problem).worst;
    Ok(Trial {
        error: error_of_average.min(method.iterates.last_errors(budget.problem).worst),
        error_of_average,
        step_size,
        local_steps,
        momentum,
        decay,
        relaxation,
    })
}

impl Experiment for BestVariants {
    fn validate(&self) -> Result<(), AxisError> {
        self.graph.check(self.nodes.size())
    }

    fn datasets(&self) -> Vec<&'static str> {
        vec![self.table.dataset()]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (data, nodes) = (cell.dataset(self.table.dataset())?, self.nodes.size());
        let graph = Graph::new(&self.graph, nodes, &mut cell.stream("network")?)?;
        let gossips = [Gossip::plain(&graph), Gossip::chebyshev(&graph)];
        let partition = |stream| {
            Hinge::try_new(
                self.table,
                data,
                nodes,
                Split::ByClass,
                &mut cell.stream(stream)?,
            )
        };
        let (tuning, measuring) = (partition("tuning")?, partition("instance")?);
        let budget = |problem| Budget {
            problem,
            delay: *self.delay,
            time: *self.descent_steps as f64 * (1.0 + *self.delay),
            cell,
        };
        let setting = self.method.tune(&budget(&tuning), &gossips)?;
        cell.scalar("gossip-rounds", setting.0.rounds as f64)?;
        self.method
            .run(&budget(&measuring), setting)?
            .record(&measuring, cell)
    }
}
