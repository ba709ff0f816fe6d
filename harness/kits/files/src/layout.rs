//! Detects the layout of a table: its separator, its first row and the lines above it.

use harness_cell::user_file::excerpt;

use crate::number::{is_missing, number};
use crate::options::{Options, Separator};
use crate::rows::{Quotes, Row, Rows, mode};
use crate::text::lines;
use crate::{arff, formats};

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
            let (names, nominal, rows) = arff::split(text)?;
            let mut layout = Self::new(rows, names.len());
            (layout.preamble, layout.nominal) = (Preamble::Names(names), nominal);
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
            layout.rows.for_each_row(|_| Ok(()))?;
            return Err("there are no rows".to_owned());
        };
        layout.width = width;
        // A `#` in the last cell of every row is part of the values, unless it follows a number.
        let has_plain_end = |row: &Row| {
            let last = row.cells.get(width - 1).unwrap_or_default();
            let value = last.split_once('#').map(|(value, _)| value.trim());
            value.is_none_or(|value| number(value).is_some())
        };
        layout.cuts_comments = wanted.is_empty() && data_rows(&sample).skip(1).any(has_plain_end);
        for row in &mut sample {
            if layout.cuts_comments && !row.is_comment {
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
        let (mut above, mut has_header) = (Vec::new(), false);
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
                && (data_rows(below).take(5).any(|next| !is_all_words(next))
                    || has_names(row, wanted));
            break;
        }
        if let Some(last) = above.last() {
            let names = names(last, self.width);
            if !has_header && names.iter().all(|name| is_word(name)) {
                if last.is_comment && names.len() == self.width {
                    self.preamble = Preamble::Names(names);
                    above.pop();
                } else if !last.is_comment && names.len() + 1 == self.width {
                    self.preamble = Preamble::NamesAfterIndex(names);
                    above.pop();
                }
            }
        }
        for row in above.into_iter().filter(|row| !row.is_comment) {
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
        // A title can contain the separator, and then has more cells than the rows.
        let numbers = row.cells.iter().filter(|cell| number(cell).is_some());
        let is_title = |next: &Row| {
            next.cells.len() < row.width()
                && 2 * numbers.count() < row.width()
                && (self.rows.separator == Separator::Spaces || is_all_words(next))
        };
        row.width() == self.width || !data_rows(below).next().is_some_and(is_title)
    }

    /// Visits every row from the first one on, and checks its width. Returns notes on the comments
    /// that could have been data.
    pub(crate) fn for_each_row(
        &self,
        mut visit: impl FnMut(&Row) -> Result<(), String>,
    ) -> Result<Vec<String>, String> {
        let (mut commented, mut annotated) = (Tally::default(), Tally::default());
        self.rows.for_each_row(|row| {
            if row.line < self.start {
                return Ok(());
            }
            if row.is_comment {
                let is_full = self.width > 1 && row.width() == self.width;
                if !(is_full && self.keeps_marked_rows) {
                    if is_full {
                        commented.add(row.line);
                    }
                    return Ok(());
                }
            }
            if self.cuts_comments && row.cut_comment(self.width) {
                annotated.add(row.line);
            }
            if row.cells.len() < self.width && !self.allows_short_rows || row.width() > self.width {
                let (line, found, width) = (row.line, row.cells.len(), self.width);
                return Err(format!(
                    "line {line}: expected {width} columns, found {found}"
                ));
            }
            visit(row)
        })?;
        let remarks = [
            (commented, "commented-out row"),
            (annotated, "trailing comment"),
        ];
        let remarks = remarks
            .iter()
            .filter_map(|(tally, noun)| tally.describe(noun));
        Ok(remarks.map(|what| format!("ignored {what}")).collect())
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
    let (line, shown) = (row.line, excerpt(first));
    (!first.starts_with("sep=")).then(|| format!("ignored the title on line {line} (`{shown}`)"))
}

/// Returns whether a cell could be a name: it is neither a number nor a missing value.
pub(crate) fn is_word(cell: &str) -> bool {
    !is_missing(cell) && number(cell).is_none()
}

fn data_rows(rows: &[Row]) -> impl Iterator<Item = &Row> + Clone {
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

fn has_names(row: &Row, wanted: &[&str]) -> bool {
    let has = |name: &&str| row.cells.iter().any(|cell| cell.eq_ignore_ascii_case(name));
    !wanted.is_empty() && wanted.iter().all(has)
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

/// Returns the separator that gives the most uniform rows, the most numbers and the wanted names.
pub(crate) fn detect_separator(text: &str, wanted: &[&str]) -> Separator {
    if is_one_column_of_decimal_commas(&Rows::new(text, Separator::Semicolon).sample()) {
        return Separator::Semicolon;
    }
    let mut best = (0.0, Separator::Comma);
    let mut has_tabs = false;
    for separator in Separator::ALL {
        let sample = Rows::new(text, separator).sample();
        let rows = data_rows(&sample);
        if sample.is_empty() {
            // The text is empty or its first row exceeds a limit; reading it reports which.
            return separator;
        }
        let Some(width) = mode(rows.clone().map(Row::width)).filter(|width| *width > 1) else {
            continue;
        };
        if separator == Separator::Spaces && has_tabs {
            continue;
        }
        has_tabs |= separator == Separator::Tab;
        // Empty cells at the end of a row are missing values.
        let length = mode(rows.clone().map(|row| row.cells.len()));
        let is_alike = |row: &&Row| row.width() == width || Some(row.cells.len()) == length;
        let alike = rows.clone().filter(is_alike);
        let cells = alike.clone().flat_map(|row| row.cells.iter().take(width));
        let numbers = cells.clone().filter(|cell| is_one_number(cell));
        let numbers = numbers.count() as f64 / cells.count() as f64;
        let has_names = sample.iter().any(|row| has_names(row, wanted));
        let fraction = alike.count() as f64 / rows.count() as f64;
        let score = fraction * (1.0 + numbers) + f64::from(u8::from(has_names)) * 2.0;
        if score > best.0 {
            best = (score, separator);
        }
    }
    best.1
}

/// Returns whether a cell is a number even if spaces separate the columns, which `2 464` is not.
fn is_one_number(cell: &str) -> bool {
    !cell.contains(' ') && number(cell).is_some()
}

/// Detects `width` above `0,62`: split at commas, this would be two numbers under one name.
fn is_one_column_of_decimal_commas(sample: &[Row]) -> bool {
    let mut cells = data_rows(sample).map(|row| match row.cells.len() {
        1 => &row.cells[0],
        _ => "",
    });
    let is_name = |cell: &str| is_word(cell) && !cell.contains(',');
    cells.next().is_some_and(is_name)
        && cells.clone().all(is_one_number)
        && cells.any(|cell| cell.contains(','))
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
    let (mut width, mut is_uniform) = (None, true);
    let _ = unquoted.for_each_row(|row| {
        is_uniform &= row.is_comment || *width.get_or_insert(row.cells.len()) == row.cells.len();
        Ok(())
    });
    spans_lines && is_uniform && width.is_some_and(|width| width > 1)
}
