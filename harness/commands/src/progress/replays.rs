//! Estimates the remaining time of a timed run from its own replays.
//!
//! A cached duration or a first call may be many times as long as a replay, because it starts a worker and loads data.

use std::collections::BTreeMap;
use std::time::Duration;

use harness_core::{Axes, Cell};
use harness_project::{Batch, Purpose};

/// The replays of one paper, by experiment and setting.
pub(super) struct ReplayProgress(BTreeMap<(String, Axes), Setting>);

#[derive(Clone, Copy, Default)]
struct Setting {
    planned: u32,
    done: u32,
    /// The time of the finished replays, without the first.
    measured: Duration,
    /// The cached duration of a cell.
    estimate: Option<Duration>,
}

fn key(cell: &Cell) -> (String, Axes) {
    (cell.experiment.as_str().to_owned(), cell.axes.clone())
}

impl ReplayProgress {
    /// Returns `None` unless the batch is timed.
    pub(super) fn of(batch: &Batch<'_, '_>, slug: &str) -> Option<Self> {
        let Purpose::Timing { calls } = batch.purpose else {
            return None;
        };
        let mut settings: BTreeMap<_, Setting> = BTreeMap::new();
        for job in batch
            .plan
            .jobs()
            .iter()
            .filter(|job| job.cell.paper == slug)
        {
            let setting = settings.entry(key(&job.cell)).or_default();
            setting.planned += calls;
            setting.estimate = job.estimate;
        }
        Some(Self(settings))
    }

    /// Counts a finished replay.
    pub(super) fn add(&mut self, cell: &Cell, duration: Duration) {
        if let Some(setting) = self.0.get_mut(&key(cell)) {
            setting.add(duration);
        }
    }
}

impl Setting {
    fn add(&mut self, duration: Duration) {
        if self.done > 0 {
            self.measured += duration;
        }
        self.done += 1;
    }

    fn remaining(&self) -> Option<Duration> {
        let left = self.planned.saturating_sub(self.done);
        match self.done {
            _ if left == 0 => Some(Duration::ZERO),
            // It belongs to an experiment that has not begun.
            0 => self.estimate.map(|estimate| estimate * left),
            done => Some(self.measured.checked_div(done - 1)? * left),
        }
    }
}

/// Returns `None` until the first round has ended.
pub(super) fn remaining<'a>(
    papers: impl Iterator<Item = &'a ReplayProgress> + Clone,
) -> Option<Duration> {
    let settings = papers.flat_map(|paper| paper.0.values());
    settings.clone().find(|setting| setting.done > 0)?;
    settings.map(Setting::remaining).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn neither_the_cached_duration_nor_the_first_call_enters_the_estimate() {
        let mut setting = Setting {
            planned: 16,
            estimate: Some(Duration::from_secs(40)),
            ..Setting::default()
        };
        setting.add(Duration::from_secs(30));
        assert_eq!(setting.remaining(), None);
        setting.add(Duration::from_secs(2));
        assert_eq!(setting.remaining(), Some(Duration::from_secs(28)));
    }
}
