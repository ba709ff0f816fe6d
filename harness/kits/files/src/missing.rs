//! Recognises the markers of missing values.

/// The markers that other programs write.
const MISSING: [&str; 21] = [
    "", "?", "NA", "N/A", "n/a", "#N/A", "#NA", "<NA>", "NaN", "nan", "-nan", "-NaN", "NaT",
    "NULL", "null", "None", "NIL", "#DIV/0!", "#VALUE!", "#NUM!", "#REF!",
];

/// Returns whether a cell marks a missing value.
pub fn is_missing(cell: &str) -> bool {
    MISSING.contains(&cell)
}

/// Returns the marker of a missing value that could also be the name of a class, such as `None`.
pub(crate) fn word_marker(cell: &str) -> Option<&'static str> {
    if !cell.starts_with(|c: char| c.is_ascii_alphabetic()) {
        return None;
    }
    MISSING.into_iter().find(|marker| *marker == cell)
}

/// Explains why a missing value is not a label.
pub(crate) fn no_label(cell: &str) -> String {
    if cell.is_empty() {
        return "the row has no label".to_owned();
    }
    format!(
        "the row has no label, because `{cell}` counts as a missing value; rename it if it is a class"
    )
}
