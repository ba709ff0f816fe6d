//! The metrics of tiny cells, recomputed from their definitions.
//!
//! A test draws its data, weights and batches from the same random streams as the cell.

mod data;
mod layers;
mod statistics;
mod training;

use harness_testkit::Cells;
use harness_testkit::conformance::dataset;

fn cells() -> Cells {
    Cells::new(&time_variable_dnn::PAPER)
}

fn cells_with_digits() -> Cells {
    cells().with_dataset(dataset("digits"))
}
