//! Chooses the table and the figure in which a sweep shows every requested value.

use std::collections::BTreeSet;

use harness_core::manifest::{Choice, ExperimentSpec, Figure, FigureX, Manifest, pooled};
use harness_core::{Axes, Size, grid};
use harness_report::Sweep;

use crate::run::request::RunRequest;

/// The maximum number of values that are easily compared across panels.
const FEW_VALUES: usize = 4;
/// The maximum number of panels.
const MAX_PANELS: usize = 9;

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
    if spec.name == Sweep::DEMO
        && let [table] = spec.tables.as_slice()
    {
        return table.metrics.clone();
    }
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
    names
        .into_iter()
        .take(Sweep::MAX_METRICS)
        .cloned()
        .collect()
}

/// Makes an experiment's figures and tables show all values of the swept axes, each apart from the others. Adds a
/// figure if none of the paper's can, or if the final values are easier to read.
pub(super) fn show_every_value(
    spec: &mut ExperimentSpec,
    swept: &[String],
    tuned: &[String],
    size: Size,
) {
    let points = grid::points(spec, size);
    for table in &mut spec.tables {
        table.select.0.retain(|axis, _| !swept.contains(axis));
        // A table shows every value of a tuned axis only if it names that axis.
        for axis in swept.iter().filter(|axis| tuned.contains(axis)) {
            let values: BTreeSet<_> = points
                .iter()
                .filter_map(|point| point.get(axis).cloned())
                .collect();
            table
                .select
                .0
                .insert(axis.clone(), Choice::Values(Vec::from_iter(values)));
        }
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
        spec.figures
            .extend(default_figure(spec, swept, tuned, &points));
    }
    if let Some(figure) = final_values(spec, swept, &points) {
        spec.figures.retain(|other| other.id != figure.id);
        spec.figures.push(figure);
    }
    for figure in &mut spec.figures {
        for axis in swept {
            separate(figure, axis, &points);
        }
    }
}

/// Gives each value of an axis its own panel or series, if the figure pools them.
fn separate(figure: &mut Figure, axis: &str, points: &[Axes]) {
    if !pooled(points, figure).contains(axis) {
        return;
    }
    if figure
        .panels
        .as_ref()
        .is_some_and(|it| figure.with.is_empty() && count(points, it) == 1)
    {
        figure.panels = None;
    }
    let can_add_panels = figure.panels.is_none() && !figure.series.is_empty();
    // Prefer a panel for each value, so that each panel still compares the methods.
    if can_add_panels && count(points, axis) <= MAX_PANELS {
        figure.panels = Some(axis.to_owned());
        return;
    }
    if can_add_panels {
        figure.panels = figure.series.pop();
    }
    figure.series.push(axis.to_owned());
}

/// Returns a figure of the main metric's final value against the numeric swept axis with the most values; `None` if
/// the paper's own figure shows that sweep well.
fn final_values(spec: &ExperimentSpec, swept: &[String], points: &[Axes]) -> Option<Figure> {
    let numeric = swept
        .iter()
        .filter(|axis| points.iter().all(|point| is_number(point, axis)));
    let axis = numeric.max_by_key(|axis| count(points, axis))?;
    let own = spec.figures.first()?;
    let has_lines = !matches!(&own.x, FigureX::Axis(x) if count(points, x) == 1);
    let limit = if has_lines { FEW_VALUES } else { 1 };
    let x = FigureX::Axis(axis.clone());
    if count(points, axis) <= limit || spec.figures.iter().all(|figure| figure.x == x) {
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
    if let FigureX::Axis(replaced) = &own.x {
        separate(&mut figure, replaced, points);
    }
    Some(figure)
}

/// Returns a figure of the first main metric: a curve over its steps, or a scalar over a numeric axis.
fn default_figure(
    spec: &ExperimentSpec,
    swept: &[String],
    tuned: &[String],
    points: &[Axes],
) -> Option<Figure> {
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
        .filter(|axis| !swept.contains(axis) && !tuned.contains(axis))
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
