//! Short names for a study's settings, and its curves under those names.

use std::collections::BTreeSet;

use harness_core::Axes;
use harness_core::manifest::{Figure, Manifest};
use harness_formats::axes_text::decode_value;
use harness_formats::summaries::FigureRow;
use harness_report::figure::{Plot, value_label};
use harness_study_core::{Field, Study};

use super::figure::focus;
use super::stored::MAX_POINTS;

/// The value that stands for an empty cell.
const NONE: &str = "none";
/// The number of characters above which labels abbreviate their axes, and then lose those that they do not need.
const LONG_LABEL: usize = 40;

pub(super) fn value(study: &Study, point: &Axes, axis: &Field) -> String {
    match point.get(&axis.name) {
        Some(value) if value.as_text() != Some("") => {
            let name = study.names.get(&value.to_string());
            name.cloned().unwrap_or_else(|| axis.format_value(value))
        }
        _ => study.display(NONE).to_owned(),
    }
}

/// Returns the axes that tell settings apart, or all of a lone setting's.
pub(super) fn naming_axes<'a>(study: &'a Study, points: &[&Axes]) -> Vec<&'a Field> {
    let axes = study.axes.iter().filter(|axis| match points {
        [only] => only.get(&axis.name).is_some(),
        _ => points
            .windows(2)
            .any(|pair| pair[0].get(&axis.name) != pair[1].get(&axis.name)),
    });
    axes.collect()
}

/// Returns a distinct label for each setting, such as `adam, lr = 0.01`.
pub(super) fn labels(study: &Study, points: &[&Axes]) -> Vec<String> {
    let mut axes = naming_axes(study, points);
    let abbreviations: BTreeSet<String> = axes.iter().map(|axis| initials(&axis.name)).collect();
    let is_short =
        any_is_long(&label_all(study, points, &axes, false)) && abbreviations.len() == axes.len();

    // Drop axes from the last one on, as long as the labels stay distinct.
    let mut labels = label_all(study, points, &axes, is_short);
    for index in (1..axes.len()).rev() {
        let fewer = [&axes[..index], &axes[index + 1..]].concat();
        let shorter = label_all(study, points, &fewer, is_short);
        let distinct: BTreeSet<&String> = shorter.iter().collect();
        if any_is_long(&labels) && distinct.len() == points.len() {
            axes = fewer;
            labels = shorter;
        }
    }
    labels
}

fn label_all(study: &Study, points: &[&Axes], axes: &[&Field], is_short: bool) -> Vec<String> {
    points
        .iter()
        .map(|point| label(study, point, axes, is_short))
        .collect()
}

fn any_is_long(labels: &[String]) -> bool {
    labels
        .iter()
        .any(|label| label.chars().count() > LONG_LABEL)
}

/// Shortens `weight-decay` to `wd`. A single word stays.
fn initials(name: &str) -> String {
    if name.contains('-') {
        name.split('-')
            .filter_map(|word| word.chars().next())
            .collect()
    } else {
        name.to_owned()
    }
}

fn label(study: &Study, point: &Axes, axes: &[&Field], is_short: bool) -> String {
    let parts: Vec<String> = axes
        .iter()
        .filter_map(|axis| match value(study, point, axis) {
            text if text == NONE => None,
            text if point.get(&axis.name)?.as_text().is_some() => Some(text),
            number if is_short => Some(format!("{} = {number}", initials(&axis.name))),
            number => Some(format!("{} = {number}", axis.name)),
        })
        .collect();
    if parts.is_empty()
        && let Some(first) = axes.first()
    {
        return format!("{} = {NONE}", first.name);
    }
    parts.join(", ")
}

/// Names a plot's series as the study's tables do.
pub(super) fn relabel(study: &Study, plot: &mut Plot) {
    let points: Vec<&Axes> = plot.series.iter().map(|series| &series.axes).collect();
    let names = labels(study, &points);
    for (series, name) in plot.series.iter_mut().zip(names) {
        series.name = name;
    }
    plot.has_legend_above = true;
}

/// Adapts the labels and the vertical axis of a figure of curves to a study's data.
pub(crate) fn adapt(
    manifest: &Manifest,
    study: &Study,
    figure: &Figure,
    rows: &[FigureRow],
    plot: &mut Plot,
) {
    relabel(study, plot);
    plot.has_large_panels = plot.panels.len() > 1;

    let tasks: BTreeSet<&str> = rows.iter().map(|row| row.panel.as_str()).collect();
    for (task, axis) in tasks
        .into_iter()
        .filter_map(|text| decode_value(text).ok().zip(figure.panels.as_ref()))
    {
        let title = value_label(manifest, axis, &task);
        if let Some(name) = task.as_text()
            && let Some(panel) = plot.panels.iter_mut().find(|panel| panel.title == title)
        {
            study.display(name).clone_into(&mut panel.title);
        }
    }

    let metric = study.metrics.iter().find(|metric| metric.name == figure.y);
    let mut curves = rows.chunk_by(FigureRow::is_same_curve);
    plot.point_limit = curves
        .any(|curve| curve.len() == MAX_POINTS)
        .then_some(MAX_POINTS);
    focus(plot, metric.is_some_and(|metric| metric.higher_is_better));
}
