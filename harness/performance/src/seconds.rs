//! Each experiment's running time at the quick size, used to estimate the remaining time on a
//! machine that has no timings of its own yet.

use std::collections::BTreeMap;
use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::PerformanceError;
use crate::table;

/// The file name in the performance report's directory.
pub const SECONDS_FILE: &str = "seconds.csv";

/// The running time of one experiment at the quick size.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ExperimentSeconds {
    /// The paper's slug.
    pub paper: String,
    /// The experiment's name.
    pub experiment: String,
    /// The sum of its cells' times.
    pub seconds: f64,
    /// The date of the measured revision, such as `2026-01-31`.
    pub date: String,
    /// The commit, with `+` if the working tree was modified.
    pub revision: String,
    /// The CPU model.
    pub cpu: String,
}

/// Reads the timings from `folder`. A missing file gives no rows.
///
/// # Errors
/// Fails if the file is unreadable or a row is malformed, giving its line number.
pub fn read(folder: &Path) -> Result<Vec<ExperimentSeconds>, PerformanceError> {
    table::read(&folder.join(SECONDS_FILE))
}

/// Reads the seconds of one paper's experiments from `folder`, by name.
///
/// # Errors
/// As [`read`].
pub fn of_paper(folder: &Path, slug: &str) -> Result<BTreeMap<String, f64>, PerformanceError> {
    // Every short command reads this file, so the other papers' rows are not parsed.
    let start = format!("{slug},");
    let rows = table::read_lines(&folder.join(SECONDS_FILE), |line| line.starts_with(&start))?;
    let entry = |row: ExperimentSeconds| (row.experiment, row.seconds);
    Ok(rows.into_iter().map(entry).collect())
}

/// Serialises the rows as CSV.
///
/// # Errors
/// Does not fail in practice, since rows hold only text and numbers.
pub fn to_csv(rows: &[ExperimentSeconds]) -> Result<Vec<u8>, PerformanceError> {
    table::to_csv(Path::new(SECONDS_FILE), rows)
}
