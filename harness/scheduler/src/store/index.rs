//! An in-memory index of the stored cells, built from record headers alone.

use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::time::Duration;

use foldhash::fast::FixedState;
use indexmap::IndexMap;

use super::record::{Header, WorkClass};
use crate::key::Key;

/// A map with a fast hash, because every planned cell is looked up.
type Map<K, V> = IndexMap<K, V, FixedState>;

/// Cells that took less than this in total, such as those of size smoke, mostly measure their set-up. They say nothing
/// about other grid points.
const MIN_EVIDENCE: Duration = Duration::from_secs(1);

/// The location of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Location {
    /// The index into [`Index::spans`].
    pub(crate) span: u32,
    pub(crate) offset: u64,
    pub(crate) length: u32,
    /// The cell's duration in nanoseconds.
    pub(crate) duration_ns: u64,
}

/// Consecutive records of one segment that share an origin.
#[derive(Debug)]
pub(crate) struct Span {
    pub(crate) segment: PathBuf,
    pub(crate) origin: String,
}

/// The record location of each key, and the durations of stored cells.
#[derive(Debug, Default)]
pub(crate) struct Index {
    pub(crate) spans: Vec<Span>,
    pub(crate) locations: Map<Key, Location>,
    durations: Vec<(WorkClass, u64)>,
    /// The durations aggregated by class. Computed lazily, because most commands have no cache
    /// misses.
    times: OnceLock<Times>,
}

impl Index {
    /// Returns the index of a span, appending it unless it is already the last.
    pub(crate) fn span(&mut self, path: &Path, origin: &str) -> u32 {
        let last = self.spans.last();
        if last.is_none_or(|last| last.segment != path || last.origin != origin) {
            self.spans.push(Span {
                segment: path.to_owned(),
                origin: origin.to_owned(),
            });
        }
        self.spans.len() as u32 - 1
    }

    pub(crate) fn span_of(&self, location: Location) -> &Span {
        &self.spans[location.span as usize]
    }

    /// Adds a record. For a duplicate key the first record wins, since both hold the same result.
    pub(crate) fn add(&mut self, span: u32, offset: u64, header: &Header) {
        self.durations.push((header.work, header.duration_ns));
        self.times.take();
        self.locations
            .entry(header.key)
            .or_insert_with(|| Location {
                span,
                offset,
                length: header.record_length() as u32,
                duration_ns: header.duration_ns,
            });
    }

    /// Estimates the duration of a cell of this class, or `None` if no similar cell is stored.
    pub(crate) fn estimate(&self, work: WorkClass) -> Option<Duration> {
        self.times().estimate(work)
    }

    /// Returns whether a cell has been timed that differs at most in its replicate and its last step.
    pub(crate) fn has_timed(&self, work: WorkClass) -> bool {
        self.times().families.contains_key(&work.family)
    }

    fn times(&self) -> &Times {
        self.times.get_or_init(|| {
            let mut times = Times::default();
            for (work, nanoseconds) in &self.durations {
                times.add(*work, *nanoseconds);
            }
            times
        })
    }
}

/// The accumulated durations of one class of cells.
#[derive(Clone, Copy, Debug, Default)]
struct Sum {
    cells: u64,
    nanoseconds: u128,
    steps: u128,
}

impl Sum {
    fn add(&mut self, nanoseconds: u64, steps: u64) {
        self.cells += 1;
        self.nanoseconds += u128::from(nanoseconds);
        self.steps += u128::from(steps);
    }

    /// Returns the time for `steps` steps at the mean rate, or the mean time per cell if there are
    /// no steps.
    fn scaled_to(&self, steps: u64) -> Duration {
        let (amount, total) = if steps > 0 && self.steps > 0 {
            (u128::from(steps), self.steps)
        } else {
            (1, u128::from(self.cells.max(1)))
        };
        let nanoseconds = self.nanoseconds.saturating_mul(amount) / total;
        Duration::from_nanos(u64::try_from(nanoseconds).unwrap_or(u64::MAX))
    }
}

/// Durations by class of cell, from the most specific to the least.
#[derive(Debug, Default)]
struct Times {
    points: Map<WorkClass, Sum>,
    /// A family is the grid points that differ only in their last step.
    families: Map<u64, Sum>,
    experiments: Map<u64, Sum>,
}

impl Times {
    fn add(&mut self, work: WorkClass, nanoseconds: u64) {
        let points = self.points.entry(work).or_default();
        let family = self.families.entry(work.family).or_default();
        let experiment = self.experiments.entry(work.experiment).or_default();
        for sum in [points, family, experiment] {
            sum.add(nanoseconds, work.last_step);
        }
    }

    /// Uses other replicates of the same point if possible, then the same point with a different
    /// last step, then the entire experiment. The last two are scaled by the number of steps.
    fn estimate(&self, work: WorkClass) -> Option<Duration> {
        if let Some(sum) = self.points.get(&work) {
            return Some(sum.scaled_to(work.last_step));
        }

        let similar = [
            self.families.get(&work.family),
            self.experiments.get(&work.experiment),
        ];
        similar
            .into_iter()
            .flatten()
            .find(|sum| sum.nanoseconds >= MIN_EVIDENCE.as_nanos())
            .map(|sum| sum.scaled_to(work.last_step))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn estimates_come_from_the_most_alike_cells() {
        let work = |family, last_step| WorkClass {
            experiment: 1,
            family,
            last_step,
        };
        let mut times = Times::default();
        assert_eq!(times.estimate(work(1, 100)), None);
        let second = 1_000_000_000;
        times.add(work(1, 100), second / 2);
        assert_eq!(times.estimate(work(1, 100)), Some(MIN_EVIDENCE / 2));
        assert_eq!(times.estimate(work(1, 1_000)), None, "too short to scale");
        times.add(work(1, 100), 7 * second / 2);
        times.add(work(2, 100), 60 * second);
        let of = |family, last| times.estimate(work(family, last));
        assert_eq!(of(1, 100), Some(Duration::from_secs(2)));
        assert_eq!(of(1, 1_000), Some(Duration::from_secs(20)));
        assert_eq!(of(3, 300), Some(Duration::from_secs(64)));
        let other = WorkClass {
            experiment: 2,
            ..work(1, 0)
        };
        assert_eq!(
            times.estimate(WorkClass { family: 9, ..other }),
            None,
            "another experiment says nothing"
        );
    }
}
