//! The numbers of a committed report as data frames, with the documented columns of an export. They need no cached runs.

use std::collections::BTreeMap;

use harness_formats::error::ReportError;
use harness_formats::frame::{FrameBuilder, with_real_axes};
use harness_formats::summaries::Summary;
use harness_formats::{csv, parquet};
use polars::prelude::DataFrame;

use super::{Format, QUALIFICATIONS, claim_tables, notes};
use crate::files::Files;
use crate::frames::row_axes;
use crate::results::Results;

impl Results<'_> {
    /// Returns the frames `claims`, `parts`, `figures` and `tables`, and `published` if the paper has such points.
    pub fn frames(&self) -> BTreeMap<&'static str, DataFrame> {
        let real = &self.manifest.real_axes;
        let mut frames = BTreeMap::from_iter(claim_tables(self));
        frames.insert("figures", with_real_axes(self.figures_frame(), real));
        frames.insert("tables", with_real_axes(self.tables_frame(), real));
        frames
    }

    /// Returns one row per point of each figure, with its series and panel decoded into axes.
    fn figures_frame(&self) -> DataFrame {
        let mut points = Vec::new();
        for (spec, figure, rows) in self.figure_rows() {
            let axes = |row| row_axes(row, figure.panels.as_deref());
            points.extend(rows.iter().map(|row| (spec, figure, axes(row), row)));
        }

        let frame = FrameBuilder::new(&points)
            .column("experiment", |(spec, ..)| spec.name.as_str())
            .column("figure", |(_, figure, ..)| figure.id.as_str())
            .axes(|(.., axes, _)| axes)
            .column("metric", |(.., row)| row.metric.as_str())
            .column("kind", |(.., row)| row.kind.name())
            .column("x", |(.., row)| row.x);
        finish_with_summary(frame, |(.., row)| row.y)
    }

    fn tables_frame(&self) -> DataFrame {
        let rows = self.table_rows();
        let frame = FrameBuilder::new(&rows)
            .column("experiment", |(experiment, ..)| *experiment)
            .column("table", |(_, id, _)| *id)
            .axes(|(.., row)| &row.axes)
            .column("metric", |(.., row)| row.metric.as_str());
        finish_with_summary(frame, |(.., row)| row.y)
    }

    /// Encodes [`Self::frames`] and the qualifications as CSV or Parquet files; none for another format.
    pub fn frame_files(&self, format: Format) -> Result<Files, ReportError> {
        let mut files = Files::new();
        let qualifications = (QUALIFICATIONS, notes::frame(&notes::notes(self, false)?));
        for (name, frame) in self.frames().into_iter().chain([qualifications]) {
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

fn finish_with_summary<Row>(frame: FrameBuilder<'_, Row>, y: fn(&Row) -> Summary) -> DataFrame {
    frame
        .column("median", |row| y(row).median)
        .column("low", |row| y(row).low)
        .column("high", |row| y(row).high)
        .column("replicates", |row| y(row).n as u64)
        .finish()
}
