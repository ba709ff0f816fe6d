//! The numbers of a committed report as data frames, with the documented columns of an export. They need no cached runs.

use std::collections::BTreeMap;

use harness_core::axes::Axes;

use harness_formats::error::ReportError;
use harness_formats::frame::with_real_axes;
use harness_formats::summaries::Summary;
use harness_formats::tidy::axis_columns;
use harness_formats::{column, csv, parquet, table};
use polars::prelude::{Column, DataFrame};

use super::{Format, claim_tables};
use crate::files::Files;
use crate::frames::row_axes;
use crate::results::{Results, file_stem};

/// One point of a figure, or one entry of a table.
struct Point<'a> {
    experiment: &'a str,
    id: &'a str,
    axes: Axes,
    metric: &'a str,
    y: Summary,
}

impl Results<'_> {
    /// Returns the frames `claims`, `parts`, `figures` and `tables`.
    pub fn frames(&self) -> BTreeMap<&'static str, DataFrame> {
        let real = &self.manifest.real_axes;
        let mut frames = BTreeMap::from(claim_tables(self));
        frames.insert("figures", with_real_axes(self.figures_frame(), real));
        frames.insert("tables", with_real_axes(self.tables_frame(), real));
        frames
    }

    /// Returns one row per point of each figure, with its series and panel decoded into axes.
    fn figures_frame(&self) -> DataFrame {
        let mut points = Vec::new();
        let mut positions = Vec::new();
        for spec in &self.manifest.experiments {
            let experiment = spec.name.as_str();
            for figure in &spec.figures {
                let rows = self.report.figures.get(&file_stem(experiment, &figure.id));
                for row in rows.into_iter().flatten() {
                    points.push(Point {
                        experiment,
                        id: &figure.id,
                        axes: row_axes(row, figure.panels.as_deref()),
                        metric: &row.metric,
                        y: row.y,
                    });
                    positions.push((row.kind.name(), row.x));
                }
            }
        }

        let positions = vec![
            column("kind", positions.iter().map(|(kind, _)| *kind)),
            column("x", positions.iter().map(|(_, x)| *x)),
        ];
        frame("figure", &points, positions)
    }

    fn tables_frame(&self) -> DataFrame {
        let mut points = Vec::new();
        for spec in &self.manifest.experiments {
            let experiment = spec.name.as_str();
            for id in spec.tables.iter().map(|table| &table.id) {
                let table = self.report.tables.get(&file_stem(experiment, id));
                for row in table.into_iter().flat_map(|table| &table.rows) {
                    points.push(Point {
                        experiment,
                        id,
                        axes: row.axes.clone(),
                        metric: &row.metric,
                        y: row.y,
                    });
                }
            }
        }
        frame("table", &points, Vec::new())
    }

    /// Encodes [`Self::frames`] as CSV or Parquet files; none for another format.
    pub fn frame_files(&self, format: Format) -> Result<Files, ReportError> {
        let mut files = Files::new();
        for (name, frame) in self.frames() {
            let (extension, bytes) = match format {
                Format::Parquet => ("parquet", parquet::write([frame])?),
                Format::Csv => ("csv", csv::write_export([frame])),
                _ => continue,
            };
            files.insert(format!("{name}.{extension}"), bytes);
        }
        Ok(files)
    }
}

/// Builds a frame with a column for each axis. The column `id` names the figure or table.
fn frame(id: &str, points: &[Point<'_>], positions: Vec<Column>) -> DataFrame {
    let mut columns = vec![
        column("experiment", points.iter().map(|point| point.experiment)),
        column(id, points.iter().map(|point| point.id)),
        column("metric", points.iter().map(|point| point.metric)),
    ];
    columns.extend(positions);
    columns.extend([
        column("median", points.iter().map(|point| point.y.median)),
        column("low", points.iter().map(|point| point.y.low)),
        column("high", points.iter().map(|point| point.y.high)),
        column("replicates", points.iter().map(|point| point.y.n as u64)),
    ]);

    // The axes go before `metric`, but their names depend on all other columns.
    let is_taken = |name: &str| columns.iter().any(|column| column.name().as_str() == name);
    let axes = axis_columns(&points.iter().map(|point| &point.axes), is_taken);
    columns.splice(2..2, axes);
    table(columns)
}
