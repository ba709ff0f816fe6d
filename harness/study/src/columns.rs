//! Reads a table of results as columns of text: delimited text, JSON, Parquet or `TensorBoard` events.

mod events;
mod json;
mod numbers;
mod signs;
mod wide;

use std::fmt::Write as _;

use foldhash::fast::FixedState;
use harness_core::Value;
use harness_formats::parquet_table::{ParquetTable, ParquetValue};
use harness_study_core::{DataDoubt, Field};
use indexmap::IndexSet;
use kit_files::limits::check_shape;
use kit_files::records::Records;
use kit_files::text::{Text, decode};
use kit_files::{DecimalSign, Options, Separator};

pub(crate) use self::events::{Events, Subfolder};
pub(crate) use self::json::is_json;
pub(crate) use self::numbers::{is_empty, is_failure, is_summary, number};
use crate::names::Name;
use crate::output::only_called;
use crate::states::is_measurement;

/// The axis value of an empty cell.
pub(crate) const NONE: &str = "none";
const PARQUET: &[u8] = b"PAR1";
const MAX_ROWS: usize = 50_000_000;
/// The number of digits that every `f64` holds exactly.
const EXACT_DIGITS: usize = 15;

/// One column. Its cells share a buffer.
#[derive(Clone, Debug, Default)]
pub(crate) struct Column {
    pub(crate) name: String,
    text: String,
    ends: Vec<usize>,
    /// The ascending indices of the files that have this column; empty for a single table.
    files: Vec<u32>,
    /// Whether some file's cells were discarded, because the study does not use them and they are no flags.
    pub(crate) has_measurements: bool,
}

impl Column {
    fn new(name: &str) -> Self {
        Self {
            name: name.trim().replace(char::is_control, " "),
            ..Self::default()
        }
    }

    fn from_cells(name: &str, cells: impl Iterator<Item = impl AsRef<str>>) -> Self {
        let mut column = Self::new(name);
        cells.for_each(|cell| column.push(cell.as_ref()));
        column
    }

    fn push(&mut self, cell: &str) {
        self.text.push_str(cell.trim_ascii());
        self.ends.push(self.text.len());
    }

    /// Adds a cell to a column that is needed only if it holds flags. Returns whether it still may.
    fn push_flag(&mut self, cell: &str) -> bool {
        if is_measurement(cell.trim_ascii()) {
            self.discard();
        } else {
            self.push(cell);
        }
        !self.has_measurements
    }

    fn discard(&mut self) {
        (self.text, self.ends) = Default::default();
        self.has_measurements = true;
    }

    /// Adds empty cells until there are `rows`.
    fn pad(&mut self, rows: usize) {
        self.ends.resize(rows, self.text.len());
    }

    pub(crate) fn cell(&self, row: usize) -> &str {
        let start = row.checked_sub(1).map_or(0, |previous| self.ends[previous]);
        &self.text[start..self.ends[row]]
    }

    pub(crate) fn cells(&self) -> impl Iterator<Item = &str> + Clone {
        (0..self.ends.len()).map(|row| self.cell(row))
    }

    /// Returns whether a row's file has this column. If not, its cell is only padding.
    fn exists_at(&self, origin: Origin) -> bool {
        self.files.is_empty() || self.files.binary_search(&origin.file).is_ok()
    }

    pub(crate) fn varies(&self) -> bool {
        self.cells().any(|cell| cell != self.cell(0))
    }

    /// Returns the sorted distinct values, and each row's index among them. `1` and `1.0` are one value.
    pub(crate) fn levels(&self) -> (Vec<Value>, Vec<u32>) {
        let mut texts = IndexSet::with_hasher(FixedState::default());
        let codes: Vec<usize> = self.cells().map(|cell| texts.insert_full(cell).0).collect();
        let mut sorted: Vec<(Value, usize)> = texts.into_iter().map(axis_value).zip(0..).collect();
        sorted.sort();

        let mut values = Vec::new();
        let mut ranks = vec![0; sorted.len()];
        for (value, code) in sorted {
            if values.last() != Some(&value) {
                values.push(value);
            }
            ranks[code] = values.len() as u32 - 1;
        }
        (values, codes.into_iter().map(|code| ranks[code]).collect())
    }
}

/// Parses a cell of an axis or of the seeds.
fn axis_value(text: &str) -> Value {
    match text {
        "" => Value::from(NONE),
        "True" | "False" => Value::from(text == "True"),
        // Long identifiers would be rounded to the same number.
        _ if text.len() > EXACT_DIGITS && text.bytes().all(|byte| byte.is_ascii_digit()) => {
            Value::from(text)
        }
        _ if text.contains(char::is_control) => Value::from(text.replace(char::is_control, " ")),
        _ => Value::parse(text),
    }
}

/// A division of a table's rows into groups, which are numbered in the order of their first rows.
pub(crate) struct Partition {
    /// The number of groups.
    pub(crate) count: usize,
    /// The group of each row.
    pub(crate) codes: Vec<u32>,
}

impl Partition {
    /// Puts all rows into one group.
    pub(crate) fn single(rows: usize) -> Self {
        Self {
            count: 1,
            codes: vec![0; rows],
        }
    }
}

/// Divides each of the `groups` by the `codes` of its rows.
pub(crate) fn refine(groups: &[u32], codes: &[u32]) -> Partition {
    let mut pairs = IndexSet::with_hasher(FixedState::default());
    let keys = groups
        .iter()
        .zip(codes)
        .map(|(group, code)| u64::from(*group) << 32 | u64::from(*code));
    let codes = keys.map(|key| pairs.insert_full(key).0 as u32).collect();
    Partition {
        count: pairs.len(),
        codes,
    }
}

/// The source of a row.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Origin {
    /// The index of its file.
    pub(crate) file: u32,
    /// Its line, or its row in a Parquet file; 0 for events.
    line: u32,
}

impl Origin {
    pub(crate) const fn is_event(self) -> bool {
        self.line == 0
    }
}

/// The data that a study reads from a file.
#[derive(Clone, Copy)]
pub(crate) struct Wanted<'a> {
    /// Whether a column's cells are needed. Other columns may have only their name.
    pub(crate) column: &'a dyn Fn(&str) -> bool,
    pub(crate) metrics: &'a [Field],
    pub(crate) step: Option<&'a str>,
    /// Whether the file is one of many, so that its records are steps rather than runs.
    pub(crate) is_run: bool,
    /// The decimal sign that the study declares.
    pub(crate) decimal: Option<DecimalSign>,
}

impl Wanted<'_> {
    pub(crate) const ALL: Self = Self {
        column: &|_| true,
        metrics: &[],
        step: None,
        is_run: false,
        decimal: None,
    };
}

/// A table.
#[derive(Debug, Default)]
pub(crate) struct Columns {
    pub(crate) all: Vec<Column>,
    pub(crate) rows: usize,
    pub(crate) origins: Vec<Origin>,
    /// The name of each file, which is empty for a single table, and what it calls a line.
    files: Vec<(String, &'static str)>,
    /// The columns that come from placeholders.
    pub(crate) placeholders: Vec<String>,
    /// Notes on omitted data and on the reader's guesses.
    pub(crate) remarks: Vec<String>,
    /// The readers' doubtful choices, for a proposal's `unconfirmed`.
    pub(crate) guesses: Vec<String>,
    /// A file's name that has two readings.
    pub(crate) doubt: Option<DataDoubt>,
    /// The separator of delimited text; `None` for formats whose numbers have no locale.
    separator: Option<Separator>,
}

impl Columns {
    fn new(all: Vec<Column>, unit: &'static str, lines: impl Iterator<Item = u32>) -> Self {
        let origins: Vec<Origin> = lines.map(|line| Origin { file: 0, line }).collect();
        Self {
            all,
            rows: origins.len(),
            origins,
            files: vec![(String::new(), unit)],
            ..Self::default()
        }
    }

    /// Reads a table in the format that its contents show.
    pub(crate) fn read(bytes: &[u8], wanted: Wanted<'_>) -> Result<Self, String> {
        if bytes.starts_with(PARQUET) {
            Self::parquet(bytes, wanted.column)
        } else if Events::is_start(bytes) {
            let mut events = Events::default();
            events.read(bytes, &Subfolder::default(), wanted.column)?;
            events.into_columns()
        } else {
            let Text { text, remark } = decode(bytes, &Options::default())?;
            let mut table = Self::text(&text, wanted)?;
            table
                .remarks
                .extend(remark.as_deref().map(guessed_encoding));
            Ok(table)
        }
    }

    /// Returns whether a file is a table, but no text.
    pub(crate) fn is_binary(bytes: &[u8]) -> bool {
        bytes.starts_with(PARQUET) || Events::is_start(bytes)
    }

    /// Returns the column with this name.
    pub(crate) fn get(&self, name: &str) -> Result<&Column, String> {
        let mut matching = self.all.iter().filter(|column| column.name == name);
        match (matching.next(), matching.next()) {
            (Some(column), None) if column.ends.len() == self.rows => Ok(column),
            (Some(_), None) => Err(format!("column `{name}` holds neither numbers nor text")),
            (Some(_), Some(_)) => Err(format!("two columns are called `{name}`; rename one")),
            (None, _) => {
                let names: Vec<&str> = self.all.iter().map(|column| column.name.as_str()).collect();
                Err(crate::unknown_column(name, &names))
            }
        }
    }

    /// Gives a column the name that the study uses for it, which may be shorter or in another case.
    pub(crate) fn shorten(&mut self, name: &str) {
        if let Some(index) = only_called(self.all.iter().map(|column| &column.name), name) {
            name.clone_into(&mut self.all[index].name);
        }
    }

    /// Returns the columns whose cells were read.
    pub(crate) fn loaded(&self) -> impl Iterator<Item = &Column> + Clone {
        self.all
            .iter()
            .filter(|column| column.ends.len() == self.rows)
    }

    /// Returns a row's position for a message, such as `line 3` or `logs/a.csv, line 3`.
    pub(crate) fn position(&self, row: usize) -> String {
        let Origin { file, line } = self.origins[row];
        match (&self.files[file as usize], line) {
            ((name, _), 0) if name.is_empty() => "events".to_owned(),
            ((name, _), 0) => name.clone(),
            ((name, unit), _) if name.is_empty() => format!("{unit} {line}"),
            ((name, unit), _) => format!("{name}, {unit} {line}"),
        }
    }

    /// Keeps only these rows.
    pub(crate) fn select(&mut self, rows: &[usize]) {
        for column in self
            .all
            .iter_mut()
            .filter(|column| column.ends.len() == self.rows)
        {
            *column = Column {
                files: std::mem::take(&mut column.files),
                has_measurements: column.has_measurements,
                ..Column::from_cells(&column.name, rows.iter().map(|row| column.cell(*row)))
            };
        }
        self.origins = rows.iter().map(|row| self.origins[*row]).collect();
        self.rows = rows.len();
    }

    /// Appends the table of one file, with a constant column for each placeholder of its path.
    pub(crate) fn append(
        &mut self,
        mut other: Self,
        file: &str,
        values: &[(String, String)],
    ) -> Result<(), String> {
        for (name, value) in values {
            if other.get(name).is_ok_and(Column::varies) {
                return Err(format!(
                    "`{name}` is a placeholder and also a column that varies; rename the placeholder"
                ));
            }
            other.all.retain(|column| column.name != *name);
            other.all.push(Column::from_cells(
                name,
                std::iter::repeat_n(value, other.rows),
            ));
        }

        let start = self.rows;
        let end = start + other.rows;
        let file_index = self.files.len() as u32;
        check_size(end, self.loaded().count())?;

        for column in other.all {
            let target = self.column_to_extend(&column.name);
            target.files.push(file_index);
            target.has_measurements |= column.has_measurements;
            if column.ends.len() == other.rows {
                target.pad(start);
                column.cells().for_each(|cell| target.push(cell));
            }
        }
        for column in &mut self.all {
            if !column.ends.is_empty() {
                column.pad(end);
            }
        }

        for origin in other.origins {
            self.origins.push(Origin {
                file: file_index,
                ..origin
            });
        }
        self.files.push((file.to_owned(), other.files[0].1));
        for remark in other.remarks {
            self.remarks.push(format!("{file}: {remark}"));
        }
        other.guesses.retain(|guess| !self.guesses.contains(guess));
        self.guesses.append(&mut other.guesses);
        self.separator = self.separator.or(other.separator);
        self.rows = end;
        Ok(())
    }

    /// Returns a column of this name that has no cells of the next file yet. It is created if necessary.
    fn column_to_extend(&mut self, name: &str) -> &mut Column {
        let index = self
            .all
            .iter()
            .position(|column| column.name == name && column.ends.len() <= self.rows)
            .unwrap_or(self.all.len());
        if index == self.all.len() {
            self.all.push(Column::new(name));
        }
        &mut self.all[index]
    }

    /// Parses JSON or delimited text. Only the wanted columns are filled, and those that may label the rows or
    /// hold flags. An exported chart is read whole and unpivoted.
    pub(crate) fn text(text: &str, wanted: Wanted<'_>) -> Result<Self, String> {
        if is_json(text) {
            return json::read(text, wanted);
        }

        let records = Records::new(text)?;
        let mut all: Vec<Column> = (1..)
            .zip(&records.names)
            .map(|(number, name)| match name.as_str() {
                "" => Column::new(&format!("column {number}")),
                name => Column::new(name),
            })
            .collect();
        let is_chart = wide::is_chart(&records.names);

        let mut filled: Vec<usize> = Vec::new();
        let mut others: Vec<usize> = Vec::new();
        let mut lines = Vec::new();
        let remarks = records.for_each(|record| {
            if lines.is_empty() {
                (filled, others) = (0..all.len()).partition(|&index| {
                    let (name, cell) = (&all[index].name, record.cell(index));
                    let is_text = cell.starts_with(char::is_alphabetic) && number(cell).is_none();
                    is_chart
                        || is_text
                        || (wanted.column)(name)
                        || Name::new(name).could_label_rows()
                });
            }
            others.retain(|&index| all[index].push_flag(record.cell(index)));
            for &index in &filled {
                all[index].push(record.cell(index));
            }
            lines.push(record.line() as u32);
            check_size(lines.len(), filled.len())
        })?;

        let mut table = Self::new(all, "line", lines.into_iter());
        table.remarks = remarks;
        table.separator = Some(records.separator);
        if is_chart {
            table.unpivot_chart()?;
        }
        Ok(table)
    }

    fn parquet(bytes: &[u8], is_wanted: &dyn Fn(&str) -> bool) -> Result<Self, String> {
        let mut table = ParquetTable::open(bytes)?;
        let rows = table.rows();
        check_size(rows, 1)?;

        let mut all: Vec<Column> = table.names().iter().map(|name| Column::new(name)).collect();
        let is_needed = |name: &str| is_wanted(name) || Name::new(name).could_label_rows();
        // The needed columns come first, because all share one limit on their text.
        let mut columns: Vec<_> = all.iter_mut().enumerate().collect();
        columns.sort_by_key(|(_, column)| !is_needed(&column.name));
        for (index, column) in columns {
            // Timestamps and lists are an error only if they are used.
            if !table.is_readable(index) {
                continue;
            }
            let read = table.read_column(index, &mut |value| match value {
                ParquetValue::Text(text) => column.push(text),
                ParquetValue::Number(number) => {
                    // Writing to a string cannot fail.
                    let _ = write!(column.text, "{number}");
                    column.push("");
                }
            });
            if is_needed(&column.name) {
                read.map_err(|problem| format!("column `{}` {problem}", column.name))?;
            } else if read.is_err() || column.cells().any(is_measurement) {
                column.discard();
            }
        }
        Ok(Self::new(all, "row", 1..=rows as u32))
    }
}

/// Adds the remedy to a remark such as `read as Big5`.
pub(crate) fn guessed_encoding(remark: &str) -> String {
    format!("{remark}, so save the file as UTF-8 if a name looks wrong")
}

fn check_size(rows: usize, columns: usize) -> Result<(), String> {
    if rows > MAX_ROWS {
        return Err(format!("at least {rows} rows; the limit is {MAX_ROWS}"));
    }
    check_shape(rows, columns)
}
