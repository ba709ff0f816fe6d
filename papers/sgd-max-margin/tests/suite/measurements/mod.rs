//! Recomputes the metrics of small cells from their definitions, without the code that measures them.

mod datasets;
mod illustrations;
mod naive;
mod real_data;
mod sampling;
mod stochastic;
mod theory;

use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;

use harness_cell::recorder::Recorder;
use harness_cell::running::CellInputs;
use harness_cell::seeds::{ROOT_SEED, Scope, Streams};
use harness_cell::setup::Unshared;
use harness_cell::snapshots::NoSnapshots;
use harness_cell::{Axes, Cell, CellContext, Dataset, Run, Value};
use rand_chacha::ChaCha8Rng;
use sgd_max_margin::PAPER;
use sgd_max_margin::data::{Instance, Sets};

/// Parses a runner's name and all its axes, such as `"picture data=pair shown=weights"`.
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

/// Calls `work` with a cell's context. All cells of a replicate have the same random streams.
fn with_context<T>(
    cell: &Cell,
    checkpoints: &[u64],
    data: Option<&Dataset>,
    work: impl FnOnce(CellContext<'_>) -> T,
) -> T {
    let scopes = ["instance", "order", "start"].map(|label| (label.to_owned(), Scope::Paper));
    let runner = PAPER.runner(&cell.experiment).expect("a known runner");
    let inputs = CellInputs {
        streams: Streams {
            root: ROOT_SEED,
            cell,
            scopes: &scopes.into(),
        },
        schedule_axis: None,
        checkpoints,
        datasets: &BTreeMap::from_iter(data.map(|data| (data.name.clone(), data.clone()))),
        snapshots: &NoSnapshots,
        sharing: &Unshared,
        shares: &runner.shares,
    };
    work(CellContext::new(
        inputs,
        Recorder::new(&AtomicBool::new(false)),
    ))
}

fn run(cell: &str, checkpoints: &[u64], data: Option<&Dataset>) -> Run {
    let cell = parse(cell);
    let runner = PAPER.runner(&cell.experiment).expect("a known runner");
    with_context(&cell, checkpoints, data, |context| Run {
        cell: cell.clone(),
        outcome: (runner.run)(&cell.axes, &context).expect("a valid cell"),
        records: context.finish(),
    })
}

/// Returns the random stream that [`run`] gives every cell for a label.
fn stream(label: &str) -> ChaCha8Rng {
    with_context(&parse("demo"), &[], None, |context| context.stream(label)).expect("a known label")
}

/// Returns the eight datasets for these axes. [`run`] uses replicate 0.
fn datasets(axes: &str, replicate: u32) -> Vec<Instance> {
    let cell = Cell {
        replicate,
        ..parse(&format!("stochastic {axes}"))
    };
    let sets = with_context(&cell, &[], None, |context| context.shared::<Sets>());
    sets.expect("valid axes").to_vec()
}

/// Asserts that a run recorded the expected values at a step, to seven digits.
#[track_caller]
fn assert_recorded(run: &Run, step: u64, expected: &[(&str, f64)]) {
    for &(metric, expected) in expected {
        let point = run.records.curves[metric]
            .points()
            .find(|point| point.0 == step);
        let (_, value) = point.expect("the step is recorded");
        let agrees = (value - expected).abs() <= 1e-7 * value.abs().min(expected.abs()) + 1e-10;
        assert!(
            agrees,
            "{}: {metric} at {step} is {value}, not {expected}",
            run.cell
        );
    }
}
