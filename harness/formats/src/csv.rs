//! CSV files: written from data frames, read row by row.
//!
//! The `csv` crate does both. polars writes `100.0` where reports have `100`, and its reader names neither
//! the line of a damaged row nor a row that is too short.
//!
//! Text that a spreadsheet would evaluate as a formula is written with a leading apostrophe, which reading
//! removes again.

use std::borrow::Cow;
use std::fmt::Display;
use std::path::Path;
use std::str::FromStr;

use polars::prelude::{AnyValue, Column, DataFrame};

use crate::csv_order::Examples;
use crate::error::ReportError;
use crate::summaries::Summary;

/// The prefix of the columns that hold axes.
pub const AXIS_PREFIX: &str = "axis.";

/// The intended reader of a file.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Audience {
    /// Reports: `1` for one, and axes by their names alone.
    Report,
    /// Other tools, which infer the type of a column from its first rows: `1.0` for one.
    Tool,
}

/// Returns the shortest digits that parse to the same bits.
pub fn number(value: f64) -> String {
    let mut text = format!("{value:?}");
    text.truncate(text.strip_suffix(".0").unwrap_or(&text).len());
    text
}

/// Encodes a table that comes in one or more parts with the same columns.
pub fn write(parts: impl IntoIterator<Item = DataFrame>, audience: Audience) -> Vec<u8> {
    encode(parts.into_iter(), audience, None)
}

/// Encodes a table of an export. A few rows move to the top if the first ones would hide the type of a column.
pub fn write_export(parts: impl IntoIterator<Item = DataFrame>) -> Vec<u8> {
    encode(parts.into_iter(), Audience::Tool, Some(Examples::default()))
}

fn encode(
    parts: impl Iterator<Item = DataFrame>,
    audience: Audience,
    mut examples: Option<Examples>,
) -> Vec<u8> {
    let mut file = csv::Writer::from_writer(Vec::new());
    let mut header_end = None;
    for part in parts {
        if header_end.is_none() {
            let names = part.columns().iter().map(|column| column.name().as_str());
            record(
                &mut file,
                names.map(|name| match audience {
                    Audience::Report => name.strip_prefix(AXIS_PREFIX).unwrap_or(name),
                    Audience::Tool => name,
                }),
            );
            header_end = Some(length(&mut file));
        }

        let mut columns: Vec<_> = part
            .columns()
            .iter()
            .map(|column| column_fields(column, audience))
            .collect();
        let mut fields = Vec::new();
        for _ in 0..part.height() {
            fields.extend(columns.iter_mut().filter_map(Iterator::next));
            if let Some(examples) = &mut examples
                && examples.is_example(&fields)
            {
                let start = length(&mut file);
                record(&mut file, fields.iter());
                examples.push(start..length(&mut file));
            } else {
                record(&mut file, fields.iter());
            }
            fields.clear();
        }
    }

    // Flushing to a vector cannot fail.
    let mut bytes = file.into_inner().unwrap_or_default();
    if let (Some(examples), Some(top)) = (examples, header_end) {
        examples.move_to_top(&mut bytes, top);
    }
    bytes
}

/// Returns the number of bytes that have been written.
fn length(file: &mut csv::Writer<Vec<u8>>) -> usize {
    // Flushing to a vector cannot fail.
    drop(file.flush());
    file.get_ref().len()
}

/// Formats the values of a column.
fn column_fields(column: &Column, audience: Audience) -> impl Iterator<Item = Cow<'_, str>> {
    let fields = || {
        column
            .as_materialized_series()
            .iter()
            .map(move |value| field(value, audience))
    };
    let marks = match audience {
        Audience::Report => integer_marks(fields()),
        Audience::Tool => None,
    };
    fields().map(move |field| match marks {
        Some([before, after]) if is_integer(&field) => format!("{before}{field}{after}").into(),
        _ => field,
    })
}

/// polars infers the type of a column from this many rows.
pub(crate) const INFERRED_ROWS: usize = 100;

fn is_integer(field: &str) -> bool {
    field.parse::<i128>().is_ok()
}

/// Returns what to write before and after the integers of a column whose first rows would hide its type: `1.0` among
/// other numbers, and `'1` among words.
fn integer_marks<'a>(mut fields: impl Iterator<Item = Cow<'a, str>>) -> Option<[&'static str; 2]> {
    let is_other = |field: &Cow<'_, str>| !field.is_empty() && !is_integer(field);
    if fields
        .by_ref()
        .take(INFERRED_ROWS)
        .any(|field| is_other(&field))
    {
        return None;
    }

    let others = fields.filter(is_other);
    let has_words = others.map(|field| field.parse::<f64>().is_err()).max()?;
    Some(if has_words { ["'", ""] } else { ["", ".0"] })
}

/// Removes those marks from an axis value, whose own encoding has neither.
pub(crate) fn unmarked(field: &str) -> &str {
    let integer = field.strip_prefix('\'').or(field.strip_suffix(".0"));
    integer.filter(|text| is_integer(text)).unwrap_or(field)
}

/// Encodes rows of text. For a long table this takes less time and memory than a data frame.
pub(crate) fn write_rows<'a, const N: usize>(
    header: [&'a str; N],
    rows: impl Iterator<Item = [Cow<'a, str>; N]>,
) -> Vec<u8> {
    write_texts(std::iter::once(header.map(Cow::from)).chain(rows))
}

/// Encodes rows of text whose first is the header. Unlike a data frame's, its names may repeat.
pub fn write_texts(rows: impl IntoIterator<Item: IntoIterator<Item: AsRef<str>>>) -> Vec<u8> {
    let mut file = csv::WriterBuilder::new()
        .flexible(true)
        .from_writer(Vec::new());
    for row in rows {
        record(&mut file, row.into_iter());
    }
    // Flushing to a vector cannot fail.
    file.into_inner().unwrap_or_default()
}

/// Returns whether a field is a formula after any apostrophes. Counting those keeps escaping reversible.
fn needs_escape(field: &str) -> bool {
    let rest = field.trim_start_matches('\'');
    rest.starts_with(['=', '+', '-', '@', '\t', '\r']) && rest.parse::<f64>().is_err()
}

fn unescape(field: &str) -> &str {
    let rest = field.strip_prefix('\'').filter(|rest| needs_escape(rest));
    rest.unwrap_or(field)
}

fn record<T: AsRef<str>>(file: &mut csv::Writer<Vec<u8>>, mut fields: impl Iterator<Item = T>) {
    let written = fields
        .try_for_each(|field| {
            let field = field.as_ref();
            if needs_escape(field) {
                file.write_field(["'", field].concat())
            } else {
                file.write_field(field)
            }
        })
        .and_then(|()| file.write_record(None::<&[u8]>));
    // Writing to a vector cannot fail, and all rows are as long as the header.
    debug_assert!(written.is_ok(), "{written:?}");
}

fn field(value: AnyValue<'_>, audience: Audience) -> Cow<'_, str> {
    match value {
        AnyValue::Null => "".into(),
        AnyValue::String(text) => text.into(),
        AnyValue::Float64(value) if audience == Audience::Report => number(value).into(),
        AnyValue::Float64(value) => format!("{value:?}").into(),
        AnyValue::Int64(integer) => integer.to_string().into(),
        AnyValue::UInt32(integer) => integer.to_string().into(),
        AnyValue::UInt64(integer) => integer.to_string().into(),
        other => other.to_string().into(),
    }
}

/// Returns the first line of a file, which Git may have checked out with CRLF.
pub fn first_line(bytes: &[u8]) -> &str {
    let line = bytes.split(|byte| b"\r\n".contains(byte)).next();
    std::str::from_utf8(line.unwrap_or_default()).unwrap_or_default()
}

/// One row of a file, for messages that name its line.
pub struct Row<'a> {
    path: &'a Path,
    columns: &'a [&'a str],
    line: u64,
    record: csv::StringRecord,
}

impl Row<'_> {
    /// Returns an error that names this row's file and line.
    pub fn damaged(&self, message: impl Into<String>) -> ReportError {
        damaged(self.path, self.line, message)
    }

    /// Returns the field at an index.
    pub fn field_at(&self, index: usize) -> &str {
        unescape(self.record.get(index).unwrap_or_default())
    }

    /// Returns the field of a column. Columns are searched from the right, because an axis may have the same name.
    pub fn text(&self, column: &str) -> Result<&str, ReportError> {
        self.columns
            .iter()
            .rposition(|name| *name == column)
            .and_then(|index| self.record.get(index))
            .map(unescape)
            .ok_or_else(|| self.damaged(format!("there is no column `{column}`")))
    }

    /// Parses the field of a column.
    pub fn value<T: FromStr<Err: Display>>(&self, column: &str) -> Result<T, ReportError> {
        let text = self.text(column)?;
        text.parse()
            .map_err(|error| self.damaged(format!("column `{column}`: `{text}`: {error}")))
    }

    /// Like [`Row::value`], with a parser whose error is a message.
    pub fn decoded<T>(
        &self,
        column: &str,
        decode: impl Fn(&str) -> Result<T, String>,
    ) -> Result<T, ReportError> {
        decode(self.text(column)?)
            .map_err(|error| self.damaged(format!("column `{column}`: {error}")))
    }

    /// Reads a median with its range. The column `count` gives the number of replicates.
    pub fn summary(&self, count: &str) -> Result<Summary, ReportError> {
        Ok(Summary {
            n: self.value(count)?,
            median: self.value("median")?,
            low: self.value("low")?,
            high: self.value("high")?,
        })
    }
}

fn damaged(path: &Path, line: u64, message: impl Into<String>) -> ReportError {
    ReportError::Damaged {
        path: path.to_owned(),
        line,
        message: message.into(),
    }
}

/// Returns the names of a file's columns.
pub fn header(path: &Path, bytes: &[u8]) -> Result<Vec<String>, ReportError> {
    read_header(path, bytes, &mut csv::Reader::from_reader(bytes))
}

fn read_header(
    path: &Path,
    bytes: &[u8],
    reader: &mut csv::Reader<&[u8]>,
) -> Result<Vec<String>, ReportError> {
    let header = reader
        .headers()
        .map_err(|error| csv_error(path, bytes, &error))?;
    Ok(header.iter().map(unescape).map(str::to_owned).collect())
}

/// Returns all rows, after checking that the header is as expected.
pub fn rows<'a>(
    path: &'a Path,
    bytes: &[u8],
    columns: &'a [&'a str],
) -> Result<Vec<Row<'a>>, ReportError> {
    if bytes.is_empty() {
        return Err(damaged(path, 1, "the file is empty"));
    }

    let mut reader = csv::Reader::from_reader(bytes);
    let header = read_header(path, bytes, &mut reader)?;
    if header != columns {
        let message = format!(
            "the columns are `{}`, not `{}`",
            header.join(","),
            columns.join(",")
        );
        return Err(damaged(path, 1, message));
    }

    // A truncated file ends inside a row, whose remainder might still parse as a shorter number.
    if bytes.last() != Some(&b'\n') {
        let line = line_of(bytes, bytes.len());
        return Err(damaged(path, line, "the file ends inside this line"));
    }

    reader
        .into_records()
        .map(|record| {
            let record = record.map_err(|error| csv_error(path, bytes, &error))?;
            let line = record.position().map_or(0, csv::Position::line);
            Ok(Row {
                path,
                columns,
                line,
                record,
            })
        })
        .collect()
}

/// Returns the line number, from 1, of a byte offset.
fn line_of(bytes: &[u8], offset: usize) -> u64 {
    bytes[..offset].split(|byte| *byte == b'\n').count() as u64
}

fn csv_error(path: &Path, bytes: &[u8], error: &csv::Error) -> ReportError {
    let line = error.position().map_or(1, csv::Position::line);
    let message = match error.kind() {
        csv::ErrorKind::UnequalLengths {
            expected_len, len, ..
        } => format!("the line has {len} of the header's {expected_len} columns"),
        csv::ErrorKind::Utf8 { .. } => {
            // The reader's position may be that of the row before; count up to the first bad byte.
            let valid = std::str::from_utf8(bytes).map_or_else(|e| e.valid_up_to(), str::len);
            return damaged(path, line_of(bytes, valid), "not UTF-8 text");
        }
        _ => error.to_string(),
    };
    damaged(path, line, message)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{column, table};

    #[test]
    fn the_first_rows_of_an_export_show_the_types_of_its_columns() {
        let export = |rows: u64| {
            let all = || 0..rows;
            let name = |row| if row == 130 { "auto\n" } else { "5" };
            let bytes = write_export([table(vec![
                column("row", all()),
                column("step", all().map(|row| (row >= 110).then_some(row))),
                column("batch", all().map(name)),
            ])]);
            String::from_utf8(bytes).expect("text")
        };

        let text = export(140);
        let top = "row,step,batch\n0,,5\n110,110,5\n130,130,\"auto\n\"\n1,,5\n2,,5\n";
        assert!(text.starts_with(top), "{text}");
        assert!(text.contains("\n109,,5\n111,111,5\n") && text.ends_with("\n139,139,5\n"));
        assert_eq!(text.lines().count(), 142);
        assert!(export(105).starts_with("row,step,batch\n0,,5\n1,,5\n"));
    }

    #[test]
    fn formulas_are_written_as_text_and_read_back() {
        let texts = [
            "=1+1", "+a", "-a", "@a", "\t=1", "'=1", "''=1", "'a", "-1.5", "-inf", "a=1",
        ];
        let bytes = write(
            [table(vec![column("=name", texts.into_iter())])],
            Audience::Report,
        );
        assert_eq!(
            String::from_utf8_lossy(&bytes),
            "'=name\n'=1+1\n'+a\n'-a\n'@a\n'\t=1\n''=1\n'''=1\n'a\n-1.5\n-inf\na=1\n"
        );
        let rows = rows(Path::new("a.csv"), &bytes, &["=name"]).expect("a valid file");
        let read: Vec<&str> = rows.iter().map(|row| row.field_at(0)).collect();
        assert_eq!(read, texts);
        assert_eq!(rows[0].text("=name").ok(), Some("=1+1"));
    }
}
