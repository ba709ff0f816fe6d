//! Tables with a header, as cells of text, for callers that interpret the columns themselves.

use std::collections::BTreeSet;

use crate::layout::{Layout, Preamble, is_word};
use crate::number::number;
use crate::options::{Options, Separator};
use crate::rows::{Row, is_comment};
use crate::separator::{detect_separator, has_number, header_line, is_rule};
use crate::text::lines;

/// The number of lines from which the separator is detected. A caller may read thousands of files.
const HEAD_LINES: usize = 60;

/// A delimited text whose header has been read.
#[derive(Debug)]
pub struct Records<'a> {
    layout: Layout<'a>,
    /// The column names; empty for an unnamed column. Two header rows are joined by a space.
    pub names: Vec<String>,
    /// The separator between cells.
    pub separator: Separator,
    /// The header's rows, which concatenated files repeat.
    header: Vec<Row>,
}

/// One row below the header.
#[derive(Clone, Copy, Debug)]
pub struct Record<'a>(&'a Row);

impl<'a> Record<'a> {
    /// Returns the line of the file on which the row starts, from 1.
    pub const fn line(self) -> usize {
        self.0.line
    }

    /// Returns a cell, trimmed and unquoted. Cells beyond the end of a short row are empty.
    pub fn cell(self, index: usize) -> &'a str {
        self.0.cells.get(index).unwrap_or_default()
    }
}

impl<'a> Records<'a> {
    /// Detects the layout and reads the header. Titles, comments and a row of units are skipped.
    ///
    /// # Errors
    /// The text is no table, or has no header.
    pub fn new(text: &'a str) -> Result<Self, String> {
        let options = Options {
            separator: Some(separator(text)),
            ..Options::default()
        };
        let mut layout = Layout::detect(text, &options, &[])?;
        layout.allows_short_rows = true;

        let sample = layout.rows.sample_of(HEAD_LINES);
        let sample: Vec<&Row> = sample.iter().filter(|row| !row.is_comment).collect();
        let (above, rows) = sample.split_at(sample.partition_point(|row| row.line < layout.start));
        let has_numbers = rows.first().is_none_or(|row| has_number(row));
        let (names, header) = match (&layout.preamble, rows) {
            (Preamble::Names(names), _) if has_numbers => (names.clone(), Vec::new()),
            (Preamble::NamesAfterIndex(names), _) if has_numbers && has_row_names(rows) => {
                ([&[String::new()], names.as_slice()].concat(), Vec::new())
            }
            (_, [first, below @ ..]) if !is_data(first, below, !above.is_empty()) => {
                read_header(above.last().copied(), first, below, layout.width)
            }
            _ => {
                let line = layout.start.max(1);
                let width = layout.width;
                return Err(format!(
                    "line {line}: expected a header above this row, with a name for each of its {width} columns"
                ));
            }
        };

        Ok(Self {
            separator: layout.rows.separator,
            layout,
            names,
            header,
        })
    }

    /// Visits every row below the header. Returns notes on the comments that could have been data.
    ///
    /// # Errors
    /// A row is too long, the text ends within a row, or `visit` fails.
    pub fn for_each(
        &self,
        mut visit: impl FnMut(Record<'_>) -> Result<(), String>,
    ) -> Result<Vec<String>, String> {
        let text = self.layout.rows.text;
        let width = self.layout.width;

        let mut short_rows = 0;
        let mut last_line = 0;
        let mut last_width = width;
        let mut last_cell_spans_lines = false;
        let remarks = self.layout.for_each_row(|row| {
            if is_rule(row) || self.header.iter().any(|header| header.cells == row.cells) {
                return Ok(());
            }
            last_line = row.line;
            last_width = row.cells.len();
            short_rows += usize::from(last_width < width);
            last_cell_spans_lines = row.cells[last_width - 1].contains(['\n', '\r']);
            visit(Record(row))
        })?;

        // The last row shows whether the file was cut off.
        if last_cell_spans_lines && text.matches('"').count() % 2 == 1 {
            return Err(format!("line {last_line}: a quote is never closed"));
        }
        if short_rows == 1 && last_width < width && !text.ends_with(['\n', '\r']) {
            return Err(format!(
                "line {last_line}: the file ends after {last_width} of {width} columns; complete or delete that line"
            ));
        }
        Ok(remarks)
    }
}

/// Returns the separator that Excel's `sep=` line names, or else the likeliest.
fn separator(text: &str) -> Separator {
    if let Some(separator) = declared_separator(text) {
        return separator;
    }

    let end = lines(text)
        .filter(|(_, line)| !line.is_empty() && !is_comment(line))
        .nth(HEAD_LINES)
        .map(|(_, line)| line.as_ptr().addr() - text.as_ptr().addr());
    let head = &text[..end.unwrap_or(text.len())];
    let likeliest = detect_separator(head, &[]);

    // Cells such as `0.9 ± 0.1` or `1,5` split more evenly than a header does, so the header decides.
    if likeliest != Separator::Spaces && header_line(head, likeliest).is_some() {
        return likeliest;
    }
    Separator::ALL
        .into_iter()
        .find(|separator| header_line(head, *separator).is_some())
        .unwrap_or(likeliest)
}

fn declared_separator(text: &str) -> Option<Separator> {
    let declaration = text.trim_start_matches('"').strip_prefix("sep=")?;
    let byte = declaration.bytes().next()?;
    Separator::ALL
        .into_iter()
        .find(|separator| separator.byte() == byte)
}

/// Returns whether the first cells are all different, as R's row names are.
fn has_row_names(rows: &[&Row]) -> bool {
    let names: BTreeSet<&str> = rows.iter().map(|row| &row.cells[0]).collect();
    names.len() == rows.len()
}

/// Returns whether the first row is data. Numbers alone do not tell: seeds and step sizes can name columns.
fn is_data(first: &Row, below: &[&Row], has_title: bool) -> bool {
    if has_number(first) && has_recurring_word(first, below) {
        return true;
    }
    let has_fraction = first
        .cells
        .iter()
        .filter_map(number)
        .any(|x| x.fract() != 0.0);
    let is_named = first
        .cells
        .iter()
        .any(|cell| is_word(cell) || cell.is_empty());
    has_fraction && (has_title || !is_named)
}

/// Returns whether a word of the first row recurs in its column, other than in a copy of that row.
fn has_recurring_word(first: &Row, below: &[&Row]) -> bool {
    first.cells.iter().enumerate().any(|(index, cell)| {
        let mut others = below.iter().filter(|row| row.cells != first.cells);
        is_word(cell) && others.any(|row| row.cells.get(index) == Some(cell))
    })
}

/// Returns the column names, and the rows that hold them or their units.
fn read_header(
    above: Option<&Row>,
    first: &Row,
    below: &[&Row],
    width: usize,
) -> (Vec<String>, Vec<Row>) {
    let mut names = padded_cells(first, width);
    let mut rows = vec![first.clone()];

    // Up to two more rows can complete the names, or give their units.
    for row in below.iter().take(2) {
        if has_number(row) || is_rule(row) {
            break;
        }
        let lower = padded_cells(row, width);
        let is_numeric: Vec<bool> = (0..width)
            .map(|index| has_number_at(below, index))
            .collect();

        // A failed run, such as `adam,OOM`, names its setting and leaves no header cell to complete.
        let has_label = (0..width).any(|i| !is_numeric[i] && !is_unit(&lower[i]));
        let has_name =
            (0..width).any(|i| is_numeric[i] && is_word(&lower[i]) && !is_unit(&lower[i]));
        let is_data = !lower.iter().all(|cell| is_unit(cell))
            && (has_label || !has_name || !is_numeric.contains(&false));

        let fills_gaps =
            rows.len() > 1 && (0..width).all(|i| names[i].is_empty() != lower[i].is_empty());
        if fills_gaps || (has_name && (has_repeats(&names) || has_gaps(&names[1..]))) {
            let is_enough = !has_repeats(&names) && !has_repeats(&lower) && !has_gaps(&lower);
            names = if is_enough {
                lower
            } else {
                join_names(&names, &lower)
            };
        } else if is_data {
            break;
        }
        rows.push((*row).clone());
    }

    // A row of groups that ends in merged cells was taken for a title.
    if let Some(groups) = above
        && has_repeats(&names)
        && groups.cells.len() >= width
    {
        names = join_names(&padded_cells(groups, width), &names);
    }
    (names, rows)
}

/// Returns exactly `width` cells of a row.
fn padded_cells(row: &Row, width: usize) -> Vec<String> {
    (0..width)
        .map(|index| row.cells.get(index).unwrap_or_default().to_owned())
        .collect()
}

fn has_number_at(rows: &[&Row], column: usize) -> bool {
    rows.iter()
        .filter_map(|row| row.cells.get(column))
        .any(|cell| number(cell).is_some())
}

/// Returns whether a cell could be in a row of units, such as `(s)`.
fn is_unit(cell: &str) -> bool {
    cell.starts_with(['(', '[']) || ["", "-", "%"].contains(&cell)
}

fn has_gaps(names: &[String]) -> bool {
    names.iter().any(String::is_empty)
}

fn has_repeats(names: &[String]) -> bool {
    let mut seen = BTreeSet::new();
    names
        .iter()
        .any(|name| !name.is_empty() && !seen.insert(name))
}

/// Joins two header rows. An empty upper cell continues the group on its left, as a merged cell does.
fn join_names(upper: &[String], lower: &[String]) -> Vec<String> {
    let mut names = Vec::new();
    let mut group = "";
    for (heading, name) in upper.iter().zip(lower) {
        if !heading.is_empty() || name.is_empty() {
            group = heading;
        }
        names.push(format!("{group} {name}").trim().to_owned());
    }
    names
}
