//! Reading and writing the performance report's CSV files.

use std::fs;
use std::path::Path;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::PerformanceError;

/// Reads all rows of a file. A missing file gives no rows.
///
/// # Errors
/// Fails if the file is unreadable or a row is malformed, giving its line number.
pub(crate) fn read<T: DeserializeOwned>(path: &Path) -> Result<Vec<T>, PerformanceError> {
    read_lines(path, |_| true)
}

/// Like [`read`], but parses only the header and the wanted lines.
pub(crate) fn read_lines<T: DeserializeOwned>(
    path: &Path,
    is_wanted: impl Fn(&str) -> bool,
) -> Result<Vec<T>, PerformanceError> {
    if !path.exists() {
        return Ok(Vec::new());
    }
    let text = fs::read_to_string(path).map_err(PerformanceError::io("read", path))?;
    let mut lines = text.split_inclusive('\n');
    let header = lines.next().into_iter();
    let text: String = header.chain(lines.filter(|line| is_wanted(line))).collect();
    let rows = csv::Reader::from_reader(text.as_bytes()).into_deserialize();
    rows.collect::<Result<_, _>>()
        .map_err(|error| PerformanceError::invalid(path, error))
}

/// Serialises the rows as CSV.
///
/// # Errors
/// Does not fail in practice, since rows hold only text and numbers.
pub(crate) fn to_csv<T: Serialize>(
    path: &Path,
    rows: impl IntoIterator<Item = T>,
) -> Result<Vec<u8>, PerformanceError> {
    let mut writer = csv::Writer::from_writer(Vec::new());
    for row in rows {
        writer
            .serialize(row)
            .map_err(|error| PerformanceError::invalid(path, error))?;
    }
    writer
        .into_inner()
        .map_err(|error| PerformanceError::invalid(path, error))
}
