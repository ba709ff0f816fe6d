//! Progress events for front ends.

use std::time::Duration;

use harness_core::{Cell, Outcome};

use crate::failure::ProgramFailure;

/// An observer of a run. Its methods are called from several threads concurrently.
pub trait Progress: Sync {
    /// Called when a cell starts running. Not called for cached cells.
    fn started(&self, _cell: &Cell) {}

    /// Called when a cell has an outcome.
    fn finished(&self, _finished: &Finished<'_>) {}

    /// Called with a non-fatal message, such as a report of a corrupt record.
    fn notice(&self, _message: &str) {}

    /// Called with a message that casts doubt on cached results. Show it even in quiet mode.
    fn warning(&self, message: &str) {
        self.notice(message);
    }
}

/// The event for a finished cell.
#[derive(Clone, Copy, Debug)]
pub struct Finished<'a> {
    /// The cell.
    pub cell: &'a Cell,
    /// Its outcome.
    pub outcome: &'a Outcome,
    /// The details of the failure of a user's program. They belong in no report.
    pub failure: Option<&'a ProgramFailure>,
    /// Its duration, or the original duration if it was cached.
    pub duration: Duration,
    /// Its estimated duration, if there was an estimate.
    pub estimate: Option<Duration>,
    /// Whether the result came from the cache.
    pub cached: bool,
}

/// A [`Progress`] that ignores all events.
#[derive(Clone, Copy, Debug)]
pub struct Quiet;

impl Progress for Quiet {}
