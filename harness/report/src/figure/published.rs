//! Published points in a figure, and the figure of our differences from them.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::claims::{Finding, Test};
use harness_core::manifest::{Figure, Manifest, POSITION, PublishedCurve, PublishedPoint};
use harness_core::{Axes, Value};
use harness_formats::axes_text::{encode, encode_value};
use harness_formats::summaries::{FigureKind, FigureRow, Summary};

use super::label_in;
use super::plot::{Curve, Panel, Plot, Series};
use super::scale::coordinate;
use super::style::Styles;
use crate::published::describe_tolerance;

/// Ratios that differ by more than this factor get a logarithmic axis.
const LOG_AXIS_RATIO: f64 = 10.0;

impl Plot {
    /// Adds a curve's points to each panel that has their series. Points that several of our series share get no colour.
    pub(super) fn add_published(
        &mut self,
        curve: &PublishedCurve,
        figure: &Figure,
        experiment: &str,
    ) {
        let is_visible = |point: &PublishedPoint| {
            figure
                .x_range
                .is_none_or(|range| curve.data.scales.within(point.x, range).is_some())
                && coordinate(point.x, self.x_log)
                    .and(coordinate(point.y, self.y_log))
                    .is_some()
        };
        let selected = curve
            .data
            .points
            .iter()
            .filter(|it| it.is_in(&figure.select));
        let selected: Vec<&PublishedPoint> = selected.collect();

        let mut shown = BTreeSet::new();
        for panel in &mut self.panels {
            let mut curves: BTreeMap<(Option<usize>, &Axes), Curve> = BTreeMap::new();
            for (index, point) in selected.iter().enumerate().filter(|(_, it)| is_visible(it)) {
                let is_of_point = |series: &usize| {
                    let axes = self.series[*series].axes.overlaid(&panel.axes);
                    let drawn = axes.get("experiment").filter(|_| !figure.with.is_empty());
                    point.agrees_with(&axes)
                        && drawn.is_none_or(|it| it.as_text() == Some(experiment))
                };
                let ours = panel.measured().filter_map(|curve| curve.series);
                let series = match ours.filter(is_of_point).collect::<Vec<_>>()[..] {
                    [] => continue,
                    [only] => Some(only),
                    _ => None,
                };
                let curve = curves.entry((series, &point.series)).or_default();
                curve.points.push((point.x, with_error_bar(point)));
                shown.insert(index);
            }
            let curves = curves.into_iter();
            panel.published = curves
                .map(|((series, _), curve)| Curve { series, ..curve })
                .collect();
        }
        self.hidden_published = selected.len() - shown.len();
        self.published_rows = selected.iter().map(|it| row(it, figure)).collect();
    }

    /// Returns whether some published points are drawn as markers, and whether some are drawn as dashed lines.
    pub(crate) fn published_forms(&self) -> [bool; 2] {
        let curves = || self.panels.iter().flat_map(|panel| &panel.published);
        [false, true].map(|is_dense| curves().any(|curve| curve.is_dense() == is_dense))
    }

    /// Returns whether any panel has published points.
    pub(crate) fn has_published(&self) -> bool {
        self.panels.iter().any(|panel| !panel.published.is_empty())
    }

    /// Plots a test's ratios to a published curve, or its differences from it, inside the band of the tolerance. `shown`
    /// is the plot of that curve, whose label and colours it takes. Returns `None` if nothing was measured.
    pub(crate) fn of_match(
        manifest: &Manifest,
        test: &Test,
        finding: &Finding,
        shown: Option<&Self>,
    ) -> Option<Self> {
        let curve_match = test.statistic.curve_match()?;
        let (published, tolerance) = (&curve_match.published, curve_match.tolerance);
        let mut curves: BTreeMap<Axes, Vec<(f64, Summary)>> = BTreeMap::new();
        for part in finding.parts.iter().filter(|part| part.test == test.name) {
            let x = part.group.get(POSITION).and_then(Value::as_f64)?;
            let summary = Summary {
                n: part.n,
                median: part.estimate,
                low: part.low,
                high: part.high,
            };
            let series = part.group.without(&[POSITION.to_owned()]);
            curves.entry(series).or_default().push((x, summary));
        }

        let band = (tolerance.criterion().low, tolerance.criterion().high);
        let points = || curves.values().flatten();
        let estimates = points().map(|(_, y)| y.median).filter(|y| y.is_finite());
        let (low, high) = super::extent(estimates.chain([band.0, band.1]))?;
        let operator = if tolerance.is_ratio() { "÷" } else { "−" };
        let source = &manifest.curve(&curve_match.curve)?.source;
        let plot = Self {
            title: format!(
                "Our {} against {source}",
                curve_match.metric.replace('-', " ")
            ),
            x_label: shown
                .map_or(published.x.name(), |plot| &plot.x_label)
                .to_owned(),
            y_label: format!(
                "ours {operator} published (shaded: within {})",
                describe_tolerance(tolerance)
            ),
            x_log: shown.map_or(published.scales.x_log, |plot| plot.x_log)
                && points().all(|(x, _)| *x > 0.0),
            y_log: low > 0.0 && high > LOG_AXIS_RATIO * low,
            y_limits: Some(band),
            tolerance_band: Some(band),
            series: series(manifest, &test.experiment, curves.keys(), shown),
            unconnected: (0..curves.len()).collect(),
            panels: vec![panel(curves.into_values())],
            ..Self::default()
        };
        plot.shows_something().then_some(plot)
    }
}

fn with_error_bar(point: &PublishedPoint) -> Summary {
    Summary {
        low: point.y - point.error,
        high: point.y + point.error,
        ..Summary::of_one(point.y)
    }
}

/// Returns a published point as a row of a figure's CSV file.
fn row(point: &PublishedPoint, figure: &Figure) -> FigureRow {
    let panel = figure.panels.as_ref().and_then(|it| point.series.get(it));
    FigureRow {
        panel: panel.map(encode_value).unwrap_or_default(),
        series: encode(&point.series.without(figure.panels.as_slice())),
        kind: FigureKind::Measured,
        metric: figure.y.clone(),
        x: point.x,
        x_band: None,
        y: with_error_bar(point),
    }
}

/// Names the series, which keep the styles that they have in the plot `shown`.
fn series<'a>(
    manifest: &Manifest,
    experiment: &str,
    all: impl Iterator<Item = &'a Axes> + Clone,
    shown: Option<&Plot>,
) -> Vec<Series> {
    let name = |axes: &Axes| label_in(manifest, experiment, axes);
    let known = shown.into_iter().flat_map(|plot| &plot.series);
    let known: Styles = known
        .map(|series| (name(&series.axes), series.look))
        .collect();
    let styles = known.extended(&[all.clone().map(name).collect()]);
    let series = all.map(|axes| Series {
        look: styles.of(&name(axes)),
        name: name(axes),
        axes: axes.clone(),
    });
    series.collect()
}

fn panel(curves: impl Iterator<Item = Vec<(f64, Summary)>>) -> Panel {
    let curves = curves.enumerate().map(|(index, points)| Curve {
        series: Some(index),
        points,
        ..Curve::default()
    });
    Panel {
        curves: curves.collect(),
        ..Panel::default()
    }
}
