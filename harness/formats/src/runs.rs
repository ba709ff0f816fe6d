//! Every recorded number, for other tools; `docs/tables.md` names every column.
//!
//! Rows are ordered by cell, then scalars before curves, then metric name and step. Cells are converted in batches,
//! so that memory use does not grow with their number.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::{once, repeat_n};

use harness_core::axes::Axes;
use harness_core::cell::Cell;
use harness_core::grid;
use harness_core::manifest::{Control, Manifest};
use harness_core::run::{Run, RunTable, is_pilot};
use harness_core::size::Size;
use harness_core::stored_names;
use harness_core::value::Value;
use polars::prelude::{Column, DataFrame, DataType};

use crate::Files;
use crate::csv::{self, AXIS_PREFIX};
use crate::error::ReportError;
use crate::frame::with_real_axes;
use crate::outcomes::{digest, reason, step};
use crate::{column, parquet, table};

/// The name of the Parquet file with one row for each cell.
pub const CELLS_FILE: &str = "cells.parquet";
/// The name of the Parquet file with one row for each number.
pub const VALUES_FILE: &str = "values.parquet";

/// The maximum number of rows in a batch, unless a single cell has more.
const MAX_BATCH_ROWS: usize = 1 << 16;

/// The sorted grid points of each experiment, and the controls of the claims that read it.
pub struct Grids<'a> {
    experiments: BTreeMap<&'a str, (Vec<Axes>, Vec<&'a Control>)>,
    /// The settings that tuning chose, for each experiment that has any.
    pub winners: BTreeMap<&'a str, Vec<Axes>>,
    /// The axes that are always columns of floats.
    pub real_axes: BTreeSet<String>,
}

impl<'a> Grids<'a> {
    /// Lists the grids of a paper at one size.
    pub fn new(manifest: &'a Manifest, size: Size) -> Self {
        let grids = manifest.experiments.iter().map(|spec| {
            let controls = manifest
                .claims
                .iter()
                .filter(|claim| claim.reads(&spec.name))
                .flat_map(|claim| &claim.controls)
                .collect();
            (spec.name.as_str(), (grid::points(spec, size), controls))
        });
        Self {
            experiments: grids.collect(),
            winners: BTreeMap::new(),
            real_axes: BTreeSet::new(),
        }
    }

    /// Returns whether a cell ran only for a control. Other cells outside the grid come from an earlier manifest.
    pub fn is_control(&self, cell: &Cell) -> bool {
        let Cell {
            experiment, axes, ..
        } = cell;
        let Some((points, controls)) = self.experiments.get(experiment.as_str()) else {
            return false;
        };
        points.binary_search(axes).is_err()
            && controls
                .iter()
                .any(|control| control.apply(experiment, axes) == *axes)
    }

    /// Returns whether a cell is a measured run of the grid, at a setting that tuning has not rejected.
    fn is_winner(&self, cell: &Cell) -> bool {
        let has = |setting| grid::has(&cell.axes, setting);
        let winners = self.winners.get(cell.experiment.as_str());
        !is_pilot(cell.replicate)
            && !self.is_control(cell)
            && winners.is_none_or(|all| all.iter().any(has))
    }
}

/// Returns the table with one row per cell, as in [`CELLS_FILE`].
pub fn cells_frame(runs: &RunTable) -> DataFrame {
    cells(runs.runs(), &axis_types(points(runs.runs())), None, false)
}

/// Returns the table with one row per recorded value, as in [`VALUES_FILE`].
pub fn values_frame(runs: &RunTable) -> DataFrame {
    values(runs.runs())
}

/// Encodes both tables as Parquet files. With `grids`, the cells get the columns `control`, `winner` and perhaps `pilot`.
pub fn as_parquet(runs: &RunTable, grids: Option<&Grids<'_>>) -> Result<Files, ReportError> {
    let [cells, values] = parts(runs.runs(), grids);
    Ok(Files::from([
        (CELLS_FILE.to_owned(), parquet::write(cells)?),
        (VALUES_FILE.to_owned(), parquet::write(values)?),
    ]))
}

/// Encodes both tables as CSV files.
pub fn as_csv(runs: &RunTable, grids: &Grids<'_>) -> Files {
    let [cells, values] = parts(runs.runs(), Some(grids));
    Files::from([
        ("cells.csv".to_owned(), csv::write_export(cells)),
        ("values.csv".to_owned(), csv::write_export(values)),
    ])
}

/// Returns the batches of both tables. The first is empty and defines the columns.
fn parts<'a>(
    runs: &'a [Run],
    grids: Option<&'a Grids<'a>>,
) -> [Box<dyn Iterator<Item = DataFrame> + 'a>; 2] {
    let axes = axis_types(points(runs));
    let marks_pilots = grids.is_some() && runs.iter().any(|run| is_pilot(run.cell.replicate));
    let batches = || once(&[][..]).chain(batches(runs));
    [
        Box::new(batches().map(move |runs| cells(runs, &axes, grids, marks_pilots))),
        Box::new(batches().map(values)),
    ]
}

/// Splits runs into batches of at most [`MAX_BATCH_ROWS`] rows, or of a single run.
fn batches(mut rest: &[Run]) -> impl Iterator<Item = &[Run]> {
    std::iter::from_fn(move || {
        let (batch, after) = rest.split_at(batch_length(rest));
        rest = after;
        (!batch.is_empty()).then_some(batch)
    })
}

/// Returns the number of runs in the first batch.
fn batch_length(runs: &[Run]) -> usize {
    let mut rows = 0;
    for (index, run) in runs.iter().enumerate() {
        let points = run.records.curves.values().map(|curve| curve.values.len());
        rows += 1 + run.records.scalars.len() + points.sum::<usize>();
        if rows > MAX_BATCH_ROWS {
            return index.max(1);
        }
    }
    runs.len()
}

fn cells(
    runs: &[Run],
    axes: &BTreeMap<&str, DataType>,
    grids: Option<&Grids<'_>>,
    marks_pilots: bool,
) -> DataFrame {
    let all = || runs.iter();
    let mut columns = vec![
        column("cell", all().map(|run| run.cell.id().to_string())),
        column("paper", all().map(|run| &*run.cell.paper)),
        column("experiment", all().map(|run| &*run.cell.experiment)),
        column("replicate", all().map(|run| run.cell.replicate)),
        column("outcome", all().map(|run| run.outcome.name())),
        column("step", all().map(|run| step(&run.outcome))),
        column("reason", all().map(|run| reason(&run.outcome))),
        column(
            "digest",
            all().map(|run| digest(&run.records, &run.outcome)),
        ),
    ];
    columns.extend(
        axes.iter()
            .map(|(name, kind)| axis(name, kind, points(runs))),
    );

    let Some(grids) = grids else {
        return table(columns);
    };

    // Last, so that the documented columns keep their positions.
    columns.push(column(
        "control",
        all().map(|run| grids.is_control(&run.cell)),
    ));
    if marks_pilots {
        let pilots = all().map(|run| is_pilot(run.cell.replicate));
        columns.push(column("pilot", pilots));
    }
    columns.push(column(
        "winner",
        all().map(|run| grids.is_winner(&run.cell)),
    ));
    with_real_axes(table(columns), &grids.real_axes)
}

/// Returns a run's scalars without a study's flags, whose names quote columns that may be private.
pub(crate) fn exported_scalars(run: &Run) -> impl Iterator<Item = (&String, &f64)> {
    let scalars = run.records.scalars.iter();
    scalars.filter(|(name, _)| !name.starts_with(stored_names::FLAG))
}

/// Returns one row per recorded number. A scalar has no step.
fn values(runs: &[Run]) -> DataFrame {
    let ids: Vec<String> = runs.iter().map(|run| run.cell.id().to_string()).collect();
    let mut cells: Vec<&str> = Vec::new();
    let mut experiments: Vec<&str> = Vec::new();
    let mut metrics: Vec<&str> = Vec::new();
    let mut steps: Vec<Option<u64>> = Vec::new();
    let mut numbers: Vec<f64> = Vec::new();

    for (run, id) in runs.iter().zip(&ids) {
        for (metric, value) in exported_scalars(run) {
            metrics.push(metric);
            steps.push(None);
            numbers.push(*value);
        }
        for (metric, curve) in &run.records.curves {
            metrics.extend(repeat_n(metric.as_str(), curve.values.len()));
            steps.extend(curve.steps.iter().copied().map(Some));
            numbers.extend(&curve.values);
        }
        cells.resize(numbers.len(), id);
        experiments.resize(numbers.len(), &run.cell.experiment);
    }

    table(vec![
        column("cell", cells.into_iter()),
        column("experiment", experiments.into_iter()),
        column("metric", metrics.into_iter()),
        column("step", steps.into_iter()),
        column("value", numbers.into_iter()),
    ])
}

fn points(runs: &[Run]) -> impl Iterator<Item = &Axes> {
    runs.iter().map(|run| &run.cell.axes)
}

/// Returns the axes of all points, each with the narrowest type that holds all its values.
pub(crate) fn axis_types<'a>(
    points: impl Iterator<Item = &'a Axes>,
) -> BTreeMap<&'a str, DataType> {
    let mut axes = BTreeMap::new();
    for (name, value) in points.flat_map(Axes::iter) {
        let value_type = match value {
            Value::Int(_) => DataType::Int64,
            Value::Float(_) => DataType::Float64,
            Value::Bool(_) => DataType::Boolean,
            Value::Text(_) => DataType::String,
        };
        let kind = axes.entry(name).or_insert_with(|| value_type.clone());
        if *kind != value_type {
            let is_number = kind.is_numeric() && value_type.is_numeric();
            *kind = if is_number {
                DataType::Float64
            } else {
                DataType::String
            };
        }
    }
    axes
}

pub(crate) fn axis<'a>(
    name: &str,
    kind: &DataType,
    points: impl Iterator<Item = &'a Axes>,
) -> Column {
    let label = format!("{AXIS_PREFIX}{name}");
    let values = points.map(|point| point.get(name));
    match kind {
        DataType::Int64 => column(
            &label,
            values.map(|value| match value {
                Some(Value::Int(integer)) => Some(*integer),
                _ => None,
            }),
        ),
        DataType::Boolean => column(
            &label,
            values.map(|value| value.map(|value| *value == Value::Bool(true))),
        ),
        DataType::Float64 => column(&label, values.map(|value| value.and_then(Value::as_f64))),
        _ => column(&label, values.map(|value| value.map(Value::to_string))),
    }
}
