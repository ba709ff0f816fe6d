//! The lines of an edge list, split into cells.

use std::collections::BTreeSet;

use crate::options::Separator;
use crate::rows::Row;

/// The maximum number of title and header lines.
pub(super) const PREAMBLE_LINES: usize = 20;
/// A trailing comment is looked for after at most this many cells.
const MAX_CELLS_BEFORE_COMMENT: usize = 8;
/// Integers below this magnitude, which is nearly 2⁵³, are exact in floating point.
const MAX_EXACT_INTEGER: f64 = 9e15;

/// The cells of a line that is not a comment.
pub(super) struct Line {
    pub(super) number: usize,
    pub(super) cells: Vec<String>,
}

impl Line {
    /// Returns `None` for a comment, or a row without cells.
    pub(super) fn from_row(row: &mut Row, separator: Separator) -> Option<Self> {
        if row.is_comment {
            return None;
        }
        if row.cells.as_slice().contains('#') {
            for width in 2..=row.cells.len().min(MAX_CELLS_BEFORE_COMMENT) {
                row.cut_comment(width);
            }
        }

        // Several tabs may align the columns.
        let mut cells: Vec<String> = row
            .cells
            .iter()
            .take(row.width())
            .filter(|cell| separator != Separator::Tab || !cell.is_empty())
            .map(str::to_owned)
            .collect();

        // networkx writes an edge's attributes as one dictionary.
        if cells.get(2).is_some_and(|cell| cell.starts_with('{')) {
            let attributes = cells.split_off(2).join(" ");
            cells.push(attributes);
        }
        let number = row.line;
        (!cells.is_empty()).then_some(Self { number, cells })
    }

    pub(super) fn nodes(&self) -> impl Iterator<Item = &str> {
        self.cells.iter().take(2).map(String::as_str)
    }
}

/// Parses an integer in any notation: pandas writes 1.0 for 1 in some columns.
pub(super) fn integer(cell: &str) -> Option<i64> {
    let value: f64 = cell.parse().ok()?;
    (value.fract() == 0.0 && value.abs() < MAX_EXACT_INTEGER).then_some(value as i64)
}

/// Returns the lines that are too far down to be a title or a header.
pub(super) fn body(lines: &[Line]) -> &[Line] {
    &lines[(lines.len() / 2).min(PREAMBLE_LINES)..]
}

pub(super) fn nodes_of(lines: &[Line]) -> BTreeSet<&str> {
    lines.iter().flat_map(Line::nodes).collect()
}

pub(super) fn have_integer_nodes(lines: &[Line]) -> bool {
    lines
        .iter()
        .flat_map(Line::nodes)
        .all(|name| integer(name).is_some())
}

/// Returns whether the first cells count from 0 or 1.
pub(super) fn are_numbered(lines: &[Line]) -> bool {
    (0..=1).any(|start| {
        lines
            .iter()
            .zip(start..)
            .all(|(line, row)| integer(&line.cells[0]) == Some(row))
    })
}
