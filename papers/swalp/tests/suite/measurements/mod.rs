//! The metrics of tiny cells, recomputed from their definitions.
//!
//! A test draws from the same random streams as the cell, and keeps every iterate.

mod figures;
mod limits;
mod logistic;
mod low_precision;
mod network;
mod quadratics;

use harness_numerics::kernels::{axpy, squared_norm};

/// Returns the mean of some vectors.
fn average(iterates: &[Vec<f64>]) -> Vec<f64> {
    let mut mean = vec![0.0; iterates[0].len()];
    for iterate in iterates {
        axpy(1.0 / iterates.len() as f64, iterate, &mut mean);
    }
    mean
}

fn squared_distance(a: &[f64], b: &[f64]) -> f64 {
    let mut difference = a.to_vec();
    axpy(-1.0, b, &mut difference);
    squared_norm(&difference)
}

fn minimum(values: impl IntoIterator<Item = f64>) -> f64 {
    values.into_iter().fold(f64::INFINITY, f64::min)
}
