//! Chooses the table and the figure in which a sweep shows every requested value.

use std::collections::BTreeSet;

use harness_core::manifest::{ExperimentSpec, Figure, FigureX, Manifest, pooled};
use harness_core::{Axes, Size, grid};
use harness_report::Sweep;

use crate::request::RunRequest;

/// The maximum number of metrics in a table.
const MAX_METRICS: usize = 4;
/// The maximum number of panels; beyond it, series are easier to read.
const MAX_PANELS: usize = 4;

/// Returns the request for an experiment's table. `original` is the paper's own manifest.
pub(super) fn sweep(original: &Manifest, spec: &ExperimentSpec, request: &RunRequest) -> Sweep {
    let own = original.experiment(&spec.name);
    let lead = original
        .paper
        .lead
        .iter()
        .find(|(name, _)| *name == spec.name);
    Sweep {
        experiment: spec.name.clone(),
        axes: request.swept_axes(spec),
        metrics: main_metrics(spec, lead.map(|(_, id)| id)),
        own: own.map_or_else(Vec::new, |own| grid::points(own, request.size)),
    }
}

/// Returns the metrics that an experiment's figures and tables show or, without any, its first metrics. That of the
/// figure `lead` comes first.
fn main_metrics(spec: &ExperimentSpec, lead: Option<&String>) -> Vec<String> {
    let first = spec.figures.iter().min_by_key(|it| Some(&it.id) != lead);
    let first = first.map(|figure| &figure.y).into_iter();
    let tabulated = spec.tables.iter().flat_map(|table| &table.metrics);
    let drawn = spec.figures.iter().flat_map(|figure| match &figure.x {
        FigureX::Metric(x) => vec![&figure.y, x],
        FigureX::Step | FigureX::Axis(_) => vec![&figure.y],
    });
    let mut names: Vec<&String> = first.chain(tabulated).chain(drawn).collect();
    if names.is_empty() {
        names.extend(spec.metrics.curves.iter().chain(&spec.metrics.scalars));
    }
    let mut seen = BTreeSet::new();
    names.retain(|name| seen.insert(*name));
    names.into_iter().take(MAX_METRICS).cloned().collect()
}

/// Makes an experiment's figures and tables show all values of the swept axes, each apart from the others. Adds a
/// figure if none of the paper's can.
pub(super) fn show_every_value(spec: &mut ExperimentSpec, swept: &[String], size: Size) {
    let points = grid::points(spec, size);
    for table in &mut spec.tables {
        table.select.0.retain(|axis, _| !swept.contains(axis));
    }
    for figure in &mut spec.figures {
        figure.select.0.retain(|axis, _| !swept.contains(axis));
    }
    let can_draw = |figure: &Figure| {
        let has_position = |point: &Axes| match &figure.x {
            FigureX::Axis(axis) => is_number(point, axis),
            FigureX::Step | FigureX::Metric(_) => true,
        };
        points.iter().any(|point| figure.select.takes(point)) && points.iter().all(has_position)
    };
    spec.figures.retain(can_draw);
    if spec.figures.is_empty() {
        spec.figures.extend(default_figure(spec, swept, &points));
    }
    for figure in &mut spec.figures {
        let mixed = pooled(&points, figure);
        for axis in swept.iter().filter(|axis| mixed.contains(*axis)) {
            let has_room = figure.panels.is_none() && count(&points, axis) <= MAX_PANELS;
            // Prefer panels, so that each panel still compares the methods.
            if has_room && !figure.series.is_empty() {
                figure.panels = Some(axis.clone());
            } else {
                figure.series.push(axis.clone());
            }
        }
    }
}

/// Returns a figure of the first main metric: a curve over its steps, or a scalar over a numeric axis.
fn default_figure(spec: &ExperimentSpec, swept: &[String], points: &[Axes]) -> Option<Figure> {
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
        id: "sweep".to_owned(),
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
    figure.series = others.filter(|axis| !swept.contains(axis)).collect();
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
