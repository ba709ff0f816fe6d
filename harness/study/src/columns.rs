//! Reads a CSV or Parquet table of results as columns of text.

use std::fmt::Write as _;

use foldhash::fast::FixedState;
use harness_core::Value;
use harness_core::user_file::excerpt;
use harness_formats::parquet_table::{ParquetTable, ParquetValue};
use indexmap::IndexSet;
use kit_files::Options;
use kit_files::number::is_missing;

/// The axis value of an empty cell.
pub(super) const NONE: &str = "none";

/// One column. Its cells share a buffer.
#[derive(Clone, Debug, Default)]
pub(super) struct Column {
    pub(super) name: String,
    text: String,
    ends: Vec<usize>,
}

impl Column {
    fn new(name: &str) -> Self {
        Self {
            name: name.trim().to_owned(),
            ..Self::default()
        }
    }

    fn push(&mut self, cell: &str) {
        self.text.push_str(cell.trim_ascii());
        self.ends.push(self.text.len());
    }

    pub(super) fn cell(&self, row: usize) -> &str {
        let start = row.checked_sub(1).map_or(0, |previous| self.ends[previous]);
        &self.text[start..self.ends[row]]
    }

    pub(super) fn cells(&self) -> impl Iterator<Item = &str> {
        (0..self.ends.len()).map(|row| self.cell(row))
    }

    /// Parses every cell; `None` is an empty one.
    pub(super) fn numbers(&self) -> Result<Vec<Option<f64>>, String> {
        let parse = |(row, cell): (usize, &str)| match number(cell) {
            None if !is_empty(cell) => Err(format!(
                "line {}: `{}` in column `{}` is not a number; each cell needs the result of one run",
                row + 2,
                excerpt(cell),
                self.name
            )),
            parsed => Ok(parsed),
        };
        self.cells().enumerate().map(parse).collect()
    }

    /// Returns the sorted distinct values, and each row's index among them. `1` and `1.0` are one value.
    pub(super) fn levels(&self) -> (Vec<Value>, Vec<u32>) {
        let mut texts = IndexSet::with_hasher(FixedState::default());
        let codes: Vec<usize> = self.cells().map(|cell| texts.insert_full(cell).0).collect();
        let value = |text: &str| match text {
            "" => Value::from(NONE),
            "True" | "False" => Value::from(text == "True"),
            // Long identifiers would be rounded to the same number.
            _ if text.len() > 15 && text.bytes().all(|byte| byte.is_ascii_digit()) => {
                Value::from(text)
            }
            _ => Value::parse(text),
        };
        let mut sorted: Vec<(Value, usize)> = texts.into_iter().map(value).zip(0..).collect();
        sorted.sort();
        let (mut values, mut ranks) = (Vec::new(), vec![0; sorted.len()]);
        for (value, code) in sorted {
            if values.last() != Some(&value) {
                values.push(value);
            }
            ranks[code] = values.len() as u32 - 1;
        }
        (values, codes.into_iter().map(|code| ranks[code]).collect())
    }
}

/// Parses a number, which may be a percentage or a printed tensor. `NaN` is a number: that of a diverged run.
pub(super) fn number(cell: &str) -> Option<f64> {
    cell.parse().ok().or_else(|| {
        let inner = || cell.strip_prefix("tensor(")?.split([',', ')']).next();
        cell.strip_suffix('%').or_else(inner)?.trim().parse().ok()
    })
}

pub(super) fn is_empty(cell: &str) -> bool {
    cell == "-" || is_missing(cell)
}

/// Groups rows by their group and their code. Returns the number of groups, and each row's new group.
pub(super) fn refined(groups: &[u32], codes: &[u32]) -> (usize, Vec<u32>) {
    let mut pairs = IndexSet::with_hasher(FixedState::default());
    let keys = groups
        .iter()
        .zip(codes)
        .map(|(group, code)| u64::from(*group) << 32 | u64::from(*code));
    let groups = keys.map(|key| pairs.insert_full(key).0 as u32).collect();
    (pairs.len(), groups)
}

/// A table.
#[derive(Debug)]
pub(super) struct Columns {
    pub(super) all: Vec<Column>,
    pub(super) rows: usize,
}

impl Columns {
    /// Reads a table. Columns that are not wanted have only their name.
    pub(super) fn read(bytes: &[u8], is_wanted: &dyn Fn(&str) -> bool) -> Result<Self, String> {
        if bytes.starts_with(b"PAR1") {
            return Self::parquet(bytes, is_wanted);
        }
        let text = kit_files::text::decode(bytes, &Options::default())?.text;
        let mut text = text.trim_start_matches(['\r', '\n']);
        while text.starts_with("# ") {
            text = text.split_once('\n').map_or("", |(_, rest)| rest);
        }
        let header = text.lines().next().unwrap_or_default();
        let count = |separator: &u8| header.matches(char::from(*separator)).count();
        let separator = (*b"\t;,").into_iter().max_by_key(count).unwrap_or(b',');
        if header.contains(" - ") && header.contains("__MIN") {
            return Ok(Self::csv(text, separator, &|_| true)?.unpivoted());
        }
        Self::csv(text, separator, is_wanted)
    }

    /// Returns the column with this name.
    pub(super) fn get(&self, name: &str) -> Result<&Column, String> {
        let mut found = self.all.iter().filter(|column| column.name == name);
        match (found.next(), found.next()) {
            (Some(column), None) if column.ends.len() == self.rows => Ok(column),
            (Some(_), None) => Err(format!("column `{name}` holds neither numbers nor text")),
            (Some(_), Some(_)) => Err(format!("two columns are called `{name}`; rename one")),
            (None, _) => {
                let names: Vec<&str> = self.all.iter().map(|column| column.name.as_str()).collect();
                Err(super::unknown_column(name, &names))
            }
        }
    }

    fn csv(text: &str, separator: u8, is_wanted: &dyn Fn(&str) -> bool) -> Result<Self, String> {
        let mut reader = csv::ReaderBuilder::new()
            .delimiter(separator)
            .flexible(true)
            .from_reader(text.as_bytes());
        let header = reader.headers().map_err(|error| error.to_string())?.clone();
        let mut all: Vec<Column> = header.iter().map(Column::new).collect();
        let wanted: Vec<usize> = (0..all.len())
            .filter(|index| is_wanted(&all[*index].name))
            .collect();
        let (mut record, mut rows) = (csv::StringRecord::new(), 0);
        while reader
            .read_record(&mut record)
            .map_err(|error| error.to_string())?
        {
            // Concatenated files repeat their header, and spreadsheets end in empty rows.
            if record.as_slice() == header.as_slice() || record.as_slice().trim_ascii().is_empty() {
                continue;
            }
            if record.len() > all.len()
                && record.iter().skip(all.len()).any(|cell| !cell.is_empty())
            {
                let line = record.position().map_or(0, csv::Position::line);
                return Err(format!(
                    "line {line}: {} fields, but the header has {}",
                    record.len(),
                    all.len()
                ));
            }
            for index in &wanted {
                let cell = record.get(*index).unwrap_or_default();
                let decimal = (separator == b';').then(|| cell.replace(',', "."));
                all[*index].push(
                    decimal
                        .as_deref()
                        .filter(|text| number(text).is_some())
                        .unwrap_or(cell),
                );
            }
            rows += 1;
        }
        Ok(Self { all, rows })
    }

    fn parquet(bytes: &[u8], is_wanted: &dyn Fn(&str) -> bool) -> Result<Self, String> {
        let mut table = ParquetTable::open(bytes)?;
        let rows = table.rows();
        if rows > super::table::MAX_ROWS {
            return Err(format!(
                "{rows} rows; the limit is {}",
                super::table::MAX_ROWS
            ));
        }
        let mut all: Vec<Column> = table.names().iter().map(|name| Column::new(name)).collect();
        for (index, column) in all
            .iter_mut()
            .enumerate()
            .filter(|(_, column)| is_wanted(&column.name))
        {
            let read = table.read_column(index, &mut |value| match value {
                ParquetValue::Text(text) => column.push(text),
                ParquetValue::Number(number) => {
                    // Writing to a string cannot fail.
                    let _ = write!(column.text, "{number}");
                    column.push("");
                }
            });
            // Timestamps and lists are an error only if they are used.
            if let Some(problem) = read
                .err()
                .filter(|problem| !problem.starts_with("is of type"))
            {
                return Err(format!("column `{}` {problem}", column.name));
            }
        }
        Ok(Self { all, rows })
    }

    /// Converts the export of a Weights & Biases chart, with a column `RUN - METRIC` for each curve, to one row per
    /// run and step. A number at the end of a run's name becomes its seed.
    fn unpivoted(self) -> Self {
        let is_curve = |column: &&Column| {
            !["__MIN", "__MAX", " - _step"]
                .iter()
                .any(|end| column.name.ends_with(end))
        };
        let curves = self.all.iter().filter(is_curve);
        let curves: Vec<_> = curves
            .filter_map(|column| Some((column.name.rsplit_once(" - ")?, column)))
            .collect();
        let metrics: IndexSet<&str, FixedState> =
            curves.iter().map(|((_, metric), _)| *metric).collect();
        let names = ["group", "seed", "step"]
            .into_iter()
            .chain(metrics.iter().copied());
        let mut all: Vec<Column> = names.map(Column::new).collect();
        for ((run, metric), curve) in curves {
            let stem = run.trim_end_matches(|c: char| c.is_ascii_digit());
            let separators = ['-', '_', ' ', '='];
            let group = stem
                .trim_end_matches(separators)
                .trim_end_matches("seed")
                .trim_end_matches(separators);
            // In `lr0.1` or `resnet50`, the number belongs to the setting.
            let (group, seed) = if group == stem {
                (run, "")
            } else {
                (group, &run[stem.len()..])
            };
            for (step, value) in self.all[0]
                .cells()
                .zip(curve.cells())
                .filter(|(_, value)| !value.is_empty())
            {
                let values = metrics
                    .iter()
                    .map(|other| if *other == metric { value } else { "" });
                let cells = [group, seed, step].into_iter().chain(values);
                all.iter_mut()
                    .zip(cells)
                    .for_each(|(column, cell)| column.push(cell));
            }
        }
        Self {
            rows: all[0].ends.len(),
            all,
        }
    }
}
