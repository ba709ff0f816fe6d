//! Draws the plain form's data and networks from a cell's random streams.

use faer::Mat;
use harness_cell::{CellContext, CellError};
use harness_numerics::random::{standard_normal, uniform};

use crate::method::plain::{Batch, ResNet, synthetic_batch};

const BATCHES: usize = 32;
const BATCH_SIZE: usize = 32;

/// Draws the 1,024 samples of the paper's synthetic task.
pub(crate) fn draw_batches(width: usize, cell: &CellContext<'_>) -> Result<Vec<Batch>, CellError> {
    let rng = &mut cell.stream("data")?;
    let mut batches = Vec::new();
    for _ in 0..BATCHES {
        let x = Mat::from_fn(BATCH_SIZE, width, |_, _| uniform(rng, -1.0, 1.0));
        batches.push(synthetic_batch(&x));
    }
    Ok(batches)
}

/// Draws an untrained network, which does not depend on the other depths of its cell.
pub(crate) fn draw_network(
    depth: usize,
    width: usize,
    cell: &CellContext<'_>,
) -> Result<ResNet, CellError> {
    let rng = &mut cell.substream("init", &format!("depth={depth}"))?;
    Ok(ResNet::new(depth, width, || standard_normal(rng)))
}
