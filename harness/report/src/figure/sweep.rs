//! The panels and names of a sweep's figure.

use std::borrow::Cow;
use std::collections::BTreeSet;

use harness_core::manifest::Figure;
use harness_core::{Axes, Value};
use harness_formats::axes_text::{decode, encode};
use harness_formats::summaries::FigureRow;

use crate::frames::row_axes;
use crate::names::Names;

/// Returns the axes that distinguish the curves of one panel.
pub(super) fn curve_axes(figure: &Figure) -> Vec<&str> {
    let axes = figure.series.iter();
    axes.filter(|axis| !figure.further_panels.contains(axis))
        .map(String::as_str)
        .collect()
}

/// Returns the axes that distinguish the panels.
fn panel_axes(figure: &Figure) -> impl Iterator<Item = &str> {
    let axes = figure.panels.iter().chain(&figure.further_panels);
    axes.map(String::as_str)
}

/// Moves the values of [`Figure::further_panels`] out of the rows' series. Their panel then names several axes.
pub(super) fn with_further_panels<'a>(
    figure: &Figure,
    rows: &'a [FigureRow],
) -> Cow<'a, [FigureRow]> {
    if figure.further_panels.is_empty() {
        return Cow::Borrowed(rows);
    }
    let moved = |row: &FigureRow| {
        let axes = row_axes(row, figure.panels.as_deref());
        FigureRow {
            panel: encode(&axes.only(panel_axes(figure))),
            series: encode(&axes.only(curve_axes(figure))),
            ..row.clone()
        }
    };
    rows.iter().map(moved).collect()
}

/// Returns the title of a panel from [`with_further_panels`], with a line for each axis.
pub(super) fn panel_title(names: Names<'_>, figure: &Figure, panel: &str) -> String {
    let axes = decode(panel).unwrap_or_default();
    let lines = panel_axes(figure).filter_map(|axis| Some(title(names, axis, axes.get(axis)?)));
    lines.collect::<Vec<_>>().join(",\n")
}

/// Returns the number of values of the last of the further panels' axes, which should fill one row.
pub(super) fn row_length(figure: &Figure, rows: &[FigureRow]) -> Option<usize> {
    let axis = figure.further_panels.last()?;
    let panels: BTreeSet<&str> = rows.iter().map(|row| row.panel.as_str()).collect();
    let values = panels
        .into_iter()
        .map(|panel| decode(panel).ok()?.get(axis).cloned());
    Some(values.collect::<BTreeSet<_>>().len())
}

/// Returns the name of a curve. In a sweep's own figure, only the method goes without the name of its axis.
pub(super) fn curve_name(names: Names<'_>, figure: &Figure, curve: &Axes) -> String {
    if !figure.is_sweep {
        return names.series(curve);
    }
    let axes = curve_axes(figure).into_iter().enumerate();
    let parts = axes.filter_map(|(index, axis)| match curve.get(axis)? {
        method @ Value::Text(_) if index == 0 => Some(names.value(method)),
        value => Some(names.setting(axis, value)),
    });
    parts.collect::<Vec<_>>().join(", ")
}

/// Returns the part of a panel's title for one axis, on two lines if a narrow panel needs them.
pub(super) fn title(names: Names<'_>, axis: &str, value: &Value) -> String {
    const MAX_CHARACTERS: usize = 23;
    match names.setting(axis, value) {
        long if long.chars().count() > MAX_CHARACTERS => long.replacen("= ", "=\n", 1),
        short => short,
    }
}

/// Returns a figure's title. A sweep's ends with its horizontal axis, which gets the name that the axis displays.
pub(super) fn figure_title(figure: &Figure, x_label: &str) -> String {
    match figure.title.rsplit_once(" against ") {
        Some((start, end)) if figure.is_sweep && end == figure.x_label => {
            format!("{start} against {x_label}")
        }
        _ => figure.title.clone(),
    }
}
