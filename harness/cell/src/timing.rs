//! Marks around a method's own work, which `--time` measures.
//!
//! A cell never receives a time, so its result cannot depend on the clock.

use std::cell::Cell as Slot;
use std::hint::black_box;

use crate::running::CellContext;

/// The receiver of a cell's marks during a timed replay. Calls of `start` and `stop` alternate.
pub trait Stopwatch {
    /// Starts counting time.
    fn start(&self);
    /// Stops counting time.
    fn stop(&self);
    /// Notes the time counted so far, because the cell records metrics at `step`.
    fn lap(&self, step: u64);
    /// Notes that the cell records a scalar metric.
    fn scalar(&self);
    /// Notes the start of a section. Time is not being counted, and the cell is in no other section
    /// of the same kind.
    fn enter(&self, section: Section);
    /// Notes the end of a section. Time is not being counted.
    fn leave(&self, section: Section);
}

/// A part of a cell whose time is kept apart from that of the ordinary marks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Section {
    /// A run of the solver from its beginning, whose time replaces that of the previous run.
    Restart,
    /// A declared warm-up, in which no mark counts.
    WarmUp,
}

/// The state of a cell's marks. An ordinary run has no stopwatch.
#[derive(Default)]
pub(crate) struct Marks<'a> {
    stopwatch: Option<&'a dyn Stopwatch>,
    is_counting: Slot<bool>,
    has_counted: Slot<bool>,
    is_restarting: Slot<bool>,
    is_warming_up: Slot<bool>,
}

impl<'a> Marks<'a> {
    pub(crate) fn new(stopwatch: &'a dyn Stopwatch) -> Self {
        Self {
            stopwatch: Some(stopwatch),
            ..Self::default()
        }
    }

    /// Returns whether a timed replay has passed a mark.
    pub(crate) fn has_counted(&self) -> bool {
        self.has_counted.get()
    }

    /// Starts or stops counting until the returned span is dropped.
    #[inline]
    pub(crate) fn count(&self, is_counting: bool) -> Span<'_, 'a> {
        Span {
            was_counting: self.switch(is_counting),
            marks: self,
        }
    }

    pub(crate) fn lap(&self, step: u64) {
        if let Some(stopwatch) = self.stopwatch {
            stopwatch.lap(step);
        }
    }

    pub(crate) fn scalar(&self) {
        if let Some(stopwatch) = self.stopwatch {
            stopwatch.scalar();
        }
    }

    /// Calls `work` while time is counted, or is not.
    #[inline]
    fn call<T>(&self, is_counting: bool, work: impl FnOnce() -> T) -> T {
        let _span = self.count(is_counting);
        let value = work();
        if self.stopwatch.is_some() {
            // Otherwise the compiler may postpone pure arithmetic until after the span.
            black_box(&value);
        }
        value
    }

    const fn is_in(&self, section: Section) -> &Slot<bool> {
        match section {
            Section::Restart => &self.is_restarting,
            Section::WarmUp => &self.is_warming_up,
        }
    }

    /// Stops counting and enters a section, until the result is dropped. Returns `None` if the
    /// section changes nothing, as in a warm-up or in another section of its kind.
    fn enter(&self, section: Section) -> Option<OpenSection<'_, 'a>> {
        let stopwatch = self.stopwatch?;
        if self.is_warming_up.get() || self.is_in(section).get() {
            return None;
        }
        let pause = self.count(false);
        self.is_in(section).set(true);
        stopwatch.enter(section);
        Some(OpenSection {
            section,
            stopwatch,
            pause,
        })
    }

    /// Returns whether time was counted before the call.
    #[inline]
    fn switch(&self, is_counting: bool) -> bool {
        let Some(stopwatch) = self.stopwatch else {
            return false;
        };
        let is_counting = is_counting && !self.is_warming_up.get();
        let was_counting = self.is_counting.replace(is_counting);
        match (was_counting, is_counting) {
            (false, true) => {
                self.has_counted.set(true);
                stopwatch.start();
            }
            (true, false) => stopwatch.stop(),
            _ => {}
        }
        was_counting
    }
}

/// A stretch of a cell that is counted, or is not. Dropping it restores the state before it.
pub(crate) struct Span<'m, 'a> {
    marks: &'m Marks<'a>,
    was_counting: bool,
}

impl Drop for Span<'_, '_> {
    #[inline]
    fn drop(&mut self) {
        self.marks.switch(self.was_counting);
    }
}

/// A section that the cell has entered. Dropping it leaves the section, and then ends the pause.
struct OpenSection<'m, 'a> {
    section: Section,
    stopwatch: &'a dyn Stopwatch,
    pause: Span<'m, 'a>,
}

impl Drop for OpenSection<'_, '_> {
    fn drop(&mut self) {
        self.pause.marks.is_in(self.section).set(false);
        self.stopwatch.leave(self.section);
    }
}

impl CellContext<'_> {
    /// Calls `work`, and marks it as the method's own work, whose running time `--time` measures.
    ///
    /// Mark the method's set-up and its steps, but not the problem's construction or the evaluation
    /// of metrics. After a mark, [`run_steps`](CellContext::run_steps) marks its steps itself.
    /// Nested marks count once.
    #[inline]
    pub fn timed<T>(&self, work: impl FnOnce() -> T) -> T {
        self.marks().call(true, work)
    }

    /// Calls `work`, and marks it as a run of the solver from its beginning.
    ///
    /// Use this for a solver that can only be restarted with a larger iteration limit, and record
    /// its result after each run. The time of a recording is that of the latest run, plus that of
    /// the [ordinary marks](CellContext::timed) outside the runs, such as a set-up that they share.
    pub fn timed_restart<T>(&self, work: impl FnOnce() -> T) -> T {
        let _section = self.marks().enter(Section::Restart);
        self.timed(work)
    }

    /// Calls `work` without counting its time, although the cell is inside a mark.
    ///
    /// Use this to evaluate and record metrics in the callback of a solver that owns its loop.
    pub fn paused<T>(&self, work: impl FnOnce() -> T) -> T {
        // Otherwise the compiler may postpone the solver's arithmetic until the pause needs it.
        self.marks().call(false, black_box(work))
    }

    /// Calls `work`, and declares it a warm-up, whose time `--time` reports but does not count.
    ///
    /// Use this for work that a process does only once and that is no part of the method, such as
    /// compiling a kernel. Marks inside a warm-up have no effect.
    pub fn warm_up<T>(&self, work: impl FnOnce() -> T) -> T {
        let _section = self.marks().enter(Section::WarmUp);
        self.paused(work)
    }
}
