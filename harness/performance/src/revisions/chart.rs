//! Draws groups of benchmarks over the revisions, with one line per group.

use std::collections::BTreeMap;
use std::path::Path;

use minijinja::value::Serde;
use serde::Serialize;

use super::{Row, Series, geometric_mean};
use crate::PerformanceError;
use crate::template::{environment, template_error};

/// The ratios that the vertical axis may label.
const TICKS: [f64; 13] = [
    0.1, 0.25, 0.5, 0.8, 1.0, 1.25, 1.5, 2.0, 3.0, 4.0, 8.0, 16.0, 64.0,
];

#[derive(Serialize)]
struct Chart<'a> {
    title: &'a str,
    columns: Vec<(i32, &'a Row)>,
    ticks: Vec<(i32, String)>,
    /// Each group's name, its number of benchmarks, and x, y and the interval's ends at each point.
    lines: Vec<(&'a str, usize, Vec<[i32; 4]>)>,
}

/// Returns the revisions that have a benchmark of the group, with the mean ratio and the mean ends of the intervals.
fn means(group: &[Series<'_>], revisions: usize) -> Vec<(usize, [f64; 3])> {
    let values: [fn(&Row) -> f64; 3] = [|row| row.ratio, |row| row.low, |row| row.high];
    let at = |column: usize| {
        let rows: Vec<&Row> = group.iter().filter_map(|(_, rows)| rows[column]).collect();
        (!rows.is_empty()).then(|| (column, values.map(|value| geometric_mean(&rows, value))))
    };
    (0..revisions).filter_map(at).collect()
}

/// Returns the SVG text. Its logarithmic axis covers at least 0.8 to 2.
pub(super) fn draw(
    title: &str,
    revisions: &[&Row],
    groups: &BTreeMap<&str, Vec<Series<'_>>>,
) -> Result<String, PerformanceError> {
    let curves: Vec<_> = groups
        .values()
        .map(|group| means(group, revisions.len()))
        .collect();
    let values = curves.iter().flatten().flat_map(|(_, values)| *values);
    let (bottom, top) = (
        values.clone().fold(0.8, f64::min),
        values.fold(2.0, f64::max),
    );
    let x = |column: usize| (80 + 360 * column / (revisions.len() - 1).max(1)) as i32;
    let y = |ratio: f64| {
        let fraction = libm::log(ratio / bottom) / libm::log(top / bottom);
        (250.0 - 210.0 * fraction).round() as i32
    };
    let lines = groups.iter().zip(&curves).map(|((name, group), curve)| {
        let points = curve.iter();
        let points =
            points.map(|&(column, [ratio, low, high])| [x(column), y(ratio), y(low), y(high)]);
        (*name, group.len(), points.collect())
    });
    let ticks = TICKS
        .into_iter()
        .filter(|ratio| (bottom..=top).contains(ratio));
    let chart = Chart {
        title,
        columns: (0..).map(x).zip(revisions.iter().copied()).collect(),
        ticks: ticks.map(|ratio| (y(ratio), format!("{ratio}×"))).collect(),
        lines: lines.collect(),
    };
    let (name, template) = (
        Path::new("history chart"),
        include_str!("../../templates/history.svg.j2"),
    );
    let svg = environment(name)?.render_str(template, Serde(&chart));
    svg.map_err(|error| template_error(name, &error))
}
