//! The frame `published`, with one row per published point.

use harness_formats::frame::{FrameBuilder, with_real_axes};
use polars::prelude::DataFrame;

use crate::results::Results;

impl Results<'_> {
    /// Returns the published points, with the first figure that shows each; `None` if there are none.
    pub(crate) fn published_frame(&self) -> Option<DataFrame> {
        let mut rows = Vec::new();
        for curve in self.manifest.used_curves() {
            let specs = self.manifest.experiments.iter();
            let mut figures = specs.flat_map(|spec| spec.figures.iter().map(move |it| (spec, it)));
            let shown = figures.find(|(_, figure)| figure.published.as_ref() == Some(&curve.id));
            rows.extend(curve.data.points.iter().map(|point| (curve, shown, point)));
        }
        if rows.is_empty() {
            return None;
        }

        let frame = FrameBuilder::new(&rows)
            .text("curve", |(curve, ..)| curve.id.as_str())
            .text("source", |(curve, ..)| curve.source.as_str())
            .text("experiment", |(_, shown, _)| {
                shown.map(|(spec, _)| spec.name.as_str())
            })
            .text("figure", |(_, shown, _)| {
                shown.map(|(_, figure)| figure.id.as_str())
            })
            .axes(|(.., point)| &point.series)
            .float("x", |(.., point)| point.x)
            .float("y", |(.., point)| point.y)
            .text("reading_error", |(curve, ..)| {
                curve.reading_error.as_deref()
            })
            .text("inferred", |(curve, ..)| curve.inferred.as_deref())
            .text("fitted", |(curve, ..)| curve.fitted.as_deref())
            .finish();
        Some(with_real_axes(frame, &self.manifest.real_axes))
    }
}
