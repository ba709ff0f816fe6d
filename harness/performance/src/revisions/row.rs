//! Reads the table of `just bench-history`.

use std::path::Path;

use serde::{Deserialize, Serialize};

use super::REVISIONS_FILE;
use crate::change::Change;
use crate::{PerformanceError, table};

/// The fraction by which a time may grow without a regression.
const THRESHOLD: f64 = 0.1;

/// A ratio of two times, followed by the ends of its 95 % confidence interval.
#[derive(Clone, Copy, Serialize)]
pub(crate) struct Ratio(pub(crate) [f64; 3]);

impl Ratio {
    pub(super) const ONE: Self = Self([1.0; 3]);

    /// Divides by an independent ratio. The half widths of the logarithms add in quadrature.
    pub(super) fn divided_by(self, other: Self) -> Self {
        let half_width = |Self([_, low, high]): Self| libm::log(high / low) / 2.0;
        let spread = libm::exp(libm::hypot(half_width(self), half_width(other)));
        let value = self.0[0] / other.0[0];
        Self([value, value / spread, value * spread])
    }

    /// Returns whether the time grew by over 10 % and the interval lies above 1, as in `just bench-compare`.
    pub(crate) fn is_regression(self) -> bool {
        let [value, low, high] = self.0.map(|ratio| ratio - 1.0);
        Change { value, low, high }.is_regression(THRESHOLD)
    }

    /// Returns whether the interval reaches beyond that threshold.
    pub(crate) fn admits_regression(self) -> bool {
        self.0[2] > 1.0 + THRESHOLD
    }
}

/// One benchmark at one revision. The file lists each paper's oldest revision first.
#[derive(Deserialize, Serialize)]
pub(crate) struct Row {
    pub(super) bench: String,
    pub(super) date: String,
    pub(crate) revision: String,
    pub(crate) seconds: f64,
    /// The commit that `change` refers to. In files up to version 0.6.0, it is the preceding revision.
    pub(super) previous: Option<String>,
    /// The time relative to the previous revision's, with its interval. Empty if that lacks the workload.
    change: Option<f64>,
    change_low: Option<f64>,
    change_high: Option<f64>,
    /// The time relative to the newest revision's. Files of version 0.5.0 lack it.
    ratio: Option<f64>,
    low: Option<f64>,
    high: Option<f64>,
    /// At the newest revision of a run: the commit of the benchmark's baseline, and the time relative to that.
    pub(crate) baseline: Option<String>,
    since: Option<f64>,
    since_low: Option<f64>,
    since_high: Option<f64>,
    /// For the benchmark `forms/fast`: the time relative to `forms/plain`.
    plain: Option<f64>,
    plain_low: Option<f64>,
    plain_high: Option<f64>,
    rounds: u32,
    pub(crate) cpu: String,
    /// The revision's label. Older files lack it.
    #[serde(default)]
    pub(crate) version: String,
}

impl Row {
    /// Returns the paper and the rest of the name.
    pub(super) fn split(&self) -> (&str, &str) {
        self.bench.split_once('/').unwrap_or_default()
    }

    /// Returns whether the revision has a name other than its hash.
    pub(super) fn is_release(&self) -> bool {
        !self.revision.starts_with(&self.version)
    }

    /// Returns a key that sorts by day, and the releases of one day by number, so that 0.10.0 follows 0.9.0.
    pub(crate) fn sort_key(&self) -> (&str, Vec<u64>) {
        let parts = self.version.split(|c: char| !c.is_ascii_digit());
        let numbers = parts.filter_map(|part| part.parse().ok());
        (&self.date, numbers.collect())
    }

    pub(super) fn change(&self) -> Option<Ratio> {
        Some(Ratio([self.change?, self.change_low?, self.change_high?]))
    }

    pub(super) fn ratio(&self) -> Option<Ratio> {
        Some(Ratio([self.ratio?, self.low?, self.high?]))
    }

    pub(crate) fn since(&self) -> Option<Ratio> {
        Some(Ratio([self.since?, self.since_low?, self.since_high?]))
    }

    pub(crate) fn plain(&self) -> Option<Ratio> {
        Some(Ratio([self.plain?, self.plain_low?, self.plain_high?]))
    }

    fn is_valid(&self) -> bool {
        let paper = self.split().0;
        let is_slug = paper.chars().all(|c| c.is_ascii_alphanumeric() || c == '-');
        let is_ordered = |Ratio([value, low, high])| [1e-6, low, value, high, 1e6].is_sorted();
        let ratios = [self.change(), self.ratio(), self.since(), self.plain()];
        !paper.is_empty() && is_slug && ratios.into_iter().flatten().all(is_ordered)
    }
}

/// Reads and validates the timings in `folder`. A revision without a label of its own gets its commit.
pub(crate) fn read(folder: &Path) -> Result<Vec<Row>, PerformanceError> {
    let path = folder.join(REVISIONS_FILE);
    let mut rows: Vec<Row> = table::read(&path)?;
    if let Some(index) = rows.iter().position(|row| !row.is_valid()) {
        let expected = "expected a name PAPER/BENCHMARK and 0 < low ≤ ratio ≤ high";
        let message = format!("line {}: {expected}; delete that line", index + 2);
        return Err(PerformanceError::invalid(&path, message));
    }

    // Papers may have been timed for one release at different commits, so a label need only be unique within a paper.
    let labels: Vec<_> = rows
        .iter()
        .map(|row| {
            (
                row.split().0.to_owned(),
                row.version.clone(),
                row.revision.clone(),
            )
        })
        .collect();
    for row in &mut rows {
        let is_shared = labels.iter().any(|(paper, label, other)| {
            *label == row.version && *other != row.revision && paper == row.split().0
        });
        if row.version.is_empty() || is_shared {
            row.version = row.revision.chars().take(7).collect();
        }
    }
    Ok(rows)
}
