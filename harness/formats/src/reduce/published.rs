//! The rows of a table that shows published points beside our values.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::axes::Axes;
use harness_core::final_value::has_diverged;
use harness_core::manifest::{FigureX, POSITION, PublishedPoints, TableSpec};
use harness_core::run::Run;

use super::ExperimentRuns;
use crate::summaries::{Band, Summary, TableRow, TableRows};

impl ExperimentRuns<'_> {
    /// Returns a row for each published point, or for each position of `at`. A row that our runs do not reach has only
    /// the published value.
    pub fn published_table(&self, spec: &TableSpec, published: &PublishedPoints) -> TableRows {
        let along = match &published.x {
            FigureX::Axis(axis) => vec![axis.clone()],
            FigureX::Step | FigureX::Metric(_) => Vec::new(),
        };
        let is_named = |axis: &String| {
            published
                .points
                .iter()
                .any(|it| it.series.get(axis).is_some())
        };
        let tuners = self.tuner.iter();
        let mut tuned: Vec<_> = tuners
            .flat_map(|it| it.spec.free_in_selection(&spec.select))
            .collect();
        tuned.retain(|axis| !along.contains(axis) && !is_named(axis));

        // Along an axis, each point of one curve has its own tuned values.
        let hidden = if along.is_empty() {
            along
        } else {
            [along, tuned.clone()].concat()
        };
        let mut curves: BTreeMap<Axes, Vec<Axes>> = BTreeMap::new();
        for point in self.points(&spec.select, |_| tuned) {
            curves
                .entry(point.without(&hidden))
                .or_default()
                .push(point);
        }

        let mut rows = Vec::new();
        for (axes, points) in &curves {
            for (series, theirs) in published.series() {
                if series
                    .iter()
                    .any(|(axis, value)| axes.get(axis) != Some(value))
                {
                    continue;
                }
                let at = spec
                    .at
                    .iter()
                    .filter_map(|x| Some((*x, published.scales.interpolate(&theirs, *x)?.value)));
                let theirs = if spec.at.is_empty() {
                    theirs.clone()
                } else {
                    at.collect()
                };
                for (x, y) in theirs {
                    let ours = self.values_at(published, &spec.metrics[0], points, x);
                    rows.extend(point_rows(spec, &axes.clone().with(POSITION, x), ours, y));
                }
            }
        }

        let axes: BTreeSet<&str> = rows.iter().flat_map(|row| row.axes.names()).collect();
        let axes = axes.into_iter().map(str::to_owned).collect();
        TableRows { axes, rows }
    }

    /// Returns each replicate's value at a position of the curve through some grid points.
    fn values_at(
        &self,
        published: &PublishedPoints,
        metric: &str,
        points: &[Axes],
        x: f64,
    ) -> Vec<f64> {
        let mut replicates: BTreeMap<u32, Vec<(Axes, &Run)>> = BTreeMap::new();
        for run in points.iter().flat_map(|point| self.runs(point)) {
            let runs = replicates.entry(run.cell.replicate).or_default();
            runs.push((run.cell.axes.clone(), run));
        }

        let value = |runs: &Vec<(Axes, &Run)>| {
            // As in a test, a run that diverges has the worst value.
            if let Some((axes, _)) = runs.iter().find(|(_, run)| has_diverged(run)) {
                return Some(self.directions.at(axes, metric).worst());
            }
            let curve = published.our_curve(metric, runs).ok()?;
            Some(published.scales.interpolate(&curve, x)?.value)
        };
        replicates.values().filter_map(value).collect()
    }
}

/// Returns the entries of one point: our value, the published one, and their ratio.
fn point_rows(spec: &TableSpec, axes: &Axes, ours: Vec<f64>, published: f64) -> Vec<TableRow> {
    let ratios = ours
        .iter()
        .filter(|_| published != 0.0)
        .map(|it| it / published);
    let ratio = Summary::of(ratios.collect(), Band::Range);
    let summaries = [
        Summary::of(ours, Band::Range),
        Some(Summary::of_one(published)),
        ratio,
    ];

    let entries = spec.columns().into_iter().zip(summaries);
    let rows = entries.filter_map(|(metric, y)| {
        let axes = axes.clone();
        Some(TableRow {
            axes,
            metric,
            y: y?,
        })
    });
    rows.collect()
}
