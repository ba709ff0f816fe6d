//! The standard training loop: take steps and record metrics at each checkpoint.

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::experiment::{CellError, CellResult};
use crate::record::Outcome;
use crate::running::CellContext;

/// A reason for stopping before the last step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    /// The iterates are infinite, NaN, or above the paper's divergence threshold.
    Diverged,
    /// The method reached its target, so further steps would change nothing.
    Converged,
    /// The method exhausted its budget before reaching its target.
    OutOfBudget,
}

impl End {
    /// Returns the outcome of a run that stopped for this reason at `step`.
    pub const fn at(self, step: u64) -> Outcome {
        match self {
            Self::Diverged => Outcome::Diverged { step },
            Self::Converged => Outcome::Converged { step },
            Self::OutOfBudget => Outcome::OutOfBudget { step },
        }
    }
}

/// The return type of a step: `()`, or an optional reason to stop.
pub trait AfterStep {
    /// Returns the reason to stop, if any.
    fn end(self) -> Option<End>;
}

impl AfterStep for () {
    fn end(self) -> Option<End> {
        None
    }
}

impl AfterStep for Option<End> {
    fn end(self) -> Option<End> {
        self
    }
}

impl CellContext<'_> {
    /// Runs a method up to the last checkpoint.
    ///
    /// `step` performs one step, and `measure` returns the metrics at a checkpoint, such as
    /// `[("loss", loss), …]`. If a step returns an [`End`], the run stops without recording again.
    ///
    /// If the cell has [marked](CellContext::timed) its set-up, `--time` counts the steps too. It
    /// never counts `measure`.
    ///
    /// # Errors
    /// Fails if the run is interrupted or a metric is recorded inconsistently.
    pub fn run_steps<S, R: AfterStep, M: AsRef<[(&'static str, f64)]>>(
        &self,
        state: &mut S,
        mut step: impl FnMut(&mut S) -> R,
        mut measure: impl FnMut(&mut S, u64) -> M,
    ) -> CellResult {
        let mut steps = StepLoop {
            done: 0,
            state,
            cell: self,
        };
        steps.run(|steps| step(steps.state), &mut measure, |_| Ok(()))
    }

    /// Like [`CellContext::run_steps`], but saves snapshots so that a killed run resumes from the
    /// latest one.
    ///
    /// `state` must hold everything that changes between steps, including the state of random
    /// streams. Constant data belongs in the closures.
    ///
    /// # Errors
    /// As [`CellContext::run_steps`]. Also fails if the state cannot be serialised.
    pub fn run_steps_resumable<S, R: AfterStep, M: AsRef<[(&'static str, f64)]>>(
        &self,
        state: &mut S,
        mut step: impl FnMut(&mut S) -> R,
        mut measure: impl FnMut(&mut S, u64) -> M,
    ) -> CellResult
    where
        S: Serialize + DeserializeOwned,
    {
        let mut done = 0;
        if let Some((at, saved)) = self.resume::<(u64, S)>() {
            done = at;
            *state = saved;
        }

        let mut steps = StepLoop {
            done,
            state,
            cell: self,
        };
        let save = |steps: &StepLoop<'_, '_, S>| steps.cell.snapshot(&(steps.done, &*steps.state));
        steps.run(|steps| step(steps.state), &mut measure, save)
    }
}

/// The state of a running step loop.
struct StepLoop<'w, 'a, S> {
    done: u64,
    state: &'w mut S,
    cell: &'w CellContext<'a>,
}

impl<S> StepLoop<'_, '_, S> {
    /// Advances to each remaining checkpoint and records its metrics, unless a step ends the run.
    /// At a checkpoint, `save` follows the recording, so that a resumed run can skip it.
    fn run<R: AfterStep, M: AsRef<[(&'static str, f64)]>>(
        &mut self,
        mut step: impl FnMut(&mut Self) -> R,
        measure: &mut impl FnMut(&mut S, u64) -> M,
        save: impl Fn(&Self) -> Result<(), CellError>,
    ) -> CellResult {
        let marks = self.cell.marks();
        // Without an earlier mark, the time would silently omit the method's set-up.
        let are_steps_timed = marks.has_counted();
        let _evaluation = marks.count(false);

        for &checkpoint in self.cell.checkpoints() {
            // Checkpoints up to the snapshot have already been recorded.
            if checkpoint < self.done || (checkpoint == self.done && self.done > 0) {
                continue;
            }

            let steps = marks.count(are_steps_timed && self.done < checkpoint);
            while self.done < checkpoint {
                self.cell.check_stop()?;
                let end = step(self).end();
                self.done += 1;
                if let Some(end) = end {
                    return Ok(end.at(self.done));
                }
                if self.done < checkpoint {
                    save(self)?;
                }
            }
            drop(steps);

            let metrics = measure(self.state, checkpoint);
            self.cell.at(checkpoint, metrics.as_ref())?;
            if self.done > 0 {
                save(self)?;
            }
        }
        Ok(Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use std::cell::{Cell as Slot, RefCell};
    use std::collections::BTreeMap;
    use std::sync::atomic::{AtomicBool, Ordering};

    use super::*;
    use crate::axes::Axes;
    use crate::cell::Cell;
    use crate::record::Records;
    use crate::recorder::Recorder;
    use crate::running::CellInputs;
    use crate::seeds::Streams;
    use crate::setup::Unshared;
    use crate::snapshots::Snapshots;
    use crate::timing::{Section, Stopwatch};

    /// Saves every snapshot and requests a stop after a given number.
    #[derive(Default)]
    struct MemorySnapshots {
        kept: RefCell<Option<Vec<u8>>>,
        left: Slot<u32>,
        stop: AtomicBool,
    }

    impl Snapshots for MemorySnapshots {
        fn load(&self) -> Option<Vec<u8>> {
            self.kept.borrow().clone()
        }

        fn due(&self) -> bool {
            true
        }

        fn save(&self, bytes: &[u8]) {
            self.kept.replace(Some(bytes.to_vec()));
            self.left.set(self.left.get().saturating_sub(1));
            self.stop.store(self.left.get() == 0, Ordering::Relaxed);
        }
    }

    /// Writes `[` and `]` around the counted work, and the step of each recording.
    #[derive(Default)]
    struct Trace(RefCell<String>);

    impl Trace {
        fn write(&self, text: &str) {
            self.0.borrow_mut().push_str(text);
        }
    }

    impl Stopwatch for Trace {
        fn start(&self) {
            self.write("[");
        }

        fn stop(&self) {
            self.write("]");
        }

        fn lap(&self, step: u64) {
            self.write(&step.to_string());
        }

        fn scalar(&self) {
            self.write("=");
        }

        fn enter(&self, section: Section) {
            self.write(match section {
                Section::Restart => "<",
                Section::WarmUp => "(",
            });
        }

        fn leave(&self, section: Section) {
            self.write(match section {
                Section::Restart => ">",
                Section::WarmUp => ")",
            });
        }
    }

    fn with_cell<T>(
        store: &MemorySnapshots,
        work: impl FnOnce(&CellContext<'_>) -> T,
    ) -> (T, Records) {
        with_timed_cell(store, &Trace::default(), work)
    }

    fn with_timed_cell<T>(
        store: &MemorySnapshots,
        trace: &Trace,
        work: impl FnOnce(&CellContext<'_>) -> T,
    ) -> (T, Records) {
        let cell = Cell {
            paper: "p".into(),
            experiment: "e".into(),
            axes: Axes::new(),
            replicate: 0,
        };
        let inputs = CellInputs {
            streams: Streams {
                root: 1,
                cell: &cell,
                scopes: &BTreeMap::new(),
            },
            schedule_axis: None,
            checkpoints: &[0, 1, 3, 7],
            datasets: &BTreeMap::new(),
            snapshots: store,
            sharing: &Unshared,
            shares: &[],
        };
        let context = CellContext::new(inputs, Recorder::new(&store.stop)).with_stopwatch(trace);
        let result = work(&context);
        (result, context.finish())
    }

    fn doubling(cell: &CellContext<'_>) -> CellResult {
        cell.run_steps_resumable(&mut 1_u64, |x| *x *= 2, |x, _| [("x", *x as f64)])
    }

    #[test]
    fn it_records_at_every_checkpoint_and_ends_where_a_step_says_so() {
        let store = MemorySnapshots::default();
        store.left.set(u32::MAX);
        let (result, records) = with_cell(&store, |cell| {
            cell.run_steps(&mut 1_u64, |x| *x *= 2, |x, _| [("x", *x as f64)])
        });
        assert_eq!(result, Ok(Outcome::Done));
        assert_eq!(records.curves["x"].steps, [0, 1, 3, 7]);
        assert_eq!(records.curves["x"].values, [1.0, 2.0, 8.0, 128.0]);
        let (result, records) = with_cell(&store, |cell| {
            let step = |x: &mut u64| {
                *x *= 2;
                (*x > 20).then_some(End::Diverged)
            };
            cell.run_steps(&mut 1_u64, step, |x, _| [("x", *x as f64)])
        });
        assert_eq!(result, Ok(Outcome::Diverged { step: 5 }));
        assert_eq!(records.curves["x"].steps, [0, 1, 3]);
    }

    /// Returns the trace of `work`, which receives a loop of steps `s` and evaluations `e`.
    fn trace_of(work: impl FnOnce(&CellContext<'_>, &Trace, &dyn Fn())) -> String {
        let trace = Trace::default();
        with_timed_cell(&MemorySnapshots::default(), &trace, |cell| {
            let measure = |(): &mut (), _| {
                trace.write("e");
                [("x", 0.0)]
            };
            work(cell, &trace, &|| {
                let result = cell.run_steps(&mut (), |()| trace.write("s"), measure);
                assert_eq!(result, Ok(Outcome::Done));
            });
        });
        trace.0.into_inner()
    }

    #[test]
    fn steps_count_only_after_a_mark_and_evaluation_never_does() {
        assert_eq!(trace_of(|_, _, steps| steps()), "e0se1sse3sssse7");

        let after_a_set_up = trace_of(|cell, trace, steps| {
            cell.timed(|| cell.timed(|| trace.write("u")));
            steps();
        });
        assert_eq!(after_a_set_up, "[u]e0[s]e1[ss]e3[ssss]e7");

        let inside_a_mark = trace_of(|cell, _, steps| cell.timed(steps));
        assert_eq!(inside_a_mark, "[]e0[s]e1[ss]e3[ssss]e7[]");
    }

    #[test]
    fn a_pause_interrupts_a_mark_for_recording() {
        let in_a_callback = trace_of(|cell, trace, _| {
            cell.timed(|| {
                trace.write("s");
                assert_eq!(cell.paused(|| cell.at(1, &[("x", 0.0)])), Ok(()));
                assert_eq!(cell.paused(|| cell.scalar("y", 0.0)), Ok(()));
                assert_eq!(cell.scalars(&[("z", 0.0)]), Ok(()));
            });
            cell.paused(|| trace.write("e"));
        });
        assert_eq!(in_a_callback, "[s]1[]=[=]e");
    }

    #[test]
    fn a_restart_contains_its_pauses_and_nested_marks() {
        let restarts = trace_of(|cell, trace, _| {
            cell.timed_restart(|| cell.timed_restart(|| cell.timed(|| trace.write("s"))));
            cell.timed_restart(|| cell.paused(|| trace.write("e")));
            cell.timed(|| cell.timed_restart(|| trace.write("s")));
        });
        assert_eq!(restarts, "<[s]><[]e[]>[]<[s]>[]");
    }

    #[test]
    fn no_mark_counts_in_a_warm_up() {
        let before_steps = trace_of(|cell, trace, steps| {
            cell.warm_up(|| cell.timed_restart(|| cell.warm_up(|| trace.write("w"))));
            steps();
        });
        assert_eq!(before_steps, "(w)e0se1sse3sssse7");

        let inside_a_mark = trace_of(|cell, trace, _| {
            cell.timed(|| cell.warm_up(|| cell.timed(|| trace.write("w"))));
        });
        assert_eq!(inside_a_mark, "[](w)[]");
    }

    #[test]
    fn a_stopped_run_goes_on_from_its_last_step() {
        let store = MemorySnapshots::default();
        let mut stops = 0;
        let records = loop {
            store.left.set(1);
            store.stop.store(false, Ordering::Relaxed);
            match with_cell(&store, doubling) {
                (Ok(_), records) => break records,
                (Err(CellError::Interrupted), _) => stops += 1,
                (Err(error), _) => panic!("{error}"),
            }
        };
        assert!(stops > 5, "{stops}");
        assert_eq!(records.curves["x"].values, [1.0, 2.0, 8.0, 128.0]);
    }
}
