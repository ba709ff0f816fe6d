//! Measures the marked work of one replay, by both clocks.

use std::cell::RefCell;
use std::time::{Duration, Instant};

use harness_core::timing::{Section, Stopwatch};
use rustix::time::{ClockId, clock_gettime};
use serde::Deserialize;

use crate::clock;

/// Reading a thread's CPU clock is a system call, which would distort tiny steps. In a stretch shorter than this, the
/// thread cannot have lost its core to another task, so the much cheaper wall clock gives its CPU time.
const SHORT: Duration = Duration::from_micros(20);

/// The fraction of the marked time that other threads may compute, before they count as part of the method.
const IDLE_THREADS: f64 = 0.1;

/// A time by both clocks, in nanoseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Elapsed {
    pub(crate) thread: u64,
    pub(crate) wall: u64,
}

/// The times of one replay. A worker sends them in this form.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Reading {
    /// The marked time up to each recording, with its step.
    pub(crate) laps: Vec<(u64, Elapsed)>,
    /// The marked time of the whole cell. It is 0 only if nothing was marked.
    pub(crate) total: Elapsed,
    /// Whether the marked work used other threads, or waited.
    #[serde(default, rename = "concurrent")]
    pub(crate) is_concurrent: bool,
    /// Whether metrics were recorded inside a mark, whose time then includes their evaluation.
    #[serde(default, rename = "recorded-inside")]
    pub(crate) has_recorded_inside: bool,
}

/// The stopwatch of a cell that runs on this thread.
pub(super) struct ThreadStopwatch {
    state: RefCell<State>,
    /// The time that an empty mark takes.
    overhead: Duration,
    /// The CPU time of the process's other threads at the start.
    other_threads: Duration,
}

struct State {
    reading: Reading,
    /// The start of the present mark.
    started: Option<Instant>,
    /// The latest reading of the thread's clock, and its moment.
    synchronised: (Duration, Instant),
}

impl ThreadStopwatch {
    /// Creates a stopwatch that subtracts its own cost from each mark.
    pub(super) fn calibrated() -> Self {
        const MARKS: usize = 101;
        let empty = Self::new(Duration::ZERO);
        let stopwatch: &dyn Stopwatch = std::hint::black_box(&empty);
        for _ in 0..MARKS {
            stopwatch.start();
            stopwatch.stop();
            stopwatch.lap(0);
        }

        let laps = empty.finish().laps;
        let mut costs: Vec<u64> = laps
            .windows(2)
            .map(|it| it[1].1.wall - it[0].1.wall)
            .collect();
        costs.sort_unstable();
        Self::new(Duration::from_nanos(costs[costs.len() / 2]))
    }

    fn new(overhead: Duration) -> Self {
        Self {
            other_threads: other_threads(),
            overhead,
            state: RefCell::new(State {
                reading: Reading::default(),
                started: None,
                synchronised: (cpu_time(ClockId::ThreadCPUTime), clock::now()),
            }),
        }
    }

    /// Returns whether the cell is inside a mark.
    pub(super) fn is_running(&self) -> bool {
        self.state.borrow().started.is_some()
    }

    pub(super) fn finish(self) -> Reading {
        let mut reading = self.state.into_inner().reading;
        let others = other_threads().saturating_sub(self.other_threads);
        let limit = Duration::from_nanos(reading.total.thread).mul_f64(IDLE_THREADS);
        reading.is_concurrent = others > limit + SHORT;
        reading
    }
}

impl Stopwatch for ThreadStopwatch {
    fn start(&self) {
        let mut state = self.state.borrow_mut();
        if clock::now() - state.synchronised.1 > SHORT {
            state.synchronised = (cpu_time(ClockId::ThreadCPUTime), clock::now());
        }
        state.started = Some(clock::now());
    }

    fn stop(&self) {
        let now = clock::now();
        let mut state = self.state.borrow_mut();
        let Some(started) = state.started.take() else {
            return;
        };

        let wall = (now - started).saturating_sub(self.overhead);
        let mut thread = wall;
        if wall > SHORT {
            let (before, moment) = state.synchronised;
            let computed = cpu_time(ClockId::ThreadCPUTime).saturating_sub(before);
            let preempted = (now - moment).saturating_sub(computed);
            thread = wall.saturating_sub(preempted);
        }

        let total = &mut state.reading.total;
        total.wall += (wall.as_nanos() as u64).max(1);
        total.thread += (thread.as_nanos() as u64).max(1);
    }

    fn lap(&self, step: u64) {
        let mut state = self.state.borrow_mut();
        state.reading.has_recorded_inside |= state.started.is_some();
        let total = state.reading.total;
        state.reading.laps.push((step, total));
    }

    fn scalar(&self) {
        let mut state = self.state.borrow_mut();
        state.reading.has_recorded_inside |= state.started.is_some();
    }

    fn enter(&self, _: Section) {}

    fn leave(&self, _: Section) {}
}

fn cpu_time(id: ClockId) -> Duration {
    clock_gettime(id).try_into().unwrap_or_default()
}

/// Returns the CPU time of this process's other threads.
fn other_threads() -> Duration {
    let own = cpu_time(ClockId::ThreadCPUTime);
    cpu_time(ClockId::ProcessCPUTime).saturating_sub(own)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn laps_accumulate_only_marked_work() {
        let stopwatch = ThreadStopwatch::calibrated();
        stopwatch.lap(0);
        stopwatch.start();
        assert!(stopwatch.is_running());
        stopwatch.stop();
        stopwatch.lap(1);
        stopwatch.lap(2);

        let reading = stopwatch.finish();
        let total = reading.total;
        assert!(total.thread > 0 && total.thread <= total.wall);
        assert_eq!(
            reading.laps,
            [(0, Elapsed::default()), (1, total), (2, total)]
        );
        assert!(!reading.has_recorded_inside);
    }
}
