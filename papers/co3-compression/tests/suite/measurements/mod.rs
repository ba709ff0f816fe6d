//! The metrics of tiny cells, recomputed from their definitions.
//!
//! A test draws its network and its batches from the same random streams as the cell.

mod channels;
mod fits;
mod gradients;
mod quantisers;
mod training;

use co3_compression::PAPER;
use harness_testkit::Cells;
use harness_testkit::conformance::dataset;
use kit_nets::{Network, Targets, Workspace};
use kit_tables::Labelled;

/// The values of the 4-bit floats.
const FLOATS: [f64; 11] = [-3.0, -2.0, -1.5, -1.0, -0.5, 0.0, 0.5, 1.0, 1.5, 2.0, 3.0];

fn cells() -> Cells {
    Cells::new(&PAPER).with_dataset(dataset("digits"))
}

fn mean(values: &[f64]) -> f64 {
    values.iter().sum::<f64>() / values.len() as f64
}

/// Returns the gradient of the mean loss.
fn gradient(network: &Network<f64>, parameters: &[f64], batch: &Labelled) -> Vec<f64> {
    let mut gradient = vec![0.0; parameters.len()];
    network.add_gradient(
        parameters,
        &batch.inputs,
        Targets::Classes(&batch.classes),
        1.0 / batch.rows() as f64,
        &mut Workspace::default(),
        &mut gradient,
    );
    gradient
}

/// Returns the index of the level nearest to `x`. The levels must be in ascending order.
fn nearest_index(levels: &[f64], x: f64) -> usize {
    let mut index = 0;
    while index + 1 < levels.len() && (levels[index + 1] - x).abs() < (levels[index] - x).abs() {
        index += 1;
    }
    index
}

/// Returns the levels ±l in ascending order.
fn with_negatives(magnitudes: &[f64]) -> Vec<f64> {
    let negatives = magnitudes.iter().rev().map(|level| -level);
    negatives.chain(magnitudes.iter().copied()).collect()
}

/// Returns a Huffman code's bits per entry, from the total weight of its tree's inner nodes.
fn huffman_bits(counts: &[f64]) -> f64 {
    let mut weights = counts.to_vec();
    let mut bits = 0.0;
    while weights.len() > 1 {
        weights.sort_by(f64::total_cmp);
        let lightest = weights.remove(0);
        weights[0] += lightest;
        bits += weights[0];
    }
    bits / weights[0]
}
