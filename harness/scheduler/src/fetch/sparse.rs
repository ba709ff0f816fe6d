//! Stores a download of sparse rows as a table of its non-zeros.
//!
//! Converting here needs no new reader, which would change every cache key.

use kit_files::sparse::{SparseRows, is_sparse};

/// Converts rows in LIBSVM format to CSV, with one line for each non-zero. Vowpal Wabbit's rows with a single
/// namespace are accepted too. Returns `None` for other content.
pub(super) fn entries(content: &[u8]) -> Option<Vec<u8>> {
    let lines = str::from_utf8(content).ok()?.lines();
    let text: String = lines.map(without_namespace).collect();
    if !is_sparse(&text) {
        return None;
    }
    let rows = SparseRows::read(&text).ok()?;

    let mut table = "row,column,value,label\n".to_owned();
    for (row, (entries, label)) in rows.rows().zip(&rows.labels).enumerate() {
        let lines = entries
            .iter()
            .map(|(column, value)| format!("{row},{column},{value},{label}\n"));
        table.extend(lines);
    }
    Some(table.into_bytes())
}

/// Turns `1 |f 3:0.5` into `1 3:0.5`, and ends the line.
fn without_namespace(line: &str) -> String {
    let (label, rest) = line.split_once('|').unwrap_or((line, ""));
    let entries = rest.split_once(' ').map_or("", |(_, entries)| entries);
    format!("{label} {entries}\n")
}
