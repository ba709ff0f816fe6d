//! The metrics of tiny cells, recomputed from their definitions.
//!
//! A test draws its tasks and weights from the same random streams as the cell.

mod diagonal;
mod naive_relu;
mod penalties;
mod relu;
mod tasks;

use harness_testkit::Cells;

fn cells() -> Cells {
    Cells::new(&mtl_finetuning_feature_reuse::PAPER)
}

fn scaled(vector: &[f64], factor: f64) -> Vec<f64> {
    vector.iter().map(|x| factor * x).collect()
}

fn squared_distance(x: &[f64], y: &[f64]) -> f64 {
    x.iter().zip(y).map(|(x, y)| (x - y) * (x - y)).sum()
}
