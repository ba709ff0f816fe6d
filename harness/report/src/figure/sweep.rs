//! The panels and names of a sweep's figure.

use std::borrow::Cow;
use std::collections::BTreeSet;

use harness_core::manifest::{Figure, Manifest};
use harness_core::{Axes, Value};
use harness_formats::axes_text::{decode, encode};
use harness_formats::summaries::FigureRow;

use super::arrange::{display_name, value_label};
use crate::frames::row_axes;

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
pub(super) fn panel_title(manifest: &Manifest, figure: &Figure, panel: &str) -> String {
    let axes = decode(panel).unwrap_or_default();
    let lines = panel_axes(figure).filter_map(|axis| Some(title(manifest, axis, axes.get(axis)?)));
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

/// Returns the name of a curve. It starts with the method, spelt as in the sweep's table.
pub(super) fn curve_name(manifest: &Manifest, figure: &Figure, curve: &Axes) -> String {
    let axes = curve_axes(figure).into_iter().enumerate();
    let parts = axes.filter_map(|(index, axis)| match curve.get(axis)? {
        Value::Text(method) if index == 0 => Some(method.clone()),
        value => Some(label(manifest, axis, value)),
    });
    parts.collect::<Vec<_>>().join(", ")
}

/// Returns the part of a panel's title for one axis, on two lines if a narrow panel needs them.
pub(super) fn title(manifest: &Manifest, axis: &str, value: &Value) -> String {
    const MAX_CHARACTERS: usize = 23;
    match label(manifest, axis, value) {
        long if long.chars().count() > MAX_CHARACTERS => long.replacen("= ", "=\n", 1),
        short => short,
    }
}

/// Returns a label such as `graph = erdos-renyi`, whose value is spelt as in the sweep's table.
fn label(manifest: &Manifest, axis: &str, value: &Value) -> String {
    match value {
        Value::Text(word) => format!("{} = {word}", display_name(manifest, axis)),
        other => value_label(manifest, axis, other),
    }
}
