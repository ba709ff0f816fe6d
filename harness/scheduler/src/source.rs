//! The interface to `harness-study`, whose scripts and tables replace a paper's cells. It is not stable.

use std::fmt::Debug;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::path::Path;

use harness_core::manifest::{ExperimentSpec, Imported};
use harness_core::running::CellContext;
use harness_core::{Axes, Cell, CellResult};

pub use crate::clock::now;
pub use crate::key::{Digest, PROTOCOL, digest, short_digest};
pub use crate::worker::process::output_of;
pub use crate::worker::protocol::seed;
pub use crate::worker::recheck::{Recheck, budget};
pub use crate::worker::sources::{Sources, matches_pattern, names};

/// A source of results that replaces a worker's processes.
pub trait Source: Debug + Send + Sync + RefUnwindSafe + UnwindSafe {
    /// Returns the runs of a table, which are read directly and never stored.
    fn imported(&self) -> Option<&Imported>;

    /// Returns the digest that replaces the recording schedule in a grid point's cache keys.
    fn reading(&self, experiment: &ExperimentSpec, point: &Axes) -> Option<Digest>;

    /// Finds out whether the results in the folder `store` are outdated.
    fn recheck(&self, store: &Path, has_cached: bool) -> Recheck;

    /// Runs or reads one cell, and records its metrics.
    fn run(
        &self,
        cell: &Cell,
        experiment: &ExperimentSpec,
        store: &Path,
        context: &CellContext<'_>,
    ) -> CellResult;
}
