//! The frame `figures`, with one row per point.

use harness_core::manifest::{ExperimentSpec, Figure};
use harness_core::{Axes, Value, grid};
use harness_formats::axes_text::{decode, decode_value};
use harness_formats::frame::{DECILES, FrameBuilder, RANGE};
use harness_formats::summaries::{Band, FigureRow};
use polars::prelude::DataFrame;

use crate::results::Results;

/// One point of a figure.
#[derive(Debug)]
pub struct FigurePoint<'a> {
    /// The name of the experiment.
    pub experiment: &'a str,
    /// The id of the figure.
    pub figure: &'a str,
    /// The axis values of its series and its panel.
    pub axes: Axes,
    /// The meaning of the row's `low` and `high`.
    pub band: Band,
    /// Its numbers.
    pub row: &'a FigureRow,
}

impl FigurePoint<'_> {
    fn ends(&self, band: Band) -> Option<[f64; 2]> {
        (self.band == band).then_some([self.row.y.low, self.row.y.high])
    }
}

/// Decodes a point's series and panel. `panels` names the axis of the panels.
pub fn row_axes(row: &FigureRow, panels: Option<&str>) -> Axes {
    let mut axes = decode(&row.series).unwrap_or_default();
    if let (Some(axis), Ok(value)) = (panels, decode_value(&row.panel)) {
        axes.set(axis, value);
    }
    axes
}

/// Returns the frame of the given points, followed by those of the declared figures.
pub fn figures_frame<'a>(results: &'a Results<'_>, mut points: Vec<FigurePoint<'a>>) -> DataFrame {
    for (spec, figure, rows) in results.figure_rows() {
        for curve in rows.chunk_by(FigureRow::is_same_curve) {
            let axes = row_axes(&curve[0], figure.panels.as_deref());
            let source = source(results, spec, figure, &axes);
            let band = Band::for_replicates(*source.replicates.at(results.size));
            points.extend(curve.iter().map(|row| FigurePoint {
                experiment: &spec.name,
                figure: &figure.id,
                axes: axes.clone(),
                band,
                row,
            }));
        }
    }

    FrameBuilder::new(&points)
        .text("experiment", |point| point.experiment)
        .text("figure", |point| point.figure)
        .axes(|point| &point.axes)
        .text("metric", |point| point.row.metric.as_str())
        .text("kind", |point| point.row.kind.name())
        .float("x", |point| point.row.x)
        .float("median", |point| point.row.y.median)
        .ends(RANGE, |point| point.ends(Band::Range))
        .ends(DECILES, |point| point.ends(Band::Deciles))
        .count("replicates", |point| point.row.y.n)
        .finish()
}

/// Returns the experiment whose runs a curve shows. Its replicates decide the band.
fn source<'a>(
    results: &'a Results<'_>,
    own: &'a ExperimentSpec,
    figure: &Figure,
    curve: &Axes,
) -> &'a ExperimentSpec {
    if figure.with.is_empty() {
        return own;
    }

    let has_curve = |spec: &&ExperimentSpec| {
        let name = Value::from(spec.name.as_str());
        grid::points(spec, results.size).iter().any(|point| {
            let has_axes = curve.iter().all(|(axis, value)| match axis {
                "experiment" => *value == name,
                _ => point.get(axis) == Some(value),
            });
            has_axes && figure.select.takes(point)
        })
    };
    let others = figure.with.iter();
    std::iter::once(own)
        .chain(others.filter_map(|name| results.manifest.experiment(name)))
        .find(has_curve)
        .unwrap_or(own)
}
