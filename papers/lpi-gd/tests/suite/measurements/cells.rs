//! Runs cells with a test's own axes, checkpoints and datasets.

use std::any::Any;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use harness_cell::record::Records;
use harness_cell::recorder::Recorder;
use harness_cell::running::CellInputs;
use harness_cell::seeds::{ROOT_SEED, Scope, Streams};
use harness_cell::setup::{Made, SetupKey, Sharing};
use harness_cell::snapshots::NoSnapshots;
use harness_cell::{Axes, Cell, CellContext, CellError, Dataset, Outcome, Value};
use lpi_gd::PAPER;
use rand_chacha::ChaCha8Rng;

const STREAMS: [&str; 3] = ["points", "loss", "draws"];

/// The cells of one test. They share their set-ups, as in a real run.
#[derive(Default)]
pub(super) struct Cells {
    datasets: BTreeMap<String, Dataset>,
    setups: RefCell<BTreeMap<SetupKey, Arc<dyn Any + Send + Sync>>>,
}

impl Cells {
    /// Replaces the dataset `name` by these rows.
    pub(super) fn with_dataset(name: &str, rows: &[Vec<f64>]) -> Self {
        let dataset = Dataset {
            name: name.into(),
            rows: rows.len(),
            columns: rows[0].len(),
            values: rows.concat(),
        };
        Self {
            datasets: BTreeMap::from([(name.into(), dataset)]),
            ..Self::default()
        }
    }

    /// Runs a cell whose axes are written as `name=value name=value`.
    pub(super) fn run(&self, runner: &str, axes: &str, checkpoints: &[u64]) -> Metrics {
        let cell = cell(runner, axes);
        let runner = PAPER.runner(runner).expect("a runner of this name");
        let inputs = CellInputs {
            streams: Streams {
                root: ROOT_SEED,
                cell: &cell,
                scopes: &scopes(),
            },
            schedule_axis: None,
            checkpoints,
            datasets: &self.datasets,
            snapshots: &NoSnapshots,
            sharing: self,
            shares: &runner.shares,
        };

        let stop = AtomicBool::new(false);
        let context = CellContext::new(inputs, Recorder::new(&stop));
        let outcome = (runner.run)(&cell.axes, &context).expect(axes);
        assert_eq!(outcome, Outcome::Done, "{axes}");
        Metrics {
            axes: axes.into(),
            records: context.finish(),
        }
    }
}

impl Sharing for Cells {
    fn get(
        &self,
        key: SetupKey,
        make: &mut dyn FnMut() -> Result<Made, CellError>,
    ) -> Result<Arc<dyn Any + Send + Sync>, CellError> {
        if let Some(setup) = self.setups.borrow().get(&key) {
            return Ok(setup.clone());
        }
        let (setup, _) = make()?;
        self.setups.borrow_mut().insert(key, setup.clone());
        Ok(setup)
    }
}

/// Returns the random stream that every cell gets for this label and substream name.
pub(super) fn stream(label: &str, name: &str) -> ChaCha8Rng {
    let streams = Streams {
        root: ROOT_SEED,
        cell: &cell("any", ""),
        scopes: &scopes(),
    };
    streams.stream(label, name).expect("a declared stream")
}

fn scopes() -> BTreeMap<String, Scope> {
    STREAMS.map(|label| (label.into(), Scope::Paper)).into()
}

fn cell(experiment: &str, assignments: &str) -> Cell {
    let mut axes = Axes::new();
    for assignment in assignments.split_whitespace() {
        let (name, value) = assignment.split_once('=').expect("NAME=VALUE");
        axes.set(name, Value::parse(value));
    }
    Cell {
        paper: PAPER.slug.into(),
        experiment: experiment.into(),
        axes,
        replicate: 0,
    }
}

/// The metrics that a cell recorded.
pub(super) struct Metrics {
    axes: String,
    pub(super) records: Records,
}

impl Metrics {
    /// Asserts the value of a scalar.
    #[track_caller]
    pub(super) fn assert(&self, metric: &str, expected: f64) {
        self.compare(metric, self.records.scalars[metric], expected);
    }

    /// Asserts the value of a curve at one step.
    #[track_caller]
    pub(super) fn assert_at(&self, step: u64, metric: &str, expected: f64) {
        let curve = &self.records.curves[metric];
        let index = curve.steps.binary_search(&step).expect("a recorded step");
        self.compare(
            &format!("{metric} at {step}"),
            curve.values[index],
            expected,
        );
    }

    #[track_caller]
    fn compare(&self, metric: &str, value: f64, expected: f64) {
        /// The relative tolerance, which allows for the Taylor expansion behind some error floors.
        const TOLERANCE: f64 = 1e-4;
        let agrees =
            (value / expected - 1.0).abs() <= TOLERANCE || value.total_cmp(&expected).is_eq();
        assert!(
            agrees,
            "{metric} is {value}, not {expected}, for {}",
            self.axes
        );
    }
}
