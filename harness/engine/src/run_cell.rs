//! Runs one cell and turns everything that can happen into an outcome.

use std::any::Any;
use std::cell::{Cell as MutableCell, RefCell};
use std::panic::{self, AssertUnwindSafe};
use std::path::Path;
use std::sync::Once;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use harness_core::dataset::DatasetError;
use harness_core::run::Records;
use harness_core::running::{CellContext, CellInputs};
use harness_core::seeds::Streams;
use harness_core::setup::Sharing;
use harness_core::snapshots::NoSnapshots;
use harness_core::{CellError, Outcome, Recorder};

use crate::clock;
use crate::datasets::Datasets;
use crate::own_paths::without_own_paths;
use crate::plan::{Job, Point};
use crate::snapshots::{CellSnapshots, SnapshotPlace};

/// How a cell ended and what it recorded; `None` if the whole run is being stopped.
type Ending = Option<(Outcome, Records)>;

/// What one attempt at a cell gave.
pub(crate) struct Attempted<'a> {
    pub(crate) ending: Ending,
    pub(crate) duration: Duration,
    /// The cell's snapshots, to be removed once its outcome is safe.
    pub(crate) snapshots: Option<CellSnapshots<'a>>,
}

/// Runs a cell on this thread, without snapshots if they have no place. Panics are caught.
pub(crate) fn run_cell<'a>(
    job: &Job,
    point: &Point<'_>,
    datasets: &Datasets,
    snapshots: Option<SnapshotPlace<'a>>,
    sharing: &dyn Sharing,
    stop: &'a AtomicBool,
) -> Attempted<'a> {
    let begin = clock::now();
    let snapshots = snapshots.map(|place| CellSnapshots::new(place, job.key, stop));
    let mut ending = match datasets.group(&point.datasets) {
        Err(error) => Some((without_data(&error), Records::default())),
        Ok(group) => {
            let around = CellInputs {
                streams: Streams {
                    root: point.root_seed,
                    cell: &job.cell,
                    scopes: &point.experiment.streams,
                },
                schedule_axis: point.experiment.schedule_axis(),
                checkpoints: &point.checkpoints,
                datasets: &group,
                snapshots: match &snapshots {
                    Some(snapshots) => snapshots,
                    None => &NoSnapshots,
                },
                sharing,
                shares: &point.runner.shares,
            };
            let folder = datasets.directory();
            attempt(job, point, around, folder, stop)
        }
    };
    if let Some((outcome, _)) = &mut ending
        && let Outcome::Failed { message: text } | Outcome::Skipped { reason: text } = outcome
    {
        let project = datasets.directory().parent().unwrap_or(Path::new("."));
        let folder = point
            .program
            .as_ref()
            .map_or(project, |program| program.folder());
        *text = without_own_paths(text, folder);
    }
    Attempted {
        ending,
        duration: begin.elapsed(),
        snapshots,
    }
}

fn without_data(error: &DatasetError) -> Outcome {
    match error {
        DatasetError::Absent { .. } => Outcome::Skipped {
            reason: error.to_string(),
        },
        DatasetError::Damaged { .. } => Outcome::Failed {
            message: error.to_string(),
        },
    }
}

fn attempt(
    job: &Job,
    point: &Point<'_>,
    around: CellInputs<'_>,
    datasets: &Path,
    stop: &AtomicBool,
) -> Ending {
    let running = CellContext::new(around, Recorder::new(stop));
    let run = || match &point.program {
        Some(program) => program.run(&job.cell, point, datasets, &running),
        None => (point.runner.run)(&job.cell.axes, &running),
    };
    let message = match catch(run) {
        Ok(Ok(Outcome::Failed { message }) | Err(CellError::Bug(message))) | Err(message) => {
            message
        }
        Ok(Ok(outcome)) => return Some((outcome, running.finish())),
        Ok(Err(CellError::Interrupted)) if stop.load(Ordering::Relaxed) => {
            return None;
        }
        Ok(Err(CellError::Interrupted)) => {
            "it says that it was interrupted, and nobody interrupted it".to_owned()
        }
    };
    Some((Outcome::Failed { message }, Records::default()))
}

thread_local! {
    static INSIDE_A_CELL: MutableCell<bool> = const { MutableCell::new(false) };
    static LAST_PANIC: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Calls a cell's code; a panic becomes a message with its place and is not printed.
pub(crate) fn catch<T>(run: impl FnOnce() -> T) -> Result<T, String> {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if INSIDE_A_CELL.get() {
                let place = info.location().map(|place| format!(" at {place}"));
                let message = format!(
                    "panic{}: {}",
                    place.unwrap_or_default(),
                    text_of(info.payload())
                );
                LAST_PANIC.set(Some(message));
            } else {
                previous(info);
            }
        }));
    });
    let outside = INSIDE_A_CELL.replace(true);
    let result = panic::catch_unwind(AssertUnwindSafe(run));
    INSIDE_A_CELL.set(outside);
    result.map_err(|payload| {
        LAST_PANIC
            .take()
            .unwrap_or_else(|| format!("panic: {}", text_of(&*payload)))
    })
}

fn text_of(payload: &(dyn Any + Send)) -> &str {
    payload
        .downcast_ref::<&str>()
        .copied()
        .or_else(|| payload.downcast_ref::<String>().map(String::as_str))
        .unwrap_or("without a message")
}
