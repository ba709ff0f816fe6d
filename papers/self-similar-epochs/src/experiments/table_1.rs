//! Table 1: the examples that coordination saves on stochastic blocks. A cell trains with both
//! arrangements, and its steps are the targets, in per cent of the peak quality.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellResult, End, Experiment, Outcome};
use serde::Deserialize;

use super::protocol::Training;
use super::{AssociationSetup, Dimension, block_count};
use crate::embeddings::Embeddings;
use crate::measures::{cosine_gap, precision};
use crate::minibatches::Scheme;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Table1 {
    arrangement: Scheme,
    rate: Positive,
    dimension: Dimension,
    initial: Positive,
    /// The number of examples times the learning rate.
    length: Positive,
    /// The number of rows on which the precision is measured.
    queries: BoundedInt<1, 10_000>,
}

impl Experiment for Table1 {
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
            [
                cosine_gap(embeddings, blocks),
                precision(embeddings, blocks, self.queries.size()),
            ]
        };
        let Some([gap, precision]) = training.compare(cell, *self.length, &measure)? else {
            return Ok(End::Diverged.at(cell.last_step()));
        };

        for &percent in cell.checkpoints() {
            let values = [
                ("gap-saving", gap.saving(percent)),
                ("precision-saving", precision.saving(percent)),
                ("gap-baseline", gap.baseline(percent)),
                ("precision-baseline", precision.baseline(percent)),
            ];
            cell.at(percent, &values)?;
        }
        cell.scalars(&[
            ("peak", gap.arranged.peak()),
            ("baseline-peak", gap.independent.peak()),
            ("precision-peak", precision.arranged.peak()),
        ])?;
        Ok(Outcome::Done)
    }
}
