//! Turns the readings of replays into the times of cells, and refuses marks that would mislead.

use std::collections::BTreeMap;
use std::time::Duration;

use harness_core::run::{Curve, Run};
use harness_core::timing::{CellTimes, Clock, Timings};
use harness_core::{Cell, Outcome};

use super::reading::{Elapsed, Reading};

/// The nanoseconds by which a first call may exceed every replay, because it loads code and fills the processor's caches.
const COLD_START: u64 = 1_000_000;

/// A use of marks that gives no valid time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Misuse {
    /// The cell marks nothing.
    NoMarks,
    /// It records inside a mark, so evaluation would be counted.
    RecordsInside,
    /// Its metrics change between checkpoints, although it marks no work there.
    UnmarkedSteps,
    /// Its times are not those of its checkpoints, or decrease. Only a worker can send such times.
    InvalidTimes,
}

/// The times of one replay.
pub(super) struct Laps {
    /// The marked time up to each step, in increasing order.
    times: Vec<(u64, Elapsed)>,
    unmarked: Option<Elapsed>,
    warm_up: Elapsed,
    is_concurrent: bool,
    /// The digest of its results.
    digest: String,
}

/// Returns a time for each step at which a run has recorded or ended.
pub(super) fn laps(run: &Run, reading: Reading) -> Result<Laps, Misuse> {
    if reading.total.wall == 0 {
        return Err(Misuse::NoMarks);
    }
    if reading.has_recorded_inside {
        return Err(Misuse::RecordsInside);
    }
    let with_times = |times| Laps {
        times,
        unmarked: reading.unmarked,
        warm_up: reading.warm_up,
        is_concurrent: reading.is_concurrent,
        digest: run.records.digest(&run.outcome),
    };
    let curves = || run.records.curves.values();
    if curves().next().is_none() {
        let step = end_step(&run.outcome).unwrap_or_default();
        return Ok(with_times(vec![(step, reading.total)]));
    }

    // A step's first recording counts.
    let mut by_step: BTreeMap<u64, Elapsed> = reading.laps.into_iter().rev().collect();
    let mut steps = curves().flat_map(|curve| &curve.steps);
    if !steps.all(|step| by_step.contains_key(step)) {
        return Err(Misuse::InvalidTimes);
    }
    let is_constant = |curve: &Curve| {
        let mut pairs = curve.values.windows(2);
        pairs.all(|pair| pair[0].to_bits() == pair[1].to_bits())
    };
    let mut walls = by_step.values().map(|time| time.wall);
    let first = walls.next();
    if walls.all(|wall| Some(wall) == first) && !curves().all(is_constant) {
        return Err(Misuse::UnmarkedSteps);
    }
    if let Some(step) = end_step(&run.outcome) {
        by_step.entry(step).or_insert(reading.total);
    }

    let times: Vec<(u64, Elapsed)> = by_step.into_iter().collect();
    let is_sorted = times.is_sorted_by(|(_, a), (_, b)| a.wall <= b.wall && a.thread <= b.thread);
    if !is_sorted && !reading.has_restarted {
        return Err(Misuse::InvalidTimes);
    }
    Ok(with_times(times))
}

const fn end_step(outcome: &Outcome) -> Option<u64> {
    match outcome {
        Outcome::Diverged { step }
        | Outcome::OutOfBudget { step }
        | Outcome::Converged { step } => Some(*step),
        Outcome::Done | Outcome::Skipped { .. } | Outcome::Failed { .. } => None,
    }
}

impl Laps {
    fn steps(&self) -> impl Iterator<Item = u64> {
        self.times.iter().map(|(step, _)| *step)
    }

    fn nanoseconds(&self, clock: Clock) -> Vec<u64> {
        self.times.iter().map(|(_, time)| time.by(clock)).collect()
    }
}

impl Elapsed {
    const fn by(self, clock: Clock) -> u64 {
        match clock {
            Clock::Thread => self.thread,
            Clock::Wall => self.wall,
        }
    }
}

/// The times of some cells.
#[derive(Default)]
pub struct Replays {
    /// The first call of each cell, followed by its rounds.
    cells: BTreeMap<Cell, Vec<Laps>>,
    /// The time that the rounds took, with their evaluation.
    pub(super) elapsed: Duration,
    pub(super) rounds: u32,
}

impl Replays {
    pub(super) fn add(&mut self, cell: &Cell, laps: Laps) -> Result<(), Misuse> {
        let calls = self.cells.entry(cell.clone()).or_default();
        if calls.first().is_some_and(|it| it.steps().ne(laps.steps())) {
            return Err(Misuse::InvalidTimes);
        }
        calls.push(laps);
        Ok(())
    }

    /// Returns the time that all rounds took, without the first calls.
    pub const fn elapsed(&self) -> Duration {
        self.elapsed
    }

    /// Returns the number of rounds, without the first calls.
    pub const fn rounds(&self) -> u32 {
        self.rounds
    }

    /// Returns the times of one paper's cells. If one uses threads or waits in most rounds, its CPU time would flatter
    /// it, so all get the wall clock.
    pub fn timings(&self, slug: &str, processor: &str) -> Timings {
        let own = || self.cells.iter().filter(|(cell, _)| *cell.paper == *slug);
        let is_concurrent = |rounds: &[Laps]| {
            2 * rounds.iter().filter(|laps| laps.is_concurrent).count() > rounds.len()
        };
        let clock = if own().any(|(_, calls)| is_concurrent(&calls[1..])) {
            Clock::Wall
        } else {
            Clock::Thread
        };

        // Times by the wall clock include the load already.
        let load = match clock {
            Clock::Thread => load_factor(&own().map(|(_, calls)| &calls[..]).collect::<Vec<_>>()),
            Clock::Wall => 1.0,
        };

        let cells = own().map(|(cell, calls)| {
            let times = cell_times(&calls[0], &calls[1..], clock, load);
            (cell.id().to_string(), times)
        });
        Timings {
            processor: processor.to_owned(),
            clock,
            rounds: self.rounds,
            cells: cells.collect(),
        }
    }
}

/// Returns the factor by which other programs may have stretched the wall-clock time of a call. Calls that did not wait
/// show how much time each round has lost to them, and a single call may lose twice as much as the worst round.
fn load_factor(cells: &[&[Laps]]) -> f64 {
    let rounds = cells.iter().map(|calls| calls.len()).max();
    let losses = (0..rounds.unwrap_or_default()).map(|round| {
        let calls = cells.iter().filter_map(|calls| calls.get(round));
        let calls = calls.filter(|laps| !laps.is_concurrent);
        let ends = calls.filter_map(|laps| laps.times.last());
        let total = ends.fold(Elapsed::default(), |total, (_, time)| total + *time);
        total.wall.saturating_sub(total.thread) as f64 / total.thread.max(1) as f64
    });
    1.0 + 2.0 * losses.fold(0.0, f64::max)
}

fn cell_times(first: &Laps, rounds: &[Laps], clock: Clock, load: f64) -> CellTimes {
    let median = |read: &dyn Fn(&Laps) -> Option<u64>| median(rounds.iter().filter_map(read));
    let at_each_step = |read: fn(Elapsed) -> u64| {
        let indices = 0..first.times.len();
        let medians = indices.filter_map(|index| median(&|laps| Some(read(laps.times[index].1))));
        medians.collect()
    };

    CellTimes {
        digest: first.digest.clone(),
        steps: first.steps().collect(),
        nanoseconds: rounds.iter().map(|laps| laps.nanoseconds(clock)).collect(),
        first_call: extra_time(first, rounds, load),
        background: at_each_step(|time| time.background),
        overhead: at_each_step(|time| time.overhead),
        unmarked: median(&|laps| Some(laps.unmarked?.by(clock))),
        warm_up: first.warm_up.by(clock),
    }
}

/// Returns the lower of two middle values, so that one disturbed round of two casts no doubt.
fn median(values: impl Iterator<Item = u64>) -> Option<u64> {
    let mut values: Vec<u64> = values.collect();
    values.sort_unstable();
    values.get(values.len().checked_sub(1)? / 2).copied()
}

/// Returns how much longer the first call took up to each step. That never falls, since a restarted solver fills a cache
/// only in its first run. `load` is the [`load_factor`].
fn extra_time(first: &Laps, rounds: &[Laps], load: f64) -> Vec<u64> {
    // The first call may have filled a cache with threads that the replays do not need.
    let read = |time: Elapsed| {
        if first.is_concurrent {
            time.thread.max((time.wall as f64 / load) as u64)
        } else {
            time.thread
        }
    };
    let mut largest = 0;
    let steps = first.times.iter().map(|(_, time)| read(*time));
    let extra = steps.enumerate().map(|(index, time)| {
        let replays = || rounds.iter().map(|laps| read(laps.times[index].1));
        if replays().all(|replay| time.saturating_sub(replay) > COLD_START) {
            largest = largest.max(time - median(replays()).unwrap_or(time));
        }
        largest
    });
    extra.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the laps with these milliseconds of computing, and 50 more on the wall clock.
    fn call(milliseconds: [u64; 3], is_concurrent: bool) -> Laps {
        let time = |milliseconds: u64| Elapsed {
            thread: milliseconds * 1_000_000,
            wall: (milliseconds + 50) * 1_000_000,
            ..Elapsed::default()
        };
        Laps {
            times: (1..).zip(milliseconds.map(time)).collect(),
            unmarked: None,
            warm_up: Elapsed::default(),
            is_concurrent,
            digest: String::new(),
        }
    }

    #[test]
    fn a_first_call_has_extra_time_only_beyond_the_spread_of_the_replays() {
        let rounds = [[10, 20, 30], [11, 22, 33], [15, 30, 45]].map(|it| call(it, false));
        let extra = |first: &Laps| extra_time(first, &rounds, 1.0);
        assert_eq!(extra(&call([16, 31, 46], false)), [0; 3]);
        assert_eq!(
            extra(&call([11, 62, 33], false)),
            [0, 40_000_000, 40_000_000]
        );

        // Time in which it did not compute is the work of others only if it waited.
        let mut delayed = call([11, 22, 33], false);
        delayed.times[2].1.wall += 90_000_000;
        assert_eq!(extra(&delayed), [0; 3]);
        delayed.is_concurrent = true;
        assert_eq!(extra(&delayed), [0, 0, 90_000_000]);
    }

    #[test]
    fn a_busy_machine_explains_a_slow_first_call_but_hides_no_large_one() {
        // The replays compute for 25 ms, and other programs take 50 ms from each.
        let extra = |wall: u64| {
            let mut calls = [true, false, false].map(|it| call([5, 10, 25], it));
            calls[0].times[2].1.wall = wall * 1_000_000;
            extra_time(&calls[0], &calls[1..], load_factor(&[&calls]))[2] / 1_000_000
        };
        assert_eq!([extra(120), extra(1500)], [0, 275]);
    }
}
