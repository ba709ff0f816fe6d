//! The table of a sweep: the final value of an experiment's metrics at each setting.
//!
//! It is stored as `tables/EXPERIMENT.sweep.csv`, so the terminal, the page and `compare` show the same estimates.

mod frame;
mod ranking;
mod table;
mod tuned;

use std::collections::BTreeMap;

use harness_core::axes::Axes;
use harness_core::manifest::{ExperimentSpec, FigureX, Manifest};
use harness_core::run::{Run, RunTable};
use harness_core::size::Size;
use harness_core::statistics::{median_interval, median_is_bounded};
use harness_core::timing::{Ranking, Rounds};
use harness_core::tuning::{Tuner, is_pilot};
use harness_core::{final_value, grid};
use harness_formats::summaries::{Band, Summary, TableRow, TableRows};

pub(crate) use self::frame::frame;
pub use self::table::SweepTable;
pub use self::tuned::TunedAxes;
use crate::results::Report;

const SUFFIX: &str = ".sweep";
const LEVEL: f64 = 0.95;

/// The request for one experiment's table.
#[derive(Clone, Debug, Default)]
pub struct Sweep {
    /// The experiment's name.
    pub experiment: String,
    /// The axes of which the user wants to see every value, in the order requested.
    pub axes: Vec<String>,
    /// The axes that show only their best value.
    pub tuned: Option<TunedAxes>,
    /// The metrics to show. The stored table also has all others.
    pub metrics: Vec<String>,
    /// The grid points of the paper's own run.
    pub own: Vec<Axes>,
}

impl Report {
    /// Returns whether the report has the table of a sweep of this experiment.
    pub(crate) fn has_sweep(&self, experiment: &str) -> bool {
        self.tables.contains_key(&format!("{experiment}{SUFFIX}"))
    }
}

impl Sweep {
    /// The experiment that is written to be swept: its caption holds at every setting, and its tables list the columns.
    pub const DEMO: &str = "demo";
    /// The id of the figure that is made for a sweep, which its page prefers to the paper's own.
    pub const FIGURE: &str = "sweep";
    /// The maximum number of metrics that are shown.
    pub const MAX_METRICS: usize = 4;

    /// Adds the table to a report. Its rows follow the order in which the values were requested or declared.
    ///
    /// A tuned axis shows only its chosen values, unless it is among [`Self::axes`].
    pub fn collect(
        &self,
        manifest: &Manifest,
        spec: &ExperimentSpec,
        size: Size,
        runs: &RunTable,
        report: &mut Report,
    ) {
        let mut axes = self.ordered_axes(spec);
        let mut points = grid::points(spec, size);
        if let Some(tuner) = Tuner::new(manifest, spec, size) {
            let free = tuner
                .spec
                .free_axes(|axis| self.axes.iter().any(|swept| swept == axis));
            points = tuner.chosen(&points, &free, runs);
            axes.sort_by_key(|axis| free.contains(axis));
        }
        points.sort_by_cached_key(|point| {
            axes.iter()
                .map(|axis| declared_position(spec, size, axis, point))
                .collect::<Vec<_>>()
        });

        let by_point = runs_by_point(spec, runs);
        let rounds = Rounds::of(spec, size, runs);
        let rounds = rounds.as_ref().map(|it| runs_by_point(spec, &it.runs));

        let mut metrics = self.metrics.clone();
        extend_distinct(&mut metrics, &spec.metrics.curves);
        extend_distinct(&mut metrics, &spec.metrics.scalars);
        metrics.retain(|metric| !spec.lacks_time(metric));
        let mut rows = Vec::new();
        for (point, runs) in points
            .iter()
            .filter_map(|point| by_point.get_key_value(point))
        {
            let timed = rounds.as_ref().and_then(|it| it.get(point)).unwrap_or(runs);
            rows.extend(metrics.iter().map(|metric| TableRow {
                axes: (*point).clone(),
                metric: metric.clone(),
                y: estimate(if spec.is_time(metric) { timed } else { runs }, metric),
            }));
        }

        if let Some(ranking) = Ranking::of(spec, &Vec::from_iter(&points)) {
            let timed = rounds.as_ref().unwrap_or(&by_point);
            let settings = points.iter();
            let settings = settings.filter_map(|point| Some((point, timed.get(point)?.as_slice())));
            rows.extend(ranking::rows(ranking.places(spec, settings)));
        }

        let stem = format!("{}{SUFFIX}", spec.name);
        report.tables.insert(stem, TableRows { axes, rows });
    }

    /// Returns the axes by which the rows are sorted, starting with those that the user has set.
    fn ordered_axes(&self, spec: &ExperimentSpec) -> Vec<String> {
        let mut others = spec.axis_names();
        others.retain(|axis| !self.axes.iter().any(|swept| swept == axis));

        // Methods are compared at one setting, so their rows are adjacent.
        let x = spec.figures.first().map(|figure| &figure.x);
        others.sort_by_key(|axis| {
            let is_x = matches!(x, Some(FigureX::Axis(name)) if name == axis);
            (*axis == "method", !is_x)
        });

        let mut axes = self.axes.clone();
        axes.extend(others.into_iter().map(str::to_owned));
        axes
    }

    /// Returns the table that [`Self::collect`] has added to a report.
    pub fn table(&self, manifest: &Manifest, report: &Report) -> Option<SweepTable> {
        let (metrics, tuned) = (self.metrics.clone(), self.tuned.clone());
        let mut table = SweepTable::new(&self.experiment, &[("", report)], metrics, tuned)?;
        table.mark_defaults(&self.own);
        table.use_names(manifest);
        let spec = manifest.experiment(&self.experiment);
        table.ranking = spec.and_then(|it| Ranking::of(it, &table.points().collect::<Vec<_>>()));
        Some(table)
    }
}

/// Returns an experiment's measured runs at each grid point.
fn runs_by_point<'a>(
    spec: &ExperimentSpec,
    runs: &'a RunTable,
) -> BTreeMap<&'a Axes, Vec<&'a Run>> {
    let mut by_point: BTreeMap<&Axes, Vec<&Run>> = BTreeMap::new();
    for run in runs.runs() {
        if run.cell.experiment == spec.name && !is_pilot(run.cell.replicate) {
            by_point.entry(&run.cell.axes).or_default().push(run);
        }
    }
    by_point
}

/// Returns the index of a point's value in the axis's list, or else among the cases.
fn declared_position(spec: &ExperimentSpec, size: Size, axis: &str, point: &Axes) -> Option<usize> {
    let value = point.get(axis);
    match spec.axes.get(axis) {
        Some(values) => values
            .at(size)
            .iter()
            .position(|other| Some(other) == value),
        None => spec.cases.iter().position(|case| case.get(axis) == value),
    }
}

/// Returns the median of a metric's final values with its confidence interval, or with its range if the runs are too
/// few. Diverged runs and NaN are left out, because most metrics do not declare which end is their worst.
fn estimate(runs: &[&Run], metric: &str) -> Summary {
    let values: Vec<f64> = runs
        .iter()
        .filter_map(|run| final_value::regular(run, metric))
        .collect();

    let interval = median_interval(&values, LEVEL);
    match Summary::of(values, Band::Range) {
        Some(range) if median_is_bounded(range.n, LEVEL) => Summary {
            low: interval.low,
            high: interval.high,
            ..range
        },
        Some(range) => range,
        None => Summary {
            n: 0,
            ..Summary::of_one(f64::NAN)
        },
    }
}

fn extend_distinct<'a>(known: &mut Vec<String>, names: impl IntoIterator<Item = &'a String>) {
    for name in names {
        if !known.contains(name) {
            known.push(name.clone());
        }
    }
}
