//! The history of instruction counts and its chart. Unlike times, counts compare across machines.

use std::collections::BTreeMap;
use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::PerformanceError;
use crate::chart::Chart;
use crate::instructions::{ALLOWED_GROWTH, Counts};
use crate::origin::Origin;
use crate::regression::Regression;
use crate::table;

/// The history's file name in the performance report's directory.
pub const TREND_FILE: &str = "instruction-history.csv";

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Row {
    date: String,
    revision: String,
    bench: String,
    instructions: u64,
    /// Whether the benchmark's workload is the same as at the previous point.
    comparable: bool,
}

/// The instruction limits at each revision that changed them, oldest first.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Trend {
    rows: Vec<Row>,
}

/// Returns each comparable benchmark's count at `before` divided by its count at `after`.
fn ratios<'a>(before: &[Row], after: &'a [Row]) -> BTreeMap<&'a str, f64> {
    after
        .iter()
        .filter(|new| new.comparable)
        .filter_map(|new| {
            let old = before.iter().find(|old| old.bench == new.bench)?;
            let ratio = old.instructions as f64 / new.instructions as f64;
            Some((new.bench.as_str(), ratio))
        })
        .collect()
}

/// Returns a benchmark's count at each of these points; `None` if one lacks it or gives it another workload.
fn comparable_counts(points: &[&[Row]], bench: &str) -> Option<Vec<f64>> {
    points
        .iter()
        .map(|point| {
            let row = point.iter().find(|row| row.bench == bench)?;
            row.comparable.then_some(row.instructions as f64)
        })
        .collect()
}

impl Trend {
    /// Reads the history from `folder`. A missing file gives an empty history.
    ///
    /// # Errors
    /// Fails if the file is unreadable or a row is malformed, giving its line number.
    pub fn read(folder: &Path) -> Result<Self, PerformanceError> {
        let path = folder.join(TREND_FILE);
        let rows: Vec<Row> = table::read(&path)?;
        if let Some(index) = rows.iter().position(|row| row.instructions == 0) {
            let message = format!("line {}: the count must be positive", index + 2);
            return Err(PerformanceError::invalid(&path, message));
        }
        Ok(Self { rows })
    }

    /// Appends a point, unless the counts equal the last point's. It replaces an earlier point of
    /// the same revision.
    pub fn add(&mut self, origin: &Origin, counts: &Counts) {
        self.rows.retain(|row| row.revision != origin.revision);
        let last_point = self.points().pop().unwrap_or_default();
        let last: Counts = last_point
            .iter()
            .map(|row| (row.bench.clone(), row.instructions))
            .collect();
        if last == *counts {
            return;
        }

        self.rows.extend(counts.iter().map(|(bench, count)| Row {
            date: origin.date.clone(),
            revision: origin.revision.clone(),
            bench: bench.clone(),
            instructions: *count,
            comparable: true,
        }));
    }

    /// Serialises the history as CSV.
    ///
    /// # Errors
    /// Does not fail in practice, since rows hold only text and numbers.
    pub fn to_csv(&self) -> Result<Vec<u8>, PerformanceError> {
        table::to_csv(Path::new(TREND_FILE), &self.rows)
    }

    fn points(&self) -> Vec<&[Row]> {
        self.rows
            .chunk_by(|a, b| a.revision == b.revision)
            .collect()
    }

    /// Returns the index at each point. Each link of the chain uses only the benchmarks that both
    /// of its points have, so adding a benchmark does not change the index.
    fn indices(&self) -> Vec<f64> {
        let mut indices = vec![1.0];
        for pair in self.points().windows(2).rev() {
            let ratios = ratios(pair[0], pair[1]);
            let sum: f64 = ratios.values().map(|ratio| libm::log(*ratio)).sum();
            indices.insert(0, indices[0] * libm::exp(sum / ratios.len().max(1) as f64));
        }
        indices
    }

    /// Returns the chart of the index, if it has two points.
    pub(crate) fn chart(&self) -> Option<Chart> {
        let points = self.points();
        if points.len() < 2 {
            return None;
        }

        let labels = points
            .iter()
            .map(|point| point[0].revision.chars().take(7).collect());
        let indices = self.indices();
        let line = indices
            .iter()
            .map(|index| [index / indices[0]; 3])
            .enumerate();
        Some(Chart {
            stem: "trend".to_owned(),
            title: "Instruction counts by revision".to_owned(),
            y_label: "instructions relative to the first revision (above 1 is slower)".to_owned(),
            revisions: labels.collect(),
            lines: vec![(String::new(), line.collect())],
        })
    }

    /// Returns the counts that grew by more than continuous integration allows, newest first. Omits the
    /// benchmarks that have since been removed or given another workload.
    pub(crate) fn regressions(&self) -> Vec<Regression<'_>> {
        let points = self.points();
        let mut regressions = Vec::new();
        for (index, pair) in points.windows(2).enumerate().rev() {
            for (bench, ratio) in ratios(pair[0], pair[1]) {
                let change = 1.0 / ratio;
                if change > 1.0 + ALLOWED_GROWTH
                    && let Some(later) = comparable_counts(&points[index + 1..], bench)
                {
                    let after = later[0];
                    let before = after * ratio;
                    regressions.push(Regression {
                        bench,
                        paper: bench.split('/').next().unwrap_or_default(),
                        date: &pair[1][0].date,
                        release: None,
                        cpu: None,
                        before: before.round(),
                        after,
                        change: [change; 3],
                        commits: [pair[0], pair[1]]
                            .map(|point| point[0].revision.trim_end_matches('+')),
                        newest: later.last().map(|count| count / before),
                    });
                }
            }
        }
        regressions
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use harness_testkit::near;

    fn trend(points: &[(&str, &[(&str, u64)])]) -> Trend {
        let mut trend = Trend::default();
        for (revision, counts) in points {
            let counts = counts.iter().map(|(name, count)| ((*name).into(), *count));
            trend.add(&Origin::new("2026-01-31", revision), &counts.collect());
        }
        trend
    }

    #[test]
    fn the_index_ignores_new_benchmarks_and_changed_workloads() {
        let mut trend = trend(&[
            ("first", &[("a", 400), ("b", 100)]),
            ("second", &[("a", 100), ("b", 100), ("c", 9000)]),
            ("third", &[("a", 100), ("b", 800), ("c", 9000)]),
        ]);
        near(&trend.indices(), &[1.0, 0.5, 1.0], 1e-12);
        let [found] = &trend.regressions()[..] else {
            panic!("only `b` grew")
        };
        assert_eq!((found.bench, found.commits), ("b", ["second", "third"]));
        near(
            &[found.before, found.after, found.newest.expect("comparable")],
            &[100.0, 800.0, 8.0],
            1e-12,
        );
        trend.rows[6].comparable = false;
        near(&trend.indices(), &[2.0, 1.0, 1.0], 1e-12);
        assert!(trend.regressions().is_empty());
    }

    #[test]
    fn a_revision_has_one_point_and_equal_counts_add_none() {
        let trend = trend(&[
            ("first", &[("a", 1)]),
            ("first", &[("a", 2)]),
            ("second", &[("a", 2)]),
        ]);
        assert_eq!(trend.rows.len(), 1);
        assert_eq!(trend.rows[0].instructions, 2);
        assert_eq!(trend.chart(), None);
    }
}
