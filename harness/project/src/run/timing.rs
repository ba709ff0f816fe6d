//! Times a run: `--time`.
//!
//! This is the one step that measures times. The selection has already declared them in the manifest (`variant::time`).
//! After the ordinary run, this module replays the cells whose times are read, and adds the times to their runs.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Result, anyhow};
use harness_core::run::has_results;
use harness_core::timing::{Timings, timed_cells};
use harness_core::{Cell, RunTable};
use harness_scheduler::{Engine, Misuse, Plan, ReplayError, ReplayOptions, Replays};

use crate::error::{Interrupted, UsageError};
use crate::request::ParsedRequest;
use crate::request::TimingRounds;
use crate::selection::{Selection, work};
use crate::text::{approximate_time, count};
use crate::workspace::Project;
use crate::workspace::observer::{Batch, Purpose};
use crate::workspace::provenance::cpu;

/// The rounds of an experiment with one replicate, whose confidence intervals are over them.
const ROUNDS_ALONE: u32 = 15;
/// The most rounds that such an experiment gets on a noisy machine. They at most double the announced time.
const ROUNDS_IF_NOISY: u32 = 2 * ROUNDS_ALONE;
/// The relative standard error of the times above which the machine counts as noisy.
const NOISE: f64 = 0.02;
/// The rounds of an experiment with several replicates, which only steady each replicate's time.
const ROUNDS_PER_REPLICATE: u32 = 3;
/// The time beyond which a run takes fewer rounds, unless the user has chosen their number.
const BUDGET: Duration = Duration::from_mins(1);

/// The replays that a timed run will make.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct TimingPlan {
    /// The number of cells.
    pub cells: usize,
    /// The number of rounds after each cell's first call.
    pub rounds: u32,
    /// The number of rounds that it would take without a budget.
    wanted: u32,
    /// The expected time of one round; `None` if a cell has no estimate.
    round: Option<Duration>,
}

impl TimingPlan {
    /// Plans the replays before the cells have run; `None` if the request is not timed.
    pub(super) fn before_run(
        selection: &Selection,
        request: &ParsedRequest,
        plan: &Plan<'_>,
    ) -> Option<Self> {
        let asked = request.time?;
        let papers = selection.papers.iter();
        let mut cells: Vec<Cell> = papers
            .flat_map(|paper| timed_cells(&paper.manifest, request.size, None))
            .collect();
        cells.sort();
        let jobs = plan.jobs().iter();
        let jobs = jobs.filter(|job| cells.binary_search(&job.cell).is_ok());
        let estimates: Vec<_> = jobs.map(|job| job.estimate).collect();
        Some(Self::new(selection, request, asked, &estimates))
    }

    fn new(
        selection: &Selection,
        request: &ParsedRequest,
        asked: TimingRounds,
        estimates: &[Option<Duration>],
    ) -> Self {
        let round: Option<Duration> = estimates.iter().copied().sum();
        let mut specs = selection
            .papers
            .iter()
            .flat_map(|it| &it.manifest.experiments);
        let wanted = if specs.any(|spec| *spec.replicates.at(request.size) == 1) {
            ROUNDS_ALONE
        } else {
            ROUNDS_PER_REPLICATE
        };
        let affordable = round.map_or(wanted, |round| BUDGET.div_duration_f64(round) as u32);
        Self {
            cells: estimates.len(),
            rounds: match asked {
                TimingRounds::Automatic => affordable.clamp(1, wanted),
                TimingRounds::Exactly(rounds) => rounds.get(),
            },
            wanted,
            round,
        }
    }

    /// Returns the number of rounds that follow the first ones, given the time of a `round` and the relative `error` of
    /// the times so far.
    fn further(self, done: u32, round: Duration, error: f64) -> Option<u32> {
        let wanted = if done == ROUNDS_ALONE {
            // A standard error falls with the square root of the rounds.
            let factor = error / NOISE;
            ROUNDS_IF_NOISY.min((f64::from(done) * factor * factor) as u32)
        } else if done == self.rounds {
            self.wanted
        } else {
            return None;
        };
        let affordable = BUDGET.div_duration_f64(round) as u32;
        Some(affordable.min(wanted).saturating_sub(done)).filter(|rounds| *rounds > 0)
    }

    fn describe_calls(&self) -> String {
        format!(
            "timing {}, one at a time: a first call and {}",
            count(self.cells, "cell"),
            count(self.rounds as usize, "round"),
        )
    }

    /// Says what the timing does, and how long it takes.
    pub fn describe(&self) -> String {
        let time = self
            .round
            .map(|round| round.saturating_mul(self.rounds.saturating_add(1)));
        let time = time.map_or("no time estimate yet".to_owned(), |time| {
            format!("about {}", approximate_time(time))
        });
        format!("{}, {time}", self.describe_calls())
    }
}

/// Replays the finished cells of a timed request, and adds the times to their runs. Returns the times by paper.
pub(super) fn time(
    project: &Project,
    engine: &Engine,
    request: &ParsedRequest,
    selection: &mut Selection,
    tables: &mut BTreeMap<String, RunTable>,
) -> Result<BTreeMap<String, Timings>> {
    let Some(asked) = request.time else {
        return Ok(BTreeMap::new());
    };
    let cells = selection.papers.iter().map(|paper| {
        let runs = tables.get(paper.paper.slug);
        let mut cells = timed_cells(&paper.manifest, request.size, runs);
        let run = |cell: &Cell| runs?.get(cell).map(|run| has_results(&run.outcome));
        cells.retain(|cell| run(cell) == Some(true));
        cells
    });
    let plan = engine.plan(work(selection, cells.collect()))?;
    let estimates: Vec<_> = plan.jobs().iter().map(|job| job.estimate).collect();
    let timing = TimingPlan::new(selection, request, asked, &estimates);

    let replay = |replays: &mut Replays, rounds: u32, note: String| {
        let calls = rounds + u32::from(replays.rounds() == 0);
        let mut monitor = project.observer().monitor(&Batch {
            plan: &plan,
            jobs: 1,
            purpose: Purpose::Timing { calls },
            store: &project.store(),
            notes: &[note],
        });
        let options = ReplayOptions {
            rounds,
            expected: tables,
            stop: monitor.stop_flag(),
            progress: &*monitor,
        };
        let result = engine.replay(&plan, options, replays);
        monitor.end(result.is_err());
        result.map_err(|error| explain(project, selection, error))
    };

    // The cached durations include the start of a worker and shared set-ups. So they give no estimate here, and if they
    // exceed the budget, one round first shows what a round really takes.
    let is_automatic = matches!(asked, TimingRounds::Automatic);
    let first = TimingPlan {
        rounds: if is_automatic && timing.rounds < timing.wanted {
            1
        } else {
            timing.rounds
        },
        ..timing
    };
    let processor = cpu();
    let mut replays = Replays::default();
    replay(&mut replays, first.rounds, first.describe_calls())?;
    loop {
        // Only the spread decides on more rounds. Looking at the differences too would inflate the rate of false verdicts.
        let papers = selection.papers.iter();
        let timings = papers.map(|paper| replays.timings(paper.paper.slug, &processor));
        let error = timings.map(|it| it.relative_error()).fold(0.0, f64::max);
        let (done, round) = (replays.rounds(), replays.elapsed() / replays.rounds());
        let Some(more) = first.further(done, round, error).filter(|_| is_automatic) else {
            break;
        };
        let reason = if done < first.wanted {
            ""
        } else {
            "the times vary, so "
        };
        let note = format!(
            "{reason}we continue with {}, about {}",
            count(more as usize, "round"),
            approximate_time(round * more)
        );
        replay(&mut replays, more, note)?;
    }
    engine.end_replays();
    drop(plan);

    let mut all = BTreeMap::new();
    for paper in &mut selection.papers {
        let slug = paper.paper.slug;
        let timings = replays.timings(slug, &processor);
        if let Some(runs) = tables.get_mut(slug) {
            timings.apply(&mut paper.manifest, request.size, runs);
        }
        all.insert(slug.to_owned(), timings);
    }
    Ok(all)
}

/// Says why the cells could not be timed, and what to do about it.
fn explain(project: &Project, selection: &Selection, error: ReplayError) -> anyhow::Error {
    match error {
        ReplayError::Interrupted => {
            let message = "interrupted while timing; the results are cached, so the same command only repeats the timing";
            Interrupted(message.to_owned()).into()
        }
        ReplayError::Failed(cell, message) => anyhow!("the replay of {cell} failed: {message}"),
        ReplayError::Differs(cell, what) => anyhow!("{}", unrepeatable(&cell, &what)),
        ReplayError::Marks(cell, misuse) => {
            UsageError(describe_misuse(project, selection, &cell, misuse)).into()
        }
    }
}

/// Says that a metric, or the outcome, differs between two runs of a cell.
pub(crate) fn unrepeatable(cell: &Cell, what: &str) -> String {
    format!(
        "{what} differs between two runs of {cell}; a result must not depend on the clock, on threads or on unseeded \
         random numbers. To compare running times, record no time, mark the method's work with `cell.timed`, and run \
         with `--time`"
    )
}

fn describe_misuse(
    project: &Project,
    selection: &Selection,
    cell: &Cell,
    misuse: Misuse,
) -> String {
    let mut papers = selection.papers.iter().map(|paper| &paper.manifest);
    let manifest = papers.find(|manifest| *manifest.paper.slug == *cell.paper);
    let is_worker = manifest.is_some_and(|manifest| manifest.worker.is_some());
    let [mark, pause, restart] = if is_worker {
        [
            "`with cell.timed():`",
            "`with cell.paused():`",
            "`with cell.timed(restart=True):`",
        ]
    } else {
        [
            "`cell.timed(|| …)`",
            "`cell.paused(|| …)`",
            "`cell.timed_restart(|| …)`",
        ]
    };

    let mut sentences = vec![match misuse {
        Misuse::NoMarks => format!(
            "--time: {cell} marks no work, and the time of a whole cell would include its evaluation; put the method's \
             set-up and steps in {mark}"
        ),
        Misuse::RecordsInside => format!(
            "--time: {cell} records metrics inside {mark}, so their evaluation would be counted; evaluate and record \
             between the marks"
        ),
        Misuse::UnmarkedSteps => format!(
            "--time: {cell} marks no work between its checkpoints, although its metrics change; put each step in {mark} too"
        ),
        Misuse::InvalidTimes => {
            return format!(
                "--time: the times of {cell} do not follow its steps; record the metrics of each step before the next step"
            );
        }
    }];
    sentences.push(format!(
        "If a library's solver has a callback, mark the whole call, and evaluate and record there in {pause}"
    ));
    sentences.push(format!(
        "If it can only be restarted with more iterations, put each run in {restart}"
    ));
    if is_worker {
        sentences.push(format!(
            "If your worker.py lacks these, replace it by the one that `{} new starter --python` writes",
            project.call()
        ));
    }
    let papers = selection.papers.iter();
    if misuse == Misuse::NoMarks && papers.flat_map(|it| &it.manifest.experiments).count() > 1 {
        sentences.push("To time only one experiment, name it, as in PAPER/EXPERIMENT".to_owned());
    }
    sentences.join(". ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_measured_rounds_decide_how_many_follow() {
        // A slow first call has made one round seem to take the whole budget.
        let plan = TimingPlan {
            cells: 2,
            rounds: 1,
            wanted: ROUNDS_ALONE,
            round: Some(BUDGET),
        };
        let further =
            |done, seconds, error| plan.further(done, Duration::from_secs(seconds), error);
        assert_eq!(further(1, 1, 0.0), Some(14));
        assert_eq!(further(1, 20, 0.0), Some(2));
        assert_eq!(further(1, 60, 0.0), None);
        assert_eq!(further(3, 10, 0.1), None);
        assert_eq!(further(15, 1, NOISE), None);
        assert_eq!(further(15, 1, 1.25 * NOISE), Some(8));
        assert_eq!(further(15, 1, 0.1), Some(15));
        assert_eq!(further(30, 1, 0.1), None);
    }
}
