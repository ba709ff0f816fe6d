//! Tables with a header, as cells of text, for callers that interpret the columns themselves.

use std::collections::BTreeSet;

use crate::layout::{Layout, Preamble, detect_separator, is_word};
use crate::number::number;
use crate::options::{Options, Separator};
use crate::rows::{Row, Rows, is_comment};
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
                header(above.last().copied(), first, below, layout.width)
            }
            _ => {
                let (line, width) = (layout.start.max(1), layout.width);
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
        let (text, width) = (self.layout.rows.text, self.layout.width);
        let (mut short_rows, mut last_line, mut last_width) = (0, 0, width);
        let mut is_open = false;
        let remarks = self.layout.for_each_row(|row| {
            if is_rule(row) || self.header.iter().any(|header| header.cells == row.cells) {
                return Ok(());
            }
            (last_line, last_width) = (row.line, row.cells.len());
            short_rows += usize::from(last_width < width);
            is_open = row.cells[last_width - 1].contains(['\n', '\r']);
            visit(Record(row))
        })?;
        if is_open && text.matches('"').count() % 2 == 1 {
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
    let named = text.trim_start_matches('"').strip_prefix("sep=");
    let is_named = |separator: &Separator| {
        named.and_then(|rest| rest.bytes().next()) == Some(separator.byte())
    };
    if let Some(separator) = Separator::ALL.into_iter().find(is_named) {
        return separator;
    }
    let mut content = lines(text).filter(|(_, line)| !line.is_empty() && !is_comment(line));
    let end = content
        .nth(HEAD_LINES)
        .map(|(_, line)| line.as_ptr().addr() - text.as_ptr().addr());
    let head = &text[..end.unwrap_or(text.len())];
    let likeliest = detect_separator(head, &[]);
    // Cells such as `0.9 ± 0.1` or `1,5` split more evenly than a header does, so the header decides.
    let fits_header = |separator: &Separator| {
        let sample = Rows::new(head, *separator).sample();
        let rows = sample.iter().filter(|row| !row.is_comment);
        let mut rows = rows.skip_while(|row| row.width() < 2);
        rows.next().is_some_and(|first| {
            let fits = |row: &Row| row.cells.len() == first.cells.len() || is_rule(row);
            !has_number(first) && rows.clone().next().is_some() && rows.all(fits)
        })
    };
    let first = (likeliest != Separator::Spaces).then_some(likeliest);
    first
        .into_iter()
        .chain(Separator::ALL)
        .find(fits_header)
        .unwrap_or(likeliest)
}

fn has_number(row: &Row) -> bool {
    row.cells.iter().any(|cell| number(cell).is_some())
}

/// Returns whether a row only draws a line or a code fence, as in Markdown.
fn is_rule(row: &Row) -> bool {
    let text = row.cells.as_slice();
    text.bytes().all(|byte| b"-:=+ ".contains(&byte)) && text.len() > 2 || text == "```"
}

/// Returns whether the first cells are all different, as R's row names are.
fn has_row_names(rows: &[&Row]) -> bool {
    let names: BTreeSet<&str> = rows.iter().map(|row| &row.cells[0]).collect();
    names.len() == rows.len()
}

/// Returns whether the first row is data. Numbers alone do not tell: seeds and step sizes can name columns.
fn is_data(first: &Row, below: &[&Row], has_title: bool) -> bool {
    let cells = || first.cells.iter().enumerate();
    let recurs = |(index, cell): (usize, &str)| {
        let mut others = below.iter().filter(|row| row.cells != first.cells);
        is_word(cell) && others.any(|row| row.cells.get(index) == Some(cell))
    };
    let has_fraction = cells().any(|(_, cell)| number(cell).is_some_and(|x| x.fract() != 0.0));
    let is_named = cells().any(|(_, cell)| is_word(cell) || cell.is_empty());
    has_number(first) && cells().any(recurs) || has_fraction && (has_title || !is_named)
}

/// Returns the column names, and the rows that hold them or their units.
fn header(
    above: Option<&Row>,
    first: &Row,
    below: &[&Row],
    width: usize,
) -> (Vec<String>, Vec<Row>) {
    let cells = |row: &Row| -> Vec<String> {
        let cell = |index| row.cells.get(index).unwrap_or_default().to_owned();
        (0..width).map(cell).collect()
    };
    let (mut names, mut rows) = (cells(first), vec![first.clone()]);
    let is_numeric = |index: usize| {
        let mut column = below.iter().filter_map(|row| row.cells.get(index));
        column.any(|cell| number(cell).is_some())
    };
    for row in below
        .iter()
        .take(2)
        .take_while(|row| !has_number(row) && !is_rule(row))
    {
        let lower = cells(row);
        // A failed run, such as `adam,OOM`, names its setting and leaves no header cell to complete.
        let is_unit =
            |cell: &String| cell.starts_with(['(', '[']) || ["", "-", "%"].contains(&cell.as_str());
        let has_label = (0..width).any(|index| !is_numeric(index) && !is_unit(&lower[index]));
        let has_name = (0..width)
            .any(|index| is_numeric(index) && is_word(&lower[index]) && !is_unit(&lower[index]));
        let fills_gaps = rows.len() > 1
            && (0..width).all(|index| names[index].is_empty() != lower[index].is_empty());
        if fills_gaps || has_name && (has_repeats(&names) || names[1..].contains(&String::new())) {
            let is_enough =
                !has_repeats(&names) && !has_repeats(&lower) && !lower.contains(&String::new());
            names = if is_enough {
                lower
            } else {
                joined(&names, &lower)
            };
        } else if !lower.iter().all(is_unit)
            && (has_label || !has_name || (0..width).all(is_numeric))
        {
            break;
        }
        rows.push((*row).clone());
    }
    // A row of groups that ends in merged cells was taken for a title.
    if let Some(groups) = above.filter(|row| has_repeats(&names) && row.cells.len() >= width) {
        names = joined(&cells(groups), &names);
    }
    (names, rows)
}

fn has_repeats(names: &[String]) -> bool {
    let mut seen = BTreeSet::new();
    names
        .iter()
        .any(|name| !name.is_empty() && !seen.insert(name))
}

/// Joins two header rows. An empty upper cell continues the group on its left, as a merged cell does.
fn joined(upper: &[String], lower: &[String]) -> Vec<String> {
    let mut group = "";
    let names = upper.iter().zip(lower).map(|(own, name)| {
        if !own.is_empty() || name.is_empty() {
            group = own;
        }
        format!("{group} {name}").trim().to_owned()
    });
    names.collect()
}
