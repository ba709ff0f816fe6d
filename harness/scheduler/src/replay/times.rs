//! Turns the readings of replays into the times of cells, and refuses marks that would mislead.

use std::collections::BTreeMap;

use harness_core::run::{Curve, Run};
use harness_core::timing::{CellTimes, Clock, Timings};
use harness_core::{Cell, Outcome};

use super::stopwatch::{Elapsed, Reading};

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
    is_concurrent: bool,
    /// The digest of its results.
    digest: String,
}

/// Returns a time for each step at which a run has recorded or ended.
pub(super) fn laps(run: &Run, reading: Reading) -> Result<Laps, Misuse> {
    if reading.total.wall == 0 {
        return Err(Misuse::NoMarks);
    }
    let with_times = |times| Laps {
        times,
        is_concurrent: reading.is_concurrent,
        digest: run.records.digest(&run.outcome),
    };
    let curves = || run.records.curves.values();
    if curves().next().is_none() {
        let step = end_step(&run.outcome).unwrap_or_default();
        return Ok(with_times(vec![(step, reading.total)]));
    }
    if reading.has_recorded_inside {
        return Err(Misuse::RecordsInside);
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
    if by_step.values().next() == by_step.values().last() && !curves().all(is_constant) {
        return Err(Misuse::UnmarkedSteps);
    }
    if let Some(step) = end_step(&run.outcome) {
        by_step.entry(step).or_insert(reading.total);
    }

    let times: Vec<(u64, Elapsed)> = by_step.into_iter().collect();
    if !times.is_sorted_by(|(_, a), (_, b)| a.wall <= b.wall && a.thread <= b.thread) {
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
        let times = self.times.iter().map(|(_, time)| match clock {
            Clock::Thread => time.thread,
            Clock::Wall => time.wall,
        });
        times.collect()
    }
}

/// The times of every round of some cells.
#[derive(Default)]
pub struct Replays(BTreeMap<Cell, Vec<Laps>>);

impl Replays {
    pub(super) fn add(&mut self, cell: &Cell, laps: Laps) -> Result<(), Misuse> {
        let rounds = self.0.entry(cell.clone()).or_default();
        if rounds.first().is_some_and(|it| it.steps().ne(laps.steps())) {
            return Err(Misuse::InvalidTimes);
        }
        rounds.push(laps);
        Ok(())
    }

    /// Appends further rounds of the same cells.
    pub fn append(&mut self, later: Self) {
        for (cell, rounds) in later.0 {
            self.0.entry(cell).or_default().extend(rounds);
        }
    }

    /// Returns the times of one paper's cells. If one uses threads or waits in most rounds, its CPU time would flatter
    /// it, so all get the wall clock.
    pub fn timings(&self, slug: &str, rounds: u32, processor: &str) -> Timings {
        let own = || self.0.iter().filter(|(cell, _)| *cell.paper == *slug);
        let is_concurrent = |rounds: &[Laps]| {
            2 * rounds.iter().filter(|laps| laps.is_concurrent).count() > rounds.len()
        };
        let clock = if own().any(|(_, rounds)| is_concurrent(rounds)) {
            Clock::Wall
        } else {
            Clock::Thread
        };

        let cells = own().map(|(cell, rounds)| {
            let times = CellTimes {
                digest: rounds[0].digest.clone(),
                steps: rounds[0].steps().collect(),
                nanoseconds: rounds.iter().map(|laps| laps.nanoseconds(clock)).collect(),
            };
            (cell.id().to_string(), times)
        });
        Timings {
            processor: processor.to_owned(),
            clock,
            rounds,
            cells: cells.collect(),
        }
    }
}
