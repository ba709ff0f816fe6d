//! A finished cell, from which the naive versions read its axes and random streams.

use std::ops::Deref;

use harness_cell::{Dataset, Value};
use harness_testkit::{Cells, Metrics};
use rand_chacha::ChaCha8Rng;
use resnet_scaling::PAPER;

pub(super) struct TestCell {
    cells: Cells,
    metrics: Metrics,
}

impl TestCell {
    /// Runs a cell whose axes are written as `depth=5 activation=tanh`.
    pub(super) fn run(runner: &str, axes: &str) -> Self {
        Self::run_on(runner, axes, None)
    }

    /// Like [`Self::run`], with the dataset that the cell requests.
    pub(super) fn run_on(runner: &str, axes: &str, dataset: Option<&Dataset>) -> Self {
        // A finite difference attains about seven digits.
        let mut cells = Cells::new(&PAPER).with_tolerance(1e-7, 1e-12);
        if let Some(dataset) = dataset {
            cells = cells.with_dataset(dataset.clone());
        }
        let metrics = cells.run(runner, axes, &[]);
        Self { cells, metrics }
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
        self.cells.substream(label, detail)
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
        self.metrics.assert_at(step as u64, metric, expected);
    }
}

impl Deref for TestCell {
    type Target = Metrics;

    fn deref(&self) -> &Metrics {
        &self.metrics
    }
}
