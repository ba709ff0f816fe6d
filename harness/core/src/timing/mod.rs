//! The running times of a timed run, and their way into its results.
//!
//! A timed run replays cells whose results are known, in several *rounds*. Each replayed run then gets the metric
//! [`SECONDS`], the median over the rounds, which the rest of the harness reads like any recorded cost. An experiment
//! with one replicate has no other source of variation, so its rounds serve as the replicates of its times.

mod selection;

use std::collections::BTreeMap;

pub use harness_cell::timing::{Section, Stopwatch};
use serde::{Deserialize, Serialize};

pub use self::selection::timed_cells;
use crate::model::{ExperimentSpec, Manifest, SECONDS, Seconds};
use crate::run::{Curve, Run, RunTable};
use crate::size::Size;
use crate::statistics::{mean, median, standard_deviation};

/// The start of the name of a curve that holds the times of one round.
const ROUND: &str = "seconds:round-";

/// The clock by which all cells of a run are compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Clock {
    /// The CPU time of the cell's thread, which other programs hardly affect.
    Thread,
    /// The elapsed time, which includes other threads and waiting.
    Wall,
}

/// The times of one paper's cells.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Timings {
    /// The name of the processor.
    pub processor: String,
    /// The clock.
    pub clock: Clock,
    /// The number of rounds, without the warm-up.
    pub rounds: u32,
    /// The times of each replayed cell, by its id.
    pub cells: BTreeMap<String, CellTimes>,
}

/// The times of one cell.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CellTimes {
    /// The digest of the results that every replay gave, without the times.
    pub digest: String,
    /// The steps at which it recorded or ended. A cell without curves has only step 0, for its total.
    pub steps: Vec<u64>,
    /// For each round, the time of the marked work up to each step.
    pub nanoseconds: Vec<Vec<u64>>,
}

impl CellTimes {
    fn curve(&self, values: impl Iterator<Item = f64>) -> Curve {
        Curve {
            steps: self.steps.clone(),
            values: values.map(|nanoseconds| nanoseconds / 1e9).collect(),
        }
    }

    fn median(&self) -> Curve {
        self.curve((0..self.steps.len()).map(|index| {
            let rounds = self.nanoseconds.iter().map(|round| round[index] as f64);
            median(&rounds.collect::<Vec<_>>())
        }))
    }

    fn rounds(&self) -> impl Iterator<Item = Curve> {
        let rounds = self.nanoseconds.iter();
        rounds.map(|round| self.curve(round.iter().map(|time| *time as f64)))
    }
}

impl Timings {
    /// Returns whether every cell has a time for each of its steps in each round.
    pub fn is_complete(&self) -> bool {
        self.cells.values().all(|times| {
            let mut rounds = times.nanoseconds.iter();
            rounds.len() == self.rounds as usize
                && rounds.all(|round| round.len() == times.steps.len())
        })
    }

    /// Returns the largest standard error of a cell's total time, as a fraction of that time.
    pub fn relative_error(&self) -> f64 {
        let errors = self.cells.values().map(|times| {
            let totals = times.nanoseconds.iter().filter_map(|round| round.last());
            let totals: Vec<f64> = totals.map(|total| *total as f64).collect();
            standard_deviation(&totals) / mean(&totals) / (totals.len() as f64).sqrt()
        });
        errors.fold(0.0, f64::max)
    }

    /// Adds the times to the runs of a timed manifest, and says in each experiment's note how they were measured.
    pub fn apply(&self, manifest: &mut Manifest, size: Size, runs: &mut RunTable) {
        for spec in &mut manifest.experiments {
            let has_one_replicate = *spec.replicates.at(size) == 1;
            for run in runs.of_experiment_mut(&spec.name) {
                let curves = &mut run.records.curves;
                curves.retain(|name, _| name != SECONDS && !name.starts_with(ROUND));
                let Some(times) = self.cells.get(&run.cell.id().to_string()) else {
                    continue;
                };
                if has_one_replicate {
                    let names = (1..).map(|round| format!("{ROUND}{round}"));
                    curves.extend(names.zip(times.rounds()));
                }
                set_seconds(spec, run, times.median());
            }

            let sentences = spec.note.take().into_iter();
            let sentences = sentences.chain([self.describe(has_one_replicate)]);
            spec.note = Some(sentences.collect::<Vec<_>>().join(" "));
        }
    }

    fn describe(&self, has_one_replicate: bool) -> String {
        let Self {
            processor, rounds, ..
        } = self;
        let clock = match self.clock {
            Clock::Thread => "the CPU time of one thread",
            Clock::Wall => "wall-clock time, because a method uses threads or waits,",
        };
        let repetition = match (rounds, has_one_replicate) {
            (1, _) => "Each run was timed once".to_owned(),
            (_, true) => format!("Their spread is that of {rounds} interleaved replays of one run"),
            (_, false) => format!("A run's time is the median of {rounds} interleaved replays"),
        };
        format!("Seconds are {clock} on {processor}, without evaluation. {repetition}.")
    }
}

/// Gives a run its running time, and the costs of the targets that count it.
fn set_seconds(spec: &ExperimentSpec, run: &mut Run, seconds: Curve) {
    let records = &mut run.records;
    if spec.metrics.curves.is_empty() {
        let total = seconds.values.last().copied().unwrap_or_default();
        records.scalars.insert(SECONDS.to_owned(), total);
    } else {
        records.curves.insert(SECONDS.to_owned(), seconds);
    }
    for target in spec.timed_targets() {
        // Only a recorded cost can be faulty.
        drop(target.derive(&run.outcome, records));
    }
}

/// The runs of an experiment with one replicate, in which each round of a timed run is a replicate.
#[derive(Debug)]
pub struct Rounds {
    /// The experiment, with a replicate for each round.
    pub experiment: ExperimentSpec,
    /// Its runs. Those that were not timed are unchanged.
    pub runs: RunTable,
}

impl Rounds {
    /// Returns `None` unless the experiment has one replicate and was timed.
    pub fn of(spec: &ExperimentSpec, size: Size, table: &RunTable) -> Option<Self> {
        let first = format!("{ROUND}1");
        let own = || {
            table
                .runs()
                .iter()
                .filter(|run| run.cell.experiment == spec.name)
        };
        if spec.seconds != Seconds::Timed
            || !own().any(|run| run.records.curves.contains_key(&first))
        {
            return None;
        }

        let (mut runs, mut count) = (Vec::new(), 0);
        for run in own() {
            let mut bare = run.clone();
            let rounds = bare
                .records
                .curves
                .extract_if(.., |name, _| name.starts_with(ROUND));
            let rounds: Vec<(String, Curve)> = rounds.collect();
            if rounds.is_empty() {
                runs.push(bare);
                continue;
            }
            count = rounds.len() as u32;
            for (name, seconds) in rounds {
                let mut round = bare.clone();
                round.cell.replicate = name[ROUND.len()..].parse::<u32>().ok()?.checked_sub(1)?;
                set_seconds(spec, &mut round, seconds);
                runs.push(round);
            }
        }

        let mut experiment = spec.clone();
        experiment.replicates.set(size, count);
        Some(Self {
            experiment,
            runs: RunTable::new(runs),
        })
    }
}
