//! Builds the frames that a run writes, column by column. `docs/tables.md` describes them.

use std::collections::BTreeSet;

use harness_core::axes::Axes;
use polars::prelude::{Column, DataFrame, DataType, NamedFrom, Series};

use crate::csv::AXIS_PREFIX;
use crate::tidy::axis_columns;
use crate::{column, table};

/// The columns of a confidence interval.
pub const INTERVAL: [&str; 2] = ["ci_low", "ci_high"];
/// The columns of the range over the replicates.
pub const RANGE: [&str; 2] = ["min", "max"];
/// The columns of the 10 % and 90 % quantiles over the replicates.
pub const DECILES: [&str; 2] = ["q10", "q90"];

/// A frame with one row for each element of a slice.
#[must_use]
pub struct FrameBuilder<'a, Row> {
    rows: &'a [Row],
    columns: Vec<Column>,
    /// The index of the first axis among the columns, and the axes of each row.
    axes: (usize, Vec<&'a Axes>),
}

impl<'a, Row> FrameBuilder<'a, Row> {
    /// Creates a frame without columns.
    pub const fn new(rows: &'a [Row]) -> Self {
        Self {
            rows,
            columns: Vec::new(),
            axes: (0, Vec::new()),
        }
    }

    /// Adds a typed column for each axis. An axis whose name another column has gets the prefix `axis.`.
    pub fn axes(mut self, axes: impl Fn(&'a Row) -> &'a Axes) -> Self {
        self.axes = (self.columns.len(), self.rows.iter().map(axes).collect());
        self
    }

    /// Adds a column of text.
    pub fn text<T: Into<Option<&'a str>>>(self, name: &str, value: impl Fn(&'a Row) -> T) -> Self {
        let values = self.rows.iter().map(|row| value(row).into()).collect();
        self.with(texts(name, values))
    }

    /// Adds a column of text that is formatted for each row.
    pub fn string(self, name: &str, value: impl Fn(&'a Row) -> String) -> Self {
        let values: Vec<String> = self.rows.iter().map(value).collect();
        self.with(texts(name, values.iter().map(|it| Some(&**it)).collect()))
    }

    /// Adds a column of text with a line for each element of a list.
    pub fn lines<'t>(self, name: &str, lines: impl Fn(&'a Row) -> Option<&'t Vec<String>>) -> Self {
        let values = self.rows.iter().map(|row| Some(lines(row)?.join("\n")));
        self.with(column(name, values))
    }

    /// Adds a column of floats.
    pub fn float<T: Into<Option<f64>>>(self, name: &str, value: impl Fn(&'a Row) -> T) -> Self {
        let values = self.rows.iter().map(|row| value(row).into()).collect();
        self.with(floats(name, values))
    }

    /// Adds two columns of floats, such as [`INTERVAL`]. Both are null where the pair does not apply.
    pub fn ends(self, [low, high]: [&str; 2], ends: impl Fn(&'a Row) -> Option<[f64; 2]>) -> Self {
        self.float(low, |row| ends(row).map(|ends| ends[0]))
            .float(high, |row| ends(row).map(|ends| ends[1]))
    }

    /// Adds a column of integers. They are signed, so that a difference cannot wrap around.
    pub fn count(self, name: &str, value: impl Fn(&'a Row) -> usize) -> Self {
        let values = self.rows.iter().map(value).collect();
        self.with(counts(name, values))
    }

    /// Adds a column of booleans.
    pub fn flag(self, name: &str, value: impl Fn(&'a Row) -> bool) -> Self {
        let values = self.rows.iter().map(value).collect();
        self.with(flags(name, values))
    }

    /// Adds a column whose type is that of its values.
    pub fn column<T, Kind: ?Sized>(self, name: &str, value: impl Fn(&'a Row) -> T) -> Self
    where
        Series: NamedFrom<Vec<T>, Kind>,
    {
        let values = self.rows.iter().map(value);
        self.with(column(name, values))
    }

    fn with(mut self, column: Column) -> Self {
        self.columns.push(column);
        self
    }

    /// Returns the frame.
    pub fn finish(self) -> DataFrame {
        assemble(self.columns, self.axes.0, &self.axes.1)
    }
}

/// Converts the integer columns of the `real` axes to floats, so that the tables of all runs have the same types.
pub fn with_real_axes(frame: DataFrame, real: &BTreeSet<String>) -> DataFrame {
    let convert = |column: Column| {
        let name = column.name().as_str();
        let axis = name.strip_prefix(AXIS_PREFIX).unwrap_or(name);
        if *column.dtype() == DataType::Int64 && real.contains(axis) {
            column.cast(&DataType::Float64).unwrap_or(column)
        } else {
            column
        }
    };
    table(frame.into_columns().into_iter().map(convert).collect())
}

// These functions are not generic, so they are optimised with this crate.

fn texts(name: &str, values: Vec<Option<&str>>) -> Column {
    Column::new(name.into(), values)
}

fn floats(name: &str, values: Vec<Option<f64>>) -> Column {
    Column::new(name.into(), values)
}

fn flags(name: &str, values: Vec<bool>) -> Column {
    Column::new(name.into(), values)
}

fn counts(name: &str, values: Vec<usize>) -> Column {
    let values = values.into_iter().map(i64::try_from);
    column(name, values.map(|value| value.unwrap_or(i64::MAX)))
}

fn assemble(mut columns: Vec<Column>, index: usize, points: &[&Axes]) -> DataFrame {
    let is_taken = |name: &str| columns.iter().any(|column| column.name().as_str() == name);
    let axes = axis_columns(&points.iter().copied(), is_taken);
    columns.splice(index..index, axes);
    table(columns)
}
