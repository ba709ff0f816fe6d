//! The first mini-batches of MNIST in the setting of the released scripts, which use batch normalisation.

mod layer;
mod network;

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use kit_tables::shuffled;
use serde::Deserialize;

use self::network::{Method, Network};
use crate::mnist::{BATCH_SIZE, Chunk, HeldOut, evaluate};

/// Measures a method's accuracy after some mini-batches.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct NormalisedStart {
    method: Method,
    width: BoundedInt<1, 1024>,
    step_size: Positive,
    batches: BoundedInt<1, 250>,
    held_out: HeldOut,
}

impl Experiment for NormalisedStart {
    fn datasets(&self) -> Vec<&'static str> {
        vec!["mnist"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let [images, held_out] = match self.held_out.split(cell.dataset("mnist")?) {
            Ok(parts) => parts,
            Err(reason) => return Ok(Outcome::Skipped { reason }),
        };

        let width = self.width.size();
        let widths = [images.pixels(), width, width, images.classes()];
        let mut network = Network::random(widths, &mut cell.stream("weights")?);

        let order = shuffled(images.rows(), &mut cell.stream("order")?);
        let mut chunk = Chunk::default();
        for rows in order.chunks_exact(BATCH_SIZE).take(self.batches.size()) {
            network.update(self.method, *self.step_size, chunk.gather(&images, rows));
        }

        cell.scalars(&evaluate(&mut network, Network::logits, &held_out))?;
        Ok(Outcome::Done)
    }
}
