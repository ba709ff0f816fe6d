//! The exponents of shallow networks, from the page's pseudo-code as it stands.

use harness_cell::ranges::BoundedInt;
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use serde::Deserialize;

use crate::experiments::depths::powers_of_two;
use crate::method::adapter::{draw_batches, draw_network};
use crate::method::plain::scaling_exponents;

/// The width of the paper's synthetic task.
const WIDTH: usize = 10;
const MIN_DEPTH: usize = 4;

/// Trains networks of doubling depth with the plain form, and fits their exponents.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct PlainDepths {
    max_depth: BoundedInt<8, 65_536>,
    epochs: BoundedInt<0, 10_000>,
}

impl Experiment for PlainDepths {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let batches = draw_batches(WIDTH, cell)?;
        let mut networks = Vec::new();
        for depth in powers_of_two(MIN_DEPTH, self.max_depth.size()) {
            networks.push(draw_network(depth, WIDTH, cell)?);
        }

        let [alpha, beta_of_sum, beta] = scaling_exponents(networks, &batches, self.epochs.size());
        cell.scalars(&[
            ("alpha", alpha),
            ("beta", beta),
            ("beta-of-sum", beta_of_sum),
        ])?;
        Ok(Outcome::Done)
    }
}
