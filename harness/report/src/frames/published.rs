//! The frame `published`, with one row per published point.

use harness_core::manifest::PublishedPoint;
use harness_core::published::source::SeriesSource;
use harness_formats::frame::{FrameBuilder, with_real_axes};
use polars::prelude::DataFrame;

use crate::published::{ComparedPoint, RepeatedCurve, RepeatedFigure};
use crate::results::Results;

/// A published point, with its comparison if the present rule has judged its figure.
struct Row<'a> {
    figure: &'a RepeatedFigure<'a>,
    curve: &'a RepeatedCurve<'a>,
    source: &'a SeriesSource<'a>,
    point: &'a PublishedPoint,
    compared: Option<&'a ComparedPoint<'a>>,
}

impl Results<'_> {
    /// Returns the published points beside our runs, with the figure that shows each; `None` if there are none.
    pub(crate) fn published_frame(&self) -> Option<DataFrame> {
        let figures = self.repeated_figures();
        let mut rows = Vec::new();
        for figure in &figures {
            for curve in &figure.curves {
                let points = curve.cells.curve.data.points.iter().enumerate();
                rows.extend(points.filter_map(|(index, point)| {
                    Some(Row {
                        figure,
                        curve,
                        source: curve.cells.source_of(&point.series)?,
                        point,
                        compared: curve.points.get(index),
                    })
                }));
            }
        }
        if rows.is_empty() {
            return None;
        }

        let frame = FrameBuilder::new(&rows)
            .text("curve", |row| row.curve.cells.curve.id.as_str())
            .text("source", |row| row.figure.source)
            .text("experiment", |row| row.source.experiment.name.as_str())
            .text("figure", |row| row.source.figure.map(|it| it.id.as_str()))
            .axes(|row| &row.point.series)
            .float("x", |row| row.point.x)
            .float("y", |row| row.point.y)
            .float("error_bar", |row| row.point.error)
            .text("reading_error", |row| {
                row.curve.cells.curve.reading_error.as_deref()
            })
            .text("inferred", |row| row.curve.cells.curve.inferred.as_deref())
            .text("fitted", |row| row.curve.cells.curve.fitted.as_deref())
            .text("result", |row| row.figure.agreement.name())
            .float("ours", |row| row.compared?.our_value())
            .ends(["band_low", "band_high"], |row| {
                let compared = row.compared?;
                compared.our_value().map(|_| compared.comparison.band)
            })
            .float("gap", |row| row.compared?.comparison.gap.ok())
            .finish();
        Some(with_real_axes(frame, &self.manifest.real_axes))
    }
}
