//! Orders the rows of an exported CSV file so that its first rows show the type of every column.
//!
//! polars infers a column's type from its first rows. If those are empty, it silently reads later numbers as text.

use std::ops::Range;

use crate::csv::INFERRED_ROWS;

/// The type that a reader infers from one field.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Integer,
    Float,
    Boolean,
    Text,
}

impl Kind {
    fn of(field: &str) -> Self {
        match field {
            "true" | "false" => Self::Boolean,
            _ if field.parse::<i128>().is_ok() => Self::Integer,
            _ if field.parse::<f64>().is_ok() => Self::Float,
            _ => Self::Text,
        }
    }
}

/// The rows in which a column first has a field of some type.
#[derive(Default)]
pub(crate) struct Examples {
    /// The types seen so far, by column.
    kinds: Vec<Vec<Kind>>,
    rows: usize,
    /// The bytes of each example in the file.
    ranges: Vec<Range<usize>>,
    /// Whether an example lies beyond the rows that a reader examines.
    is_late: bool,
}

impl Examples {
    /// Examines the next row, and returns whether it is an example.
    pub(crate) fn is_example(&mut self, fields: &[impl AsRef<str>]) -> bool {
        self.kinds.resize(fields.len(), Vec::new());
        self.rows += 1;

        let mut is_example = false;
        for (field, kinds) in fields.iter().zip(&mut self.kinds) {
            let field = field.as_ref();
            // One word makes a column text, whatever follows.
            if field.is_empty() || kinds.contains(&Kind::Text) {
                continue;
            }
            let kind = Kind::of(field);
            if !kinds.contains(&kind) {
                kinds.push(kind);
                is_example = true;
            }
        }
        is_example
    }

    /// Records the bytes of the row that was just found to be an example.
    pub(crate) fn push(&mut self, range: Range<usize>) {
        self.is_late |= self.rows > INFERRED_ROWS;
        self.ranges.push(range);
    }

    /// Moves the examples to the top of the file, if a reader would miss one. The other rows keep their order.
    /// `top` is the offset of the first row.
    pub(crate) fn move_to_top(&self, file: &mut [u8], mut top: usize) {
        if !self.is_late {
            return;
        }
        for range in &self.ranges {
            file[top..range.end].rotate_right(range.len());
            top += range.len();
        }
    }
}
