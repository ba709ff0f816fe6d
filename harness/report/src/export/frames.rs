//! The numbers of a report as data frames, which need no cached runs.

use std::collections::BTreeMap;

use harness_core::axes::Axes;
use harness_formats::axes_text::{decode, decode_value};
use harness_formats::error::ReportError;
use harness_formats::summaries::Summary;
use harness_formats::tidy::axis_columns;
use harness_formats::{column, csv, parquet, table};
use polars::prelude::{Column, DataFrame};

use super::{Format, claim_tables};
use crate::files::Files;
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
    #[doc(hidden)]
    pub fn frames(&self) -> BTreeMap<&'static str, DataFrame> {
        let (mut drawn, mut positions, mut tabulated) = (Vec::new(), Vec::new(), Vec::new());
        for spec in &self.manifest.experiments {
            let experiment = spec.name.as_str();
            for figure in &spec.figures {
                let rows = self.report.figures.get(&file_stem(experiment, &figure.id));
                for row in rows.into_iter().flatten() {
                    let mut axes = decode(&row.series).unwrap_or_default();
                    if let (Some(axis), Ok(value)) = (&figure.panels, decode_value(&row.panel)) {
                        axes.set(axis, value);
                    }
                    let (id, metric, y) = (&figure.id, &row.metric, row.y);
                    drawn.push(Point {
                        experiment,
                        id,
                        axes,
                        metric,
                        y,
                    });
                    positions.push((row.kind.name(), row.x));
                }
            }
            for id in spec.tables.iter().map(|table| &table.id) {
                let table = self.report.tables.get(&file_stem(experiment, id));
                for row in table.into_iter().flat_map(|table| &table.rows) {
                    let (axes, metric, y) = (row.axes.clone(), &row.metric, row.y);
                    tabulated.push(Point {
                        experiment,
                        id,
                        axes,
                        metric,
                        y,
                    });
                }
            }
        }
        let positions = vec![
            column("kind", positions.iter().map(|(kind, _)| *kind)),
            column("x", positions.iter().map(|(_, x)| *x)),
        ];
        let mut frames = BTreeMap::from(claim_tables(self));
        frames.insert("figures", frame("figure", &drawn, positions));
        frames.insert("tables", frame("table", &tabulated, Vec::new()));
        frames
    }

    /// Encodes [`Self::frames`] as CSV or Parquet files; none for another format.
    #[doc(hidden)]
    pub fn frame_files(&self, format: Format) -> Result<Files, ReportError> {
        let mut files = Files::new();
        for (name, frame) in self.frames() {
            files.extend(match format {
                Format::Parquet => Some((format!("{name}.parquet"), parquet::write([frame])?)),
                Format::Csv => Some((
                    format!("{name}.csv"),
                    csv::write([frame], csv::Audience::Tool),
                )),
                _ => None,
            });
        }
        Ok(files)
    }
}

/// Builds a frame with a column for each axis. The column `id` names the figure or table.
fn frame(id: &str, points: &[Point<'_>], positions: Vec<Column>) -> DataFrame {
    let all = || points.iter();
    let mut columns = vec![
        column("experiment", all().map(|it| it.experiment)),
        column(id, all().map(|it| it.id)),
        column("metric", all().map(|it| it.metric)),
    ];
    columns.extend(positions);
    columns.extend([
        column("median", all().map(|it| it.y.median)),
        column("low", all().map(|it| it.y.low)),
        column("high", all().map(|it| it.y.high)),
        column("replicates", all().map(|it| it.y.n as u64)),
    ]);
    let is_taken = |name: &str| columns.iter().any(|column| column.name().as_str() == name);
    let axes = axis_columns(&all().map(|it| &it.axes), is_taken);
    columns.splice(2..2, axes);
    table(columns)
}
