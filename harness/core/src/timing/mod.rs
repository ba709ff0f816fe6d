//! The running times of a timed run, and their way into its results.
//!
//! A timed run replays cells whose results are known, in several *rounds*. Each replayed run then gets the metric
//! [`SECONDS`], the median over the rounds, which the rest of the harness reads like any recorded cost. An experiment
//! with one replicate has no other source of variation, so its rounds serve as the replicates of its times.

pub(crate) mod doubt;
mod ranking;
mod selection;

use std::collections::{BTreeMap, BTreeSet};

pub use harness_cell::timing::{Section, Stopwatch};
use serde::{Deserialize, Serialize};

use self::doubt::{Amount, Doubt, FirstCall};
pub use self::ranking::{Place, Ranking};
pub use self::selection::timed_cells;
use crate::axes::Axes;
use crate::model::{ExperimentSpec, Manifest, SECONDS, Seconds, UNMARKED, WARM_UP};
use crate::run::{Curve, Run, RunTable};
use crate::size::Size;
use crate::statistics::{median, quantile};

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
    /// The number of rounds, without the first calls.
    pub rounds: u32,
    /// The times of each replayed cell, by its id.
    pub cells: BTreeMap<String, CellTimes>,
}

/// The times of one cell, in nanoseconds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct CellTimes {
    /// The digest of the results that every replay gave, without the times.
    pub digest: String,
    /// The steps at which it recorded or ended. A cell without curves has only step 0, for its total.
    pub steps: Vec<u64>,
    /// For each round, the time of the marked work up to each step.
    pub nanoseconds: Vec<Vec<u64>>,
    /// The extra time of the call before the rounds, up to each step. Like the following fields, it is absent from older files.
    #[serde(default)]
    pub first_call: Vec<u64>,
    /// The time up to each step in which other threads computed between the marks, or the cell waited there.
    #[serde(default)]
    pub background: Vec<u64>,
    /// The marks' own cost up to each step, which has been subtracted.
    #[serde(default)]
    pub overhead: Vec<u64>,
    /// The time outside the marks and the declared warm-ups.
    #[serde(default)]
    pub unmarked: Option<u64>,
    /// The time of the first call's declared warm-ups.
    #[serde(default)]
    pub warm_up: u64,
}

impl CellTimes {
    fn curve(&self, values: impl Iterator<Item = f64>) -> Curve {
        Curve {
            steps: self.steps.clone(),
            values: values.map(|nanoseconds| nanoseconds / 1e9).collect(),
        }
    }

    fn median_at(&self, index: usize) -> f64 {
        let rounds = self.nanoseconds.iter().map(|round| round[index] as f64);
        median(&rounds.collect::<Vec<_>>())
    }

    fn median(&self) -> Curve {
        self.curve((0..self.steps.len()).map(|index| self.median_at(index)))
    }

    /// Returns the curves of the doubts that it has. `first_calls` may have done some of its work.
    fn doubts(&self, first_calls: &[&FirstCall<'_>]) -> Vec<(String, Curve)> {
        let extra = self.steps.iter().map(|step| {
            let calls = first_calls.iter().map(|call| call.up_to(*step));
            calls.fold(0.0, f64::max)
        });
        let measured = |times: &[u64]| self.curve(times.iter().map(|time| *time as f64));
        let curves = [
            (Doubt::FirstCall, self.curve(extra)),
            (Doubt::Background, measured(&self.background)),
            (Doubt::Overhead, measured(&self.overhead)),
        ];
        let curves = curves.into_iter();
        curves
            .filter(|(_, curve)| curve.values.iter().any(|time| *time > 0.0))
            .map(|(doubt, curve)| (doubt.curve().to_owned(), curve))
            .collect()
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
            let optional = [&times.first_call, &times.background, &times.overhead];
            rounds.len() == self.rounds as usize
                && optional
                    .iter()
                    .all(|it| it.is_empty() || it.len() == times.steps.len())
                && rounds.all(|round| round.len() == times.steps.len())
        })
    }

    /// Returns the root mean square of the relative standard errors of the cells' median times. The part that all cells
    /// of a round share is left out, because it cancels in their ratios.
    pub fn relative_error(&self) -> f64 {
        let logarithms = self.cells.values().map(|times| {
            let totals = times.nanoseconds.iter().filter_map(|round| round.last());
            totals.map(|total| libm::log(*total as f64)).collect()
        });
        let cells: Vec<Vec<f64>> = logarithms.collect();
        let count = cells.len() as f64;
        let sum = |round: usize| cells.iter().filter_map(|it| it.get(round)).sum::<f64>();
        let sums: Vec<f64> = (0..self.rounds as usize).map(sum).collect();

        let errors = cells.iter().map(|cell| {
            let others = |own: f64, sum: f64| (sum - own) / (count - 1.0).max(1.0);
            let rounds = cell.iter().zip(&sums);
            let relative: Vec<f64> = rounds.map(|(own, sum)| own - others(*own, *sum)).collect();
            // For normal data, this is the standard error of the median. Like the median, it ignores a disturbed round.
            let spread = quantile(&relative, 0.75) - quantile(&relative, 0.25);
            0.93 * spread / (relative.len() as f64).sqrt()
        });
        // Each estimate is rough, so the largest one would grow with the number of cells.
        (errors.map(|error| error * error).sum::<f64>() / count.max(1.0)).sqrt()
    }

    /// Adds the times to the runs of a timed manifest, and says in each experiment's note how they were measured.
    pub fn apply(&self, manifest: &mut Manifest, size: Size, runs: &mut RunTable) {
        for spec in &mut manifest.experiments {
            let has_one_replicate = *spec.replicates.at(size) == 1;
            let mut runs: Vec<_> = runs.of_experiment_mut(&spec.name).collect();
            let served = self.add_times(spec, has_one_replicate, &mut runs);

            let sentences = spec.note.take().into_iter();
            let sentences = sentences.chain([self.describe(has_one_replicate)]);
            let sentences = sentences.chain(describe_largest_doubt(&runs, &served));
            spec.note = Some(sentences.collect::<Vec<_>>().join(" "));
        }
    }

    /// Returns the settings that are in doubt because of another setting's first call.
    fn add_times(
        &self,
        spec: &mut ExperimentSpec,
        has_one_replicate: bool,
        runs: &mut [&mut Run],
    ) -> BTreeSet<Axes> {
        let times_of = |run: &Run| self.cells.get(&run.cell.id().to_string());
        // The first replicates are replayed first, so only their first calls can fill a cache that all replicates share.
        let leaders = runs.iter().filter(|run| run.cell.replicate == 0);
        let leaders = leaders.filter_map(|run| Some((run.cell.axes.clone(), times_of(run)?)));
        let leaders: Vec<_> = leaders.collect();
        let shared = leaders
            .iter()
            .filter_map(|(axes, it)| FirstCall::of(axes, it));
        let shared: Vec<_> = shared.collect();

        let has_unmarked = leaders.iter().any(|(_, times)| times.unmarked.is_some());
        let has_warm_up = leaders.iter().any(|(_, times)| times.warm_up > 0);
        if has_unmarked {
            spec.declare_uncounted_time(has_warm_up);
        }

        for run in runs {
            run.records.curves.retain(|name, _| !is_time(name));
            let Some(times) = times_of(run) else { continue };
            let own = FirstCall::of(&run.cell.axes, times);
            let calls = shared.iter().filter(|call| call.may_serve(&run.cell.axes));
            let doubts = times.doubts(&calls.chain(&own).collect::<Vec<_>>());

            let records = &mut run.records;
            records.curves.extend(doubts);
            if has_one_replicate {
                let names = (1..).map(|round| format!("{ROUND}{round}"));
                records.curves.extend(names.zip(times.rounds()));
            }
            // Only a process's first call compiles, so every replicate shows that of the first.
            let leader = leaders.iter().find(|(axes, _)| *axes == run.cell.axes);
            let warm_up = leader.filter(|_| has_warm_up).map(|(_, it)| it.warm_up);
            for (name, time) in [(UNMARKED, times.unmarked), (WARM_UP, warm_up)] {
                let seconds = time.map(|time| (name.to_owned(), time as f64 / 1e9));
                records.scalars.extend(seconds);
            }
            set_seconds(spec, run, times.median());
        }

        let served = leaders.iter().filter(|(axes, times)| {
            let own = times.first_call.last().copied().unwrap_or_default() as f64;
            let mut calls = shared.iter().filter(|call| call.may_serve(axes));
            calls.any(|call| call.up_to(u64::MAX) > own)
        });
        served.map(|(axes, _)| axes.clone()).collect()
    }

    fn describe(&self, has_one_replicate: bool) -> String {
        let Self {
            processor, rounds, ..
        } = self;
        let clock = match self.clock {
            Clock::Thread => "the CPU time of one thread",
            Clock::Wall => "wall-clock time, because a method may use threads or wait,",
        };
        let repetition = match (rounds, has_one_replicate) {
            (1, _) => "Each run was timed once".to_owned(),
            (_, true) => format!("Their spread is that of {rounds} interleaved replays of one run"),
            (_, false) => format!("A run's time is the median of {rounds} interleaved replays"),
        };
        format!("Seconds are {clock} on {processor}, without evaluation. {repetition}.")
    }
}

/// Returns whether [`Timings::apply`] writes the curve or the scalar with this name, other than a target's.
fn is_time(name: &str) -> bool {
    [SECONDS, UNMARKED, WARM_UP].contains(&name)
        || name.starts_with(ROUND)
        || Doubt::ALL.iter().any(|doubt| doubt.curve() == name)
}

/// Returns the bits of all times in some runs, which show whether two sources of them agree.
pub fn recorded_times(runs: &RunTable) -> Vec<u64> {
    let mut times = Vec::new();
    for Run { records, .. } in runs.runs() {
        let curves = records.curves.iter().filter(|(name, _)| is_time(name));
        let scalars = records.scalars.iter().filter(|(name, _)| is_time(name));
        let values = curves.flat_map(|(_, curve)| &curve.values);
        times.extend(
            values
                .chain(scalars.map(|(_, it)| it))
                .map(|it| it.to_bits()),
        );
    }
    times
}

/// Names the largest time that cannot be attributed, if it would visibly change a figure or a table. A slow first
/// call is named where it happened, and not in the settings that it may have `served`.
fn describe_largest_doubt(runs: &[&mut Run], served: &BTreeSet<Axes>) -> Option<String> {
    let mut settings: BTreeMap<&Axes, Vec<&Run>> = BTreeMap::new();
    for run in runs {
        settings.entry(&run.cell.axes).or_default().push(run);
    }
    let amounts = settings.iter().flat_map(|(axes, runs)| {
        let is_own = |doubt: &Doubt| *doubt != Doubt::FirstCall || !served.contains(*axes);
        let doubts = Doubt::ALL.into_iter().filter(is_own);
        doubts.filter_map(move |doubt| Some((*axes, Amount::of(doubt, runs, None)?)))
    });
    let amounts = amounts.filter(|(_, amount)| amount.is_notable());
    let (axes, amount) = amounts.max_by(|a, b| a.1.relative().total_cmp(&b.1.relative()))?;
    let others: Vec<&Axes> = settings.keys().copied().collect();
    let fact = amount.describe(axes, &others);
    let is_shared = amount.doubt == Doubt::FirstCall
        && served
            .iter()
            .any(|it| it.get("method") == axes.get("method"));
    let shared = if is_shared {
        " The method's other settings may have gained from that work too."
    } else {
        ""
    };
    Some(format!("Some times are uncertain: {fact}.{shared}"))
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
