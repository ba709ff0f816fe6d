//! Tables of numbers and classes, as spreadsheets, pandas, R and Weka write them.

mod checks;

use std::io::{self, BufWriter, Write};

use harness_cell::user_file::excerpt;

use crate::column::Column;
use crate::header::is_header;
use crate::label;
use crate::layout::{Layout, Preamble, is_word};
use crate::limits::{check_table, count_lines};
use crate::missing::no_label;
use crate::names::{check_spelling, find};
use crate::number::{DecimalSigns, is_in_range};
use crate::obstacles::Obstacles;
use crate::options::{DecimalSign, Options, Separator};
use crate::row_numbers::{ColumnContext, ColumnDecision, decide_column};
use crate::rows::Row;
use crate::sparse::SparseRows;

/// The maximum number of cells in a table.
pub const MOST_CELLS: usize = 200_000_000;

/// Writes columns as CSV below a header line. Numbers take their shortest exact form.
///
/// # Errors
/// Those of the stream.
pub fn write_csv(names: &str, columns: &[Vec<f64>], out: &mut dyn Write) -> io::Result<()> {
    let mut out = BufWriter::with_capacity(1 << 16, out);
    writeln!(out, "{names}")?;
    for row in 0..columns.first().map_or(0, Vec::len) {
        for (index, column) in columns.iter().enumerate() {
            write!(out, "{}", column[row])?;
            let is_last = index + 1 == columns.len();
            out.write_all(if is_last { b"\n" } else { b"," })?;
        }
    }
    out.flush()
}

/// The columns of a table, without those that only identify the rows.
#[derive(Debug, Default)]
pub struct Table {
    /// Whether messages may suggest options.
    has_options: bool,
    /// The unit of positions in messages: "line" or "row".
    pub(crate) unit: &'static str,
    /// Ambiguities that were read in the likelier way, and that the user must still decide.
    pub(crate) obstacles: Obstacles,
    /// The columns, in file order.
    pub columns: Vec<Column>,
    /// Class names, if the file lists them and uses their indices as labels.
    pub classes: Vec<String>,
    /// Notes for the user on how the file was read.
    pub remarks: Vec<String>,
}

/// Receives the cells of one column in [`Table::from_columns`].
#[derive(Debug)]
pub struct ColumnSink<'a> {
    column: &'a mut Column,
    signs: &'a mut DecimalSigns,
}

impl ColumnSink<'_> {
    /// Appends a number. NaN is a missing value.
    pub fn number(&mut self, value: f64) {
        if is_in_range(value) {
            self.column.push("", Some(value), 0);
        } else {
            self.text(&format!("{value:e}"));
        }
    }

    /// Appends a cell, which is interpreted as in a text file.
    pub fn text(&mut self, cell: &str) {
        let cell = cell.trim();
        let row = self.column.rows() + 1;
        self.column.push(cell, self.signs.number(cell, row), row);
    }
}

impl Table {
    /// Reads a delimited or ARFF text.
    ///
    /// # Errors
    /// A malformed line, or a table that can be read in two ways.
    pub fn read(text: &str, options: &Options) -> Result<Self, String> {
        let table = Self::read_for_preparation(text, options)?;
        if table.obstacles.is_empty() {
            Ok(table)
        } else {
            Err(table.obstacles.to_string())
        }
    }

    /// Reads like [`Table::read`], but leaves ambiguities for [`Table::prepare`] to report together
    /// with all other problems.
    ///
    /// # Errors
    /// A malformed line.
    pub fn read_for_preparation(text: &str, options: &Options) -> Result<Self, String> {
        let mut layout = Layout::detect(text, options, &[])?;
        let lines = count_lines(text.as_bytes());
        check_table(lines.saturating_sub(1), layout.width)?;

        let columns = (1..=layout.width).map(|number| Column::new(number, lines + 1));
        let mut table = Self::new(columns.collect(), "line", options);
        for index in &layout.nominal {
            table.columns[*index].is_nominal = true;
        }

        // The first row is held back until the rows below show whether it is a header.
        let mut first: Option<Row> = None;
        let mut may_repeat = false;
        let mut repeats = 0;
        let mut signs = DecimalSigns::new(options.thousands);
        let comments = layout.for_each_row(|row| {
            match &first {
                None if layout.preamble == Preamble::None => {
                    may_repeat = options.header != Some(false) && has_only_names(row);
                    first = Some(row.clone());
                }
                // Concatenated files repeat their header.
                Some(header) if may_repeat && header.cells == row.cells => repeats += 1,
                _ => table.push_row(row, &mut signs),
            }
            Ok(())
        })?;
        table.remarks = [std::mem::take(&mut layout.remarks), comments].concat();

        if let Some(first) = first {
            if is_header(&first.cells, &table.columns, options, &mut table.obstacles) {
                table.set_names(first.cells.iter().map(str::to_owned));
            } else if repeats > 0 {
                // The repeated lines were data after all.
                let mut options = options.clone();
                options.header = Some(false);
                return Self::read_for_preparation(text, &options);
            } else {
                table.push_first_row(&first, &mut signs);
            }
        }

        table.apply_preamble(layout.preamble)?;
        if repeats > 0 {
            let remark = format!("ignored {repeats} repeats of the header");
            table.remarks.push(remark);
        }
        if layout.rows.separator == Separator::Comma {
            table.check_split_decimals(options);
        }
        table.finish(&signs, layout.rows.separator, options)
    }

    /// Builds a table from a columnar format. `fill` receives each column's index and a sink for
    /// its cells. If it fails, its message says why that column cannot be used, and the other
    /// columns remain usable.
    ///
    /// # Errors
    /// A table without rows, or one that exceeds a limit.
    pub fn from_columns(
        names: Vec<String>,
        rows: usize,
        options: &Options,
        mut fill: impl FnMut(usize, &mut ColumnSink<'_>) -> Result<(), String>,
    ) -> Result<Self, String> {
        check_table(rows, names.len())?;

        let mut columns = Vec::new();
        let mut signs = DecimalSigns::new(options.thousands);
        for index in 0..names.len() {
            let mut column = Column::new(index + 1, rows);
            let mut sink = ColumnSink {
                column: &mut column,
                signs: &mut signs,
            };
            match fill(index, &mut sink) {
                Ok(()) if column.rows() == rows => {}
                Ok(()) => return Err("the columns have different lengths".to_owned()),
                Err(reason) => {
                    column = Column::new(index + 1, 0);
                    column.set_unreadable(rows, reason);
                }
            }
            columns.push(column);
        }

        let mut table = Self::new(columns, "row", options);
        table.set_names(names);
        table.finish(&signs, Separator::Comma, options)
    }

    /// Expands sparse rows to at least `width` feature columns, followed by the column `label`.
    ///
    /// # Errors
    /// A table that exceeds a limit, or an unknown column in `options.without`.
    pub fn from_sparse(rows: &SparseRows, width: usize, options: &Options) -> Result<Self, String> {
        let count = rows.labels.len();
        let width = rows.width.max(width);
        check_table(count, width)?;

        let mut columns = vec![vec![0.0; count]; width];
        for (row, entries) in rows.rows().enumerate() {
            for (column, value) in entries {
                columns[*column as usize][row] = *value;
            }
        }
        columns.push(rows.labels.clone());

        let columns = (1..)
            .zip(columns)
            .map(|(number, numbers)| Column::from_numbers(number, numbers));
        let mut table = Self::new(columns.collect(), "row", options);
        table.columns[width].name = Some("label".to_owned());
        table.apply_named(options)?;
        Ok(table)
    }

    fn new(columns: Vec<Column>, unit: &'static str, options: &Options) -> Self {
        Self {
            has_options: options.can_be_given,
            unit,
            columns,
            ..Self::default()
        }
    }

    fn push_row(&mut self, row: &Row, signs: &mut DecimalSigns) {
        for (column, cell) in self.columns.iter_mut().zip(&row.cells) {
            column.push(cell, signs.number(cell, row.line), row.line);
        }
    }

    fn push_first_row(&mut self, row: &Row, signs: &mut DecimalSigns) {
        for (column, cell) in self.columns.iter_mut().zip(&row.cells) {
            column.push_first(cell, signs.number(cell, row.line), row.line);
        }
    }

    fn set_names(&mut self, names: impl IntoIterator<Item = String>) {
        for (column, name) in self.columns.iter_mut().zip(names) {
            column.name = Some(name);
        }
    }

    /// Takes column or class names from the lines above the table.
    fn apply_preamble(&mut self, preamble: Preamble) -> Result<(), String> {
        match preamble {
            Preamble::None => {}
            Preamble::Names(names) => self.set_names(names),
            Preamble::NamesAfterIndex(names) => {
                let first = &self.columns[0];
                let shown = excerpt(&names.join(" "));
                let width = self.columns.len();
                if first.counts_rows() || (first.is_text() && first.are_all_different()) {
                    self.set_names([String::new()].into_iter().chain(names));
                } else if width > 2 {
                    return Err(format!(
                        "the header (`{shown}`) has too few names for {width} columns"
                    ));
                } else {
                    self.remarks.push(format!("ignored the title `{shown}`"));
                }
            }
            Preamble::Counts {
                line,
                rows,
                classes,
            } => {
                let actual = self.rows();
                if rows != actual {
                    return Err(format!(
                        "line {line} says {rows} rows, but there are {actual}"
                    ));
                }
                self.classes = classes;
            }
        }
        Ok(())
    }

    /// Runs the steps that all dense formats share.
    fn finish(
        mut self,
        signs: &DecimalSigns,
        separator: Separator,
        options: &Options,
    ) -> Result<Self, String> {
        if self.rows() == 0 {
            return Err("there are no rows below the header".to_owned());
        }
        if signs.decide(separator, options, &mut self.obstacles)? == DecimalSign::Comma {
            self.remarks.push("decimal commas".to_owned());
        }

        self.apply_named(options)?;
        self.drop_identifiers(options);
        self.check_currencies();
        self.check_totals();
        self.columns.iter_mut().for_each(Column::convert_booleans);
        Ok(self)
    }

    /// Applies the options `keep` and `without`.
    fn apply_named(&mut self, options: &Options) -> Result<(), String> {
        for wanted in &options.keep {
            let index = self.place_of(wanted, "keep")?;
            self.columns[index].is_feature = true;
        }

        let mut is_dropped = vec![false; self.columns.len() + 1];
        for wanted in &options.without {
            is_dropped[self.place_of(wanted, "without")?] = true;
        }
        retain(&mut self.columns, |index| !is_dropped[index]);
        Ok(())
    }

    /// Drops unnamed empty columns, and columns that only identify the rows.
    fn drop_identifiers(&mut self, options: &Options) {
        let is_unnamed = |column: &Column| column.name_or_empty().is_empty();
        self.columns
            .retain(|column| !(column.is_empty() && is_unnamed(column)));
        if self.columns.len() == 1 {
            return;
        }

        let has_names = !self.columns.iter().all(is_unnamed);
        let has_y = self
            .columns
            .iter()
            .any(|column| column.name_or_empty() == "Y");
        for mut column in std::mem::take(&mut self.columns) {
            let context = ColumnContext {
                is_first: self.columns.is_empty(),
                has_names,
                has_y,
            };
            match decide_column(&column, context, options) {
                ColumnDecision::Keep => self.columns.push(column),
                ColumnDecision::Warn(remark) => {
                    self.remarks.push(remark);
                    column.may_identify = true;
                    self.columns.push(column);
                }
                ColumnDecision::Drop(remark) => self.remarks.push(remark),
                ColumnDecision::Ask(problem) if column.counts_rows() => {
                    self.obstacles
                        .add(problem, [format!("without={}", column.place)]);
                }
                ColumnDecision::Ask(problem) => {
                    self.obstacles.add(problem, ["row-numbers=no"]);
                    self.columns.push(column);
                }
            }
        }
    }

    /// Returns the number of rows.
    pub fn rows(&self) -> usize {
        self.columns.first().map_or(0, Column::rows)
    }

    /// Returns the index in `columns` of the column with this name, or with this number in the file.
    ///
    /// # Errors
    /// No such column, or two. `option` is the option that named it.
    pub fn place_of(&self, wanted: &str, option: &str) -> Result<usize, String> {
        let names = self
            .columns
            .iter()
            .map(|column| (column.place, column.name.as_deref()));
        let number = find(names, wanted, option)?;
        Ok(self.columns.partition_point(|column| column.place < number))
    }

    /// Returns the index of the label column: the one that the user names, the one whose name says
    /// so, the only text column, or the last one.
    ///
    /// # Errors
    /// No column has the given name, or several could hold the labels.
    pub fn class_column(&self, wanted: Option<&str>) -> Result<usize, String> {
        match self.label_candidates(wanted)?.as_slice() {
            [only] => Ok(*only),
            several => Err(label::ambiguity(&self.columns, several)),
        }
    }

    pub(crate) fn label_candidates(&self, wanted: Option<&str>) -> Result<Vec<usize>, String> {
        let named = self
            .columns
            .iter()
            .map(Column::name_or_empty)
            .find(|name| name.eq_ignore_ascii_case("label"));
        match wanted.or(named) {
            Some(wanted) => Ok(vec![self.place_of(wanted, "label")?]),
            None if self.columns.is_empty() => Err("no column is left".to_owned()),
            None => Ok(label::candidates(&self.columns)),
        }
    }

    /// Returns the numbers of a column.
    ///
    /// # Errors
    /// The first cell that is not a number.
    pub fn numbers(&self, index: usize) -> Result<&[f64], String> {
        let column = &self.columns[index];
        column.numbers().ok_or_else(|| self.numbers_error(column))
    }

    /// Explains why a column is not a complete column of numbers.
    fn numbers_error(&self, column: &Column) -> String {
        let first = column.first_text.iter().chain(&column.first_missing).min();
        if let Some((line, cell)) = first
            && !column.is_empty()
        {
            let problem = column.parse_error(self.unit, *line, cell);
            if column.is_text() && self.has_options {
                return format!("{problem}; `without={}` drops the column", column.place);
            }
            return problem;
        }

        let problem = column.unreadable().unwrap_or("has no values");
        format!("column {} {problem}", column.shown())
    }

    /// Returns each row's index into the sorted class names, and those names.
    ///
    /// # Errors
    /// A row without a label, or too many distinct labels.
    pub fn classes(&self, index: usize) -> Result<(Vec<u32>, Vec<String>), String> {
        let column = &self.columns[index];
        let with_marker = column.with_markers_as_classes(&column.implied_classes());
        let column = with_marker.as_ref().unwrap_or(column);
        if let Some((line, cell)) = &column.first_missing {
            return Err(format!("{} {line}: {}", self.unit, no_label(cell)));
        }

        let (codes, names) = column.classes().ok_or_else(|| {
            let shown = column.shown();
            format!("column {shown} has too many distinct values to be the labels; choose another with `label=COLUMN`")
        })?;
        check_spelling(names.iter().map(String::as_str))?;
        Ok((codes, names))
    }
}

fn has_only_names(row: &Row) -> bool {
    row.cells
        .iter()
        .all(|cell| cell.is_empty() || is_word(cell))
}

/// Keeps the items whose index satisfies `is_kept`.
pub(crate) fn retain<T>(items: &mut Vec<T>, is_kept: impl Fn(usize) -> bool) {
    let mut indices = 0..;
    items.retain(|_| indices.next().is_some_and(&is_kept));
}
