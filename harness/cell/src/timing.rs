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
}

/// The state of a cell's marks. An ordinary run has no stopwatch.
#[derive(Default)]
pub(crate) struct Marks<'a> {
    stopwatch: Option<&'a dyn Stopwatch>,
    is_counting: Slot<bool>,
    has_counted: Slot<bool>,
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

    /// Returns whether time was counted before the call.
    #[inline]
    fn switch(&self, is_counting: bool) -> bool {
        let Some(stopwatch) = self.stopwatch else {
            return false;
        };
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

impl CellContext<'_> {
    /// Calls `work`, and marks it as the method's own work, whose running time `--time` measures.
    ///
    /// Mark the method's set-up and its steps, but not the problem's construction or the evaluation
    /// of metrics. After a mark, [`run_steps`](CellContext::run_steps) marks its steps itself.
    /// Nested marks count once.
    #[inline]
    pub fn timed<T>(&self, work: impl FnOnce() -> T) -> T {
        let span = self.marks().count(true);
        let value = work();
        if span.marks.stopwatch.is_some() {
            // Otherwise the compiler may postpone pure arithmetic until after the mark.
            black_box(&value);
        }
        value
    }
}
