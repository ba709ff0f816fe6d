//! Traits through which a caller follows and stops an operation.

use std::path::Path;
use std::sync::atomic::AtomicBool;

use harness_scheduler::{Plan, Progress};

/// Receives the messages and the progress of a [`Project`](crate::Project).
///
/// Every method does nothing by default. Methods may be called from several threads at once.
pub trait Observer: Send + Sync {
    /// Receives information that a quiet caller may ignore.
    fn notice(&self, _message: &str) {}

    /// Receives a message that should be shown even in quiet mode.
    fn warning(&self, _message: &str) {}

    /// Receives the path of a new temporary folder. The project removes it after use, so this
    /// matters only to a caller that may exit without unwinding.
    fn temporary_folder(&self, _path: &Path) {}

    /// Returns the monitor for a batch of cells that is about to run.
    fn monitor(&self, _batch: &Batch<'_, '_>) -> Box<dyn Monitor> {
        Box::new(Silent::default())
    }
}

/// Follows one [`Batch`]. It is dropped once the batch's reports, if any, are written.
pub trait Monitor: Progress {
    /// Returns the flag that stops the batch: running cells end at their next checkpoint, and the
    /// operation fails with [`ErrorKind::Interrupted`](crate::ErrorKind::Interrupted).
    fn stop_flag(&self) -> &AtomicBool;

    /// Called when no cell is running any more.
    fn end(&mut self, _is_interrupted: bool) {}
}

/// Cells that are executed together.
#[derive(Debug)]
#[non_exhaustive]
pub struct Batch<'a, 'p> {
    /// The cells, cached or not.
    pub plan: &'a Plan<'p>,
    /// The number of parallel jobs.
    pub jobs: usize,
    /// The reason why the cells run.
    pub purpose: Purpose,
    /// The project's result cache.
    pub store: &'a Path,
    /// Lines to show before the first cell starts.
    pub notes: &'a [String],
}

/// The operation that a [`Batch`] belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Purpose {
    /// An ordinary run.
    Run,
    /// One shard of a cluster run.
    Shard,
    /// A verification, which neither uses the cache nor shares set-ups between cells.
    Verify,
    /// One root seed of a stability check.
    Stability,
    /// Reading cached results; nothing is computed.
    Read,
    /// The smoke cells whose digests accompany a full-size report.
    Smoke,
    /// The replays of a timed run, in which every cell runs several times.
    Timing {
        /// The number of replays of each cell.
        calls: u32,
    },
}

/// The default observer and monitor: ignores everything and never stops.
#[derive(Debug, Default)]
pub(crate) struct Silent {
    stop: AtomicBool,
}

impl Observer for Silent {}

impl Progress for Silent {}

impl Monitor for Silent {
    fn stop_flag(&self) -> &AtomicBool {
        &self.stop
    }
}
