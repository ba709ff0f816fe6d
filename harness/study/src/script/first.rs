//! Looks at the first run before the rest of the grid starts.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError, TryLockError};
use std::time::Duration;

use harness_core::{Axes, Size, grid, shell};
use harness_scheduler::source::Task;

use super::check::UNTRACKED;
use super::inputs::named_inputs;
use super::recheck::saved_runs;
use super::{Callbacks, Script};
use crate::failure::Failure;
use crate::listed;
use crate::reading::Reading;
use crate::run_folder::{POLL_INTERVAL, RunFolder, RunRecord, Stop};

/// How long the other jobs wait for the first run. Those that start before it ends are kept, so they are not lost.
const PATIENCE: Duration = Duration::from_secs(30);

/// The progress of the first run.
#[derive(Debug, Default)]
pub(super) struct FirstRun {
    /// Whether it has begun. Its thread holds the lock until it is known whether the study goes on.
    has_begun: Mutex<bool>,
    is_overdue: AtomicBool,
    is_shown: AtomicBool,
}

impl FirstRun {
    pub(super) fn reset(&self) {
        *self
            .has_begun
            .lock()
            .unwrap_or_else(PoisonError::into_inner) = false;
        self.is_overdue.store(false, Ordering::Relaxed);
        self.is_shown.store(false, Ordering::Relaxed);
    }

    pub(super) fn has_succeeded(&self) -> bool {
        self.is_shown.load(Ordering::Relaxed)
    }

    /// Returns the lock to the first caller. Others wait for its release, unless `may_give_up` and it is overdue.
    fn enter(
        &self,
        may_give_up: bool,
        stop: Stop<'_>,
    ) -> Result<Option<MutexGuard<'_, bool>>, Failure> {
        let mut waited = Duration::ZERO;
        loop {
            match self.has_begun.try_lock() {
                Ok(has_begun) if *has_begun => return Ok(None),
                Ok(mut has_begun) => {
                    *has_begun = true;
                    return Ok(Some(has_begun));
                }
                Err(TryLockError::Poisoned(_)) => return Ok(None),
                Err(TryLockError::WouldBlock) => stop()?,
            }

            if waited >= PATIENCE {
                self.is_overdue.store(true, Ordering::Relaxed);
            }
            if may_give_up && self.is_overdue.load(Ordering::Relaxed) {
                return Ok(None);
            }
            std::thread::sleep(POLL_INTERVAL);
            waited += POLL_INTERVAL;
        }
    }
}

impl Script {
    /// Returns a cell's run. The first cell's thread decides whether the study goes on.
    pub(super) fn obtain_for_cell(
        &self,
        task: &Task<'_>,
        callbacks: Callbacks<'_>,
    ) -> Result<Reading, Failure> {
        let first = self.first.enter(true, callbacks.stop)?;
        self.check_halt()?;
        let failure =
            match self.obtain_and_show(task, &task.cell.axes, task.cell.replicate, callbacks) {
                Ok(reading) => return Ok(reading),
                Err(failure @ (Failure::Interrupted | Failure::Halted(_) | Failure::Fatal(_))) => {
                    return Err(failure);
                }
                Err(failure) => failure,
            };

        if first.is_none() {
            self.first.enter(false, callbacks.stop)?;
        } else if let Some(count) = self.count_like_failures(&failure, task, callbacks)? {
            self.state().halt = Some(match count {
                1 => "the first run failed".to_owned(),
                _ => format!("the first {count} runs failed in the same way"),
            });
        }

        // A crash that every setting shares is no divergence.
        Err(match failure {
            Failure::Crash(details) if self.state().halt.is_some() => Failure::Broken(details),
            failure => failure,
        })
    }

    pub(super) fn check_halt(&self) -> Result<(), Failure> {
        match &self.state().halt {
            Some(reason) => Err(Failure::Halted(reason.clone())),
            None => Ok(()),
        }
    }

    /// Obtains a run, and prints what was read if it is the first to succeed.
    fn obtain_and_show(
        &self,
        task: &Task<'_>,
        point: &Axes,
        replicate: u32,
        callbacks: Callbacks<'_>,
    ) -> Result<Reading, Failure> {
        let (name, call) = self.call(task, point, replicate);
        let folder = self.folder(task.store);
        let reading = self.obtain(&folder, &name, &call, callbacks)?;

        if !self.first.is_shown.swap(true, Ordering::Relaxed) {
            let command = shell::join(&call.arguments);
            let origins = reading.origins.join("\n  ");
            let tracked = RunFolder(folder.join(name))
                .record()
                .map(|record| describe_tracking(&record, &self.listing.root))
                .unwrap_or_default();
            callbacks
                .progress
                .notice(&format!("First run: {command}\n  {origins}{tracked}"));
        }
        Ok(reading)
    }

    /// Tries distant settings with other seeds, since one may simply diverge. Returns the number of runs if all fail
    /// like the first, and none has ever succeeded.
    fn count_like_failures(
        &self,
        failure: &Failure,
        task: &Task<'_>,
        callbacks: Callbacks<'_>,
    ) -> Result<Option<usize>, Failure> {
        let mut saved =
            saved_runs(&self.folder(task.store)).filter(|(record, _)| record.crash.is_none());
        if saved.any(|(record, run)| self.read(&run, &record, &record.call).is_ok()) {
            return Ok(None);
        }

        let mut others = other_runs(task);
        others.truncate(match failure {
            Failure::Crash(..) if self.study.failures_diverge => usize::MAX,
            Failure::Unreadable(_) => 1,
            _ => 2,
        });

        for (point, replicate) in &others {
            match self.obtain_and_show(task, point, *replicate, callbacks) {
                Err(other) if other.is_like(failure) => {}
                Err(other @ (Failure::Interrupted | Failure::Halted(_) | Failure::Fatal(_))) => {
                    return Err(other);
                }
                _ => return Ok(None),
            }
        }
        Ok(Some(others.len() + 1))
    }
}

/// Says which files a run has read, and which reads cannot be seen.
fn describe_tracking(record: &RunRecord, root: &Path) -> String {
    let (variables, files): (Vec<_>, Vec<_>) = named_inputs(&record.inputs, root)
        .map(|(name, _)| name)
        .partition(|name| name.starts_with('$'));
    let [variables, files] = [variables, files].map(|names| {
        if names.is_empty() {
            "none".to_owned()
        } else {
            listed(names.into_iter(), 5, ", ")
        }
    });
    format!("\n  Tracked files: {files}\n  Tracked variables: {variables}\n  {UNTRACKED}")
}

/// Returns a run of every other grid point, starting at the far end and in the middle of the grid.
fn other_runs(task: &Task<'_>) -> Vec<(Axes, u32)> {
    let position = [Size::Quick].into_iter().chain(Size::ALL).find_map(|size| {
        let points = grid::points(task.experiment, size);
        let index = points.iter().position(|point| *point == task.cell.axes)?;
        Some((points, index, *task.experiment.replicates.at(size)))
    });
    let Some((points, index, replicates)) = position else {
        return Vec::new();
    };

    let count = points.len();
    let offsets = [count - 1, count / 2]
        .into_iter()
        .chain((1..count - 1).filter(|offset| *offset != count / 2));

    let mut runs = Vec::new();
    for (offset, number) in offsets.zip(1..) {
        let point = &points[(index + offset) % count];
        let replicate = (task.cell.replicate + number) % replicates.max(1);
        if *point != task.cell.axes || replicate != task.cell.replicate {
            runs.push((point.clone(), replicate));
        }
    }
    runs.dedup();
    runs
}
