//! Estimates a cell's duration from those of stored cells.

use std::sync::PoisonError;
use std::time::Duration;

use super::Index;
use super::rows::{experiment_key, family_prefix, point_key};
use crate::store::record::WorkClass;

/// Cells that took less than this in total, such as those of size smoke, mostly measure their set-up. They say nothing
/// about other grid points.
const MIN_EVIDENCE: Duration = Duration::from_secs(1);

/// The accumulated durations of one class of cells.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Sum {
    cells: u128,
    nanoseconds: u128,
    steps: u128,
}

impl Sum {
    /// Returns the time for `steps` steps at the mean rate, or the mean time per cell if there are
    /// no steps.
    fn scaled_to(&self, steps: u64) -> Duration {
        let (amount, total) = if steps > 0 && self.steps > 0 {
            (u128::from(steps), self.steps)
        } else {
            (1, self.cells.max(1))
        };
        let nanoseconds = self.nanoseconds.saturating_mul(amount) / total;
        Duration::from_nanos(u64::try_from(nanoseconds).unwrap_or(u64::MAX))
    }
}

/// The expected duration of a cell.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Estimate {
    /// `None` if no similar cell is stored.
    pub(crate) duration: Option<Duration>,
    /// Whether a cell has been timed that differs at most in its replicate and its last step.
    pub(crate) is_timed: bool,
}

impl Index {
    /// Uses other replicates of the same point if possible, then the same point with a different
    /// last step, then the entire experiment. The last two are scaled by the number of steps.
    pub(crate) fn estimate(&self, work: WorkClass) -> Estimate {
        let family = self.sum(&family_prefix(work));
        let is_timed = family.cells > 0;
        let point = is_timed.then(|| self.sum(&point_key(work)));

        let has_evidence = |sum: &Sum| sum.nanoseconds >= MIN_EVIDENCE.as_nanos();
        let sum = point
            .filter(|sum| sum.cells > 0)
            .or(Some(family).filter(has_evidence))
            .or_else(|| Some(self.experiment_sum(work)).filter(has_evidence));
        Estimate {
            duration: sum.map(|sum| sum.scaled_to(work.last_step)),
            is_timed,
        }
    }

    /// Every point of a sweep asks for this sum, so it is kept.
    fn experiment_sum(&self, work: WorkClass) -> Sum {
        let mut sums = self
            .experiment_sums
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        *sums
            .entry(work.experiment)
            .or_insert_with(|| self.sum(&experiment_key(work)))
    }

    fn sum(&self, prefix: &[u64]) -> Sum {
        let mut sum = Sum::default();
        for row in self.rows(prefix) {
            let [cells, nanoseconds, steps] = row.values.map(u128::from);
            sum.cells += cells;
            sum.nanoseconds += nanoseconds;
            sum.steps += steps;
        }
        sum
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::key::Key;
    use crate::store::record::{SCHEMA, encode};

    fn add(index: &mut Index, work: WorkClass, nanoseconds: u64) {
        let record = encode(SCHEMA, &Key([7; 32]), work, nanoseconds, b"");
        index.add(
            Path::new("000001.log"),
            "",
            0,
            &record.expect("it is short"),
        );
    }

    #[test]
    fn estimates_come_from_the_most_alike_cells() {
        let work = |family, last_step| WorkClass {
            experiment: 1,
            family,
            last_step,
        };
        let mut index = Index::default();
        assert_eq!(index.estimate(work(1, 100)).duration, None);
        let second = 1_000_000_000;
        add(&mut index, work(1, 100), second / 2);
        assert_eq!(
            index.estimate(work(1, 100)).duration,
            Some(MIN_EVIDENCE / 2)
        );
        let too_short_to_scale = Estimate {
            duration: None,
            is_timed: true,
        };
        assert_eq!(index.estimate(work(1, 1_000)), too_short_to_scale);

        add(&mut index, work(1, 100), 7 * second / 2);
        add(&mut index, work(2, 100), 60 * second);
        let of = |family, last| index.estimate(work(family, last)).duration;
        assert_eq!(of(1, 100), Some(Duration::from_secs(2)));
        assert_eq!(of(1, 1_000), Some(Duration::from_secs(20)));
        assert_eq!(of(3, 300), Some(Duration::from_secs(64)));
        assert!(!index.estimate(work(3, 300)).is_timed);

        let other_experiment = WorkClass {
            experiment: 2,
            ..work(9, 0)
        };
        assert_eq!(index.estimate(other_experiment).duration, None);
    }
}
