//! Set-up shared between cells, such as a problem instance, its factorisation or a reference
//! solution.
//!
//! Like an experiment, a set-up is a struct whose fields are the axes that it depends on. It can
//! access only those axes, the streams that it declares and its datasets. Cells that agree on these
//! can therefore share one value, which is built once per run and freed after its last use. Sharing
//! does not affect results: `verify` rebuilds the set-up for every cell.

use std::any::{Any, type_name};
use std::fmt;
use std::sync::Arc;

use rand_chacha::ChaCha8Rng;
use serde::de::DeserializeOwned;

use crate::axes::{Axes, AxisError};
use crate::cell::hash_text;
use crate::dataset::Dataset;
use crate::experiment::CellError;
use crate::fill::fields_of;
use crate::running::CellContext;
use crate::seeds::Streams;

/// An expensive value that several cells share. The fields are axes of the experiments that use it.
pub trait Shared: DeserializeOwned + 'static {
    /// The labels of the random streams that the set-up uses.
    const STREAMS: &'static [&'static str];

    /// The type of the shared value.
    type Made: Send + Sync + 'static;

    /// Rejects invalid combinations of axis values. Applies to experiments registered with
    /// [`with_setup`](crate::experiment::Runner::with_setup).
    ///
    /// # Errors
    /// Fails with the offending axis.
    fn validate(&self) -> Result<(), AxisError> {
        Ok(())
    }

    /// Returns the datasets that the set-up reads. Applies to experiments registered with
    /// [`with_setup`](crate::experiment::Runner::with_setup).
    fn datasets(&self) -> Vec<&'static str> {
        Vec::new()
    }

    /// Builds the shared value.
    ///
    /// # Errors
    /// An error fails every cell that requests the value.
    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError>;

    /// Returns the approximate size of the value in bytes. The cache holds at most 2 GiB in total.
    fn bytes(value: &Self::Made) -> usize;
}

/// The context passed to a set-up while it is built.
#[derive(Debug)]
pub struct Setup<'r, 'a> {
    cell: &'r CellContext<'a>,
    streams: &'static [&'static str],
}

impl Setup<'_, '_> {
    /// Returns the random stream with the given label.
    ///
    /// # Errors
    /// Fails unless both the set-up and the manifest declare `label`.
    pub fn stream(&self, label: &str) -> Result<ChaCha8Rng, CellError> {
        self.substream(label, "")
    }

    /// Returns an independent substream of `label`, identified by `detail`.
    ///
    /// # Errors
    /// As [`Setup::stream`].
    pub fn substream(&self, label: &str, detail: &str) -> Result<ChaCha8Rng, CellError> {
        if self.streams.contains(&label) {
            self.cell.substream(label, detail)
        } else {
            let message = format!("stream `{label}` is not among the set-up's `STREAMS`");
            Err(CellError::Bug(message))
        }
    }

    /// Returns a dataset that the experiment's `datasets` method requested. The choice of dataset
    /// must depend only on the set-up's own fields.
    ///
    /// # Errors
    /// Fails if the dataset was not requested.
    pub fn dataset(&self, name: &str) -> Result<&Dataset, CellError> {
        self.cell.dataset(name)
    }
}

/// The cache key of a set-up value.
pub type SetupKey = [u8; 32];

/// A type-erased set-up value and its approximate size in bytes.
pub type Made = (Arc<dyn Any + Send + Sync>, usize);

/// A cache of set-up values shared between cells.
pub trait Sharing {
    /// Returns the value for `key`, calling `make` if it is not yet cached.
    ///
    /// # Errors
    /// Returns the error from the first attempt to build the value.
    fn get(
        &self,
        key: SetupKey,
        make: &mut dyn FnMut() -> Result<Made, CellError>,
    ) -> Result<Arc<dyn Any + Send + Sync>, CellError>;
}

/// A [`Sharing`] implementation that caches nothing.
#[derive(Clone, Copy, Debug)]
pub struct Unshared;

impl Sharing for Unshared {
    fn get(
        &self,
        _key: SetupKey,
        make: &mut dyn FnMut() -> Result<Made, CellError>,
    ) -> Result<Arc<dyn Any + Send + Sync>, CellError> {
        make().map(|(value, _)| value)
    }
}

/// A type-erased set-up.
#[derive(Clone, Copy)]
pub struct SetupRunner {
    name: fn() -> &'static str,
    /// Computes the cache key of a cell's set-up value.
    pub key: fn(&Axes, &Streams<'_>) -> SetupKey,
}

impl SetupRunner {
    /// Creates the runner for set-up `S`.
    pub const fn of<S: Shared>() -> Self {
        Self {
            name: type_name::<S>,
            key: key::<S>,
        }
    }

    /// Returns whether this is the runner for `S`.
    pub(crate) fn is_of<S: Shared>(&self) -> bool {
        (self.name)() == type_name::<S>()
    }
}

impl fmt::Debug for SetupRunner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "SetupRunner({})", (self.name)())
    }
}

fn key<S: Shared>(axes: &Axes, streams: &Streams<'_>) -> SetupKey {
    let mut hasher = blake3::Hasher::new_derive_key("optimisation-claims set-up v1");
    hash_text(&mut hasher, type_name::<S>());
    hash_text(&mut hasher, &streams.cell.paper);
    let setup_axes = axes.only(fields_of::<S>().iter().copied());
    hash_text(&mut hasher, &setup_axes.to_string());

    hasher.update(&streams.root.to_le_bytes());
    for label in S::STREAMS {
        // An undeclared label is reported later, when its stream is requested.
        hash_text(&mut hasher, &streams.path(label).unwrap_or_default());
    }
    *hasher.finalize().as_bytes()
}

impl CellContext<'_> {
    /// Returns the shared set-up `S`, which the experiment's runner must declare with
    /// [`sharing`](crate::experiment::Runner::sharing).
    ///
    /// # Errors
    /// Fails if the set-up is not declared or cannot be built.
    pub fn shared<S: Shared>(&self) -> Result<Arc<S::Made>, CellError> {
        let name = type_name::<S>();
        let bug = |problem: &str| CellError::Bug(format!("set-up `{name}`: {problem}"));
        if !self.shares().iter().flatten().any(SetupRunner::is_of::<S>) {
            return Err(bug("the experiment's runner is not `sharing` it"));
        }

        let key = key::<S>(&self.streams().cell.axes, self.streams());
        let value = self.sharing().get(key, &mut || self.make_setup::<S>())?;

        value
            .downcast()
            .map_err(|_| bug("its cache key belongs to another type"))
    }

    /// Builds the set-up `S` from this cell's axes.
    fn make_setup<S: Shared>(&self) -> Result<Made, CellError> {
        let axes = &self.streams().cell.axes;
        let setup: S = axes
            .fill_part()
            .map_err(|error| CellError::Bug(error.to_string()))?;

        let value = setup.make(&Setup {
            cell: self,
            streams: S::STREAMS,
        })?;
        let bytes = S::bytes(&value);
        Ok((Arc::new(value), bytes))
    }
}
