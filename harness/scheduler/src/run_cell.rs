//! Runs one cell and converts its errors and panics into an outcome.

use std::any::Any;
use std::cell::{Cell as MutableCell, RefCell};
use std::collections::BTreeMap;
use std::panic::{self, AssertUnwindSafe};
use std::path::Path;
use std::sync::Once;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use harness_core::dataset::{Dataset, DatasetError};
use harness_core::run::Records;
use harness_core::running::{CellContext, CellInputs};
use harness_core::setup::Sharing;
use harness_core::snapshots::{NoSnapshots, Snapshots};
use harness_core::{CellError, Outcome, Recorder};

use crate::clock;
use crate::datasets::Datasets;
use crate::failure::{ProgramFailure, RunError};
use crate::local_paths::strip_local_paths;
use crate::plan::{Job, Point};
use crate::progress::Progress;
use crate::snapshots::{CellSnapshots, SnapshotConfig};

/// A cell's outcome and records, or `None` if the run was interrupted.
type Ending = Option<(Outcome, Records)>;

/// The result of one attempt to run a cell.
pub(crate) struct Attempt<'a> {
    pub(crate) ending: Ending,
    /// The details, if a user's program has failed.
    pub(crate) failure: Option<Box<ProgramFailure>>,
    pub(crate) duration: Duration,
    /// The cell's snapshots, to be removed once its outcome is stored.
    pub(crate) snapshots: Option<CellSnapshots<'a>>,
}

/// Runs a cell on this thread, catching panics. Snapshots are disabled if `snapshots` is `None`.
pub(crate) fn run_cell<'a>(
    job: &Job,
    point: &Point<'_>,
    datasets: &Datasets,
    snapshots: Option<SnapshotConfig<'a>>,
    sharing: &dyn Sharing,
    stop: &'a AtomicBool,
    progress: &dyn Progress,
) -> Attempt<'a> {
    let begin = clock::now();
    let snapshots = snapshots.map(|config| CellSnapshots::new(config, job.key, stop));

    let result = match datasets.group(&point.datasets) {
        Err(error) => Ok((outcome_without_data(&error), Records::default())),
        Ok(group) => {
            let snapshots: &dyn Snapshots = match &snapshots {
                Some(snapshots) => snapshots,
                None => &NoSnapshots,
            };
            let inputs = cell_inputs(job, point, &group, snapshots, sharing);
            call(job, point, inputs, datasets.directory(), stop, progress)
        }
    };

    let failed = |message| Some((Outcome::Failed { message }, Records::default()));
    let (mut ending, failure) = match result {
        Ok((Outcome::Failed { message }, _)) => (failed(message), None),
        Ok(ending) => (Some(ending), None),
        Err(RunError::Cell(CellError::Interrupted)) if stop.load(Ordering::Relaxed) => (None, None),
        Err(RunError::Cell(CellError::Interrupted)) => {
            let message = "the cell reported an interruption, but the run was not interrupted";
            (failed(message.to_owned()), None)
        }
        Err(RunError::Cell(error)) => (failed(error.to_string()), None),
        Err(RunError::Program(failure)) => (failed(failure.cause.clone()), Some(failure)),
    };

    if let Some((outcome, _)) = &mut ending
        && let Outcome::Failed { message: text } | Outcome::Skipped { reason: text } = outcome
    {
        *text = portable_message(text, point, datasets);
    }
    Attempt {
        ending,
        failure,
        duration: begin.elapsed(),
        snapshots,
    }
}

/// Collects what a cell's code may read.
pub(crate) fn cell_inputs<'a>(
    job: &'a Job,
    point: &'a Point<'_>,
    datasets: &'a BTreeMap<String, Dataset>,
    snapshots: &'a dyn Snapshots,
    sharing: &'a dyn Sharing,
) -> CellInputs<'a> {
    CellInputs {
        streams: point.streams(&job.cell),
        schedule_axis: point.experiment.schedule_axis(),
        checkpoints: &point.checkpoints,
        datasets,
        snapshots,
        sharing,
        shares: &point.runner.shares,
    }
}

/// Removes this machine's paths from a cell's message.
fn portable_message(text: &str, point: &Point<'_>, datasets: &Datasets) -> String {
    let folder = match &point.program {
        Some(program) => program.folder(),
        None => datasets.directory().parent().unwrap_or(Path::new(".")),
    };
    strip_local_paths(text, folder)
}

fn outcome_without_data(error: &DatasetError) -> Outcome {
    match error {
        DatasetError::Absent { .. } => Outcome::Skipped {
            reason: error.to_string(),
        },
        DatasetError::Damaged { .. } => Outcome::Failed {
            message: error.to_string(),
        },
    }
}

/// Runs the cell's code or its external worker.
fn call(
    job: &Job,
    point: &Point<'_>,
    inputs: CellInputs<'_>,
    datasets: &Path,
    stop: &AtomicBool,
    progress: &dyn Progress,
) -> Result<(Outcome, Records), RunError> {
    let context = CellContext::new(inputs, Recorder::new(stop));
    let result = catch(|| match &point.program {
        Some(program) => program.run(&job.cell, point, datasets, progress, &context),
        None => Ok((point.runner.run)(&job.cell.axes, &context)?),
    });
    let outcome = result.map_err(CellError::Bug)??;
    Ok((outcome, context.finish()))
}

thread_local! {
    static INSIDE_A_CELL: MutableCell<bool> = const { MutableCell::new(false) };
    static LAST_PANIC: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Calls a cell's code. A panic is returned as a message with its location, and printed only if `RUST_BACKTRACE` is set.
pub(crate) fn catch<T>(run: impl FnOnce() -> T) -> Result<T, String> {
    static HOOK: Once = Once::new();
    HOOK.call_once(install_panic_hook);

    let was_inside = INSIDE_A_CELL.replace(true);
    let result = panic::catch_unwind(AssertUnwindSafe(run));
    INSIDE_A_CELL.set(was_inside);

    result.map_err(|payload| {
        LAST_PANIC
            .take()
            .unwrap_or_else(|| format!("panic: {}", text_of(&*payload)))
    })
}

/// Makes a panic inside a cell record its message and location, which only a hook can see.
fn install_panic_hook() {
    let previous = panic::take_hook();
    panic::set_hook(Box::new(move |info| {
        let is_caught = INSIDE_A_CELL.get();
        if is_caught {
            let location = info.location().map(|location| format!(" at {location}"));
            let message = format!(
                "panic{}: {}",
                location.unwrap_or_default(),
                text_of(info.payload())
            );
            LAST_PANIC.set(Some(message));
        }
        if !is_caught || std::env::var_os("RUST_BACKTRACE").is_some_and(|value| value != "0") {
            previous(info);
        }
    }));
}

fn text_of(payload: &(dyn Any + Send)) -> &str {
    payload
        .downcast_ref::<&str>()
        .copied()
        .or_else(|| payload.downcast_ref::<String>().map(String::as_str))
        .unwrap_or("without a message")
}
