//! Lets a paper refuse a user's table before any cell runs.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::AtomicBool;

use harness_core::manifest::{DATA_CHECK, ExperimentSpec};
use harness_core::running::{CellContext, CellInputs};
use harness_core::seeds::{ROOT_SEED, Streams};
use harness_core::setup::Unshared;
use harness_core::snapshots::NoSnapshots;
use harness_core::{Axes, Cell, Dataset, Outcome, Paper, Recorder, Value};

use crate::parallel::lock;
use crate::run_cell::catch;

/// The results of the checks on one folder of datasets. A check may solve a whole problem, such as finding a separator,
/// so cells share its result if they agree on all that it reads.
#[derive(Debug, Default)]
pub struct DataChecks(Mutex<BTreeMap<Inputs, Result<(), String>>>);

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Inputs {
    paper: &'static str,
    datasets: Vec<String>,
    axes: String,
}

impl DataChecks {
    /// Like [`check_data`], but runs each distinct check once.
    ///
    /// # Errors
    /// The reason why the cell cannot use these datasets.
    pub fn check(
        &self,
        paper: &Paper,
        experiment: &ExperimentSpec,
        cell: &Cell,
        datasets: &BTreeMap<String, Dataset>,
    ) -> Result<(), String> {
        let inputs = Inputs {
            paper: paper.slug,
            datasets: datasets.keys().cloned().collect(),
            axes: checked_axes(paper, experiment, &cell.axes).to_string(),
        };
        let mut results = lock(&self.0);
        let run = || check_data(paper, experiment, cell, datasets);
        results.entry(inputs).or_insert_with(run).clone()
    }
}

/// Returns the axes for which a paper's check has a field. No field accepts both a boolean and a word.
fn checked_axes(paper: &Paper, experiment: &ExperimentSpec, axes: &Axes) -> Axes {
    let rejects = |axis: &str, value: Value| {
        let probe = axes.clone().with(axis, value);
        let check = paper.runner(DATA_CHECK);
        check.is_some_and(|check| (check.validate)(&probe, experiment.schedule_axis()).is_err())
    };
    let is_read = |axis: &&str| rejects(axis, true.into()) || rejects(axis, "?".into());
    axes.only(axes.names().filter(is_read))
}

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

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use harness_core::experiment::{Experiment, Runner};
    use harness_core::{CellResult, Size, grid, manifest};
    use serde::Deserialize;

    use super::*;

    static CALLS: AtomicUsize = AtomicUsize::new(0);

    #[derive(Deserialize)]
    struct Check {
        view: Option<String>,
    }

    impl Experiment for Check {
        fn run(&self, _cell: &CellContext<'_>) -> CellResult {
            CALLS.fetch_add(1, Ordering::Relaxed);
            Ok(match self.view.as_deref() {
                Some("centred") => Outcome::Skipped {
                    reason: "not separable".to_owned(),
                },
                _ => Outcome::Done,
            })
        }
    }

    static PAPER: Paper = Paper {
        slug: "mine",
        manifest: "schema = 2\npaper = { slug = 'mine', title = 'Mine' }\n[[experiment]]\nname = 'rates'\n\
            axes = { view = ['raw', 'centred'], step-size = [0.1, 0.2, 0.3] }\nreplicates = 2\nscalars = { loss = 'Loss' }\n",
        experiments: &[Runner::of::<Check>(DATA_CHECK)],
        checks: &[],
    };

    #[test]
    fn cells_share_a_check_unless_it_reads_an_axis_on_which_they_differ() {
        let manifest = manifest::parse("paper.toml", PAPER.manifest).expect("a draft");
        let checks = DataChecks::default();
        for cell in grid::cells(&manifest, Size::Quick) {
            let result = checks.check(&PAPER, &manifest.experiments[0], &cell, &BTreeMap::new());
            assert_eq!(result.is_ok(), cell.axes.get("view") == Some(&"raw".into()));
        }
        assert_eq!(CALLS.load(Ordering::Relaxed), 2);
    }
}
