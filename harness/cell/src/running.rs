//! The context of a running cell: streams, datasets, checkpoints, recording and snapshots.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt;

use rand_chacha::ChaCha8Rng;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::dataset::Dataset;
use crate::experiment::CellError;
use crate::record::Records;
use crate::recorder::Recorder;
use crate::seeds::Streams;
use crate::setup::{SetupRunner, Sharing};
use crate::snapshots::Snapshots;
use crate::timing::{Marks, Stopwatch};

/// The inputs that the harness provides to a cell.
pub struct CellInputs<'a> {
    /// The cell's random streams.
    pub streams: Streams<'a>,
    /// The axis whose value is the last recorded step. The experiment needs no field for it.
    pub schedule_axis: Option<&'a str>,
    /// The steps at which to record metrics, strictly increasing.
    pub checkpoints: &'a [u64],
    /// The datasets that the cell requested.
    pub datasets: &'a BTreeMap<String, Dataset>,
    /// The snapshot storage for long-running cells.
    pub snapshots: &'a dyn Snapshots,
    /// The cache of set-ups shared between cells.
    pub sharing: &'a dyn Sharing,
    /// The set-ups that the experiment declares as shared.
    pub shares: &'a [Option<SetupRunner>],
}

/// The context passed to a running cell. It provides all inputs other than the axes, and records
/// metrics.
pub struct CellContext<'a> {
    inputs: CellInputs<'a>,
    recorder: RefCell<Recorder<'a>>,
    marks: Marks<'a>,
}

impl<'a> CellContext<'a> {
    /// Creates the context for a cell.
    pub fn new(inputs: CellInputs<'a>, recorder: Recorder<'a>) -> Self {
        Self {
            inputs,
            recorder: RefCell::new(recorder),
            marks: Marks::default(),
        }
    }

    /// Makes this the context of a timed replay, which reports its marks to `stopwatch`.
    #[must_use]
    pub fn with_stopwatch(mut self, stopwatch: &'a dyn Stopwatch) -> Self {
        self.marks = Marks::new(stopwatch);
        self
    }

    /// Returns the zero-based replicate index.
    pub const fn replicate(&self) -> u32 {
        self.inputs.streams.cell.replicate
    }

    /// Returns the random stream with the given label.
    ///
    /// # Errors
    /// Fails if the manifest does not declare `label`.
    pub fn stream(&self, label: &str) -> Result<ChaCha8Rng, CellError> {
        self.substream(label, "")
    }

    /// Returns an independent substream of `label`, identified by a `detail` such as `node=3`.
    ///
    /// # Errors
    /// Fails if the manifest does not declare `label`.
    pub fn substream(&self, label: &str, detail: &str) -> Result<ChaCha8Rng, CellError> {
        self.inputs.streams.stream(label, detail).ok_or_else(|| {
            CellError::Bug(format!("stream `{label}` is not declared under `streams`"))
        })
    }

    /// Returns a dataset that the experiment's `datasets` method requested for this cell.
    ///
    /// # Errors
    /// Fails if the dataset was not requested.
    pub fn dataset(&self, name: &str) -> Result<&Dataset, CellError> {
        self.inputs.datasets.get(name).ok_or_else(|| {
            CellError::Bug(format!(
                "dataset `{name}` was not requested by `datasets()`"
            ))
        })
    }

    /// Returns the steps at which the manifest asks for metrics, strictly increasing.
    pub const fn checkpoints(&self) -> &'a [u64] {
        self.inputs.checkpoints
    }

    /// Returns the last checkpoint, or 0 if there are none.
    pub fn last_step(&self) -> u64 {
        self.checkpoints().last().copied().unwrap_or_default()
    }

    /// Records a scalar metric.
    ///
    /// # Errors
    /// Fails if the metric was already recorded or the run is interrupted.
    pub fn scalar(&self, metric: &str, value: f64) -> Result<(), CellError> {
        self.marks.scalar();
        self.recorder.borrow_mut().scalar(metric, value)
    }

    /// Records several scalar metrics.
    ///
    /// # Errors
    /// As [`CellContext::scalar`].
    pub fn scalars(&self, values: &[(&str, f64)]) -> Result<(), CellError> {
        self.marks.scalar();
        self.recorder.borrow_mut().scalars(values)
    }

    /// Records metrics at `step`. Each metric's steps must be strictly increasing.
    ///
    /// # Errors
    /// Fails if `step` does not increase or the run is interrupted.
    pub fn at(&self, step: u64, values: &[(&str, f64)]) -> Result<(), CellError> {
        self.marks.lap(step);
        self.recorder.borrow_mut().at(step, values)
    }

    /// Checks whether the run has been interrupted. Every recording and every step of
    /// [`run_steps`](CellContext::run_steps) also does this.
    ///
    /// # Errors
    /// [`CellError::Interrupted`].
    pub fn check_stop(&self) -> Result<(), CellError> {
        self.recorder.borrow().check_stop()
    }

    /// Returns the state saved by an interrupted run of this cell, and restores its records.
    ///
    /// Returns `None` if there is no snapshot or it cannot be decoded. The cell then starts afresh.
    pub fn resume<S: DeserializeOwned>(&self) -> Option<S> {
        let bytes = self.inputs.snapshots.load()?;
        let (records, state): (Records, S) = postcard::from_bytes(&bytes).ok()?;
        self.recorder.borrow_mut().restore(records);
        Some(state)
    }

    /// Saves `state` and all records if a snapshot is due.
    ///
    /// The state must hold everything that the rest of the run depends on, including the state of
    /// random streams.
    ///
    /// # Errors
    /// Fails if the state cannot be serialised.
    pub fn snapshot<S: Serialize>(&self, state: &S) -> Result<(), CellError> {
        if self.inputs.snapshots.due() {
            let recorder = self.recorder.borrow();
            let bytes = postcard::to_allocvec(&(recorder.records(), state))
                .map_err(|error| CellError::Bug(format!("snapshot: {error}")))?;
            self.inputs.snapshots.save(&bytes);
        }
        Ok(())
    }

    /// Returns whether [`CellContext::snapshot`] would save now. Useful when the state is expensive
    /// to collect.
    pub fn snapshot_is_due(&self) -> bool {
        self.inputs.snapshots.due()
    }

    /// Consumes the context and returns its records.
    pub fn finish(self) -> Records {
        self.recorder.into_inner().finish()
    }

    /// Returns the axis whose value is the last recorded step.
    pub(crate) const fn schedule_axis(&self) -> Option<&'a str> {
        self.inputs.schedule_axis
    }

    pub(crate) const fn marks(&self) -> &Marks<'a> {
        &self.marks
    }

    pub(crate) const fn streams(&self) -> &Streams<'a> {
        &self.inputs.streams
    }

    pub(crate) const fn sharing(&self) -> &'a dyn Sharing {
        self.inputs.sharing
    }

    pub(crate) const fn shares(&self) -> &'a [Option<SetupRunner>] {
        self.inputs.shares
    }
}

impl fmt::Debug for CellContext<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CellContext")
            .field("cell", &self.inputs.streams.cell)
            .finish_non_exhaustive()
    }
}
