//! Figure 16: the positions of the outliers, which are the largest nodes of Figure 15's reference.

use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use serde::Deserialize;

use super::figure_15::ProbeRules;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Figure16 {}

impl Experiment for Figure16 {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let shared = cell.shared::<ProbeRules>()?;
        let nodes = match &*shared {
            Ok(rules) => &rules[rules.len() - 1].nodes,
            Err(outcome) => return Ok(outcome.clone()),
        };
        for &rank in cell.checkpoints() {
            let eigenvalue = nodes.iter().rev().nth(rank as usize - 1);
            cell.at(rank, &[("eigenvalue", *eigenvalue.unwrap_or(&f64::NAN))])?;
        }
        Ok(Outcome::Done)
    }
}
