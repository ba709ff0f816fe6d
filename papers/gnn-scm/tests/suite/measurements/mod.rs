//! The metrics of tiny cells, recomputed from their definitions.
//!
//! A test draws its problem and its initial weights from the same random streams as the cell.

mod bounds;
mod fits;
mod learning;
mod models;
mod problems;

use harness_testkit::Cells;

fn cells() -> Cells {
    Cells::new(&gnn_scm::PAPER).with_tolerance(1e-9, 1e-13)
}

fn sigmoid(x: f64) -> f64 {
    1.0 / (1.0 + libm::exp(-x))
}

/// Returns the probability of `value` for a binary variable that is 1 with probability `p`.
fn bernoulli(p: f64, value: usize) -> f64 {
    [1.0 - p, p][value]
}

/// Returns the values of binary variables in a joint state, with the most significant first.
fn digits(state: usize, count: usize) -> Vec<usize> {
    (0..count).rev().map(|shift| (state >> shift) % 2).collect()
}

/// Encodes a binary value as −1 or 1.
fn signed(value: usize) -> f64 {
    [-1.0, 1.0][value]
}

/// Returns the row of a node's table that its parents' values select.
fn table_row(parents: &[usize], values: &[usize]) -> usize {
    parents
        .iter()
        .rev()
        .enumerate()
        .map(|(shift, &parent)| values[parent] << shift)
        .sum()
}

/// Returns σ(w · tanh(W x + b) + d) for the parameters W, b, w and d.
fn layer_output(parameters: &[f64], x: &[f64], units: usize) -> f64 {
    let (weights, rest) = parameters.split_at(x.len() * units);
    assert_eq!(rest.len(), 2 * units + 1);

    let mut logit = rest[2 * units];
    for unit in 0..units {
        let product: f64 = x
            .iter()
            .zip(weights.chunks(units))
            .map(|(x, row)| x * row[unit])
            .sum();
        logit += rest[units + unit] * libm::tanh(product + rest[unit]);
    }
    sigmoid(logit)
}
