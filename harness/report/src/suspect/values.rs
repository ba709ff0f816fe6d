//! Gathers the first and final values of an experiment's runs from a report's tables and figures.

use std::collections::BTreeMap;

use harness_core::axes::Axes;
use harness_core::grid;
use harness_core::manifest::{ExperimentSpec, Figure, FigureX, Manifest};
use harness_core::size::Size;
use harness_core::value::Value;
use harness_formats::axes_text::{decode, encode, encode_value};
use harness_formats::reduce::ExperimentRuns;
use harness_formats::summaries::{FigureKind, FigureRow, Summary, TableRow, TableRows};

use crate::results::{Report, file_stem};
use crate::tuning::Choices;

/// The prefix of a curve's first value in the table of [`tabulate`].
const FIRST: &str = "first:";

/// One metric at one grid point, over the replicates.
pub(super) struct Values {
    pub(super) first: Option<f64>,
    pub(super) last: Summary,
    /// Whether `last` spans all runs. A figure's band may leave out the extremes.
    pub(super) is_range: bool,
}

/// Returns the name of the table of [`tabulate`]. No declared table has a dot in its name.
pub(super) fn stem(experiment: &str) -> String {
    format!("{experiment}.suspect")
}

/// Tabulates the first and final values of these metrics at every grid point.
pub(super) fn tabulate(runs: &ExperimentRuns<'_>, metrics: &[String]) -> TableRows {
    let mut table = runs.whole_table(metrics);

    for metric in metrics {
        let rows = runs.figure(&Figure {
            y: metric.clone(),
            series: table.axes.clone(),
            ..Figure::default()
        });
        for curve in rows.chunk_by(|a, b| a.series == b.series) {
            if let ([first, _, ..], Ok(axes)) = (curve, decode(&curve[0].series)) {
                table.rows.push(TableRow {
                    axes,
                    metric: format!("{FIRST}{metric}"),
                    y: first.y,
                });
            }
        }
    }
    table
}

/// Returns what a report holds about one metric, by grid point.
pub(super) fn gather(
    manifest: &Manifest,
    size: Size,
    report: &Report,
    experiment: &ExperimentSpec,
    metric: &str,
) -> BTreeMap<Axes, Values> {
    let mut all = BTreeMap::new();
    let mut add = |point: Axes, mut values: Values| {
        let known: Option<&Values> = all.get(&point);
        values.first = values.first.or(known.and_then(|known| known.first));
        all.insert(point, values);
    };

    let choices = Choices::read(manifest, experiment, size, report);
    for owner in &manifest.experiments {
        for figure in owner.figures.iter().filter(|figure| figure.y == metric) {
            let is_drawn = owner.name == experiment.name || figure.with.contains(&experiment.name);
            let rows = report.figures.get(&file_stem(&owner.name, &figure.id));
            if is_drawn && let Some(rows) = rows {
                let mut points = grid::points(experiment, size);
                points.retain(|point| figure.select.takes(point));
                if let Some(choices) = &choices {
                    points = choices.chosen(&points, &choices.tuner.spec.free_in_figure(figure));
                }
                read_figure(experiment, points, figure, rows, &mut add);
            }
        }
    }

    let stems = experiment
        .tables
        .iter()
        .map(|table| file_stem(&experiment.name, &table.id));
    let rows = stems
        .chain([stem(&experiment.name)])
        .filter_map(|stem| report.tables.get(&stem))
        .flat_map(|table| &table.rows);
    let firsts: BTreeMap<&Axes, f64> = rows
        .clone()
        .filter(|row| row.metric.strip_prefix(FIRST) == Some(metric))
        .map(|row| (&row.axes, row.y.median))
        .collect();
    for row in rows.filter(|row| row.metric == metric) {
        let first = firsts.get(&row.axes).copied();
        add(
            row.axes.clone(),
            Values {
                first,
                last: row.y,
                is_range: true,
            },
        );
    }
    all
}

/// Visits the grid points that a figure shows on their own, without pooling.
fn read_figure(
    experiment: &ExperimentSpec,
    drawn: Vec<Axes>,
    figure: &Figure,
    rows: &[FigureRow],
    visit: &mut impl FnMut(Axes, Values),
) {
    let axis = match &figure.x {
        FigureX::Axis(axis) => Some(axis),
        FigureX::Step => None,
        // Such a curve may sweep learning rates within one cell, and then its end is no final value.
        FigureX::Metric(_) => return,
    };

    // The grid points behind each panel, series and position on the axis.
    let mut points: BTreeMap<_, Vec<Axes>> = BTreeMap::new();
    for point in drawn {
        let mut label = point.clone();
        if !figure.with.is_empty() {
            label.set("experiment", experiment.name.as_str());
        }
        let panel = figure.panels.as_ref().and_then(|axis| label.get(axis));
        let series = encode(&label.only(figure.series.iter().map(String::as_str)));
        let x = axis
            .and_then(|axis| point.get(axis))
            .and_then(Value::as_f64);
        let key = (
            panel.map(encode_value).unwrap_or_default(),
            series,
            x.map(f64::to_bits),
        );
        points.entry(key).or_default().push(point);
    }

    let is_same_curve = |a: &FigureRow, b: &FigureRow| {
        axis.is_none() && (&a.panel, &a.series, a.kind) == (&b.panel, &b.series, b.kind)
    };
    for curve in rows
        .chunk_by(is_same_curve)
        .filter(|curve| curve[0].kind == FigureKind::Measured)
    {
        let start = &curve[0];
        let last = curve[curve.len() - 1].y;
        let key = (
            start.panel.clone(),
            start.series.clone(),
            axis.map(|_| start.x.to_bits()),
        );
        if let Some([point]) = points.get(&key).map(Vec::as_slice) {
            let first = (curve.len() > 1).then_some(start.y.median);
            visit(
                point.clone(),
                Values {
                    first,
                    last,
                    is_range: false,
                },
            );
        }
    }
}
