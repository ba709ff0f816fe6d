//! Arranges the figures of a sweep.
//!
//! The curves of a panel compare the methods, and each combination of the other swept values gets a panel. If that
//! takes too many panels, the numeric axis with the most values becomes the horizontal one.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::manifest::{Choice, ExperimentSpec, Figure, FigureX, TableSpec, pooled};
use harness_core::{Axes, grid};
use harness_report::Sweep;

use super::sweep::main_metrics;
use crate::request::ParsedRequest;

/// The maximum number of values that are easily compared across panels.
const FEW_VALUES: usize = 4;
/// The maximum numbers of panels, and of curves in one panel, that are easily read.
const MAX_PANELS: usize = 9;
const MAX_CURVES: usize = 6;

/// Makes an experiment's figures and tables show all values of the swept axes, each apart from the others. Adds a
/// figure if none of the paper's can, or if the final values are easier to read.
pub(super) fn show_every_value(spec: &mut ExperimentSpec, request: &ParsedRequest) {
    let points = grid::points(spec, request.size);
    let swept = request.shown_axes(spec);
    let is_requested = |axis: &String| swept.contains(axis) || request.tunes(axis);

    let mut tables = std::mem::take(&mut spec.tables);
    for table in &mut tables {
        table.select.0.retain(|axis, _| !is_requested(axis));
        show_swept_values(table, spec, request);
    }
    spec.tables = tables;

    for figure in &mut spec.figures {
        figure.select.0.retain(|axis, _| !is_requested(axis));
    }
    spec.figures.retain(|figure| can_draw(figure, &points));
    if spec.figures.is_empty() {
        spec.figures.extend(main_figure(spec, &swept, &points));
    }

    let final_values = final_values(spec, &swept, &points);
    for figure in &mut spec.figures {
        separate(figure, &swept, &points);
    }
    if let Some((axis, figure)) = final_values
        && needs_final_values(&spec.figures[0], axis, &points)
    {
        spec.figures
            .retain(|other| other.id != figure.id && !is_crowded_by(other, axis, &points));
        spec.figures.push(figure);
    }
}

fn tuned_axes(spec: &ExperimentSpec) -> &[String] {
    spec.tuning.as_ref().map_or(&[], |tuning| &tuning.axes)
}

/// Makes a table name the swept axes that are tuned, since it otherwise shows only their best value.
pub(crate) fn show_swept_values(
    table: &mut TableSpec,
    spec: &ExperimentSpec,
    request: &ParsedRequest,
) {
    let swept = request.shown_axes(spec).into_iter();
    for axis in swept.filter(|axis| tuned_axes(spec).contains(axis)) {
        let values = spec.axis_values(&axis, request.size);
        table.select.0.insert(axis, Choice::Values(values));
    }
}

/// Returns a figure for an experiment that has none.
pub(crate) fn default_figure(spec: &ExperimentSpec, request: &ParsedRequest) -> Option<Figure> {
    let (swept, points) = (request.shown_axes(spec), grid::points(spec, request.size));
    let mut figure = main_figure(spec, &swept, &points)?;
    separate(&mut figure, &swept, &points);
    Some(figure)
}

fn can_draw(figure: &Figure, points: &[Axes]) -> bool {
    let has_position = |point: &Axes| match &figure.x {
        FigureX::Axis(axis) => is_number(point, axis),
        FigureX::Step | FigureX::Metric(_) => true,
    };
    points.iter().any(|point| figure.select.takes(point)) && points.iter().all(has_position)
}

/// Gives each value of these axes its own panel or, if the figure has a single curve, its own colour.
fn separate(figure: &mut Figure, axes: &[String], points: &[Axes]) {
    figure.is_sweep = true;
    let mut axes = axes.to_vec();
    for list in [&mut axes, &mut figure.series] {
        list.sort_by_key(|axis| axis != "method");
    }

    // The first axis of the series has the colours, and dashes distinguish only two values of another.
    let options = figure.series.iter().skip(1);
    let options = options.filter(|axis| axes.contains(axis) && count(points, axis) != 2);
    let mut panels: Vec<String> = options.cloned().collect();
    for axis in axes {
        if pooled(points, figure).contains(&axis) {
            if !figure.series.is_empty() || count(points, &axis) > MAX_CURVES {
                panels.push(axis.clone());
            }
            figure.series.push(axis);
        }
    }

    let own = figure.panels.as_ref();
    let has_panels = own.is_some_and(|axis| !figure.with.is_empty() || count(points, axis) > 1);
    if !has_panels && !panels.is_empty() {
        let first = panels.remove(0);
        figure.series.retain(|axis| *axis != first);
        figure.panels = Some(first);
    }
    figure.further_panels = panels;
}

/// Returns whether the experiment's own figure shows the values of an axis poorly.
fn needs_final_values(own: &Figure, axis: &str, points: &[Axes]) -> bool {
    let has_lines = !matches!(&own.x, FigureX::Axis(x) if count(points, x) == 1);
    !has_lines || count(points, axis) > FEW_VALUES || is_crowded_by(own, axis, points)
}

/// Returns whether an axis helps to give a figure too many panels, or too many curves in a panel.
fn is_crowded_by(figure: &Figure, axis: &str, points: &[Axes]) -> bool {
    let panel_axes = || figure.panels.iter().chain(&figure.further_panels);
    let mut panels: BTreeMap<Axes, BTreeSet<Axes>> = BTreeMap::new();
    for point in points.iter().filter(|point| figure.select.takes(point)) {
        let panel = point.only(panel_axes().map(String::as_str));
        let curve = point.only(figure.series.iter().map(String::as_str));
        panels.entry(panel).or_default().insert(curve);
    }

    if panel_axes().any(|name| name == axis) {
        return panels.len() > MAX_PANELS;
    }
    let is_crowded = panels.len() > MAX_PANELS || panels.values().any(|it| it.len() > MAX_CURVES);
    is_crowded && figure.series.iter().any(|name| name == axis)
}

/// Returns the numeric swept axis with the most values, and a figure of the main metric's final value against it.
/// Returns `None` if there is no such axis, or if the experiment's own figures all have it.
fn final_values<'a>(
    spec: &ExperimentSpec,
    swept: &'a [String],
    points: &[Axes],
) -> Option<(&'a str, Figure)> {
    let numeric = swept
        .iter()
        .filter(|axis| points.iter().all(|point| is_number(point, axis)));
    let axis = numeric.max_by_key(|axis| count(points, axis))?;
    let own = spec.figures.first()?;
    let x = FigureX::Axis(axis.clone());
    if count(points, axis) == 1 || spec.figures.iter().all(|figure| figure.x == x) {
        return None;
    }

    let y = main_metrics(spec, None).into_iter().next()?;
    let is_own_metric = y == own.y;
    let mut y_label = match spec.descriptions.get(&y) {
        _ if is_own_metric => own.y_label.clone(),
        description => description.unwrap_or(&y).clone(),
    };
    if spec.metrics.curves.contains(&y) {
        y_label.push_str(", at the end");
    }
    let values = points.iter().filter_map(|point| point.get(axis)?.as_f64());
    let (low, high) = (values.clone().reduce(f64::min)?, values.reduce(f64::max)?);
    let is_kept = |other: &&String| *other != axis && count(points, other) > 1;
    let mut figure = Figure {
        id: Sweep::FIGURE.to_owned(),
        title: format!("{y_label} against {axis}"),
        x,
        y,
        x_label: axis.clone(),
        y_label,
        x_log: low > 0.0 && high >= 10.0 * low,
        y_log: is_own_metric && own.y_log,
        series: own.series.iter().filter(is_kept).cloned().collect(),
        panels: own.panels.as_ref().filter(is_kept).cloned(),
        select: own.select.clone(),
        caption: own.caption.clone(),
        ..Figure::default()
    };

    let mut others = swept.to_vec();
    if let FigureX::Axis(replaced) = &own.x {
        others.insert(0, replaced.clone());
    }
    separate(&mut figure, &others, points);
    Some((axis, figure))
}

/// Returns a figure of the first main metric: a curve over its steps, or a scalar over a numeric axis.
fn main_figure(spec: &ExperimentSpec, swept: &[String], points: &[Axes]) -> Option<Figure> {
    let y = main_metrics(spec, None).into_iter().next()?;
    let (x, x_label) = if spec.metrics.curves.contains(&y) {
        (FigureX::Step, "step")
    } else {
        let axes = spec.axis_names().into_iter();
        let numeric = axes.filter(|axis| points.iter().all(|point| is_number(point, axis)));
        let is_swept = |axis: &str| swept.iter().any(|it| it == axis);
        let axis = numeric.max_by_key(|axis| (count(points, axis) > 1, is_swept(axis)))?;
        (FigureX::Axis(axis.to_owned()), axis)
    };
    let y_label = spec.descriptions.get(&y).unwrap_or(&y).clone();
    let mut figure = Figure {
        id: Sweep::FIGURE.to_owned(),
        title: format!("{y_label} against {x_label}"),
        x,
        y,
        x_label: x_label.to_owned(),
        y_label,
        x_log: true,
        y_log: true,
        ..Figure::default()
    };
    let others = pooled(points, &figure).into_iter();
    figure.series = others
        .filter(|axis| !swept.contains(axis) && !tuned_axes(spec).contains(axis))
        .collect();
    Some(figure)
}

fn is_number(point: &Axes, axis: &str) -> bool {
    point
        .get(axis)
        .is_some_and(|value| value.as_f64().is_some())
}

/// Counts the distinct values of an axis.
fn count(points: &[Axes], axis: &str) -> usize {
    let values: BTreeSet<_> = points.iter().map(|point| point.get(axis)).collect();
    values.len()
}
