//! The benchmark history: a CSV file with one row per benchmark and measurement point.

use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::PerformanceError;
use crate::estimates::{Estimate, Interval};
use crate::table;

/// The history's file name in the performance report's directory.
pub const HISTORY_FILE: &str = "history.csv";

/// A measurement point: the date, revision and machine of a benchmark run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Point {
    /// The point's name, unique in the history.
    pub name: String,
    /// Whether the user named the point, which makes it the baseline for later points.
    pub saved: bool,
    /// The date of the revision, such as `2026-01-31`.
    pub date: String,
    /// The commit, with `+` if the working tree was modified.
    pub revision: String,
    /// The compiler version.
    pub toolchain: String,
    /// The CPU model.
    pub cpu: String,
}

/// One benchmark at one point, as stored in the file. Times are in nanoseconds per iteration.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Row {
    /// The point's name.
    pub point: String,
    /// See [`Point::saved`].
    pub saved: bool,
    /// See [`Point::date`].
    pub date: String,
    /// See [`Point::revision`].
    pub revision: String,
    /// See [`Point::toolchain`].
    pub toolchain: String,
    /// See [`Point::cpu`].
    pub cpu: String,
    /// See [`Estimate::bench`].
    pub bench: String,
    /// See [`Estimate::elements`].
    pub elements: u64,
    /// See [`Estimate::work`].
    pub work: String,
    /// The mean time.
    pub mean_ns: f64,
    /// The lower bound of the mean's 95 % confidence interval.
    pub mean_low_ns: f64,
    /// The upper bound of the mean's 95 % confidence interval.
    pub mean_high_ns: f64,
    /// The median time.
    pub median_ns: f64,
    /// The lower bound of the median's 95 % confidence interval.
    pub median_low_ns: f64,
    /// The upper bound of the median's 95 % confidence interval.
    pub median_high_ns: f64,
}

impl Row {
    /// Returns whether the median and its bounds are finite and positive.
    fn is_valid(&self) -> bool {
        let median = [self.median_ns, self.median_low_ns, self.median_high_ns];
        median.iter().all(|time| time.is_finite() && *time > 0.0)
    }

    /// Returns whether this row timed the given workload. Times of different workloads are not comparable.
    pub fn has_workload(&self, elements: u64, work: &str) -> bool {
        self.elements == elements && self.work == work
    }

    /// Returns the median with its confidence interval, in seconds.
    pub fn median(&self) -> Interval {
        Interval {
            value: self.median_ns * 1e-9,
            low: self.median_low_ns * 1e-9,
            high: self.median_high_ns * 1e-9,
        }
    }
}

/// All rows, oldest point first.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct History {
    rows: Vec<Row>,
}

impl History {
    /// Reads the history from `folder`. A missing file gives an empty history.
    ///
    /// # Errors
    /// Fails if the file is unreadable or a row is malformed, giving its line number.
    pub fn read(folder: &Path) -> Result<Self, PerformanceError> {
        let path = folder.join(HISTORY_FILE);
        let rows: Vec<Row> = table::read(&path)?;
        match rows.iter().position(|row| !row.is_valid()) {
            Some(index) => Err(PerformanceError::invalid(
                &path,
                format!("line {}: times must be positive numbers", index + 2),
            )),
            None => Ok(Self { rows }),
        }
    }

    /// Serialises the history as CSV.
    ///
    /// # Errors
    /// Fails on a row that [`History::read`] would reject: an estimate that is NaN or rounds to
    /// zero.
    pub fn to_csv(&self, folder: &Path) -> Result<Vec<u8>, PerformanceError> {
        let path = folder.join(HISTORY_FILE);
        if let Some(row) = self.rows.iter().find(|row| !row.is_valid()) {
            let message = format!(
                "not written: the times of `{}` must be positive numbers and are {} ns [{}, {}]",
                row.bench, row.median_ns, row.median_low_ns, row.median_high_ns
            );
            return Err(PerformanceError::invalid(&path, message));
        }
        table::to_csv(&path, &self.rows)
    }

    /// Appends a point. An existing point with the same name and CPU is replaced benchmark by
    /// benchmark, so that part of a suite can be measured again.
    pub fn add(&mut self, point: &Point, estimates: &[Estimate]) {
        let mut rows: Vec<Row> = self
            .rows
            .extract_if(.., |row| row.point == point.name && row.cpu == point.cpu)
            .filter(|row| estimates.iter().all(|estimate| estimate.bench != row.bench))
            .chain(estimates.iter().map(|estimate| row(point, estimate)))
            .collect();
        rows.sort_by(|a, b| a.bench.cmp(&b.bench));
        self.rows.append(&mut rows);
    }

    /// Returns all rows.
    pub fn rows(&self) -> &[Row] {
        &self.rows
    }

    /// Returns the rows of one point on one CPU.
    pub fn point<'a>(&'a self, name: &'a str, cpu: &'a str) -> impl Iterator<Item = &'a Row> {
        self.rows
            .iter()
            .filter(move |row| row.point == name && row.cpu == cpu)
    }

    /// Returns the names of the points on a CPU, oldest first.
    pub fn points(&self, cpu: &str) -> Vec<&str> {
        let mut names = Vec::new();
        for row in self.rows.iter().filter(|row| row.cpu == cpu) {
            if !names.contains(&row.point.as_str()) {
                names.push(&row.point);
            }
        }
        names
    }

    /// Returns the last saved point on a CPU that precedes `before`, or the last saved point
    /// overall if `before` does not exist.
    pub fn last_saved(&self, cpu: &str, before: &str) -> Option<&str> {
        self.rows
            .iter()
            .filter(|row| row.cpu == cpu)
            .take_while(|row| row.point != before)
            .filter(|row| row.saved)
            .last()
            .map(|row| row.point.as_str())
    }

    /// Like [`Self::last_saved`], but returns the last saved timing of one benchmark, whichever point has it.
    pub fn last_saved_row(&self, bench: &str, cpu: &str, before: &str) -> Option<&Row> {
        self.rows
            .iter()
            .filter(|row| row.cpu == cpu)
            .take_while(|row| row.point != before)
            .filter(|row| row.saved && row.bench == bench)
            .last()
    }
}

/// Converts a time and rounds it to two decimals. More digits would only lengthen the file.
fn nanoseconds(seconds: f64) -> f64 {
    libm::round(seconds * 1e11) / 100.0
}

fn row(point: &Point, estimate: &Estimate) -> Row {
    let Interval { value, low, high } = estimate.mean;
    let median = estimate.median;
    Row {
        point: point.name.clone(),
        saved: point.saved,
        date: point.date.clone(),
        revision: point.revision.clone(),
        toolchain: point.toolchain.clone(),
        cpu: point.cpu.clone(),
        bench: estimate.bench.clone(),
        elements: estimate.elements,
        work: estimate.work.clone(),
        mean_ns: nanoseconds(value),
        mean_low_ns: nanoseconds(low),
        mean_high_ns: nanoseconds(high),
        median_ns: nanoseconds(median.value),
        median_low_ns: nanoseconds(median.low),
        median_high_ns: nanoseconds(median.high),
    }
}
