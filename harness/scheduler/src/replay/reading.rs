//! The times of one replay, and the rules by which its stretches add up to them. `worker.py` has the same rules.

use std::ops::Add;

use harness_core::timing::Section;
use serde::Deserialize;

/// The fraction of the marked time that other threads or waiting may take, before they count as part of the method.
const IDLE_THREADS: f64 = 0.1;
/// The nanoseconds that they may take besides.
const SLACK: f64 = 20_000.0;

/// A time by both clocks, and the time that may be missing from it, in nanoseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Elapsed {
    pub(crate) thread: u64,
    pub(crate) wall: u64,
    /// The time after its marks in which other threads computed, or the cell waited.
    #[serde(default)]
    pub(crate) background: u64,
    /// The marks' own cost, which has been subtracted but is known only roughly.
    #[serde(default)]
    pub(crate) overhead: u64,
}

impl Add for Elapsed {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self {
            thread: self.thread + other.thread,
            wall: self.wall + other.wall,
            background: self.background + other.background,
            overhead: self.overhead + other.overhead,
        }
    }
}

/// The times of one replay. A worker sends them in this form.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Reading {
    /// The marked time up to each recording, with its step.
    pub(crate) laps: Vec<(u64, Elapsed)>,
    /// The marked time of the whole cell. It is 0 only if nothing was marked.
    pub(crate) total: Elapsed,
    /// The time outside the marks and the declared warm-ups; `None` if the worker does not measure it.
    pub(crate) unmarked: Option<Elapsed>,
    /// The time of the declared warm-ups.
    #[serde(default)]
    pub(crate) warm_up: Elapsed,
    /// Whether the marked work used other threads, or waited.
    #[serde(default, rename = "concurrent")]
    pub(crate) is_concurrent: bool,
    /// Whether metrics were recorded inside a mark, whose time then includes their evaluation.
    #[serde(default, rename = "recorded-inside")]
    pub(crate) has_recorded_inside: bool,
    /// Whether the solver was restarted, so that a later lap may be shorter.
    #[serde(default, rename = "restarted")]
    pub(crate) has_restarted: bool,
}

/// The time between two events of a cell, in nanoseconds.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Stretch {
    pub(super) wall: u64,
    /// The part in which the cell's thread did not compute.
    pub(super) lost: u64,
    /// Whether the thread gave up its core itself, and was not merely preempted; `None` if the system does not say.
    pub(super) has_waited: Option<bool>,
    /// The CPU time of the other threads.
    pub(super) other_threads: u64,
}

/// Attributes the stretches of a replay.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent states")]
pub(super) struct Ledger {
    reading: Reading,
    /// The time that an empty mark takes.
    overhead: u64,
    pub(super) is_counting: bool,
    is_restarting: bool,
    is_warming_up: bool,
    /// The time of the ordinary marks, and that of the latest restart.
    accounts: [Elapsed; 2],
    /// The index of the account of the latest mark.
    latest: Option<usize>,
    /// Whether the result of the latest restart has been recorded.
    is_run_recorded: bool,
    /// The CPU time of all marks, and the time in which they waited or other threads computed.
    computed: u64,
    elsewhere: u64,
}

impl Ledger {
    pub(super) fn new(overhead: u64) -> Self {
        Self {
            overhead,
            ..Self::default()
        }
    }

    /// Adds the stretch that has just ended.
    pub(super) fn add(&mut self, stretch: Stretch) {
        let overhead = if self.is_counting { self.overhead } else { 0 };
        let least = u64::from(self.is_counting);
        let wall = stretch.wall.saturating_sub(overhead).max(least);
        let time = Elapsed {
            thread: wall.saturating_sub(stretch.lost).max(least),
            wall,
            background: 0,
            overhead,
        };
        // A mark that may have waited needs the wall clock, but a mere possibility casts no doubt on a verdict.
        let has_waited = stretch.has_waited.unwrap_or(self.is_counting);
        let waited = if has_waited { stretch.lost } else { 0 };

        if self.is_counting {
            let index = usize::from(self.is_restarting);
            self.accounts[index] = self.accounts[index] + time;
            self.latest = Some(index);
            self.computed += time.thread;
            self.elsewhere += waited + stretch.other_threads;
        } else if self.is_warming_up {
            self.reading.warm_up = self.reading.warm_up + time;
        } else {
            self.reading.unmarked = Some(self.reading.unmarked.unwrap_or_default() + time);
            if let Some(index) = self.latest {
                self.accounts[index].background += waited.max(stretch.other_threads.min(wall));
            }
        }
    }

    pub(super) fn set_section(&mut self, section: Section, is_inside: bool) {
        match section {
            Section::WarmUp => self.is_warming_up = is_inside,
            Section::Restart => {
                self.is_restarting = is_inside;
                self.reading.has_restarted = true;
                // Restarts without a recording between them are parts of one run.
                if is_inside && std::mem::take(&mut self.is_run_recorded) {
                    self.accounts[1] = Elapsed::default();
                }
            }
        }
    }

    /// Notes a recording, which has no step if it is a scalar.
    pub(super) fn record(&mut self, step: Option<u64>) {
        self.reading.has_recorded_inside |= self.is_counting;
        if let Some(step) = step {
            self.reading.laps.push((step, self.total()));
            self.is_run_recorded = true;
        }
    }

    fn total(&self) -> Elapsed {
        self.accounts[0] + self.accounts[1]
    }

    pub(super) fn finish(self) -> Reading {
        Reading {
            total: self.total(),
            is_concurrent: self.elsewhere as f64 > IDLE_THREADS * self.computed as f64 + SLACK,
            ..self.reading
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: u64 = 1_000_000;

    fn computing(milliseconds: u64) -> Stretch {
        Stretch {
            wall: milliseconds * MS,
            ..Stretch::default()
        }
    }

    fn idle(milliseconds: u64, has_waited: Option<bool>) -> Stretch {
        Stretch {
            lost: milliseconds * MS,
            has_waited,
            ..computing(milliseconds)
        }
    }

    fn mark(ledger: &mut Ledger, stretch: Stretch) {
        ledger.is_counting = true;
        ledger.add(stretch);
        ledger.is_counting = false;
    }

    fn restart(ledger: &mut Ledger, milliseconds: u64) {
        ledger.set_section(Section::Restart, true);
        mark(ledger, computing(milliseconds));
        ledger.set_section(Section::Restart, false);
    }

    #[test]
    fn a_restart_replaces_only_a_recorded_run_and_keeps_the_set_up() {
        let mut ledger = Ledger::new(MS);
        mark(&mut ledger, computing(101));
        restart(&mut ledger, 11);
        ledger.record(Some(1));
        restart(&mut ledger, 6);
        restart(&mut ledger, 16);
        ledger.record(Some(2));

        let reading = ledger.finish();
        let laps = reading.laps.iter();
        let laps: Vec<_> = laps
            .map(|(_, it)| (it.wall / MS, it.overhead / MS))
            .collect();
        assert_eq!(laps, [(110, 2), (120, 3)]);
        assert_eq!(reading.total, reading.laps[1].1);
    }

    #[test]
    fn only_work_and_waiting_after_a_mark_may_be_the_method_s() {
        let threads = |wall, other: u64| Stretch {
            other_threads: other * MS,
            ..computing(wall)
        };
        let mut ledger = Ledger::default();
        ledger.add(threads(1000, 1000));
        mark(&mut ledger, computing(1));
        ledger.add(threads(2, 8));
        ledger.add(idle(30, Some(true)));
        ledger.add(idle(400, Some(false)));
        ledger.add(idle(400, None));
        ledger.set_section(Section::WarmUp, true);
        ledger.add(threads(5000, 5000));

        let reading = ledger.finish();
        assert_eq!(reading.total.background, 32 * MS);
        assert_eq!(reading.unmarked.map(|it| it.thread), Some(1002 * MS));
        assert_eq!(reading.warm_up.wall, 5000 * MS);
        assert!(!reading.is_concurrent);
    }

    #[test]
    fn a_mark_that_waits_needs_the_wall_clock_and_a_preempted_one_does_not() {
        for (has_waited, is_concurrent) in [(Some(true), true), (Some(false), false), (None, true)]
        {
            let mut ledger = Ledger::default();
            mark(&mut ledger, computing(10));
            mark(&mut ledger, idle(50, has_waited));
            let reading = ledger.finish();
            assert_eq!(reading.is_concurrent, is_concurrent);
            assert_eq!(
                (reading.total.thread / MS, reading.total.wall / MS),
                (10, 60)
            );
        }
    }
}
