//! The loop that most experiments share: from checkpoint to checkpoint, step by step.

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::experiment::{CellError, CellResult};
use crate::record::Outcome;
use crate::running::CellContext;

/// Why a method ends before its last step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    /// Its iterates are infinite, not a number, or beyond the paper's own limit.
    Diverged,
    /// It has reached its target; nothing would change any more.
    Converged,
    /// It has used up its counted budget before reaching its target.
    OutOfBudget,
}

impl End {
    /// The outcome of a run that ended so at a step.
    pub const fn at(self, step: u64) -> Outcome {
        match self {
            Self::Diverged => Outcome::Diverged { step },
            Self::Converged => Outcome::Converged { step },
            Self::OutOfBudget => Outcome::OutOfBudget { step },
        }
    }
}

/// What a step may return: nothing, or why the run ends with it.
pub trait AfterStep {
    /// Why the run ends, if it does.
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
    /// Runs a method to the last checkpoint. `step` does one step; `measure` gives the metrics at a
    /// checkpoint, `[("loss", loss), …]`. Where a step returns an [`End`], the run ends there
    /// without another record.
    ///
    /// # Errors
    /// An interrupted run, or a metric recorded against the rules.
    pub fn run_steps<S, R: AfterStep, M: AsRef<[(&'static str, f64)]>>(
        &self,
        state: &mut S,
        mut step: impl FnMut(&mut S) -> R,
        mut measure: impl FnMut(&mut S, u64) -> M,
    ) -> CellResult {
        let mut walk = Walk {
            done: 0,
            state,
            cell: self,
        };
        walk.run(|walk| step(walk.state), &mut measure, |_| Ok(()))
    }

    /// The same with snapshots: a killed run goes on from the last one. The state must hold
    /// everything that changes between steps, positions of random streams included; what stays the
    /// same belongs to the closures.
    ///
    /// # Errors
    /// As [`CellContext::run_steps`], or a state that cannot be written.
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
        if let Some((at, kept)) = self.resume::<(u64, S)>() {
            done = at;
            *state = kept;
        }
        let mut walk = Walk {
            done,
            state,
            cell: self,
        };
        let keep = |walk: &Walk<'_, '_, S>| walk.cell.snapshot(&(walk.done, &*walk.state));
        walk.run(|walk| step(walk.state), &mut measure, keep)
    }
}

/// A method on its way.
struct Walk<'w, 'a, S> {
    done: u64,
    state: &'w mut S,
    cell: &'w CellContext<'a>,
}

impl<S> Walk<'_, '_, S> {
    fn run<R: AfterStep, M: AsRef<[(&'static str, f64)]>>(
        &mut self,
        mut step: impl FnMut(&mut Self) -> R,
        measure: &mut impl FnMut(&mut S, u64) -> M,
        keep: impl Fn(&Self) -> Result<(), CellError>,
    ) -> CellResult {
        for &checkpoint in self.cell.checkpoints() {
            // What was recorded before the snapshot is in the records already.
            if checkpoint < self.done || (checkpoint == self.done && self.done > 0) {
                continue;
            }
            while self.done < checkpoint {
                self.cell.check_stop()?;
                let end = step(self).end();
                self.done += 1;
                if let Some(end) = end {
                    return Ok(end.at(self.done));
                }
                if self.done < checkpoint {
                    keep(self)?;
                }
            }
            let metrics = measure(self.state, checkpoint);
            self.cell.at(checkpoint, metrics.as_ref())?;
            if self.done > 0 {
                keep(self)?;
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

    /// Keeps every state and asks for a stop after some.
    #[derive(Default)]
    struct Keep {
        kept: RefCell<Option<Vec<u8>>>,
        left: Slot<u32>,
        stop: AtomicBool,
    }

    impl Snapshots for Keep {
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

    fn with_cell<T>(keep: &Keep, work: impl FnOnce(&CellContext<'_>) -> T) -> (T, Records) {
        let cell = Cell {
            paper: "p".into(),
            experiment: "e".into(),
            axes: Axes::new(),
            replicate: 0,
        };
        let around = CellInputs {
            streams: Streams {
                root: 1,
                cell: &cell,
                scopes: &BTreeMap::new(),
            },
            schedule_axis: None,
            checkpoints: &[0, 1, 3, 7],
            datasets: &BTreeMap::new(),
            snapshots: keep,
            sharing: &Unshared,
            shares: &[],
        };
        let running = CellContext::new(around, Recorder::new(&keep.stop));
        let result = work(&running);
        (result, running.finish())
    }

    fn doubling(cell: &CellContext<'_>) -> CellResult {
        cell.run_steps_resumable(&mut 1_u64, |x| *x *= 2, |x, _| [("x", *x as f64)])
    }

    #[test]
    fn it_records_at_every_checkpoint_and_ends_where_a_step_says_so() {
        let keep = Keep::default();
        keep.left.set(u32::MAX);
        let (ended, records) = with_cell(&keep, |cell| {
            cell.run_steps(&mut 1_u64, |x| *x *= 2, |x, _| [("x", *x as f64)])
        });
        assert_eq!(ended, Ok(Outcome::Done));
        assert_eq!(records.curves["x"].steps, [0, 1, 3, 7]);
        assert_eq!(records.curves["x"].values, [1.0, 2.0, 8.0, 128.0]);
        let (ended, records) = with_cell(&keep, |cell| {
            let step = |x: &mut u64| {
                *x *= 2;
                (*x > 20).then_some(End::Diverged)
            };
            cell.run_steps(&mut 1_u64, step, |x, _| [("x", *x as f64)])
        });
        assert_eq!(ended, Ok(Outcome::Diverged { step: 5 }));
        assert_eq!(records.curves["x"].steps, [0, 1, 3]);
    }

    #[test]
    fn a_stopped_run_goes_on_from_its_last_step() {
        let keep = Keep::default();
        let mut stops = 0;
        let records = loop {
            keep.left.set(1);
            keep.stop.store(false, Ordering::Relaxed);
            match with_cell(&keep, doubling) {
                (Ok(_), records) => break records,
                (Err(CellError::Interrupted), _) => stops += 1,
                (Err(error), _) => panic!("{error}"),
            }
        };
        assert!(stops > 5, "{stops}");
        assert_eq!(records.curves["x"].values, [1.0, 2.0, 8.0, 128.0]);
    }
}
