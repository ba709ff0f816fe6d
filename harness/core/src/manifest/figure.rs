//! The figures and tables of an experiment.

use super::axes;
use super::keys::LINE;
use super::range::read_interval;
use super::reader::{Node, Table, forbid};
use crate::model::{ExperimentSpec, Figure, FigureX, Overlay, ReferenceLine, TableSpec};

/// The names of scales, with whether each is logarithmic.
const SCALES: [(&str, bool); 2] = [("log", true), ("linear", false)];

/// Reads an optional scale, which is logarithmic by default.
pub(super) fn scale(table: &Table<'_>, key: &str) -> bool {
    table.word(key, &SCALES).unwrap_or(true)
}

/// Reads a figure. Axis labels default to the descriptions of the metrics.
pub(super) fn figure(table: &Table<'_>, experiment: &ExperimentSpec) -> Figure {
    let x = table
        .get("x")
        .and_then(horizontal)
        .unwrap_or(FigureX::Metric(String::new()));
    let y = table.name("y");

    let x_label = table.optional_text("x-label").unwrap_or_else(|| match &x {
        FigureX::Step => "step".to_owned(),
        FigureX::Metric(metric) => describe_metric(experiment, metric),
        FigureX::Axis(axis) => axis.clone(),
    });
    let y_label = table
        .optional_text("y-label")
        .unwrap_or_else(|| describe_metric(experiment, &y));
    let x_log = scale(table, "x-scale");
    let y_log = scale(table, "y-scale");

    Figure {
        id: table.name("id"),
        title: table.text("title"),
        x,
        y,
        x_label,
        y_label,
        x_log,
        y_log,
        has_declared_scales: ["x-scale", "y-scale"].map(|key| table.node.has(key)),
        points: table
            .get("points")
            .and_then(axes::values)
            .unwrap_or_default(),
        series: table.names("series"),
        panels: table.optional_name("panels"),
        select: axes::selection(table.get("where")),
        with: table.names("with"),
        overlays: table
            .entries("overlays", "labels")
            .into_iter()
            .filter_map(overlay)
            .collect(),
        lines: table.tables("lines", &LINE).iter().map(line).collect(),
        published: table.optional_name("published"),
        x_range: table.get("x-range").and_then(read_interval),
        x_limits: limits(table, "x-limits", x_log),
        y_limits: limits(table, "y-limits", y_log),
        caption: table.text("caption"),
        ..Figure::default()
    }
}

fn describe_metric(experiment: &ExperimentSpec, metric: &str) -> String {
    experiment
        .descriptions
        .get(metric)
        .map_or(metric, String::as_str)
        .to_owned()
}

fn overlay(entry: Node<'_>) -> Option<Overlay> {
    Some(Overlay {
        metric: entry.key.to_owned(),
        label: entry.text()?.to_owned(),
    })
}

/// Reads `x = "step" | "metric" | "axis:NAME"`.
pub(super) fn horizontal(node: Node<'_>) -> Option<FigureX> {
    let text = node.text()?;
    if text == "step" {
        return Some(FigureX::Step);
    }
    if let Some(axis) = text.strip_prefix("axis:") {
        return Some(FigureX::Axis(axis.to_owned()));
    }
    if text.contains(':') {
        let note = "allowed: \"step\", a metric, or \"axis:NAME\"";
        node.reject(format!("`x` cannot be `{text}`"), note);
        return None;
    }
    Some(FigureX::Metric(text.to_owned()))
}

fn line(table: &Table<'_>) -> ReferenceLine {
    let number = |key: &str| table.get(key).and_then(Node::number).unwrap_or(0.0);
    ReferenceLine {
        coefficient: number("coefficient"),
        exponent: number("exponent"),
        label: table.line("label"),
    }
}

/// Reads the limits of an axis, which must be positive on a logarithmic scale.
fn limits(table: &Table<'_>, key: &str, log: bool) -> Option<(f64, f64)> {
    let node = table.get(key)?;
    let (low, high) = read_interval(node)?;
    if log && low <= 0.0 {
        node.problem(format!("`{key}` must be above 0 on a logarithmic scale"));
        return None;
    }
    Some((low, high))
}

/// Reads a table.
pub(super) fn table(table: &Table<'_>) -> TableSpec {
    if let Some(node) = table.get("metrics")
        && node.items().is_empty()
    {
        node.problem("a table needs at least one metric");
    }
    if !table.node.has("published") {
        forbid(table.node, &["at"], "needs `published`");
    }
    let at = table.get("at").and_then(|node| node.array("numbers"));
    TableSpec {
        published: table.optional_name("published"),
        at: at.into_iter().flatten().filter_map(Node::number).collect(),
        id: table.name("id"),
        title: table.text("title"),
        metrics: table.names("metrics"),
        select: axes::selection(table.get("where")),
    }
}
