//! The files in a report's folder `tables`, which hold [`summaries`] or [`trials`].

use std::path::Path;

use crate::error::ReportError;
use crate::summaries::{self, TableRows};
use crate::trials::{self, TRIAL, TRIALS};

/// Returns whether a file holds a table in either format.
pub fn is_table(bytes: &[u8]) -> bool {
    summaries::is_table(bytes) || trials::is_trials(bytes)
}

/// Encodes the table with this file name, which has no folder and no extension.
pub fn write(stem: &str, table: &TableRows) -> Vec<u8> {
    if stem == TRIALS && table.axes.last().is_some_and(|axis| axis == TRIAL) {
        trials::write(table)
    } else {
        summaries::write_table(table)
    }
}

/// Decodes a table.
///
/// # Errors
/// A damaged file, with the line at fault.
pub fn read(path: &Path, bytes: &[u8]) -> Result<TableRows, ReportError> {
    if trials::is_trials(bytes) {
        trials::read(path, bytes)
    } else {
        summaries::read_table(path, bytes)
    }
}
