//! Set-up that cells share: an instance, its factorisation, a reference solution.
//!
//! A set-up is a struct like an experiment's, whose fields are the axes that it depends on. It sees
//! these, the streams that it names and its data sets, and nothing else; so cells that agree in
//! them may use one value, made once in a run and freed by its last user. That changes no result:
//! `verify` makes every cell's own.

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

/// Something expensive that several cells need alike. Its fields are axes of the experiments that
/// share it.
pub trait Shared: DeserializeOwned + 'static {
    /// The labels of the streams that it draws from.
    const STREAMS: &'static [&'static str];

    /// What is made.
    type Made: Send + Sync + 'static;

    /// Refuses axes that are possible one by one and not together, for the experiments
    /// [`on`](crate::experiment::Runner::on) it.
    ///
    /// # Errors
    /// The axis at fault.
    fn validate(&self) -> Result<(), AxisError> {
        Ok(())
    }

    /// The data sets that it reads, for the experiments [`on`](crate::experiment::Runner::on) it.
    fn datasets(&self) -> Vec<&'static str> {
        Vec::new()
    }

    /// Makes it.
    ///
    /// # Errors
    /// Whatever fails, fails each cell that asks for it.
    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError>;

    /// About how many bytes it holds; at most 2 GiB are kept in all.
    fn bytes(made: &Self::Made) -> usize;
}

/// What a set-up may ask of the harness.
#[derive(Debug)]
pub struct Setup<'r, 'a> {
    cell: &'r CellContext<'a>,
    streams: &'static [&'static str],
}

impl Setup<'_, '_> {
    /// The random stream of one of its labels.
    ///
    /// # Errors
    /// A label that the set-up does not name, or the manifest does not declare.
    pub fn stream(&self, label: &str) -> Result<ChaCha8Rng, CellError> {
        self.substream(label, "")
    }

    /// One of several streams of one of its labels.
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

    /// A data set that the experiment's `datasets` method named. Which ones it reads must follow
    /// from the set-up's own fields.
    ///
    /// # Errors
    /// A data set that it did not name.
    pub fn dataset(&self, name: &str) -> Result<&Dataset, CellError> {
        self.cell.dataset(name)
    }
}

/// What tells apart two values of a set-up.
pub type SetupKey = [u8; 32];

/// A value and about how many bytes it holds.
pub type Made = (Arc<dyn Any + Send + Sync>, usize);

/// Where values are kept for other cells.
pub trait Sharing {
    /// The value of a key, made now if nobody made it before.
    ///
    /// # Errors
    /// Whatever making it gave, the first time.
    fn get(
        &self,
        key: SetupKey,
        make: &mut dyn FnMut() -> Result<Made, CellError>,
    ) -> Result<Arc<dyn Any + Send + Sync>, CellError>;
}

/// Keeps nothing.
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

/// A set-up behind a function pointer.
#[derive(Clone, Copy)]
pub struct SetupRunner {
    name: fn() -> &'static str,
    /// The key under which a cell's value is kept.
    pub key: fn(&Axes, &Streams<'_>) -> SetupKey,
}

impl SetupRunner {
    /// The runner of a set-up.
    pub const fn of<S: Shared>() -> Self {
        Self {
            name: type_name::<S>,
            key: key::<S>,
        }
    }

    /// Whether this is the set-up of a type.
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
    let own = axes.only(fields_of::<S>().iter().copied());
    hash_text(&mut hasher, &own.to_string());
    hasher.update(&streams.root.to_le_bytes());
    for label in S::STREAMS {
        // An undeclared label fails when it is drawn from.
        hash_text(&mut hasher, &streams.path(label).unwrap_or_default());
    }
    *hasher.finalize().as_bytes()
}

impl CellContext<'_> {
    /// A set-up that this cell shares with others; the experiment's runner must be
    /// [`sharing`](crate::experiment::Runner::sharing) it.
    ///
    /// # Errors
    /// Whatever making it gave, or a set-up that is not declared.
    pub fn shared<S: Shared>(&self) -> Result<Arc<S::Made>, CellError> {
        let name = type_name::<S>();
        let bug = |problem: &str| CellError::Bug(format!("set-up `{name}`: {problem}"));
        if !self.shares().iter().flatten().any(SetupRunner::is_of::<S>) {
            return Err(bug("the experiment's runner is not `sharing` it"));
        }
        let axes = &self.streams().cell.axes;
        let mut make = || -> Result<Made, CellError> {
            let setup: S = axes
                .fill_part()
                .map_err(|error| CellError::Bug(error.to_string()))?;
            let made = setup.make(&Setup {
                cell: self,
                streams: S::STREAMS,
            })?;
            let bytes = S::bytes(&made);
            Ok((Arc::new(made), bytes))
        };
        let value = self
            .sharing()
            .get(key::<S>(axes, self.streams()), &mut make)?;
        value
            .downcast()
            .map_err(|_| bug("another type has its key"))
    }
}
