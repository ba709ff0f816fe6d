//! A cell that runs outside the manifest, so that a test chooses all its axes and datasets.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;

use harness_cell::record::Records;
use harness_cell::recorder::Recorder;
use harness_cell::running::CellInputs;
use harness_cell::seeds::{ROOT_SEED, Scope, Streams};
use harness_cell::setup::Unshared;
use harness_cell::snapshots::NoSnapshots;
use harness_cell::{Cell, CellContext, Dataset, Outcome, Value};
use rand_chacha::ChaCha8Rng;
use resnet_scaling::PAPER;

/// A finished cell with its random streams.
pub(super) struct TestCell {
    cell: Cell,
    scopes: BTreeMap<String, Scope>,
    records: Records,
    pub(super) outcome: Outcome,
}

impl TestCell {
    /// Runs a cell whose axes are written as `depth=5 activation=tanh`.
    pub(super) fn run(runner: &str, axes: &str) -> Self {
        Self::run_on(runner, axes, None)
    }

    /// Like [`Self::run`], with the dataset that the cell must request.
    pub(super) fn run_on(runner: &str, axes: &str, dataset: Option<&Dataset>) -> Self {
        let runner = PAPER.runner(runner).expect("the paper has this runner");
        let axes = axes
            .split_whitespace()
            .map(|axis| axis.split_once('=').expect("NAME=VALUE"))
            .map(|(name, value)| (name.to_owned(), Value::parse(value)))
            .collect();
        let datasets: BTreeMap<_, _> = dataset
            .iter()
            .map(|&data| (data.name.clone(), data.clone()))
            .collect();
        assert_eq!((runner.validate)(&axes, None), Ok(()));
        assert!(datasets.keys().eq((runner.datasets)(&axes, None)));

        let cell = Cell {
            paper: PAPER.slug.into(),
            experiment: runner.name.into(),
            axes,
            replicate: 0,
        };
        let labels = ["data", "init", "order", "coefficients", "paths"];
        let scopes = BTreeMap::from(labels.map(|label| (label.to_owned(), Scope::Paper)));
        let inputs = CellInputs {
            streams: Streams {
                root: ROOT_SEED,
                cell: &cell,
                scopes: &scopes,
            },
            schedule_axis: None,
            checkpoints: &[],
            datasets: &datasets,
            snapshots: &NoSnapshots,
            sharing: &Unshared,
            shares: &runner.shares,
        };

        let stop = AtomicBool::new(false);
        let context = CellContext::new(inputs, Recorder::new(&stop));
        let outcome = (runner.run)(&cell.axes, &context).expect("the cell runs");
        let records = context.finish();
        Self {
            cell,
            scopes,
            records,
            outcome,
        }
    }

    /// Returns the value of an axis, or an empty string if the cell has no such axis.
    pub(super) fn text(&self, axis: &str) -> &str {
        self.cell
            .axes
            .get(axis)
            .and_then(Value::as_text)
            .unwrap_or_default()
    }

    pub(super) fn number(&self, axis: &str) -> f64 {
        self.cell
            .axes
            .get(axis)
            .and_then(Value::as_f64)
            .expect("the axis is a number")
    }

    pub(super) fn stream(&self, label: &str) -> ChaCha8Rng {
        self.substream(label, "")
    }

    pub(super) fn substream(&self, label: &str, detail: &str) -> ChaCha8Rng {
        let streams = Streams {
            root: ROOT_SEED,
            cell: &self.cell,
            scopes: &self.scopes,
        };
        streams
            .stream(label, detail)
            .expect("the label is declared")
    }

    /// Asserts that every curve has exactly these steps.
    #[track_caller]
    pub(super) fn assert_steps(&self, steps: &[usize]) {
        let steps: Vec<u64> = steps.iter().map(|&step| step as u64).collect();
        for (metric, curve) in &self.records.curves {
            assert_eq!(curve.steps, steps, "{metric} of {}", self.cell);
        }
    }

    #[track_caller]
    pub(super) fn assert_at(&self, step: usize, metric: &str, expected: f64) {
        let curve = &self.records.curves[metric];
        let index = curve
            .steps
            .binary_search(&(step as u64))
            .expect("the step is recorded");
        let value = curve.values[index];
        assert!(
            agrees(value, expected),
            "{metric} at {step} is {value}, not {expected}, in {}",
            self.cell
        );
    }

    #[track_caller]
    pub(super) fn assert_scalar(&self, metric: &str, expected: f64) {
        let value = self.records.scalars[metric];
        assert!(
            agrees(value, expected),
            "{metric} is {value}, not {expected}, in {}",
            self.cell
        );
    }
}

/// Returns whether two numbers agree to about seven digits, which a finite difference attains.
fn agrees(value: f64, expected: f64) -> bool {
    if expected.is_finite() {
        (value - expected).abs() <= 1e-7 * expected.abs() + 1e-12
    } else {
        !value.is_finite()
    }
}
