//! Times cells by replaying them, one at a time. Each replay must give the known result, which proves that the timed
//! run is the reported one. Nothing here writes to the cache.

mod reading;
mod stopwatch;
mod times;

use std::any::Any;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use harness_core::run::{Records, Run};
use harness_core::running::CellContext;
use harness_core::setup::{Made, SetupKey, Sharing};
use harness_core::snapshots::NoSnapshots;
use harness_core::{Cell, CellError, Outcome, Recorder, RunTable};

pub(crate) use self::reading::Reading;
use self::stopwatch::ThreadStopwatch;
pub use self::times::{Misuse, Replays};
use crate::clock;
use crate::datasets::Datasets;
use crate::execute::with_requested_metrics;
use crate::failure::RunError;
use crate::plan::{Job, Plan};
use crate::progress::{Finished, Progress};
use crate::run_cell::{catch, cell_inputs};
use crate::sharing::{CellSetups, Setups};

/// The reason why cells could not be timed.
#[derive(Debug)]
pub enum ReplayError {
    /// The stop flag was set.
    Interrupted,
    /// A cell's marks would give a misleading time.
    Marks(Cell, Misuse),
    /// A replay gave another result. The text names the metric, or the outcome.
    Differs(Cell, String),
    /// A replay failed with this message.
    Failed(Cell, String),
}

/// The options of a replay.
#[derive(Clone, Copy)]
pub struct ReplayOptions<'a> {
    /// The number of rounds. Each cell's first call precedes them, unless earlier replays have made it.
    pub rounds: u32,
    /// The results that the replays must give, by paper.
    pub expected: &'a BTreeMap<String, RunTable>,
    /// The stop flag.
    pub stop: &'a AtomicBool,
    /// The receiver of an event for each replay.
    pub progress: &'a dyn Progress,
}

/// Replays every cell of a plan, and adds the times to those of earlier rounds.
pub(crate) fn replay(
    plan: &Plan<'_>,
    datasets: &Datasets,
    options: ReplayOptions<'_>,
    replays: &mut Replays,
) -> Result<(), ReplayError> {
    let _files = plan.files.enter();
    // The cells that a claim compares share a replicate. They take turns, so a change of the machine's speed affects all.
    let mut blocks: BTreeMap<_, Vec<&Job>> = BTreeMap::new();
    for job in plan.jobs() {
        let cell = &job.cell;
        let block = (&cell.paper, &cell.experiment, cell.replicate);
        blocks.entry(block).or_default().push(job);
    }

    let replayer = Replayer {
        plan,
        datasets,
        options,
    };
    // The first replicates come first, so that missing marks are found early.
    let mut blocks: Vec<_> = blocks.into_values().collect();
    blocks.sort_by_key(|block| block[0].cell.replicate);
    for block in blocks {
        replayer.replay_block(&block, replays)?;
    }
    replays.rounds += options.rounds;
    Ok(())
}

struct Replayer<'a> {
    plan: &'a Plan<'a>,
    datasets: &'a Datasets,
    options: ReplayOptions<'a>,
}

impl Replayer<'_> {
    fn replay_block(&self, jobs: &[&Job], replays: &mut Replays) -> Result<(), ReplayError> {
        let setups = Setups::default();
        let mut turns = Vec::new();
        for job in jobs {
            let point = self.plan.point(job);
            setups.register(job, point);
            turns.push((job, setups.of_cell(job, point)));
        }

        // Round 0 is the first call.
        let first = replays.rounds + u32::from(replays.rounds > 0);
        turns.rotate_left(first as usize % jobs.len());
        for round in first..=replays.rounds + self.options.rounds {
            let begin = clock::now();
            for (job, setups) in &turns {
                let (run, reading) = self.replay_cell(job, setups)?;
                let laps = times::laps(&run, reading);
                laps.and_then(|laps| replays.add(&job.cell, laps))
                    .map_err(|misuse| ReplayError::Marks(job.cell.clone(), misuse))?;
            }
            // The first call loads code and data.
            if round > 0 {
                replays.elapsed += begin.elapsed();
            }
            // Each cell takes each position in turn, so that none always follows the same one.
            turns.rotate_left(1);
        }
        Ok(())
    }

    /// Runs a cell once, and compares its result with the known one.
    fn replay_cell(
        &self,
        job: &Job,
        setups: &CellSetups<'_>,
    ) -> Result<(Run, Reading), ReplayError> {
        let ReplayOptions { stop, progress, .. } = self.options;
        let cell = &job.cell;
        let begin = clock::now();
        let (outcome, records, reading) = match self.call(job, setups) {
            _ if stop.load(Ordering::Relaxed) => return Err(ReplayError::Interrupted),
            Ok(ended) => ended,
            Err(RunError::Cell(error)) => {
                return Err(ReplayError::Failed(cell.clone(), error.to_string()));
            }
            Err(RunError::Program(failure)) => {
                return Err(ReplayError::Failed(cell.clone(), failure.to_string()));
            }
        };

        let run = with_requested_metrics(job, self.plan.point(job), outcome, records);
        let table = self.options.expected.get(cell.paper.as_str());
        let expected = table.and_then(|table| table.get(cell));
        if let Some(what) = expected.and_then(|it| harness_core::run::difference(it, &run)) {
            return Err(ReplayError::Differs(cell.clone(), what));
        }

        progress.finished(&Finished {
            cell,
            outcome: &run.outcome,
            failure: None,
            duration: begin.elapsed(),
            estimate: job.estimate,
            cached: false,
        });
        Ok((run, reading))
    }

    /// Runs the cell's code or its worker, without snapshots.
    fn call(
        &self,
        job: &Job,
        setups: &CellSetups<'_>,
    ) -> Result<(Outcome, Records, Reading), RunError> {
        let point = self.plan.point(job);
        let group = self
            .datasets
            .group(&point.datasets)
            .map_err(CellError::from)?;
        let stopwatch = ThreadStopwatch::calibrated();
        let sharing = UnmarkedSetups {
            setups,
            stopwatch: &stopwatch,
        };
        let inputs = cell_inputs(job, point, &group, &NoSnapshots, &sharing);
        let context = CellContext::new(inputs, Recorder::new(self.options.stop));

        if let Some(program) = &point.program {
            let folder = self.datasets.directory();
            let (outcome, reading) = program.replay(&job.cell, point, folder, &context)?;
            return Ok((outcome, context.finish(), reading));
        }
        let context = context.with_stopwatch(&stopwatch);
        let result = catch(|| (point.runner.run)(&job.cell.axes, &context));
        let outcome = result.map_err(CellError::Bug)??;
        let records = context.finish();
        Ok((outcome, records, stopwatch.finish()))
    }
}

/// Shares only the set-ups that are requested outside a mark. The others are a method's work, which each replay repeats.
struct UnmarkedSetups<'a> {
    setups: &'a CellSetups<'a>,
    stopwatch: &'a ThreadStopwatch,
}

impl Sharing for UnmarkedSetups<'_> {
    fn get(
        &self,
        key: SetupKey,
        make: &mut dyn FnMut() -> Result<Made, CellError>,
    ) -> Result<Arc<dyn Any + Send + Sync>, CellError> {
        if self.stopwatch.is_running() {
            make().map(|(value, _)| value)
        } else {
            self.setups.get(key, make)
        }
    }
}
