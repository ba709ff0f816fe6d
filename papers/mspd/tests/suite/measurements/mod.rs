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

use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;

use harness_cell::recorder::Recorder;
use harness_cell::running::CellInputs;
use harness_cell::seeds::{ROOT_SEED, Scope, Streams};
use harness_cell::setup::{Sharing, Unshared};
use harness_cell::snapshots::NoSnapshots;
use harness_cell::{Axes, Cell, CellContext, Dataset, Run, Value};
use mspd::PAPER;
use rand_chacha::ChaCha8Rng;

/// Parses a runner's name and all its axes, such as `"worst-case nodes=8 horizon=9 delay=2"`.
fn parse(text: &str) -> Cell {
    let mut words = text.split_whitespace();
    let experiment = words.next().expect("a runner").into();
    let mut axes = Axes::new();
    for word in words {
        let (axis, value) = word.split_once('=').expect("NAME=VALUE");
        axes.set(axis, Value::parse(value));
    }
    Cell {
        paper: PAPER.slug.into(),
        experiment,
        axes,
        replicate: 0,
    }
}

fn scopes() -> BTreeMap<String, Scope> {
    let labels = ["instance", "network", "search", "smoothing", "weights"];
    labels.map(|label| (label.to_owned(), Scope::Paper)).into()
}

/// Returns the random stream that every cell of these tests gets for a label.
fn stream(label: &str) -> ChaCha8Rng {
    let streams = Streams {
        root: ROOT_SEED,
        cell: &parse("any"),
        scopes: &scopes(),
    };
    streams.stream(label, "").expect("a known label")
}

/// Runs a cell without checkpoints, on [`tables::small`] if it needs data.
fn run(cell: &str) -> Run {
    run_with(cell, &[], tables::small(), &Unshared)
}

fn run_with(cell: &str, checkpoints: &[u64], data: Dataset, sharing: &dyn Sharing) -> Run {
    let cell = parse(cell);
    let runner = PAPER.runner(&cell.experiment).expect("a known runner");
    let inputs = CellInputs {
        streams: Streams {
            root: ROOT_SEED,
            cell: &cell,
            scopes: &scopes(),
        },
        schedule_axis: None,
        checkpoints,
        datasets: &BTreeMap::from([(data.name.clone(), data)]),
        snapshots: &NoSnapshots,
        sharing,
        shares: &runner.shares,
    };

    let stop = AtomicBool::new(false);
    let context = CellContext::new(inputs, Recorder::new(&stop));
    let outcome = (runner.run)(&cell.axes, &context).expect("a valid cell");
    let records = context.finish();
    Run {
        cell,
        outcome,
        records,
    }
}

/// Asserts that a run's scalars have the expected values, to six digits.
#[track_caller]
fn assert_scalars(run: &Run, expected: &[(&str, f64)]) {
    for &(metric, expected) in expected {
        let value = run.records.scalars[metric];
        let agrees = value.total_cmp(&expected).is_eq() || (value / expected - 1.0).abs() < 1e-6;
        assert!(agrees, "{}: {metric} is {value}, not {expected}", run.cell);
    }
}

fn minimum(values: &[f64]) -> f64 {
    values.iter().copied().fold(f64::INFINITY, f64::min)
}

fn maximum(values: &[f64]) -> f64 {
    values.iter().copied().fold(f64::NEG_INFINITY, f64::max)
}
