//! Splits text into rows of cells. Tables and edge lists share these rules for separators, quotes
//! and comments.

use std::borrow::Cow;

use csv::StringRecord;

use crate::limits::{MAX_CELL_BYTES, MOST_COLUMNS};
use crate::number::number;
use crate::options::Separator;
use crate::text::lines;

/// Markers that start a comment line.
const COMMENT_MARKERS: [&str; 3] = ["#", "%", "//"];
/// Spreadsheet error values, which start with `#` but are cells.
const SPREADSHEET_ERRORS: [&str; 7] = [
    "#N/A", "#NA", "#DIV/0!", "#VALUE!", "#REF!", "#NUM!", "#NULL!",
];
/// The number of bytes from which the layout is detected.
pub(crate) const SAMPLE_BYTES: usize = 1 << 20;
/// The number of rows from which the layout is detected.
const SAMPLE_ROWS: usize = 1000;

/// A row that is not blank.
#[derive(Clone, Debug, Default)]
pub(crate) struct Row {
    /// The line on which it starts, from 1.
    pub(crate) line: usize,
    /// Whether it starts with an unquoted comment marker.
    pub(crate) is_comment: bool,
    /// Trimmed and unquoted.
    pub(crate) cells: StringRecord,
}

impl Row {
    /// Returns the number of cells, without trailing empty ones.
    pub(crate) fn width(&self) -> usize {
        (0..self.cells.len())
            .rfind(|index| !self.cells[*index].is_empty())
            .map_or(0, |last| last + 1)
    }

    /// Removes a comment that follows the first `width` cells. Returns whether there was one.
    pub(crate) fn cut_comment(&mut self, width: usize) -> bool {
        let Some(last) = self.cells.get(width - 1) else {
            return false;
        };

        if let Some((before, after)) = last.split_once('#')
            && hash_starts_comment(before, after)
        {
            let value = before.trim_end().to_owned();
            self.cells.truncate(width - 1);
            self.cells.push_field(&value);
        } else if self.cells.get(width).is_some_and(is_comment) {
            self.cells.truncate(width);
        } else {
            return false;
        }
        true
    }
}

/// Returns whether a `#` between these parts of a cell starts a comment. `Room #1` and `C#` are values.
fn hash_starts_comment(before: &str, after: &str) -> bool {
    (before.ends_with([' ', '\t']) && !after.starts_with(|c: char| c.is_ascii_digit()))
        || number(before.trim_end()).is_some()
}

/// The quotes that may enclose a cell.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Quotes {
    None,
    /// Double quotes; single ones only where they enclose a separator.
    Double,
    Both,
}

/// A text and the rules for splitting it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Rows<'a> {
    pub(crate) text: &'a str,
    pub(crate) first_line: usize,
    pub(crate) separator: Separator,
    pub(crate) quotes: Quotes,
}

impl<'a> Rows<'a> {
    pub(crate) const fn new(text: &'a str, separator: Separator) -> Self {
        Self {
            text,
            first_line: 1,
            separator,
            quotes: Quotes::Double,
        }
    }

    /// Visits every row that is not blank.
    pub(crate) fn for_each_row(
        &self,
        mut visit: impl FnMut(&mut Row) -> Result<(), String>,
    ) -> Result<(), String> {
        let mut rest = self.text;
        let mut line = self.first_line;
        let mut row = Row::default();
        while !rest.is_empty() {
            rest = self.skip_blanks(rest);
            row.line = line;
            row.is_comment = is_comment(rest);

            // A quote in a comment must not swallow the following lines.
            let end = if row.is_comment {
                line_end(rest)
            } else {
                rest.len()
            };
            let unread = self.split(&rest[..end], &mut row, &mut line)?.len();

            rest = &rest[end - unread..];
            rest = rest.strip_prefix('\r').unwrap_or(rest);
            rest = rest.strip_prefix('\n').unwrap_or(rest);
            line += 1;
            if !row.cells.as_slice().is_empty() {
                visit(&mut row)?;
            }
        }
        Ok(())
    }

    /// Returns the first rows, including comments.
    pub(crate) fn sample(&self) -> Vec<Row> {
        self.sample_of(SAMPLE_ROWS)
    }

    /// Returns the first `size` rows, and the comments among them.
    pub(crate) fn sample_of(&self, size: usize) -> Vec<Row> {
        let mut text = self.text;
        if text.len() > SAMPLE_BYTES {
            let start = text.floor_char_boundary(SAMPLE_BYTES);
            text = &text[..start + line_end(&text[start..])];
        }

        let mut rows = Vec::new();
        let mut count = 0;
        // An error ends the sample. Real ones are reported when the whole text is read.
        let _ = Rows { text, ..*self }.for_each_row(|row| {
            count += usize::from(!row.is_comment);
            rows.push(row.clone());
            if count < size {
                Ok(())
            } else {
                Err(String::new())
            }
        });
        rows
    }

    /// Fills `row` from the start of `text`. Returns the rest, from the line break on.
    fn split<'t>(&self, text: &'t str, row: &mut Row, line: &mut usize) -> Result<&'t str, String> {
        let mut rest = text;
        row.cells.clear();
        loop {
            rest = self.skip_blanks(rest);
            if self.separator == Separator::Spaces {
                let starts_comment =
                    row.cells.len() > 1 && !row.is_comment && rest.starts_with("# ");
                if starts_comment || rest.is_empty() || rest.starts_with(['\r', '\n']) {
                    return Ok(&rest[line_end(rest)..]);
                }
            }

            // A cell is a quoted part and a plain part, either of which may be empty.
            let (quoted, after) = self.split_quoted(rest).unwrap_or(("", rest));
            let end = after.bytes().position(|byte| self.ends_cell(byte));
            let (plain, after) = after.split_at(end.unwrap_or(after.len()));
            if row.cells.len() == MOST_COLUMNS || quoted.len() + plain.len() > MAX_CELL_BYTES {
                return Err(format!(
                    "line {}: the limits are {MOST_COLUMNS} columns and {} MiB per cell",
                    row.line,
                    MAX_CELL_BYTES >> 20
                ));
            }

            let cell = if quoted.is_empty() {
                Cow::Borrowed(plain)
            } else if plain.is_empty() && !quoted.contains(['"', '\r', '\n']) {
                Cow::Borrowed(quoted)
            } else {
                *line += lines(quoted).count() - 1;
                Cow::Owned(quoted.replace("\"\"", "\"") + plain)
            };
            row.cells.push_field(cell.trim());

            if after.is_empty() || after.starts_with(['\r', '\n']) {
                return Ok(after);
            }
            rest = &after[1..];
        }
    }

    /// Splits a text that starts with a quoted cell into the cell's content and the rest.
    fn split_quoted<'t>(&self, text: &'t str) -> Option<(&'t str, &'t str)> {
        if self.quotes == Quotes::None {
            return None;
        }
        if let Some(inner) = text.strip_prefix('"') {
            return Some(split_at_closing_quote(inner));
        }

        // A single quote must close on its line, and a backslash escapes it.
        let inner = text.strip_prefix('\'')?;
        let (end, _) = inner
            .match_indices(['\'', '\r', '\n'])
            .find(|(offset, mark)| *mark != "'" || !inner[..*offset].ends_with('\\'))?;
        let cell = &inner[..end];
        let rest = inner[end..].strip_prefix('\'')?;

        let ends_cell = |byte| self.ends_cell(byte);
        let is_quoted = self.quotes == Quotes::Both
            || (rest.bytes().next().is_none_or(ends_cell) && cell.bytes().any(ends_cell));
        is_quoted.then_some((cell, rest))
    }

    fn ends_cell(&self, byte: u8) -> bool {
        byte == self.separator.byte()
            || matches!(byte, b'\r' | b'\n')
            || (byte == b' ' && self.separator == Separator::Spaces)
    }

    fn skip_blanks<'t>(&self, text: &'t str) -> &'t str {
        let is_blank =
            |byte: &u8| *byte == b' ' || (*byte == b'\t' && self.separator != Separator::Tab);
        &text[text.bytes().take_while(is_blank).count()..]
    }
}

/// Splits a text at the first `"` that is not doubled, or else at its end.
fn split_at_closing_quote(text: &str) -> (&str, &str) {
    let mut end = 0;
    while let Some(offset) = text[end..].find('"') {
        end += offset;
        if !text[end + 1..].starts_with('"') {
            return (&text[..end], &text[end + 1..]);
        }
        end += 2;
    }
    (text, "")
}

fn line_end(text: &str) -> usize {
    let end = text.bytes().position(|byte| matches!(byte, b'\r' | b'\n'));
    end.unwrap_or(text.len())
}

/// Returns whether a text starts with a comment marker.
pub(crate) fn is_comment(text: &str) -> bool {
    COMMENT_MARKERS.iter().any(|mark| text.starts_with(mark)) && !is_spreadsheet_error(text)
}

fn is_spreadsheet_error(text: &str) -> bool {
    SPREADSHEET_ERRORS
        .iter()
        .filter_map(|error| text.strip_prefix(error))
        .any(|rest| !rest.starts_with(char::is_alphanumeric))
}

/// Returns the most common value; the largest one in a tie.
pub(crate) fn mode(widths: impl Iterator<Item = usize>) -> Option<usize> {
    let mut widths: Vec<usize> = widths.collect();
    widths.sort_unstable();
    let runs = widths.chunk_by(|a, b| a == b);
    runs.max_by_key(|run| run.len()).map(|run| run[0])
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::{RngAlgorithm, TestRng, TestRunner};

    use super::*;

    fn rows(separator: Separator, text: &str) -> Vec<(usize, Vec<String>)> {
        let rows = Rows::new(text, separator).sample().into_iter();
        rows.filter(|row| !row.is_comment)
            .map(|row| (row.line, row.cells.iter().map(str::to_owned).collect()))
            .collect()
    }

    #[test]
    fn rows_know_their_first_line() {
        let row = |line: usize, cells: [&str; 2]| (line, cells.map(str::to_owned).to_vec());
        for end in ["\n", "\r\n", "\r"] {
            let text = "a,b\n\n# a,\"quote\n\"1\n2\",3\n,\n4,5\n".replace('\n', end);
            let split = format!("1{end}2");
            let expected = [
                row(1, ["a", "b"]),
                row(4, [&split, "3"]),
                row(7, ["4", "5"]),
            ];
            assert_eq!(rows(Separator::Comma, &text), expected, "{end:?}");
        }
        let read = rows(Separator::Comma, "a,  b\n\n #N/A, \"5, 6\"\n");
        assert_eq!(read, [row(1, ["a", "b"]), row(3, ["#N/A", "5, 6"])]);
        let read = rows(Separator::Spaces, "  a \t b  # c\n\n '4 3'   \"5 6\"\n");
        assert_eq!(read, [row(1, ["a", "b"]), row(3, ["4 3", "5 6"])]);
    }

    #[test]
    fn cells_agree_with_the_csv_crate() {
        let config = ProptestConfig {
            failure_persistence: None,
            ..ProptestConfig::with_cases(5000)
        };
        let rng = TestRng::deterministic_rng(RngAlgorithm::ChaCha);
        let agrees = |text: String| {
            let mut reader = csv::ReaderBuilder::new();
            let reader = reader.has_headers(false).flexible(true);
            let records = reader.from_reader(text.as_bytes()).into_records().flatten();
            let expected: Vec<Vec<String>> = records
                .map(|record| record.iter().map(|cell| cell.trim().to_owned()).collect())
                .filter(|cells: &Vec<String>| !cells.concat().is_empty())
                .collect();
            let found = rows(Separator::Comma, &text).into_iter();
            prop_assert_eq!(found.map(|row| row.1).collect::<Vec<_>>(), expected);
            Ok(())
        };
        TestRunner::new_with_rng(config, rng)
            .run(&"[aé1,\"\r\n]{0,24}", agrees)
            .expect("the same cells");
    }
}
