//! Reads a user's table and fits it to the dataset that it replaces.

use std::collections::BTreeSet;

use harness_core::user_file::excerpt;
use harness_report::{ParquetTable, ParquetValue};
use kit_files::limits::check_table_file;
use kit_files::memory::read_file;
use kit_files::number::{is_in_range, range_error};
use kit_files::obstacles::Obstacles;
use kit_files::prepare::Prepared;
use kit_files::sparse::{SparseRows, is_sparse};
use kit_files::table;
use kit_files::text::{decode, lines};
use kit_tables::Moments;

use super::copy::Csv;
use super::given::Options;
use super::replaced::{ReplacedDataset, RowKind, WHITES};
use super::{MAX_LABELS, PARQUET, numpy, quote_labels, ratings};

/// Rescaled pixels count as integer levels if all are closer than this to an integer.
const LEVEL_TOLERANCE: f64 = 0.15;

/// A user's features and labels.
#[derive(Debug)]
pub(super) struct Table(Prepared);

/// Returns the minimum and the maximum.
fn extremes<'a>(values: impl Iterator<Item = &'a f64>) -> (f64, f64) {
    values.fold((f64::INFINITY, f64::NEG_INFINITY), |(low, high), value| {
        (low.min(*value), high.max(*value))
    })
}

/// Lists the first few classes, each with its value unless that is its name.
fn describe_classes(names: &[String], values: &[f64]) -> String {
    let mut classes = Vec::new();
    for (name, value) in names.iter().zip(values).take(MAX_LABELS) {
        let label = quote_labels(std::iter::once(name.as_str()));
        if *name == value.to_string() {
            classes.push(label);
        } else {
            classes.push(format!("{label} ({value})"));
        }
    }

    if names.len() > MAX_LABELS {
        classes.push("…".to_owned());
    }
    classes.join(", ")
}

/// Drops the last features if they are 0 in every row. A LIBSVM file cannot hold them, and the width of a table
/// changes some results.
fn drop_zero_columns(table: &mut Prepared) {
    let width = table.features.len();
    let has_values = |column: &Vec<f64>| column.iter().any(|value| value.abs() > 0.0);
    let last = table.features.iter().rposition(has_values);
    table.features.truncate(last.map_or(width, |last| last + 1));

    let remark = match width - table.features.len() {
        0 => return,
        1 => "ignored the last feature, which is always 0".to_owned(),
        count => format!("ignored the last {count} features, which are always 0"),
    };
    table.remarks.push(remark);
}

/// Returns the column and the value of the first entry that is too large.
fn first_out_of_range(rows: &SparseRows) -> Option<(u32, f64)> {
    rows.entries
        .iter()
        .copied()
        .find(|(_, value)| !is_in_range(*value))
}

/// Refuses a value that a delimited file may not hold, because the run's copy of the table is such a file.
fn check_magnitudes(rows: &SparseRows, text: &str) -> Result<(), String> {
    let Some((column, value)) = first_out_of_range(rows) else {
        return Ok(());
    };

    let (line, _) = lines(text)
        .find(|(_, line)| {
            SparseRows::read(line).is_ok_and(|row| first_out_of_range(&row).is_some())
        })
        .unwrap_or_default();
    Err(format!(
        "line {line}, index {}: {}; correct the file",
        column + 1,
        range_error(&format!("{value:e}"))
    ))
}

/// Adds the columns of a named pandas index to `without` if they identify the rows. Returns a note on each column of
/// the index about which the user's options say nothing.
fn drop_pandas_index(
    parquet: &mut ParquetTable<'_>,
    options: &Options,
    without: &mut Vec<String>,
) -> Vec<String> {
    let names = parquet.names();
    let mut remarks = Vec::new();
    for index in parquet.pandas_index() {
        let (name, number) = (&names[index], (index + 1).to_string());
        let mut given = options
            .file
            .without
            .iter()
            .chain(&options.file.keep)
            .chain(&options.preparation.label);
        if options.file.row_numbers == Some(false)
            || given.any(|given| given.eq_ignore_ascii_case(name) || *given == number)
        {
            continue;
        }

        // An index with repeated values may hold the labels. An unreadable one, such as a date, is no feature.
        let mut values = BTreeSet::new();
        let read = parquet.read_column(index, &mut |value| {
            values.insert(format!("{value:?}"));
        });
        let name = excerpt(name);
        if read.is_ok() && values.len() < parquet.rows() {
            remarks.push(format!(
                "column `{name}` belongs to the pandas index but is kept (`without={number}` drops it)"
            ));
        } else {
            remarks.push(format!(
                "ignored column `{name}`, which is the pandas index (`row-numbers=no` keeps it)"
            ));
            without.push(number);
        }
    }
    remarks
}

impl Table {
    /// Reads a file in any supported format.
    pub(super) fn read(
        path: &str,
        options: &Options,
        target: &ReplacedDataset,
    ) -> Result<Self, Obstacles> {
        check_table_file(path, &options.file)?;
        let bytes = read_file(path)?;

        if let Some(table) = numpy::table(&bytes, &options.file)? {
            return Self::prepare(table, options, target);
        }
        if !bytes.starts_with(PARQUET) {
            let text = decode(&bytes, &options.file)?;
            let mut table = Self::parse(&text.text, options, target)?;
            table.0.remarks.extend(text.remark);
            return Ok(table);
        }

        let mut parquet = ParquetTable::open(&bytes)?;
        let names = parquet.names();
        let rows = parquet.rows();
        let mut file = options.file.clone();
        let remarks = drop_pandas_index(&mut parquet, options, &mut file.without);
        let mut table = table::Table::from_columns(names, rows, &file, |index, sink| {
            parquet.read_column(index, &mut |value| match value {
                ParquetValue::Number(number) => sink.number(number),
                ParquetValue::Text(text) => sink.text(text),
            })
        })?;
        table.remarks.extend(remarks);
        Self::prepare(table, options, target)
    }

    /// Reads a delimited, ARFF or LIBSVM text.
    pub(super) fn parse(
        text: &str,
        options: &Options,
        target: &ReplacedDataset,
    ) -> Result<Self, Obstacles> {
        if !is_sparse(text) {
            let table = table::Table::read_for_preparation(text, &options.file)?;
            return Self::prepare(table, options, target);
        }
        if options.preparation.label.is_some() || options.file.header.is_some() {
            let problem =
                "`label` and `header` do not apply to LIBSVM files, where labels come first";
            return Err(problem.to_owned().into());
        }

        let rows = SparseRows::read(text)?;
        check_magnitudes(&rows, text)?;
        // The format omits trailing zeros. Images have a known width, and other tables only their own.
        let width = if target.kind.has_pixels() {
            target.features
        } else {
            rows.width
        };

        let mut table = table::Table::from_sparse(&rows, width, &options.file)?;
        table.remarks.push("LIBSVM format".to_owned());
        if rows.width < width {
            let name = &target.name;
            let remark = format!("padded with zeros to the {width} columns of `{name}`");
            table.remarks.push(remark);
        }
        Self::prepare(table, options, target)
    }

    /// Splits a table into features and labels, and standardises the features if requested.
    fn prepare(
        mut table: table::Table,
        options: &Options,
        target: &ReplacedDataset,
    ) -> Result<Self, Obstacles> {
        if target.kind == RowKind::Ratings {
            ratings::check(&table)?;
        }
        let class_names = std::mem::take(&mut table.classes);
        let mut prepared = table.prepare(&options.preparation, target.classes())?;

        let name = |class: &String| Some(class_names.get(class.parse::<usize>().ok()?)?.as_str());
        let names: Option<Vec<&str>> = prepared.classes.iter().map(name).collect();
        if let Some(names) = names
            && !names.is_empty()
        {
            let remark = format!("its classes are {}", quote_labels(names.into_iter()));
            prepared.remarks.push(remark);
        }

        if target.kind == RowKind::Features {
            drop_zero_columns(&mut prepared);
        }
        if options.standardise {
            for column in &mut prepared.features {
                Moments::of(1, column.chunks_exact(1)).standardise(column);
            }
        }
        Ok(Self(prepared))
    }

    /// Returns the table as CSV with the labels last, and a summary.
    ///
    /// # Errors
    /// A shape or a pixel range that does not fit the dataset.
    pub(super) fn fit(
        mut self,
        target: &ReplacedDataset,
        options: &Options,
    ) -> Result<(Csv, String), String> {
        let rows = self.0.features.first().map_or(0, Vec::len);
        let width = self.0.features.len();
        let mut summary = format!("{rows} rows of {width} numbers");
        if let Err(needed) = target.check_shape(rows, width) {
            return Err([vec![summary, needed], self.0.remarks].concat().join("; "));
        }

        if target.kind.has_pixels() {
            self.rescale(target, options.white)?;
        }
        let Self(mut table) = self;
        if target.kind == RowKind::Images && rows > target.rows {
            let remark =
                "experiments that use a fixed number of images draw them at random from all rows";
            table.remarks.push(remark.to_owned());
        }

        let mut names: Vec<String> = (1..=width).map(|column| format!("x{column}")).collect();
        if target.kind.has_label() {
            names.push("label".to_owned());
            let values = target.label_values(&table.classes);
            let labels = table.labels.iter().map(|label| values[*label as usize]);
            table.features.push(labels.collect());

            let classes = describe_classes(&table.classes, &values);
            summary = format!(
                "{summary}, classes {classes} in column {}",
                table.label_column
            );
        }

        table.remarks.insert(0, summary);
        Ok((
            Csv::Columns(names.join(","), table.features),
            table.remarks.join("; "),
        ))
    }

    /// Rescales the pixels to the range of the shipped images.
    ///
    /// # Errors
    /// The file's own range cannot be inferred.
    fn rescale(&mut self, target: &ReplacedDataset, white: Option<f64>) -> Result<(), String> {
        let columns = &mut self.0.features;
        let target_white = target.white;
        let (low, high) = extremes(columns.iter().flatten());

        let equals = |a: f64, b: f64| a.total_cmp(&b).is_eq();
        let usual = WHITES.into_iter().find(|white| equals(*white, high));
        let source_white = match white {
            Some(white) => white,
            None if high <= target_white && (high > 1.0 || equals(target_white, 1.0)) => {
                target_white
            }
            None => usual.unwrap_or(f64::NAN),
        };
        if low < 0.0 || high > source_white || source_white.is_nan() {
            return Err(format!(
                "pixel values range from {low} to {high}, but in `{}` black is 0 and white is \
                 {target_white}; give the file's value of white with `white=VALUE`",
                target.name
            ));
        }
        if equals(source_white, target_white) {
            return Ok(());
        }

        let scaled = |value: f64| value * target_white / source_white;
        // Restore integer levels that another program rounded on its own scale.
        let are_levels = target_white > 1.0
            && columns
                .iter()
                .flatten()
                .map(|value| scaled(*value))
                .all(|value| (value - value.round()).abs() < LEVEL_TOLERANCE);
        for value in columns.iter_mut().flatten() {
            let new = scaled(*value);
            *value = if are_levels { new.round() } else { new };
        }

        let remark = format!("rescaled pixels from 0–{source_white} to 0–{target_white}");
        self.0.remarks.push(remark);
        Ok(())
    }
}
