//! Time that a run's marks may have missed or added, and which therefore decides no claim.

use crate::axes::Axes;
use crate::model::{ExperimentSpec, SECONDS};
use crate::run::{Curve, Run};
use crate::statistics::median;

use super::{CellTimes, set_seconds};

/// A cause of time that cannot be attributed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Doubt {
    /// The first call did work that the replays did not repeat.
    FirstCall,
    /// Other threads computed between the marks, or the cell waited there.
    Background,
    /// The marks are so short that their own cost matters.
    Overhead,
}

impl Doubt {
    pub(crate) const ALL: [Self; 3] = [Self::FirstCall, Self::Background, Self::Overhead];

    /// Returns the name of the curve that holds its seconds up to each step.
    pub(super) const fn curve(self) -> &'static str {
        match self {
            Self::FirstCall => "seconds:first-call",
            Self::Background => "seconds:background",
            Self::Overhead => "seconds:overhead",
        }
    }

    /// Returns the doubts by which a true time could be longer than the measured one, or shorter.
    pub(crate) const fn toward(is_longer: bool) -> &'static [Self] {
        if is_longer {
            &Self::ALL
        } else {
            &[Self::Overhead]
        }
    }

    /// Returns its seconds up to the recording with this index.
    fn seconds(self, run: &Run, index: usize) -> f64 {
        let curve = run.records.curves.get(self.curve());
        let value = curve.and_then(|curve| curve.values.get(index));
        value.copied().unwrap_or_default()
    }

    /// Returns what attributes such time, in a worker or in a Rust cell.
    pub(crate) const fn remedy(self, is_worker: bool) -> &'static str {
        match self {
            Self::FirstCall if is_worker => {
                "remove the cache from the marked work or, if the time is a compiler's, first call the solver in `with cell.warm_up():`"
            }
            Self::FirstCall => {
                "remove the cache from the marked work or, if the time is a compiler's, first call the solver in `cell.warm_up(|| …)`"
            }
            Self::Background if is_worker => {
                "wait for the result before the mark ends, as with JAX's `block_until_ready`, and evaluate without other threads or processes"
            }
            Self::Background => {
                "wait for the result before the mark ends, and evaluate without other threads or processes"
            }
            Self::Overhead => "put several steps into each mark, and record less often",
        }
    }
}

/// One doubt about the runs of one setting, in seconds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Amount {
    pub(crate) doubt: Doubt,
    doubtful: f64,
    measured: f64,
}

impl Amount {
    /// Returns the medians over some runs, up to their arrival at a target or else up to their end.
    pub(crate) fn of(doubt: Doubt, runs: &[&Run], target: Option<&str>) -> Option<Self> {
        let amounts = runs.iter().filter_map(|run| {
            let times = seconds(run)?.values;
            let arrival = target.and_then(|name| run.records.scalars.get(name));
            let arrival =
                arrival.and_then(|at| times.iter().position(|it| it.total_cmp(at).is_eq()));
            let index = arrival.or(times.len().checked_sub(1))?;
            Some((doubt.seconds(run, index), times[index]))
        });
        let (doubtful, measured): (Vec<f64>, Vec<f64>) = amounts.unzip();
        doubtful.iter().any(|it| *it > 0.0).then(|| Self {
            doubt,
            doubtful: median(&doubtful),
            measured: median(&measured),
        })
    }

    /// Returns the doubtful time as a multiple of the measured one.
    pub(crate) fn relative(&self) -> f64 {
        self.doubtful / self.measured.max(f64::MIN_POSITIVE)
    }

    /// Returns whether a reader of the times should know of it, even if it reverses no claim.
    pub(super) fn is_notable(&self) -> bool {
        // On a busy machine, a single call can take half as long again without any cause in the method.
        let limit = match self.doubt {
            Doubt::FirstCall => 1.0,
            Doubt::Background | Doubt::Overhead => 0.25,
        };
        self.relative() > limit
    }

    /// States the amount and its likely cause. The setting is named by the axes in which the `others` differ from it.
    pub(crate) fn describe(&self, setting: &Axes, others: &[&Axes]) -> String {
        let varies = |axis: &&str| others.iter().any(|it| it.get(axis) != setting.get(axis));
        let label = setting.only(setting.names().filter(varies));
        let subject = if label.is_empty() {
            "the method".to_owned()
        } else {
            label.to_string()
        };
        let [doubtful, measured] = [self.doubtful, self.measured].map(duration);
        let cause = match self.doubt {
            Doubt::FirstCall => {
                format!("a first call took {doubtful} more, probably to fill a cache or to compile")
            }
            Doubt::Background => format!(
                "other threads or processes took {doubtful} between its marks, probably for asynchronous work"
            ),
            Doubt::Overhead => {
                format!("its marks are so short that they cost {doubtful} themselves")
            }
        };
        format!("{subject} was timed at {measured}, but {cause}")
    }
}

/// Formats seconds with two or three digits.
fn duration(seconds: f64) -> String {
    let (value, unit) = match seconds {
        ..1e-3 => (seconds * 1e6, "µs"),
        ..1.0 => (seconds * 1e3, "ms"),
        _ => (seconds, "s"),
    };
    let decimals = usize::from(value < 10.0);
    format!("{value:.decimals$}\u{a0}{unit}")
}

/// Returns a run's times; a scalar is a curve with one point.
fn seconds(run: &Run) -> Option<Curve> {
    let total = run.records.scalars.get(SECONDS).map(|total| Curve {
        steps: vec![0],
        values: vec![*total],
    });
    total.or_else(|| run.records.curves.get(SECONDS).cloned())
}

/// Returns a run with the longest times that its doubts allow, or the shortest.
pub(crate) fn shifted(spec: &ExperimentSpec, run: &Run, is_longer: bool) -> Run {
    let mut shifted = run.clone();
    if let Some(mut times) = seconds(run) {
        for (index, time) in times.values.iter_mut().enumerate() {
            let doubts = Doubt::toward(is_longer).iter();
            let shift: f64 = doubts.map(|doubt| doubt.seconds(run, index)).sum();
            // A time of 0 would have no logarithm.
            *time = if is_longer {
                *time + shift
            } else {
                (*time - shift).max(time.min(1e-9))
            };
        }
        set_seconds(spec, &mut shifted, times);
    }
    shifted
}

/// The extra time of a cell's first call.
pub(super) struct FirstCall<'a> {
    axes: &'a Axes,
    steps: &'a [u64],
    /// The nanoseconds up to each step.
    extra: &'a [u64],
    /// Whether they at least double the cell's time, which noise does not.
    is_large: bool,
}

impl<'a> FirstCall<'a> {
    /// Returns `None` if the first call had no extra time.
    pub(super) fn of(axes: &'a Axes, times: &'a CellTimes) -> Option<Self> {
        let total = *times.first_call.last().filter(|total| **total > 0)?;
        Some(Self {
            axes,
            steps: &times.steps,
            extra: &times.first_call,
            is_large: total as f64 >= times.median_at(times.steps.len() - 1),
        })
    }

    /// Returns whether a later cell may have used what this call left in a cache.
    pub(super) fn may_serve(&self, axes: &Axes) -> bool {
        self.axes == axes || (self.is_large && self.axes.get("method") == axes.get("method"))
    }

    /// Returns the nanoseconds up to a step, which the call need not have recorded.
    pub(super) fn up_to(&self, step: u64) -> f64 {
        let index = self.steps.partition_point(|own| *own < step);
        self.extra[index.min(self.extra.len() - 1)] as f64
    }
}
