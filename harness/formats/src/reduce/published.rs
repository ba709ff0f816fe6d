//! Our runs as curves beside published points, and the rows of a table that shows both.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::axes::Axes;
use harness_core::final_value::{self, has_diverged};
use harness_core::manifest::{FigureX, POSITION, PublishedPoints, TableSpec};
use harness_core::published::rule::RunCurve;
use harness_core::published::source::SeriesSource;
use harness_core::value::Value;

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
        let is_over_settings = !along.is_empty();
        let hidden = if is_over_settings {
            [along, tuned.clone()].concat()
        } else {
            along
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
                let metric = &spec.metrics[0];
                let runs = self.run_curves(published, metric, points, is_over_settings);
                let worst = self.directions.at(&points[0], metric).worst();
                for (x, y) in theirs {
                    let value = |run: &RunCurve| match published.scales.interpolate(&run.points, x)
                    {
                        Some(it) if it.value.is_nan() => Some(worst),
                        Some(it) => Some(it.value),
                        None => run.has_diverged.then_some(worst),
                    };
                    let ours = runs.iter().filter_map(value).collect();
                    rows.extend(point_rows(spec, &axes.clone().with(POSITION, x), ours, y));
                }
            }
        }

        let axes: BTreeSet<&str> = rows.iter().flat_map(|row| row.axes.names()).collect();
        let axes = axes.into_iter().map(str::to_owned).collect();
        TableRows { axes, rows }
    }

    /// Returns the runs that repeat a published series, at the tuned values.
    pub fn repeating(
        &self,
        published: &PublishedPoints,
        source: &SeriesSource<'_>,
    ) -> Vec<RunCurve> {
        let points = match &self.tuner {
            Some(tuner) => tuner.chosen(&source.points, &source.tuned, self.table),
            None => source.points.clone(),
        };
        self.run_curves(
            published,
            source.metric,
            &points,
            source.design.is_over_settings,
        )
    }

    /// Returns the curves through some grid points. Over settings, each joins the final values of one replicate.
    fn run_curves(
        &self,
        published: &PublishedPoints,
        metric: &str,
        points: &[Axes],
        is_over_settings: bool,
    ) -> Vec<RunCurve> {
        let runs = points.iter().flat_map(|point| self.runs(point));
        if !is_over_settings {
            let curves = runs.map(|run| {
                let points = published.our_curve(metric, &[(Axes::new(), run)]);
                let mut points = points.unwrap_or_default();
                points.retain(|(x, _)| x.is_finite());
                let has_diverged = has_diverged(run);
                RunCurve {
                    points,
                    has_diverged,
                }
            });
            return curves
                .filter(|it| it.has_diverged || !it.points.is_empty())
                .collect();
        }

        // Grid points that a figure pools have the same position, and go to separate curves.
        let mut counts: BTreeMap<(u32, u64), usize> = BTreeMap::new();
        let mut curves: BTreeMap<(u32, usize), RunCurve> = BTreeMap::new();
        for run in runs {
            let (axes, replicate) = (&run.cell.axes, run.cell.replicate);
            let x = match &published.x {
                FigureX::Axis(axis) => axes.get(axis).and_then(Value::as_f64),
                FigureX::Metric(name) => run.records.scalars.get(name).copied(),
                FigureX::Step => None,
            };
            let y = final_value::ranked(run, metric, self.directions.at(axes, metric));
            if let Some((x, y)) = x.filter(|it| it.is_finite()).zip(y) {
                let count = counts.entry((replicate, x.to_bits())).or_default();
                curves
                    .entry((replicate, *count))
                    .or_default()
                    .points
                    .push((x, y));
                *count += 1;
            }
        }
        for curve in curves.values_mut() {
            curve.points.sort_by(|a, b| a.0.total_cmp(&b.0));
        }
        curves.into_values().collect()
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
