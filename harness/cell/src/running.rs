//! The one handle of a running cell: its streams, data, checkpoints, recordings and snapshots.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt;

use rand_chacha::ChaCha8Rng;
use serde::Serialize;
use serde::de::DeserializeOwned;

#[expect(deprecated, reason = "released names")]
pub use crate::compat::{Running, Surroundings};
use crate::dataset::Dataset;
use crate::experiment::CellError;
use crate::record::Records;
use crate::recorder::Recorder;
use crate::seeds::Streams;
use crate::setup::{SetupRunner, Sharing};
use crate::snapshots::Snapshots;

/// What the harness gives to a cell.
pub struct CellInputs<'a> {
    /// The cell's random streams.
    pub streams: Streams<'a>,
    /// The axis whose value is the last recorded step; its struct needs no field for it.
    pub schedule_axis: Option<&'a str>,
    /// The steps at which the manifest asks for a recording, strictly increasing.
    pub checkpoints: &'a [u64],
    /// The data sets that the cell asked for.
    pub datasets: &'a BTreeMap<String, Dataset>,
    /// Where a long cell keeps its state.
    pub snapshots: &'a dyn Snapshots,
    /// Where set-ups are kept for other cells.
    pub sharing: &'a dyn Sharing,
    /// The set-ups that its experiment shares.
    pub shares: &'a [Option<SetupRunner>],
}

/// A cell at work: everything that it can see besides its own axes, and where it records.
pub struct CellContext<'a> {
    around: CellInputs<'a>,
    recorder: RefCell<Recorder<'a>>,
}

impl<'a> CellContext<'a> {
    /// A cell about to run.
    pub fn new(around: CellInputs<'a>, recorder: Recorder<'a>) -> Self {
        Self {
            around,
            recorder: RefCell::new(recorder),
        }
    }

    /// Which replicate this is, from 0.
    pub const fn replicate(&self) -> u32 {
        self.around.streams.cell.replicate
    }

    /// The random stream of a declared label.
    ///
    /// # Errors
    /// A label that the manifest does not declare.
    pub fn stream(&self, label: &str) -> Result<ChaCha8Rng, CellError> {
        self.substream(label, "")
    }

    /// One of several streams of a declared label, told apart by a name such as `node=3`.
    ///
    /// # Errors
    /// A label that the manifest does not declare.
    pub fn substream(&self, label: &str, detail: &str) -> Result<ChaCha8Rng, CellError> {
        self.around.streams.stream(label, detail).ok_or_else(|| {
            CellError::Bug(format!("stream `{label}` is not declared under `streams`"))
        })
    }

    /// A data set that the experiment's `datasets` method named for this cell.
    ///
    /// # Errors
    /// A data set that it did not name.
    pub fn dataset(&self, name: &str) -> Result<&Dataset, CellError> {
        self.around.datasets.get(name).ok_or_else(|| {
            CellError::Bug(format!(
                "data set `{name}` was not asked for by `datasets()`"
            ))
        })
    }

    /// The steps at which the manifest asks for a recording, strictly increasing.
    pub const fn checkpoints(&self) -> &'a [u64] {
        self.around.checkpoints
    }

    /// The last of the checkpoints; 0 where nothing is recorded over steps.
    pub fn last_step(&self) -> u64 {
        self.checkpoints().last().copied().unwrap_or_default()
    }

    /// Records a metric once.
    ///
    /// # Errors
    /// A metric recorded twice, or an interrupted run.
    pub fn scalar(&self, metric: &str, value: f64) -> Result<(), CellError> {
        self.recorder.borrow_mut().scalar(metric, value)
    }

    /// Records several metrics once each.
    ///
    /// # Errors
    /// As [`CellContext::scalar`].
    pub fn scalars(&self, values: &[(&str, f64)]) -> Result<(), CellError> {
        self.recorder.borrow_mut().scalars(values)
    }

    /// Records metrics at one step; the steps of a metric must increase.
    ///
    /// # Errors
    /// A step that does not increase, or an interrupted run.
    pub fn at(&self, step: u64, values: &[(&str, f64)]) -> Result<(), CellError> {
        self.recorder.borrow_mut().at(step, values)
    }

    /// Ends the cell if the run is being interrupted. Recording does this too, and so does every
    /// step of [`run_steps`](CellContext::run_steps).
    ///
    /// # Errors
    /// [`CellError::Interrupted`].
    pub fn check_stop(&self) -> Result<(), CellError> {
        self.recorder.borrow().check_stop()
    }

    /// The state that an interrupted run of this cell left, with its recordings put back.
    /// A snapshot that does not fit is dropped, and the cell starts again.
    pub fn resume<S: DeserializeOwned>(&self) -> Option<S> {
        let bytes = self.around.snapshots.load()?;
        let (records, state): (Records, S) = postcard::from_bytes(&bytes).ok()?;
        self.recorder.borrow_mut().restore(records);
        Some(state)
    }

    /// Keeps the state and all recordings, if a snapshot is due. The state must hold everything
    /// that the rest of the run depends on, positions of random streams included.
    ///
    /// # Errors
    /// A state that cannot be written.
    pub fn snapshot<S: Serialize>(&self, state: &S) -> Result<(), CellError> {
        if self.around.snapshots.due() {
            let recorder = self.recorder.borrow();
            let bytes = postcard::to_allocvec(&(recorder.records(), state))
                .map_err(|error| CellError::Bug(format!("snapshot: {error}")))?;
            self.around.snapshots.save(&bytes);
        }
        Ok(())
    }

    /// Whether [`CellContext::snapshot`] would keep a state now: for states that are costly to gather.
    pub fn snapshot_is_due(&self) -> bool {
        self.around.snapshots.due()
    }

    /// Hands over what was recorded.
    pub fn finish(self) -> Records {
        self.recorder.into_inner().finish()
    }

    /// The axis whose value is the last recorded step.
    pub(crate) const fn schedule_axis(&self) -> Option<&'a str> {
        self.around.schedule_axis
    }

    pub(crate) const fn streams(&self) -> &Streams<'a> {
        &self.around.streams
    }

    pub(crate) const fn sharing(&self) -> &'a dyn Sharing {
        self.around.sharing
    }

    pub(crate) const fn shares(&self) -> &'a [Option<SetupRunner>] {
        self.around.shares
    }
}

impl fmt::Debug for CellContext<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CellContext")
            .field("cell", &self.around.streams.cell)
            .finish_non_exhaustive()
    }
}
