//! The metrics of tiny cells, recomputed from their definitions with naive loops.
//!
//! A test draws its problem and its batches from the same random streams as the cell.

mod contest;
mod convnet;
mod demo;
mod exact;
mod figures;
mod logistic;
mod naive_sgd;
mod networks;
mod regression;
mod residuals;
mod spectrum;
mod tables;
mod text;
mod vector;

use harness_testkit::Cells;
use rand_chacha::ChaCha8Rng;

/// Returns a runner whose tolerance allows for the networks' single precision.
fn cells() -> Cells {
    Cells::new(&sparsified_sgd::PAPER).with_tolerance(1e-5, 0.0)
}

/// Returns the random stream that every cell gets for this label and substream name.
fn stream(label: &str, name: &str) -> ChaCha8Rng {
    cells().substream(label, name)
}

/// Returns the first rows of a dataset that ships with the repository.
fn first_rows(name: &str, count: usize) -> Vec<Vec<f64>> {
    let data = harness_testkit::conformance::dataset(name);
    (0..count).map(|row| data.row(row).to_vec()).collect()
}
