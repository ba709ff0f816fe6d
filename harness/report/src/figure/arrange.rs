//! Builds a plot from the rows of a figure's CSV file.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use harness_core::axes::Axes;
use harness_core::manifest::{ExperimentSpec, Figure, FigureX, Manifest, ReferenceLine};
use harness_core::value::Value;

use super::default_scale::log_axes;
use super::plot::{Curve, Panel, Plot, Series};
use super::range::extent;
use super::simplify::{
    cut_outliers, divide_by_prediction, merge_equal_overlays, merge_equal_panels,
};
use super::style::{Styles, twin};
use super::sweep;
use crate::names::Names;
use crate::number::natural_order;
use harness_formats::axes_text::{decode, decode_value};
use harness_formats::summaries::{FigureKind, FigureRow, Summary};

/// Up to this many distinct integer steps each get a tick.
const MAX_STEP_TICKS: usize = 8;

impl Plot {
    /// Arranges the rows of a figure's CSV file.
    pub fn new(
        manifest: &Manifest,
        experiment: &ExperimentSpec,
        figure: &Figure,
        rows: &[FigureRow],
        styles: &Styles,
    ) -> Self {
        let names = Names::new(manifest, &experiment.name).in_sweep(figure.is_sweep);
        Self::with_names(names, experiment, figure, rows, styles)
    }

    /// Like [`Self::new`], with the names that a table beside the figure uses.
    pub(crate) fn with_names(
        names: Names<'_>,
        experiment: &ExperimentSpec,
        figure: &Figure,
        rows: &[FigureRow],
        styles: &Styles,
    ) -> Self {
        let manifest = names.manifest;
        let rows = &*cropped(figure, sweep::with_further_panels(figure, rows));
        let published = manifest.curve_of_figure(figure);
        let (x_log, y_log) = log_axes(figure, rows);
        let distinct: BTreeSet<&str> = rows.iter().map(|row| row.series.as_str()).collect();
        let mut series: Vec<(String, &str)> = distinct
            .into_iter()
            .map(|text| (series_label(manifest, &experiment.name, text), text))
            .collect();
        series.sort_by_cached_key(|(name, text)| (natural_order(name), *text));

        let encoded_series: Vec<&str> = series.iter().map(|(_, text)| *text).collect();
        let mut panels = group_into_panels(names, figure, rows, &encoded_series);
        let titles: Vec<String> = panels.iter().map(|panel| panel.title.clone()).collect();
        let is_over_cost =
            matches!(figure.x, FigureX::Metric(_)) && !figure.is_over_scalar(experiment);
        for panel in &mut panels {
            if is_over_cost && x_log {
                remove_starts_at_zero(panel);
            }
            merge_equal_overlays(panel, figure.overlays.len());
            let numbers = figure.overlays.len()..;
            let lines: Vec<Curve> = numbers
                .zip(&figure.lines)
                .filter(|(_, line)| is_drawn_in(line, &panel.title, &titles))
                .map(|(number, line)| reference(line, number, panel, x_log))
                .collect();
            panel.curves.extend(lines);
        }
        if figure.further_panels.is_empty() && published.is_none() {
            merge_equal_panels(&mut panels);
        }

        let x_label = x_label(names, experiment, figure);
        let is_of_target = manifest.target(&experiment.name, &figure.y).is_some();
        let mut plot = Self {
            is_of_target,
            title: sweep::figure_title(figure, &x_label),
            x_label,
            y_label: label_or(&figure.y_label, experiment, &figure.y),
            x_log,
            y_log,
            x_limits: figure.x_range.or(figure.x_limits),
            y_limits: figure.y_limits,
            x_values: preferred_ticks(figure, rows),
            is_over_steps: matches!(figure.x, FigureX::Step),
            marks_diverged_settings: is_of_target
                || matches!(figure.x, FigureX::Axis(_))
                || figure.is_over_scalar(experiment),
            series: series
                .into_iter()
                .map(|(name, text)| Series {
                    look: styles.of(&name),
                    name,
                    axes: decode(text).unwrap_or_default(),
                })
                .collect(),
            overlays: figure
                .overlays
                .iter()
                .map(|overlay| label_or(&overlay.label, experiment, &overlay.metric))
                .chain(figure.lines.iter().map(|line| line.label.clone()))
                .collect(),
            panels,
            row_length: sweep::row_length(figure, rows),
            ..Self::default()
        };

        for (index, series) in plot.series.iter().enumerate() {
            if figure.draws_points(&series.axes) {
                plot.unconnected.push(index);
            }
        }
        let method_style = |axes: &Axes| styles.of(&label_in(manifest, &experiment.name, axes));
        pair_series(&mut plot, figure, method_style);
        if names.keeps_hyphens {
            for series in &mut plot.series {
                series.name = sweep::curve_name(names, figure, &series.axes);
            }
        }
        if !is_of_target {
            cut_outliers(&mut plot);
        }
        match published {
            Some(curve) => plot.add_published(curve, figure, &experiment.name),
            // A line in a figure of times is a target's level, and no prediction.
            None if experiment.draws_time(figure) => {}
            None => divide_by_prediction(&mut plot),
        }
        plot
    }
}

/// Removes the rows outside a figure's `x-range`.
fn cropped<'a>(figure: &Figure, mut rows: Cow<'a, [FigureRow]>) -> Cow<'a, [FigureRow]> {
    if let Some((low, high)) = figure.x_range {
        rows.to_mut().retain(|row| (low..=high).contains(&row.x));
    }
    rows
}

/// Removes the start of each run if it has cost nothing yet. No reader expects it on a logarithmic axis.
fn remove_starts_at_zero(panel: &mut Panel) {
    for curve in &mut panel.curves {
        if matches!(curve.points[..], [(0.0, _), (next, _), ..] if next > 0.0) {
            curve.points.remove(0);
        }
    }
}

/// Returns whether a panel has a reference line. A label that starts with a panel's title belongs to that panel.
fn is_drawn_in(line: &ReferenceLine, title: &str, titles: &[String]) -> bool {
    match line.label.split_once(": ") {
        Some((start, _)) if titles.iter().any(|other| other == start) => start == title,
        _ => true,
    }
}

/// Returns the axes of the method and the option, if each of several methods has the same two options. Predictions
/// and bounds are dashed, so only a sweep's figure uses dashes for an option beside them.
fn paired_axes<'a>(figure: &'a Figure, series: &[Axes]) -> Option<[&'a str; 2]> {
    let [method, option] = sweep::curve_axes(figure)[..] else {
        return None;
    };
    let count = |axis: &str| {
        let values = series.iter().map(|axes| axes.get(axis));
        values.collect::<BTreeSet<_>>().len()
    };
    let methods = count(method);
    let is_paired = methods > 1 && count(option) == 2 && series.len() == 2 * methods;
    let has_dashes = !figure.overlays.is_empty() || !figure.lines.is_empty();
    (is_paired && (figure.is_sweep || !has_dashes)).then_some([method, option])
}

/// Gives both options of a method its colour, and dashes the second.
fn pair_series(plot: &mut Plot, figure: &Figure, method_style: impl Fn(&Axes) -> usize) {
    let all: Vec<Axes> = plot.series.iter().map(|one| one.axes.clone()).collect();
    let Some([method, option]) = paired_axes(figure, &all) else {
        return;
    };

    for (index, series) in plot.series.iter_mut().enumerate() {
        series.look = method_style(&series.axes.only([method]));
        if series.axes.get(option) != all[0].get(option) {
            series.look = twin(series.look);
            plot.dashed.push(index);
        }
    }
}

/// Sorts the rows into panels and curves. `series` lists the values of their column `series`, in the legend's order.
fn group_into_panels(
    names: Names<'_>,
    figure: &Figure,
    rows: &[FigureRow],
    series: &[&str],
) -> Vec<Panel> {
    // The curves of each panel by overlay and series.
    let mut points: BTreeMap<&str, BTreeMap<_, Curve>> = BTreeMap::new();
    for row in rows {
        let overlay = match row.kind {
            FigureKind::Measured => None,
            FigureKind::Overlay => figure
                .overlays
                .iter()
                .position(|overlay| overlay.metric == row.metric),
        };
        let index = series.iter().position(|text| *text == row.series);
        let panel = points.entry(&row.panel).or_default();
        panel.entry((overlay, index)).or_default().push(row);
    }

    let mut panels = Vec::new();
    for (text, curves) in points {
        let curves = curves.into_iter().map(|((overlay, series), curve)| Curve {
            series,
            overlay,
            ..curve
        });
        panels.push(panel(names, figure, text, curves.collect()));
    }
    panels.sort_by_cached_key(|panel| natural_order(&panel.title));
    panels
}

/// Returns the distinct horizontal positions if they are the values of an axis or a few integers, and otherwise none.
fn preferred_ticks(figure: &Figure, rows: &[FigureRow]) -> Vec<f64> {
    let mut values: Vec<f64> = rows.iter().map(|row| row.x).collect();
    values.sort_by(f64::total_cmp);
    values.dedup_by(|a, b| a.total_cmp(b).is_eq());

    let are_few_integers = values.len() <= MAX_STEP_TICKS
        && values
            .iter()
            .all(|x| x.abs() < 1e5 && libm::fmod(*x, 1.0).abs() < f64::MIN_POSITIVE);
    if are_few_integers || matches!(figure.x, FigureX::Axis(_)) {
        values
    } else {
        Vec::new()
    }
}

/// Returns the names by which a figure's series get their styles. Both options of a method share its name.
pub fn series_names(
    manifest: &Manifest,
    experiment: &str,
    figure: &Figure,
    rows: &[FigureRow],
) -> BTreeSet<String> {
    let rows = sweep::with_further_panels(figure, rows);
    let texts: BTreeSet<&str> = rows.iter().map(|row| row.series.as_str()).collect();
    let decoded = texts.iter().map(|text| decode(text).unwrap_or_default());
    let series: Vec<Axes> = decoded.collect();
    if let Some([method, _]) = paired_axes(figure, &series) {
        let name = |axes: &Axes| label_in(manifest, experiment, &axes.only([method]));
        return series.iter().map(name).collect();
    }

    let name = |text| series_label(manifest, experiment, text);
    let names = texts.into_iter().map(name);
    names.filter(|name| !name.is_empty()).collect()
}

fn label_or(label: &str, experiment: &ExperimentSpec, name: &str) -> String {
    let described = experiment
        .descriptions
        .get(name)
        .map_or(name, String::as_str);
    if label.is_empty() { described } else { label }.to_owned()
}

/// Returns a panel with a title such as `data = iris`, which is empty in a figure without panels.
fn panel(names: Names<'_>, figure: &Figure, text: &str, curves: Vec<Curve>) -> Panel {
    let (title, value) = match (&figure.panels, decode_value(text)) {
        _ if !figure.further_panels.is_empty() => {
            (sweep::panel_title(names, figure, text), String::new())
        }
        (Some(axis), Ok(value @ Value::Text(_))) if figure.is_sweep => {
            (sweep::title(names, axis, &value), names.value(&value))
        }
        (Some(axis), Ok(value)) => (names.setting(axis, &value), names.quantity(axis, &value)),
        _ => (text.to_owned(), text.to_owned()),
    };
    let axis = figure.panels.as_ref().zip(decode_value(text).ok());
    Panel {
        title,
        value,
        axes: axis.map_or_else(Axes::new, |(axis, value)| Axes::new().with(axis, value)),
        curves,
        published: Vec::new(),
    }
}

/// Returns a label such as `wr, batch = 4`. Only numbers need their axis name.
fn series_label(manifest: &Manifest, experiment: &str, text: &str) -> String {
    let label = |axes| label_in(manifest, experiment, &axes);
    decode(text).map_or_else(|_| text.to_owned(), label)
}

/// Like `series_label`, for axis values that identify a method.
pub(crate) fn axes_label(manifest: &Manifest, axes: &Axes) -> String {
    label_in(manifest, "", axes)
}

/// Like [`axes_label`], but prefers the display names of one experiment.
pub(crate) fn label_in(manifest: &Manifest, experiment: &str, axes: &Axes) -> String {
    Names::new(manifest, experiment).series(axes)
}

/// Returns the text that stands for an axis value in a legend.
pub fn value_label(manifest: &Manifest, axis: &str, value: &Value) -> String {
    Names::new(manifest, "").setting(axis, value)
}

/// Returns the label of the horizontal axis. A grid axis has its own display name and unit.
fn x_label(names: Names<'_>, experiment: &ExperimentSpec, figure: &Figure) -> String {
    let name = figure.x.name();
    let label = label_or(&figure.x_label, experiment, name);
    if matches!(figure.x, FigureX::Axis(_)) && label == name {
        names.heading(name)
    } else {
        label
    }
}

/// Samples a reference line over the range of a panel's curves.
fn reference(line: &ReferenceLine, number: usize, panel: &Panel, log: bool) -> Curve {
    const POINTS: u32 = 64;
    let points = panel.curves.iter().flat_map(|curve| &curve.points);
    let xs = points.map(|(x, _)| *x).filter(|x| *x > 0.0 || !log);
    let (low, high) = extent(xs).unwrap_or((1.0, 1.0));

    let points = (0..POINTS).map(|index| {
        let fraction = f64::from(index) / f64::from(POINTS - 1);
        let x = if log {
            low * libm::pow(high / low, fraction)
        } else {
            low + (high - low) * fraction
        };
        let y = line.coefficient * libm::pow(x, line.exponent);
        (x, Summary::of_one(y))
    });

    Curve {
        series: None,
        overlay: Some(number),
        points: points.collect(),
        ..Curve::default()
    }
}
