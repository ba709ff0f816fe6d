//! Figure 3: the cosine gap and the precision on stochastic blocks. Figures 7 and 8 repeat it at other
//! learning rates.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellResult, End, Experiment, Outcome};
use serde::Deserialize;

use super::protocol::Training;
use super::{AssociationSetup, Dimension, block_count};
use crate::embeddings::Embeddings;
use crate::measures::{cosine_gap, precision};
use crate::minibatches::Scheme;

/// The cosine gap at which we compare the arrangements' numbers of examples.
const LEVEL: f64 = 0.75;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Figure3 {
    arrangement: Scheme,
    rate: Positive,
    dimension: Dimension,
    initial: Positive,
    /// The number of rows on which the precision is measured, if it is.
    queries: Option<BoundedInt<1, 10_000>>,
}

impl Experiment for Figure3 {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let instance = cell.shared::<AssociationSetup>()?;
        let blocks = block_count(&instance);
        let training = Training {
            associations: &instance.associations,
            scheme: self.arrangement,
            rate: *self.rate,
            dimension: self.dimension.size(),
            initial: *self.initial,
            runs: 1,
        };
        let measure = |embeddings: &Embeddings| {
            let precision = self
                .queries
                .map(|queries| precision(embeddings, blocks, queries.size()));
            [
                cosine_gap(embeddings, blocks),
                precision.unwrap_or_default(),
            ]
        };
        let Some([gap, precision]) = training.curves(cell, cell.checkpoints(), &measure)? else {
            return Ok(End::Diverged.at(cell.last_step()));
        };

        for (index, examples) in cell.checkpoints().iter().enumerate() {
            cell.at(*examples, &[("gap", gap.0[index][1])])?;
            if self.queries.is_some() {
                cell.at(*examples, &[("precision", precision.0[index][1])])?;
            }
        }
        cell.scalars(&[("peak", gap.peak()), ("gap-needed", gap.needed(LEVEL))])?;
        Ok(Outcome::Done)
    }
}
