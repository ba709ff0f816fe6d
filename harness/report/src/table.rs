//! A declared table as it stands beside a figure: under the display names, and with the values that tuning chose.

use std::collections::BTreeMap;

use harness_core::manifest::{ExperimentSpec, FigureX, PublishedCurve, TableSpec};
use harness_formats::summaries::{TableRow, TableRows};

use crate::column::{estimates, times};
use crate::names::{Medium, Names};
use crate::page::text::list;
use crate::results::Results;
use crate::sweep::TunedAxes;

/// The text of a declared table, with a row for each grid point.
pub(crate) struct DeclaredTable {
    /// The headings of the axes that vary or were tuned.
    pub(crate) headings: Vec<String>,
    /// The values of those axes, and then the metrics.
    pub(crate) rows: Vec<Vec<String>>,
    /// The sentences that explain the numbers and the marks.
    pub(crate) note: String,
}

impl DeclaredTable {
    pub(crate) fn new(
        results: &Results<'_>,
        experiment: &ExperimentSpec,
        spec: &TableSpec,
        data: &TableRows,
        medium: Medium<'_>,
    ) -> Self {
        let names = results.names(experiment);
        let tuning = results.manifest.tuning(&experiment.name);
        let free = tuning.map_or_else(Vec::new, |it| it.free_in_selection(&spec.select));
        let tuned = TunedAxes::of_free(results, experiment, &free);

        let mut axes = varying_axes(data);
        axes.retain(|axis| !free.iter().any(|other| other == axis));
        axes.extend(tuned.iter().flat_map(TunedAxes::axes));

        let points: Vec<&[TableRow]> = data.rows.chunk_by(|a, b| a.axes == b.axes).collect();
        let mut rows = Vec::new();
        for point in points.iter().map(|rows| &rows[0].axes) {
            let values = axes.iter().map(|axis| {
                let text = point.get(axis).map(|value| names.value(value));
                match &tuned {
                    Some(tuned) => tuned.marked(text.unwrap_or_default(), point, axis),
                    None => text.unwrap_or_default(),
                }
            });
            rows.push(values.collect::<Vec<_>>());
        }
        for metric in &spec.columns() {
            let column = points.iter().map(|rows| {
                let row = rows.iter().find(|row| row.metric == *metric);
                row.map(|row| &row.y)
            });
            let column: Vec<_> = column.collect();
            let is_cost = experiment.is_target(metric);
            let texts = if experiment.is_time(metric) {
                times(&column, is_cost)
            } else {
                estimates(&column, medium, is_cost)
            };
            for (row, text) in rows.iter_mut().zip(texts) {
                row.push(text);
            }
        }

        let published = results.describe_table(experiment, spec);
        let published = published.map(|(ours, curve, subject)| {
            format!(
                "{ours} {}.",
                results.describe_curve(curve, subject).join(" ")
            )
        });
        let mut note = published.unwrap_or_else(|| {
            let mut note = describe_medians(data.rows.iter().map(|row| row.y.n));
            if data.rows.iter().any(|row| row.y.band().is_some()) {
                note.push_str(" Brackets hold their range.");
            }
            note
        });
        let points = data.rows.iter().map(|row| &row.axes);
        note.extend(tuned.as_ref().map(|tuned| tuned.note(points, medium)));
        Self {
            headings: axes.iter().map(|axis| names.heading(axis)).collect(),
            rows,
            note,
        }
    }
}

impl Results<'_> {
    /// Returns the names that an experiment's tables and figures share.
    pub(crate) fn names<'a>(&'a self, experiment: &'a ExperimentSpec) -> Names<'a> {
        let name = &experiment.name;
        Names::new(self.manifest, name).in_sweep(self.report.has_sweep(name))
    }

    /// Returns the sentence on our values in a table with published ones, its curve, and the start of the sentence on
    /// that; `None` for any other table.
    pub(crate) fn describe_table(
        &self,
        experiment: &ExperimentSpec,
        spec: &TableSpec,
    ) -> Option<(String, &PublishedCurve, &'static str)> {
        let curve = self.manifest.curve_of_table(spec)?;
        let x = match &curve.data.x {
            FigureX::Step => "step".to_owned(),
            FigureX::Axis(name) | FigureX::Metric(name) => self.names(experiment).heading(name),
        };
        let subject = if spec.at.is_empty() {
            "The published values are"
        } else {
            "The published values are interpolated"
        };
        let ours = format!("Our values are medians with their range, and x is the {x}.");
        Some((ours, curve, subject))
    }
}

/// Returns the axes whose values differ between the rows of a table.
pub(crate) fn varying_axes(table: &TableRows) -> Vec<&str> {
    let varies = |name: &&str| {
        let mut pairs = table.rows.windows(2);
        pairs.any(|pair| pair[0].axes.get(name) != pair[1].axes.get(name))
    };
    table
        .axes
        .iter()
        .map(String::as_str)
        .filter(varies)
        .collect()
}

/// Says of how many runs the numbers of a table are the medians, given the count of each.
pub(crate) fn describe_medians(counts: impl Iterator<Item = usize> + Clone) -> String {
    let fewest = counts.clone().min().unwrap_or(0);
    match counts.max().unwrap_or(0) {
        1 => "Final values of one run.".to_owned(),
        most if fewest < most => format!("Final values: median of {fewest} to {most} runs."),
        most => format!("Final values: median of {most} runs."),
    }
}

/// Lists metrics with their descriptions, as in "loss (mean cross-entropy) and steps".
pub fn describe_metrics(descriptions: &BTreeMap<String, String>, metrics: &[String]) -> String {
    list(metrics.iter().map(|metric| {
        let name = metric.replace('-', " ");
        match descriptions.get(metric).map(|text| text.trim()) {
            Some(text) if text != name => format!("{name} ({text})"),
            _ => name,
        }
    }))
}
