//! Runs a single cell, for a paper's own tests and benchmarks.

use std::cell::{Cell as Slot, RefCell};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};

use harness_core::manifest::{self, Manifest, Options};
use harness_core::running::{CellContext, CellInputs};
use harness_core::seeds::{ROOT_SEED, Streams};
use harness_core::setup::{Sharing, Unshared};
use harness_core::snapshots::{NoSnapshots, Snapshots};
use harness_core::{Axes, Cell, CellError, Outcome, Paper, Recorder, Run, Size, Value, grid};
use harness_scheduler::Datasets;

use crate::conformance::{PLUGINS, datasets_folder};
use crate::probe::{SetupCache, checkpoints, digest};

/// Returns an experiment's first smoke point with some of its axes replaced.
///
/// # Panics
/// If the manifest is not valid or has no such experiment.
pub fn point(paper: &Paper, experiment: &str, axes: &[(&str, &str)]) -> Axes {
    let manifest = manifest_of(paper);
    let spec = manifest.experiment(experiment).expect("it is declared");
    let mut point = grid::points(spec, Size::Smoke)[0].clone();
    for (axis, value) in axes {
        point.set(*axis, Value::parse(value));
    }
    point
}

/// Runs replicate 0 of an experiment's first smoke point with some of its axes replaced.
///
/// # Panics
/// If it cannot be run; an outcome such as a divergence is returned.
pub fn run(paper: &Paper, experiment: &str, axes: &[(&str, &str)]) -> Run {
    run_at(paper, experiment, &point(paper, experiment, axes))
}

/// Runs replicate 0 of an experiment at any point.
///
/// # Panics
/// As [`run`].
pub fn run_at(paper: &Paper, experiment: &str, axes: &Axes) -> Run {
    run_stopping(paper, experiment, axes, u32::MAX).0
}

/// Like [`run_at`], but repeatedly stops after a number of snapshots and resumes. Also returns the number of stops.
///
/// # Panics
/// As [`run`].
pub fn run_stopping(paper: &Paper, experiment: &str, axes: &Axes, stop_after: u32) -> (Run, u32) {
    let attempt = prepare(paper, experiment, axes.clone());
    let stop = AtomicBool::new(false);
    let snapshots = StopAfter {
        saves: Slot::new(0),
        limit: stop_after,
        kept: RefCell::default(),
        stop: &stop,
    };

    let mut stops = 0;
    loop {
        stop.store(false, Ordering::Relaxed);
        snapshots.saves.set(0);
        match attempt(&snapshots, &Unshared, &stop) {
            Some(run) => return (run, stops),
            None => stops += 1,
        }
    }
}

/// Returns a function that runs a cell, for a benchmark of code that is private to a paper.
///
/// `cell` is an experiment's name, followed by the axes that differ from its first smoke point: `"hard nodes=9"`. With
/// `keep_setups`, only the first call computes the shared set-ups.
///
/// # Panics
/// As [`run`].
pub fn repeatable(paper: &Paper, cell: &str, keep_setups: bool) -> impl Fn() -> Run {
    let mut words = cell.split(' ');
    let experiment = words.next().unwrap_or_default();
    let changes: Vec<_> = words
        .map(|word| {
            word.split_once('=')
                .expect("an axis is written as NAME=VALUE")
        })
        .collect();

    let attempt = prepare(paper, experiment, point(paper, experiment, &changes));
    let setups = SetupCache::default();
    move || {
        let sharing: &dyn Sharing = if keep_setups { &setups } else { &Unshared };
        attempt(&NoSnapshots, sharing, &AtomicBool::new(false)).expect("nothing stops it")
    }
}

/// Reads the manifest and the datasets. The returned function runs the cell, and gives `None` if it is interrupted.
fn prepare(
    paper: &Paper,
    experiment: &str,
    axes: Axes,
) -> impl Fn(&dyn Snapshots, &dyn Sharing, &AtomicBool) -> Option<Run> {
    let manifest = manifest_of(paper);
    let spec = manifest.experiment(experiment).expect("it is declared");
    let runner = *paper.runner(&spec.runs).expect("the code has it");
    let spec = spec.clone();

    let library = Datasets::new(datasets_folder());
    let mut datasets = BTreeMap::new();
    for name in (runner.datasets)(&axes, spec.schedule_axis()) {
        let data = library.load(name).expect("the dataset is available");
        datasets.insert(name.to_owned(), (*data).clone());
    }

    let checkpoints = checkpoints(&spec, &axes);
    let cell = Cell {
        paper: paper.slug.into(),
        experiment: experiment.into(),
        axes,
        replicate: 0,
    };

    move |snapshots, sharing, stop| {
        let inputs = CellInputs {
            streams: Streams {
                root: ROOT_SEED,
                cell: &cell,
                scopes: &spec.streams,
            },
            schedule_axis: spec.schedule_axis(),
            checkpoints: &checkpoints,
            datasets: &datasets,
            snapshots,
            sharing,
            shares: &runner.shares,
        };
        let context = CellContext::new(inputs, Recorder::new(stop));
        match (runner.run)(&cell.axes, &context) {
            Ok(outcome) => Some(Run {
                cell: cell.clone(),
                outcome,
                records: context.finish(),
            }),
            Err(CellError::Interrupted) => None,
            Err(error) => panic!("{cell}: {error}"),
        }
    }
}

/// Asserts that a cell gives bit-identical results when it is stopped and resumed at least `stops` times.
///
/// # Panics
/// If it does not.
pub fn continues(paper: &Paper, experiment: &str, axes: &Axes, stop_after: u32, stops: u32) {
    let uninterrupted = run_at(paper, experiment, axes);
    let (resumed, stopped) = run_stopping(paper, experiment, axes, stop_after);
    assert!(
        stopped >= stops,
        "{}: only {stopped} stops",
        uninterrupted.cell
    );

    assert_eq!(
        digest(&resumed),
        digest(&uninterrupted),
        "{}",
        uninterrupted.cell
    );
    assert!(
        !matches!(uninterrupted.outcome, Outcome::Failed { .. }),
        "{}",
        uninterrupted.cell
    );
}

pub(crate) fn manifest_of(paper: &Paper) -> Manifest {
    match manifest::check(paper, "paper.toml", Options::with_plugins(PLUGINS)) {
        Ok(manifest) => manifest,
        Err(problems) => panic!("{problems}"),
    }
}

/// Keeps the last snapshot, and requests a stop after a given number of them.
struct StopAfter<'a> {
    saves: Slot<u32>,
    limit: u32,
    kept: RefCell<Option<Vec<u8>>>,
    stop: &'a AtomicBool,
}

impl Snapshots for StopAfter<'_> {
    fn load(&self) -> Option<Vec<u8>> {
        self.kept.borrow().clone()
    }

    fn due(&self) -> bool {
        true
    }

    fn save(&self, bytes: &[u8]) {
        *self.kept.borrow_mut() = Some(bytes.to_vec());
        self.saves.set(self.saves.get() + 1);
        if self.saves.get() == self.limit {
            self.stop.store(true, Ordering::Relaxed);
        }
    }
}

/// Asserts that all experiments reject invalid axis values with a message that names the axis: each value in
/// `table`, and an unknown word on each axis of words. `table` must cover every numeric axis.
///
/// # Panics
/// With each value that is accepted, or rejected without naming the axis.
pub fn refuses_nonsense(paper: &Paper, table: &[(&str, &[f64])]) {
    let manifest = manifest_of(paper);
    let mut faults = Vec::new();
    for spec in &manifest.experiments {
        let runner = paper.runner(&spec.runs).expect("the code has it");
        let valid = &grid::points(spec, Size::Smoke)[0];
        for (axis, valid_value) in valid.iter() {
            for value in invalid_values(axis, valid_value, table) {
                let point = valid.clone().with(axis, value.clone());
                let refusal = (runner.validate)(&point, spec.schedule_axis()).err();
                if refusal.as_ref().and_then(|error| error.axis.as_deref()) != Some(axis) {
                    faults.push(format!("{} {axis}={value}: {refusal:?}", spec.name));
                }
            }
        }
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

/// Returns values that an axis must reject, given one that it accepts.
fn invalid_values(axis: &str, valid: &Value, table: &[(&str, &[f64])]) -> Vec<Value> {
    match valid {
        Value::Bool(_) => vec![Value::from(2), Value::from("maybe")],
        Value::Text(_) => vec![Value::from("no-such-word"), Value::from(-1)],
        Value::Int(_) | Value::Float(_) => {
            let Some((_, numbers)) = table.iter().find(|(name, _)| *name == axis) else {
                panic!("`{axis}` is missing from the table");
            };
            numbers
                .iter()
                .map(|number| Value::from(*number))
                .chain([Value::from("many")])
                .collect()
        }
    }
}
