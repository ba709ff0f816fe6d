//! Figure 15, left: the quadrature error of one probe against the number of nodes.
//!
//! The paper compares with the probe's exact density, from all eigenvectors. We compare with a
//! longer run from the same probe, which converges to that density.

use harness_cell::ranges::{AtLeastOne, BoundedInt, Positive};
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared};
use harness_numerics::normal::normal_vector;
use kit_spectra::{Lanczos, Measure};
use serde::Deserialize;

use super::mnist::{self, Hidden, Samples};
use crate::density::{Grid, density};
use crate::estimator::NodeWeights;
use crate::training::Landscape;

/// The quadrature rules of one probe on the trained network.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct ProbeRules {
    samples: Samples,
    hidden: Hidden,
    loss: Positive,
    step_limit: AtLeastOne,
    reference_nodes: BoundedInt<10, 1000>,
}

impl Shared for ProbeRules {
    const STREAMS: &'static [&'static str] = mnist::STREAMS;

    /// The rules with 1, 2, … nodes, or the outcome of a failed training run.
    type Made = Result<Vec<Measure>, Outcome>;

    fn datasets(&self) -> Vec<&'static str> {
        vec!["mnist"]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        let mut rng = setup.stream("probe")?;
        let trained = mnist::trained(setup, self.samples, self.hidden, self.loss, self.step_limit)?;
        Ok(trained.map(|problem| {
            let freeze_batch_statistics = false;
            let mut landscape = Landscape::new(&problem, freeze_batch_statistics);
            let probe = normal_vector(&mut rng, 1.0, problem.start.len());
            let reorthogonalise = true;
            let mut lanczos = Lanczos::new(&probe, reorthogonalise);
            let rules = (0..self.reference_nodes.size()).map(|_| {
                lanczos.step(|x, out| landscape.multiply(x, out));
                lanczos.rule()
            });
            rules.collect()
        }))
    }

    fn bytes(made: &Self::Made) -> usize {
        made.as_ref().map_or(0, |rules| 8 * rules.len().pow(2))
    }
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Figure15 {
    /// The kernel's variance σ².
    variance: Positive,
    weights: NodeWeights,
}

impl Experiment for Figure15 {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let shared = cell.shared::<ProbeRules>()?;
        let rules = match &*shared {
            Ok(rules) => rules,
            Err(outcome) => return Ok(outcome.clone()),
        };
        if cell.last_step() as usize >= rules.len() {
            let reason = "`reference-nodes` must exceed `nodes`".to_owned();
            return Ok(Outcome::Skipped { reason });
        }

        let width = self.variance.sqrt();
        let longest = &rules[rules.len() - 1];
        let ends = [longest.nodes[0], longest.nodes[longest.nodes.len() - 1]];
        let grid = Grid::around(ends, width);
        let reference = density(longest, width, &grid);

        for &nodes in cell.checkpoints() {
            let rule = self.weights.apply(rules[nodes as usize - 1].clone());
            let error = grid.distance(&density(&rule, width, &grid), &reference);
            cell.at(nodes, &[("quadrature-error", error)])?;
        }
        Ok(Outcome::Done)
    }
}
