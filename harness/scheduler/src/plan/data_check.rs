//! Lets a paper refuse a user's table before any cell runs.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;

use harness_core::manifest::{DATA_CHECK, ExperimentSpec};
use harness_core::running::{CellContext, CellInputs};
use harness_core::seeds::{ROOT_SEED, Streams};
use harness_core::setup::Unshared;
use harness_core::snapshots::NoSnapshots;
use harness_core::{Cell, Dataset, Outcome, Paper, Recorder};

use crate::run_cell::catch;

/// Runs the paper's [`DATA_CHECK`] runner, if it has one, on a cell's axes and datasets.
///
/// # Errors
/// The reason why the cell cannot use these datasets.
pub fn check_data(
    paper: &Paper,
    experiment: &ExperimentSpec,
    cell: &Cell,
    datasets: &BTreeMap<String, Dataset>,
) -> Result<(), String> {
    let Some(check) = paper.runner(DATA_CHECK) else {
        return Ok(());
    };

    let inputs = CellInputs {
        streams: Streams {
            root: ROOT_SEED,
            cell,
            scopes: &experiment.streams,
        },
        schedule_axis: experiment.schedule_axis(),
        checkpoints: &[],
        datasets,
        snapshots: &NoSnapshots,
        sharing: &Unshared,
        shares: &check.shares,
    };
    let stop = AtomicBool::new(false);
    let context = CellContext::new(inputs, Recorder::new(&stop));

    match catch(|| (check.run)(&cell.axes, &context))? {
        Ok(Outcome::Skipped { reason } | Outcome::Failed { message: reason }) => Err(reason),
        Ok(_) => Ok(()),
        Err(error) => Err(error.to_string()),
    }
}
