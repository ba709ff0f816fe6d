//! Reads the clocks at each mark of a cell that runs on this thread.

use std::cell::RefCell;
use std::time::{Duration, Instant};

use harness_core::timing::{Section, Stopwatch};
use rustix::time::{ClockId, clock_gettime};

use super::reading::{Ledger, Reading, Stretch};
use crate::clock;

/// Reading a thread's CPU clock is a system call, which would distort tiny steps. In a stretch shorter than this, the
/// thread cannot have lost its core to another task, so the much cheaper wall clock gives its CPU time.
const SHORT: Duration = Duration::from_micros(20);
/// A thread that has lost less time than this has not waited, which saves asking the system.
const SHORTEST_WAIT: Duration = Duration::from_micros(5);

/// The stopwatch of a cell that runs on this thread.
pub(super) struct ThreadStopwatch(RefCell<State>);

struct State {
    ledger: Ledger,
    clocks: Clocks,
    /// The start of the present stretch.
    started: Instant,
}

/// The latest readings of the clocks that need a system call.
struct Clocks {
    waits: Option<u64>,
    thread: Duration,
    other_threads: Duration,
    moment: Instant,
}

impl Clocks {
    fn new() -> Self {
        let waits = waits();
        // This order overestimates the other threads' time, and later readings underestimate it. The delay between two
        // readings is therefore never taken for another thread's work.
        let thread = cpu_time(ClockId::ThreadCPUTime);
        Self {
            waits,
            thread,
            other_threads: cpu_time(ClockId::ProcessCPUTime).saturating_sub(thread),
            moment: clock::now(),
        }
    }

    /// Returns the stretch between two instants, of which the second has just passed.
    fn stretch(&mut self, started: Instant, now: Instant) -> Stretch {
        let mut stretch = Stretch {
            wall: nanoseconds(now - started),
            ..Stretch::default()
        };
        if now - self.moment <= SHORT {
            return stretch;
        }

        let process = cpu_time(ClockId::ProcessCPUTime);
        let thread = cpu_time(ClockId::ThreadCPUTime);
        let other_threads = process.saturating_sub(thread).max(self.other_threads);
        let lost = (now - started).saturating_sub(thread.saturating_sub(self.thread));
        stretch.lost = nanoseconds(lost);
        stretch.other_threads = nanoseconds(other_threads.saturating_sub(self.other_threads));
        stretch.has_waited = Some(false);
        if lost > SHORTEST_WAIT {
            let before = std::mem::replace(&mut self.waits, waits());
            stretch.has_waited = self.waits.map(|_| self.waits > before);
        }
        (self.thread, self.other_threads, self.moment) = (thread, other_threads, clock::now());
        stretch
    }
}

impl ThreadStopwatch {
    /// Creates a stopwatch that subtracts its own cost from each mark.
    pub(super) fn calibrated() -> Self {
        const MARKS: usize = 101;
        let empty = Self::new(0);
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
        Self::new(costs[costs.len() / 2])
    }

    fn new(overhead: u64) -> Self {
        Self(RefCell::new(State {
            ledger: Ledger::new(overhead),
            clocks: Clocks::new(),
            started: clock::now(),
        }))
    }

    /// Returns whether the cell is inside a mark.
    pub(super) fn is_running(&self) -> bool {
        self.0.borrow().ledger.is_counting
    }

    /// Ends the present stretch, applies an event, and starts the next stretch.
    fn at(&self, event: impl FnOnce(&mut Ledger)) {
        let now = clock::now();
        let state = &mut *self.0.borrow_mut();
        state.ledger.add(state.clocks.stretch(state.started, now));
        event(&mut state.ledger);
        state.started = clock::now();
    }

    pub(super) fn finish(self) -> Reading {
        self.at(|_| ());
        self.0.into_inner().ledger.finish()
    }
}

impl Stopwatch for ThreadStopwatch {
    fn start(&self) {
        self.at(|ledger| ledger.is_counting = true);
    }

    fn stop(&self) {
        self.at(|ledger| ledger.is_counting = false);
    }

    fn lap(&self, step: u64) {
        self.at(|ledger| ledger.record(Some(step)));
    }

    fn scalar(&self) {
        self.at(|ledger| ledger.record(None));
    }

    fn enter(&self, section: Section) {
        self.at(|ledger| ledger.set_section(section, true));
    }

    fn leave(&self, section: Section) {
        self.at(|ledger| ledger.set_section(section, false));
    }
}

const fn nanoseconds(time: Duration) -> u64 {
    time.as_nanos() as u64
}

fn cpu_time(id: ClockId) -> Duration {
    clock_gettime(id).try_into().unwrap_or_default()
}

/// Returns how often this thread has waited, as for a child process. Only Linux says so.
fn waits() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/thread-self/status").ok()?;
    let (_, rest) = status.split_once("\nvoluntary_ctxt_switches:")?;
    rest.split_whitespace().next()?.parse().ok()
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
        let laps: Vec<_> = reading.laps.iter().map(|(at, it)| (*at, it.wall)).collect();
        assert_eq!(laps, [(0, 0), (1, total.wall), (2, total.wall)]);
        assert!(!reading.has_recorded_inside);
    }

    #[test]
    fn waiting_for_a_child_process_needs_the_wall_clock() {
        let stopwatch = ThreadStopwatch::calibrated();
        stopwatch.start();
        let child = std::process::Command::new("sleep").arg("0.1").status();
        stopwatch.stop();
        assert!(child.is_ok_and(|status| status.success()));
        assert!(stopwatch.finish().is_concurrent);
    }
}
