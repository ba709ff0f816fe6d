//! Reduces an experiment's runs to the points of its figures and the rows of its tables.

mod published;

use std::collections::BTreeMap;
use std::ops::Bound::{Excluded, Unbounded};

use harness_core::axes::Axes;
use harness_core::final_value::{self, Directions, has_diverged};
use harness_core::grid;
use harness_core::manifest::{
    ExperimentSpec, Figure, FigureX, Manifest, Selection, TableSpec, TuningSpec,
};
use harness_core::run::{Curve, Run, RunTable, has_results};
use harness_core::size::Size;
use harness_core::tuning::Tuner;
use harness_core::value::Value;

use crate::axes_text::{encode, encode_value};
use crate::summaries::{Band, FigureKind, FigureRow, Summary, TableRow, TableRows};

/// The runs of one experiment.
#[derive(Debug)]
pub struct ExperimentRuns<'a> {
    /// The experiment.
    pub experiment: &'a ExperimentSpec,
    size: Size,
    band: Band,
    directions: Directions<'a>,
    /// The runs that have metrics, by grid point.
    runs: BTreeMap<&'a Axes, Vec<&'a Run>>,
    tuner: Option<Tuner<'a>>,
    /// All runs, among which are the pilots.
    table: &'a RunTable,
}

impl<'a> ExperimentRuns<'a> {
    /// Selects the experiment's runs at one size.
    pub fn new(
        manifest: &'a Manifest,
        experiment: &'a ExperimentSpec,
        size: Size,
        table: &'a RunTable,
    ) -> Self {
        let replicates = *experiment.replicates.at(size);
        let mut runs: BTreeMap<&Axes, Vec<&Run>> = BTreeMap::new();
        for run in table.runs() {
            let cell = &run.cell;
            let is_in_experiment =
                cell.paper == manifest.paper.slug && cell.experiment == experiment.name;
            if is_in_experiment && cell.replicate < replicates && has_results(&run.outcome) {
                runs.entry(&cell.axes).or_default().push(run);
            }
        }

        Self {
            experiment,
            size,
            band: Band::for_replicates(replicates),
            directions: Directions::new(manifest, &experiment.name),
            runs,
            tuner: Tuner::new(manifest, experiment, size),
            table,
        }
    }

    /// Returns the selected grid points, without those that tuning rejects on the reader's `free` axes.
    fn points(
        &self,
        select: &Selection,
        free: impl FnOnce(&TuningSpec) -> Vec<String>,
    ) -> Vec<Axes> {
        let mut points = grid::points(self.experiment, self.size);
        points.retain(|point| select.takes(point));
        match &self.tuner {
            Some(tuner) => tuner.chosen(&points, &free(&tuner.spec), self.table),
            None => points,
        }
    }

    /// Returns the runs at one grid point that have metrics.
    fn runs(&self, point: &Axes) -> impl Iterator<Item = &'a Run> + '_ {
        self.runs.get(point).into_iter().flatten().copied()
    }

    /// Returns the final values of a metric at one grid point.
    fn final_values(&self, point: &Axes, metric: &str, kind: FigureKind) -> Vec<f64> {
        let better = self.directions.at(point, metric);
        let values = self.runs(point).filter_map(|run| match kind {
            FigureKind::Measured => final_value::ranked(run, metric, better),
            FigureKind::Overlay => final_value::recorded(run, metric),
        });
        values.collect()
    }

    /// Returns the values by which runs are ranked at each step. A diverged run is the worst at the steps that it did
    /// not reach.
    fn ranked_by_step(&self, runs: &[&Run], metric: &str) -> BTreeMap<u64, Vec<f64>> {
        let mut values: BTreeMap<u64, Vec<f64>> = BTreeMap::new();
        let mut ends = Vec::new();
        for run in runs {
            let better = self.directions.at(&run.cell.axes, metric);
            let curve = run.records.curves.get(metric);
            for (step, value) in curve.into_iter().flat_map(Curve::points) {
                let value = better.rank(run, value);
                values.entry(step).or_default().push(value);
            }
            if has_diverged(run) {
                let last = curve.and_then(|curve| curve.steps.last());
                ends.push((last.map_or(Unbounded, Excluded), better.worst()));
            }
        }

        for (after, worst) in ends {
            for (_, values) in values.range_mut::<u64, _>((after, Unbounded::<&u64>)) {
                values.push(worst);
            }
        }
        values
    }

    /// Groups the grid points that a figure selects by panel and series.
    fn groups(&self, figure: &Figure) -> BTreeMap<(Option<Value>, Axes), Vec<Axes>> {
        let mut groups: BTreeMap<_, Vec<Axes>> = BTreeMap::new();
        for point in self.points(&figure.select, |tuning| tuning.free_in_figure(figure)) {
            let mut label = point.clone();
            if !figure.with.is_empty() {
                // A figure over several experiments treats the experiment as an axis.
                label.set("experiment", self.experiment.name.as_str());
            }
            let panel = figure.panels.as_ref().and_then(|axis| label.get(axis));
            let series = label.only(figure.series.iter().map(String::as_str));
            let group = groups.entry((panel.cloned(), series)).or_default();
            group.push(point);
        }
        groups
    }

    /// Returns a figure's points, by panel, series and metric.
    pub fn figure(&self, figure: &Figure) -> Vec<FigureRow> {
        let mut metrics = vec![(FigureKind::Measured, &figure.y)];
        for overlay in &figure.overlays {
            metrics.push((FigureKind::Overlay, &overlay.metric));
        }

        let mut rows = Vec::new();
        for ((panel, series), points) in &self.groups(figure) {
            let panel = panel.as_ref().map(encode_value).unwrap_or_default();
            let series = encode(series);
            for (kind, metric) in &metrics {
                let line = match &figure.x {
                    FigureX::Axis(axis) => self.over_axis(points, axis, metric, *kind),
                    FigureX::Step => self.over_steps(points, None, metric, *kind),
                    FigureX::Metric(x) if figure.is_over_scalar(self.experiment) => {
                        self.over_scalar(points, x, metric, *kind)
                    }
                    FigureX::Metric(x) if self.experiment.is_time(x) => {
                        forwards(self.over_steps(points, Some(x), metric, *kind))
                    }
                    FigureX::Metric(x) => self.over_steps(points, Some(x), metric, *kind),
                };
                rows.extend(line.into_iter().map(|(x, y)| FigureRow {
                    panel: panel.clone(),
                    series: series.clone(),
                    kind: *kind,
                    metric: (*metric).clone(),
                    x: x.median,
                    x_band: x.band(),
                    y,
                }));
            }
        }
        rows
    }

    /// Summarises a metric at each step, against the step or the metric `x`.
    fn over_steps(
        &self,
        points: &[Axes],
        x: Option<&String>,
        metric: &str,
        kind: FigureKind,
    ) -> Vec<(Summary, Summary)> {
        let runs: Vec<&Run> = points.iter().flat_map(|point| self.runs(point)).collect();
        let values = match kind {
            FigureKind::Measured => self.ranked_by_step(&runs, metric),
            FigureKind::Overlay => values_by_step(&runs, metric),
        };

        let x_values = x.map(|x| values_by_step(&runs, x));
        values
            .into_iter()
            .filter_map(|(step, values)| {
                let x = match &x_values {
                    None => Summary::of_one(step as f64),
                    Some(x_values) => Summary::of(x_values.get(&step)?.clone(), self.band)?,
                };
                Some((x, Summary::of(values, self.band)?))
            })
            .collect()
    }

    /// Summarises a metric's last value at each grid point, against the scalar `x`.
    fn over_scalar(
        &self,
        points: &[Axes],
        x: &str,
        metric: &str,
        kind: FigureKind,
    ) -> Vec<(Summary, Summary)> {
        let summarise = |point: &Axes| {
            let scalars = self.runs(point).map(|run| run.records.scalars.get(x));
            let x = Summary::of(scalars.flatten().copied().collect(), self.band)?;
            let values = self.final_values(point, metric, kind);
            Some((x, Summary::of(values, self.band)?))
        };
        let mut line: Vec<_> = points.iter().filter_map(summarise).collect();
        line.sort_by(|(a, _), (b, _)| a.median.total_cmp(&b.median));
        line
    }

    /// Summarises a metric's last value at each value of a numeric axis.
    fn over_axis(
        &self,
        points: &[Axes],
        axis: &str,
        metric: &str,
        kind: FigureKind,
    ) -> Vec<(Summary, Summary)> {
        let mut values: BTreeMap<&Value, Vec<f64>> = BTreeMap::new();
        for point in points {
            if let Some(axis_value) = point.get(axis) {
                let last = self.final_values(point, metric, kind);
                values.entry(axis_value).or_default().extend(last);
            }
        }

        values
            .into_iter()
            .filter_map(|(axis_value, values)| {
                let x = Summary::of_one(axis_value.as_f64()?);
                Some((x, Summary::of(values, self.band)?))
            })
            .collect()
    }

    /// Returns a table's rows.
    pub fn table(&self, spec: &TableSpec) -> TableRows {
        let points = self.points(&spec.select, |tuning| {
            tuning.free_in_selection(&spec.select)
        });
        self.tabulate(points, &spec.metrics)
    }

    /// Returns a table of every grid point, even those that tuning rejects.
    pub fn whole_table(&self, metrics: &[String]) -> TableRows {
        self.tabulate(grid::points(self.experiment, self.size), metrics)
    }

    fn tabulate(&self, points: Vec<Axes>, metrics: &[String]) -> TableRows {
        let mut rows = Vec::new();
        for point in points {
            for metric in metrics {
                let values = self.final_values(&point, metric, FigureKind::Measured);
                if let Some(y) = Summary::of(values, Band::Range) {
                    rows.push(TableRow {
                        axes: point.clone(),
                        metric: metric.clone(),
                        y,
                    });
                }
            }
        }

        let axes = self.experiment.axis_names().into_iter();
        TableRows {
            axes: axes.map(str::to_owned).collect(),
            rows,
        }
    }
}

/// Removes the points at which a curve would run backwards in time, as when a restart with more steps happens to be
/// faster. The later step is kept, unless fewer runs have reached it.
fn forwards(line: Vec<(Summary, Summary)>) -> Vec<(Summary, Summary)> {
    let mut kept: Vec<(Summary, Summary)> = Vec::new();
    for (x, y) in line {
        let on_time = kept.partition_point(|(earlier, _)| earlier.median <= x.median);
        if kept[on_time..].iter().all(|(earlier, _)| earlier.n <= x.n) {
            kept.truncate(on_time);
            kept.push((x, y));
        }
    }
    kept
}

fn values_by_step(runs: &[&Run], metric: &str) -> BTreeMap<u64, Vec<f64>> {
    let mut values: BTreeMap<u64, Vec<f64>> = BTreeMap::new();
    let curves = runs.iter().filter_map(|run| run.records.curves.get(metric));
    for (step, value) in curves.flat_map(Curve::points) {
        values.entry(step).or_default().push(value);
    }
    values
}
