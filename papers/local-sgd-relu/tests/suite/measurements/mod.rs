//! The metrics of tiny cells, recomputed from their definitions.
//!
//! A test draws its points, weights and batches from the same random streams as the cell. It reuses local gradient
//! descent, which `reference.rs` compares with PyTorch, but in double precision.

mod convergence;
mod digits;
mod gaps;
mod instance;
mod mnist;

use harness_testkit::Cells;
use local_sgd_relu::PAPER;

/// Returns a runner whose tolerance allows for the single precision of the cells.
fn cells(replicate: u32) -> Cells {
    Cells::new(&PAPER)
        .with_replicate(replicate)
        .with_tolerance(2e-4, 1e-7)
}
