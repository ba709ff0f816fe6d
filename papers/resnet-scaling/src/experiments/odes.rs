//! How well the linear ODE and the neural ODE describe trained networks.
//!
//! A neural ODE has δ = c/L for some constant c. Fixing c = 1 would count it as an error that
//! training chooses another constant, so the *calibrated* ODE takes c from a shallow network.

use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use serde::Deserialize;

use super::study::Study;
use super::summary::{calibrated_over_linear, neural_over_linear};

/// Records the error of each ODE at each depth, and their ratios for the deepest network.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Odes {}

impl Experiment for Odes {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let networks = &cell.shared::<Study>()?[..];
        for network in networks {
            let values = [
                ("linear-reading", network.diagnostics.linear),
                ("neural-reading", network.diagnostics.neural),
                ("calibrated-reading", network.calibrated),
            ];
            cell.at(network.depth as u64, &values)?;
        }

        // If any network misses its target loss, the ratios are NaN.
        let have_converged = networks.iter().all(|network| network.outcome.converged);
        let usable = if have_converged { networks } else { &[] };
        cell.scalars(&[
            ("neural-over-linear", neural_over_linear(usable)),
            ("calibrated-over-linear", calibrated_over_linear(usable)),
        ])?;
        Ok(Outcome::Done)
    }
}
