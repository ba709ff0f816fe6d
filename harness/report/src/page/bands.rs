//! The plots of published points inside the band that judges them.

use harness_core::manifest::{Figure, FigureX};
use harness_formats::axes_text::{encode, encode_value};
use harness_formats::summaries::{FigureKind, FigureRow, Summary};

use super::plots::Chart;
use crate::figure::{Plot, Styles};
use crate::published::{ComparedPoint, RepeatedCurve};
use crate::results::Results;

/// Plots a curve's points with our mean and band at their positions; `None` if our runs reach none of them.
pub(super) fn band_chart(
    results: &Results<'_>,
    curve: &RepeatedCurve<'_>,
    styles: &Styles,
) -> Option<Chart> {
    let (declared, source) = (curve.cells.curve, curve.cells.sources.first()?);
    let scales = declared.data.picture_scales();
    let shown = source.figure.cloned().unwrap_or_default();

    let mut series: Vec<String> = Vec::new();
    for name in curve.cells.sources.iter().flat_map(|it| it.series.names()) {
        if !series.iter().any(|it| it == name) {
            series.push(name.to_owned());
        }
    }
    let panels = shown.panels.filter(|axis| series.contains(axis));
    series.retain(|axis| Some(axis) != panels.as_ref());
    let [origin, _] = results.origin_of_points();
    let figure = Figure {
        title: format!("{} of {origin}, and our band", declared.source),
        x: declared.data.x.clone(),
        y: source.metric.to_owned(),
        x_label: match &declared.data.x {
            FigureX::Step if source.figure.is_none() => "step".to_owned(),
            FigureX::Axis(name) | FigureX::Metric(name) if source.figure.is_none() => name.clone(),
            _ => shown.x_label,
        },
        y_label: shown.y_label,
        x_log: scales.x_log,
        y_log: scales.y_log,
        has_declared_scales: [true; 2],
        series,
        panels,
        published: Some(declared.id.clone()),
        ..Figure::default()
    };

    let rows: Vec<FigureRow> = curve
        .points
        .iter()
        .filter_map(|it| row(&figure, it))
        .collect();
    let plot = Plot::new(results.manifest, source.experiment, &figure, &rows, styles);
    plot.shows_something().then(|| Chart {
        stem: format!("{}.band", declared.id),
        caption: caption(curve),
        rows,
        plot,
    })
}

fn row(figure: &Figure, point: &ComparedPoint<'_>) -> Option<FigureRow> {
    let ComparedPoint {
        published,
        ours,
        comparison,
    } = point;
    let mean = point.our_value()?;
    let has_band = comparison.width.is_finite();
    let [low, high] = if has_band { comparison.band } else { [mean; 2] };

    let panel = figure
        .panels
        .as_ref()
        .and_then(|axis| published.series.get(axis));
    Some(FigureRow {
        panel: panel.map(encode_value).unwrap_or_default(),
        series: encode(
            &published
                .series
                .only(figure.series.iter().map(String::as_str)),
        ),
        kind: FigureKind::Measured,
        metric: figure.y.clone(),
        x: published.x,
        x_band: None,
        y: Summary {
            n: ours.finite,
            median: mean,
            low,
            high,
        },
    })
}

fn caption(curve: &RepeatedCurve<'_>) -> String {
    let declared = curve.cells.curve;
    let runs = match curve.points.iter().map(|it| it.ours.runs).max() {
        Some(runs @ 2..) => format!("the means of our {runs} runs"),
        _ => "our run".to_owned(),
    };
    let error = declared.reading_error.as_ref();
    let error = error.map_or_else(String::new, |it| format!(", read to within {it}"));
    let averaged = match declared.averaged {
        1 => String::new(),
        count => format!(" Each averages {count} runs."),
    };
    format!(
        "Solid lines show {runs}, and shading shows the band. The other points are the paper's{error}.{averaged}"
    )
}
