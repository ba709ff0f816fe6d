//! Recomputes the metrics of small cells from their definitions, without the code that measures them.

mod equal_time;
mod gain;
mod journal;
mod naive;
mod networks;
mod plain_run;
mod problems;
mod reaching;
mod smoothing;
mod statistics;
mod tables;

use harness_cell::Dataset;
use harness_testkit::{Cells, Metrics};
use mspd::PAPER;
use rand_chacha::ChaCha8Rng;

fn cells(data: Dataset) -> Cells {
    Cells::new(&PAPER)
        .with_tolerance(1e-6, 0.0)
        .with_dataset(data)
}

/// Returns the random stream that every cell of these tests gets for a label.
fn stream(label: &str) -> ChaCha8Rng {
    Cells::new(&PAPER).stream(label)
}

/// Runs a cell such as `"worst-case nodes=8 horizon=9 delay=2"`, on [`tables::small`] if it needs data.
fn run(cell: &str) -> Metrics {
    run_with(cell, &[], &cells(tables::small()))
}

fn run_with(cell: &str, checkpoints: &[u64], cells: &Cells) -> Metrics {
    let (runner, axes) = cell.split_once(' ').expect("a runner and its axes");
    cells.run(runner, axes, checkpoints)
}

#[track_caller]
fn assert_scalars(run: &Metrics, expected: &[(&str, f64)]) {
    for &(metric, expected) in expected {
        run.assert(metric, expected);
    }
}

fn minimum(values: &[f64]) -> f64 {
    values.iter().copied().fold(f64::INFINITY, f64::min)
}

fn maximum(values: &[f64]) -> f64 {
    values.iter().copied().fold(f64::NEG_INFINITY, f64::max)
}
