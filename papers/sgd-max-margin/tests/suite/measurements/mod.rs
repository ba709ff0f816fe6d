//! Recomputes the metrics of small cells from their definitions, without the code that measures them.

mod datasets;
mod demo;
mod figures;
mod naive;
mod real_data;
mod sampling;
mod stochastic;
mod theory;

use harness_cell::Dataset;
use harness_testkit::{Cells, Metrics};
use rand_chacha::ChaCha8Rng;
use sgd_max_margin::PAPER;
use sgd_max_margin::problems::data::{Instance, Sets};

/// Runs a cell such as `"figure-2 method=sgd"`.
fn run(cell: &str, checkpoints: &[u64], data: Option<&Dataset>) -> Metrics {
    let mut cells = Cells::new(&PAPER).with_tolerance(1e-7, 1e-10);
    if let Some(data) = data {
        cells = cells.with_dataset(data.clone());
    }
    let (runner, axes) = cell.split_once(' ').expect("a runner and its axes");
    cells.run(runner, axes, checkpoints)
}

/// Returns the random stream that [`run`] gives every cell for a label.
fn stream(label: &str) -> ChaCha8Rng {
    Cells::new(&PAPER).stream(label)
}

/// Returns the eight datasets for these axes. [`run`] uses replicate 0.
fn datasets(axes: &str, replicate: u32) -> Vec<Instance> {
    let cells = Cells::new(&PAPER).with_replicate(replicate);
    cells.setup::<Sets>("stochastic", axes).to_vec()
}

#[track_caller]
fn assert_recorded(run: &Metrics, step: u64, expected: &[(&str, f64)]) {
    for &(metric, expected) in expected {
        run.assert_at(step, metric, expected);
    }
}
