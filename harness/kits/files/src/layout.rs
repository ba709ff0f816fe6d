//! Detects the layout of a table: its separator, its first row and the lines above it.

use harness_cell::user_file::excerpt;

use crate::missing::is_missing;
use crate::number::number;
use crate::options::{Options, Separator};
use crate::rows::{Quotes, Row, Rows, mode};
use crate::separator::detect_separator;
use crate::text::lines;
use crate::{arff, formats};

/// A row of words is a header if one of this many rows below it has other cells.
const HEADER_LOOKAHEAD: usize = 5;

/// A table's text and its layout.
#[derive(Debug)]
pub(crate) struct Layout<'a> {
    pub(crate) rows: Rows<'a>,
    /// Cells per row.
    pub(crate) width: usize,
    /// The line of the first row, which may be the header.
    pub(crate) start: usize,
    pub(crate) preamble: Preamble,
    /// The indices of the columns that the header declares to be categories.
    pub(crate) nominal: Vec<usize>,
    /// Whether a full row that starts with a comment marker is data, such as a hashtag or a colour.
    pub(crate) keeps_marked_rows: bool,
    /// Whether comments after a row are removed.
    pub(crate) cuts_comments: bool,
    /// Whether a row may omit its last cells.
    pub(crate) allows_short_rows: bool,
    /// Notes for the user on how the file was read.
    pub(crate) remarks: Vec<String>,
}

/// A header that does not have the form of a row.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Preamble {
    None,
    /// All column names, from a comment or an ARFF header.
    Names(Vec<String>),
    /// The names of all columns but the first, which holds row names, as R's `write.table` writes.
    NamesAfterIndex(Vec<String>),
    /// The row count, feature count and class names, as in scikit-learn's bundled files.
    Counts {
        line: usize,
        rows: usize,
        classes: Vec<String>,
    },
}

impl<'a> Layout<'a> {
    /// Detects the layout. `wanted` lists column names that the caller expects.
    pub(crate) fn detect(
        text: &'a str,
        options: &Options,
        wanted: &[&str],
    ) -> Result<Self, String> {
        if arff::is_arff(text) {
            let arff = arff::split(text)?;
            let mut layout = Self::new(arff.rows, arff.names.len());
            layout.preamble = Preamble::Names(arff.names);
            layout.nominal = arff.nominal;
            layout.remarks.push("ARFF format".to_owned());
            return Ok(layout);
        }

        formats::check_text(text, "save the table as CSV")?;
        if text.starts_with("%%MatrixMarket") {
            return Err("is a Matrix Market file; convert it in Python with \
                        `numpy.savetxt(\"mine.csv\", scipy.io.mmread(FILE).toarray(), delimiter=\",\")`"
                .to_owned());
        }

        let separator = options
            .separator
            .unwrap_or_else(|| detect_separator(text, wanted));
        let mut layout = Self::new(Rows::new(text, separator), 0);
        if has_stray_quotes(&layout.rows) {
            layout.rows.quotes = Quotes::None;
            let remark = "quotes are part of the texts, because some are never closed";
            layout.remarks.push(remark.to_owned());
        }

        let mut sample = layout.rows.sample();
        let Some(width) = mode(data_rows(&sample).map(Row::width)) else {
            // The sample hides errors, so look for one that explains why it is empty.
            layout.rows.for_each_row(|_| Ok(()))?;
            return Err("there are no rows".to_owned());
        };
        layout.width = width;

        // A `#` in the last cell of every row is part of the values, unless it follows a number.
        layout.cuts_comments = wanted.is_empty()
            && data_rows(&sample)
                .skip(1)
                .any(|row| has_plain_end(row, width));
        if layout.cuts_comments {
            for row in sample.iter_mut().filter(|row| !row.is_comment) {
                row.cut_comment(width);
            }
        }

        layout.find_start(&sample, wanted)?;
        let mut below = sample.iter().filter(|row| row.line > layout.start);
        layout.keeps_marked_rows = below.all(|row| row.is_comment);
        if separator != Separator::Comma && width > 1 {
            let name = separator.name().trim_end_matches('s');
            layout.remarks.push(format!("separated by {name}s"));
        }
        Ok(layout)
    }

    const fn new(rows: Rows<'a>, width: usize) -> Self {
        Self {
            rows,
            width,
            start: 0,
            preamble: Preamble::None,
            nominal: Vec::new(),
            keeps_marked_rows: false,
            cuts_comments: false,
            allows_short_rows: false,
            remarks: Vec::new(),
        }
    }

    /// Finds the first row, and interprets the lines above it.
    fn find_start(&mut self, sample: &[Row], wanted: &[&str]) -> Result<(), String> {
        let mut above = Vec::new();
        let mut has_header = false;
        for (index, row) in sample.iter().enumerate() {
            if let Some(counts) = parse_counts(row, self.width) {
                self.preamble = counts;
                above.clear();
                continue;
            }

            let below = &sample[index + 1..];
            if row.is_comment || !self.starts_table(row, below) {
                above.push(row);
                continue;
            }

            // The last column may be empty in most rows.
            let alike = data_rows(below).filter(|other| other.cells.len() == row.cells.len());
            self.width = alike.map(Row::width).fold(row.width(), usize::max);
            self.start = row.line;
            has_header = is_all_words(row)
                && (data_rows(below)
                    .take(HEADER_LOOKAHEAD)
                    .any(|next| !is_all_words(next))
                    || has_names(row, wanted));
            break;
        }

        if !has_header
            && let Some(last) = above.last()
            && let Some(preamble) = parse_names(last, self.width)
        {
            self.preamble = preamble;
            above.pop();
        }
        self.skip_titles(&above)
    }

    /// Notes the titles above the table, and refuses a line that looks like a short row of data.
    fn skip_titles(&mut self, above: &[&Row]) -> Result<(), String> {
        for row in above.iter().filter(|row| !row.is_comment) {
            if is_data(row) && row.width() < self.width {
                return Err(format!(
                    "line {} has {} columns; the rows below have {}",
                    row.line,
                    row.width(),
                    self.width
                ));
            }
            self.remarks.extend(title_remark(row));
        }
        Ok(())
    }

    /// Returns whether a row is the header or the first data row, rather than a title.
    fn starts_table(&self, row: &Row, below: &[Row]) -> bool {
        if row.width() < self.width {
            return row.cells.len() >= self.width && is_data(row);
        }
        if row.width() == self.width {
            return true;
        }

        // A title can contain the separator, and then has more cells than the rows.
        let Some(next) = data_rows(below).next() else {
            return true;
        };
        let numbers = row.cells.iter().filter(|cell| number(cell).is_some());
        let is_title = next.cells.len() < row.width()
            && 2 * numbers.count() < row.width()
            && (self.rows.separator == Separator::Spaces || is_all_words(next));
        !is_title
    }

    /// Visits every row from the first one on, and checks its width. Returns notes on the comments
    /// that could have been data.
    pub(crate) fn for_each_row(
        &self,
        mut visit: impl FnMut(&Row) -> Result<(), String>,
    ) -> Result<Vec<String>, String> {
        let mut commented = Tally::default();
        let mut annotated = Tally::default();
        self.rows.for_each_row(|row| {
            if row.line < self.start {
                return Ok(());
            }
            if row.is_comment {
                let is_full = self.width > 1 && row.width() == self.width;
                if !is_full {
                    return Ok(());
                }
                if !self.keeps_marked_rows {
                    commented.add(row.line);
                    return Ok(());
                }
            }

            if self.cuts_comments && row.cut_comment(self.width) {
                annotated.add(row.line);
            }
            self.check_width(row)?;
            visit(row)
        })?;

        let ignored = [
            commented.describe("commented-out row"),
            annotated.describe("trailing comment"),
        ];
        Ok(ignored
            .into_iter()
            .flatten()
            .map(|what| format!("ignored {what}"))
            .collect())
    }

    fn check_width(&self, row: &Row) -> Result<(), String> {
        let is_too_short = row.cells.len() < self.width && !self.allows_short_rows;
        if is_too_short || row.width() > self.width {
            return Err(format!(
                "line {}: expected {} columns, found {}",
                row.line,
                self.width,
                row.cells.len()
            ));
        }
        Ok(())
    }
}

/// A count of occurrences, with the line of the first.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Tally {
    count: usize,
    first: usize,
}

impl Tally {
    pub(crate) const fn add(&mut self, line: usize) {
        if self.count == 0 {
            self.first = line;
        }
        self.count += 1;
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Describes the occurrences, if there are any.
    pub(crate) fn describe(&self, noun: &str) -> Option<String> {
        let Self { count, first } = self;
        match count {
            0 => None,
            1 => Some(format!("1 {noun} (line {first})")),
            _ => Some(format!("{count} {noun}s (first on line {first})")),
        }
    }
}

/// Returns the note on a skipped title. Excel's `sep=` line needs none.
pub(crate) fn title_remark(row: &Row) -> Option<String> {
    let first = row.cells.iter().find(|cell| !cell.is_empty())?;
    if first.starts_with("sep=") {
        return None;
    }
    Some(format!(
        "ignored the title on line {} (`{}`)",
        row.line,
        excerpt(first)
    ))
}

/// Returns whether a cell could be a name: it is neither a number nor a missing value.
pub(crate) fn is_word(cell: &str) -> bool {
    !is_missing(cell) && number(cell).is_none()
}

pub(crate) fn data_rows(rows: &[Row]) -> impl Iterator<Item = &Row> + Clone {
    rows.iter().filter(|row| !row.is_comment)
}

fn is_all_words(row: &Row) -> bool {
    row.cells.iter().take(row.width()).all(is_word)
}

/// Returns whether a row has several values, including a number.
fn is_data(row: &Row) -> bool {
    let mut filled = row.cells.iter().filter(|cell| !cell.is_empty());
    filled.clone().count() > 1 && filled.any(|cell| number(cell).is_some())
}

pub(crate) fn has_names(row: &Row, wanted: &[&str]) -> bool {
    !wanted.is_empty()
        && wanted
            .iter()
            .all(|name| row.cells.iter().any(|cell| cell.eq_ignore_ascii_case(name)))
}

/// Returns whether a row's last cell has no `#`, or has it after a number.
fn has_plain_end(row: &Row, width: usize) -> bool {
    let last = row.cells.get(width - 1).unwrap_or_default();
    last.split_once('#')
        .is_none_or(|(value, _)| number(value.trim()).is_some())
}

/// Parses the line above the table as column names, if it has the right number of words.
fn parse_names(row: &Row, width: usize) -> Option<Preamble> {
    let names = names(row, width);
    if !names.iter().all(|name| is_word(name)) {
        None
    } else if row.is_comment && names.len() == width {
        Some(Preamble::Names(names))
    } else if !row.is_comment && names.len() + 1 == width {
        Some(Preamble::NamesAfterIndex(names))
    } else {
        None
    }
}

/// Returns the cells of a line above the table, without the comment marker.
fn names(row: &Row, width: usize) -> Vec<String> {
    let cells = row.cells.iter().take(row.width());
    let mut names: Vec<String> = cells.map(str::to_owned).collect();
    if row.is_comment {
        let bare = row.cells[0].trim_start_matches(['#', '%', '/']).trim();
        // `#` and `% fat` are column names in their own right.
        let is_name = names.len() == width && (bare.is_empty() || names[0].starts_with('%'));
        if bare.is_empty() && !is_name {
            names.remove(0);
        } else if !is_name {
            bare.clone_into(&mut names[0]);
        }
    }
    names
}

/// Parses a line such as `150,4,setosa,versicolor,virginica`.
fn parse_counts(row: &Row, width: usize) -> Option<Preamble> {
    let cells: Vec<&str> = row.cells.iter().take(row.width()).collect();
    let [rows, features, classes @ ..] = cells.as_slice() else {
        return None;
    };

    let is_match = features.parse().ok() == width.checked_sub(1)
        && classes.len() > 1
        && classes.iter().all(|class| is_word(class));
    is_match.then_some(Preamble::Counts {
        line: row.line,
        rows: rows.parse().ok()?,
        classes: classes.iter().map(|class| (*class).to_owned()).collect(),
    })
}

/// Returns whether a quote would join lines although every line is a complete row.
fn has_stray_quotes(rows: &Rows<'_>) -> bool {
    let is_odd = |line: &str| line.bytes().filter(|byte| *byte == b'"').count() % 2 == 1;
    if !rows.text.contains('"') || !lines(rows.text).any(|(_, line)| is_odd(line)) {
        return false;
    }

    let mut spans_lines = false;
    let _ = rows.for_each_row(|row| {
        spans_lines |= row.cells.as_slice().contains(['\n', '\r']);
        Ok(())
    });

    let unquoted = Rows {
        quotes: Quotes::None,
        ..*rows
    };
    let mut width = None;
    let mut is_uniform = true;
    let _ = unquoted.for_each_row(|row| {
        if !row.is_comment {
            let first_width = *width.get_or_insert(row.cells.len());
            is_uniform &= row.cells.len() == first_width;
        }
        Ok(())
    });

    spans_lines && is_uniform && width.is_some_and(|width| width > 1)
}
