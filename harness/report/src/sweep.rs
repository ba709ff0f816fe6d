//! The table of a sweep: the final value of an experiment's metrics at each setting.
//!
//! It is stored as `tables/EXPERIMENT.sweep.csv`, so the terminal, the page and `compare` show the same estimates.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::axes::Axes;
use harness_core::grid;
use harness_core::manifest::{ExperimentSpec, FigureX};
use harness_core::run::{Outcome, Run, RunTable};
use harness_core::size::Size;
use harness_core::statistics::{median_interval, median_is_bounded};
use harness_formats::summaries::{Band, Summary, TableRow, TableRows};
use serde_json::{Value, json};

use crate::json::json_number;
use crate::number::{alike, decimal_place_for, join_interval, magnitude, scientific, significant};
use crate::results::Report;

const SUFFIX: &str = ".sweep";
const LEVEL: f64 = 0.95;
/// The outcomes that the table counts, because their runs did not reach a regular end.
const COUNTED: [&str; 4] = ["diverged", "out-of-budget", "failed", "skipped"];

/// The request for one experiment's table.
#[doc(hidden)]
#[derive(Clone, Debug, Default)]
pub struct Sweep {
    /// The experiment's name.
    pub experiment: String,
    /// The axes that the user has set, in the order requested.
    pub axes: Vec<String>,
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
    pub fn collect(&self, spec: &ExperimentSpec, size: Size, runs: &RunTable, report: &mut Report) {
        let axes = self.ordered_axes(spec);
        let mut points = grid::points(spec, size);
        points.sort_by_cached_key(|point| {
            axes.iter()
                .map(|axis| declared_position(spec, size, axis, point))
                .collect::<Vec<_>>()
        });

        let mut by_point: BTreeMap<&Axes, Vec<&Run>> = BTreeMap::new();
        for run in runs
            .runs()
            .iter()
            .filter(|run| run.cell.experiment == spec.name)
        {
            by_point.entry(&run.cell.axes).or_default().push(run);
        }

        let mut metrics = self.metrics.clone();
        extend_distinct(&mut metrics, &spec.metrics.curves);
        extend_distinct(&mut metrics, &spec.metrics.scalars);
        let mut rows = Vec::new();
        for (point, runs) in points
            .iter()
            .filter_map(|point| by_point.get_key_value(point))
        {
            rows.extend(metrics.iter().map(|metric| TableRow {
                axes: (*point).clone(),
                metric: metric.clone(),
                y: estimate(runs, metric),
            }));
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
    pub fn table(&self, report: &Report) -> Option<SweepTable> {
        let mut table = SweepTable::new(&self.experiment, &[("", report)], self.metrics.clone())?;
        for row in &mut table.rows {
            row.is_default = self.own.contains(&row.axes);
        }
        Some(table)
    }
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

fn final_value(run: &Run, metric: &str) -> Option<f64> {
    match run.outcome {
        Outcome::Diverged { .. } | Outcome::Failed { .. } | Outcome::Skipped { .. } => None,
        _ => run
            .records
            .scalars
            .get(metric)
            .or_else(|| run.records.curves.get(metric)?.values.last())
            .copied(),
    }
}

/// Returns the median of a metric's final values with its confidence interval, or with its range if the runs are too
/// few. Diverged runs and NaN are left out, because most metrics do not declare which end is their worst.
fn estimate(runs: &[&Run], metric: &str) -> Summary {
    let values: Vec<f64> = runs
        .iter()
        .filter_map(|run| final_value(run, metric))
        .filter(|value| !value.is_nan())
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

/// The table of one experiment, from one report or from the two sides of a comparison.
#[doc(hidden)]
#[derive(Clone, Debug)]
pub struct SweepTable {
    /// The experiment's name.
    pub experiment: String,
    /// The metrics, most important first.
    pub metrics: Vec<String>,
    /// The axes that vary: those with the same values in every report, and the others.
    axes: [Vec<String>; 2],
    rows: Vec<Row>,
}

#[derive(Clone, Debug)]
struct Row {
    /// The name of the report; empty if there is only one.
    side: String,
    axes: Axes,
    /// Whether this is a setting of the paper's own run.
    is_default: bool,
    values: BTreeMap<String, Summary>,
    outcomes: Vec<&'static str>,
}

impl SweepTable {
    /// Returns a table for each experiment that one report has swept and the other has numbers for.
    pub fn of_pair(sides: [(&str, &Report); 2]) -> Vec<Self> {
        let stems = sides.iter().flat_map(|(_, report)| report.tables.keys());
        let mut names: Vec<&str> = stems.filter_map(|stem| stem.strip_suffix(SUFFIX)).collect();
        names.sort_unstable();
        names.dedup();
        names
            .into_iter()
            .filter_map(|name| Self::new(name, &sides, compared_metrics(name, &sides)))
            .collect()
    }

    fn new(experiment: &str, sides: &[(&str, &Report)], metrics: Vec<String>) -> Option<Self> {
        let stem = format!("{experiment}{SUFFIX}");
        let mut axes = Vec::new();
        for table in sides
            .iter()
            .filter_map(|(_, report)| report.tables.get(&stem))
        {
            extend_distinct(&mut axes, &table.axes);
        }

        let mut rows: Vec<Row> = Vec::new();
        for (side, report) in sides {
            let mut side_rows = read_rows(experiment, side, report);
            for row in &mut side_rows {
                row.values.retain(|metric, _| metrics.contains(metric));
            }
            side_rows.retain(|row| !row.values.is_empty());
            if side_rows.is_empty() {
                return None;
            }
            rows.extend(side_rows);
        }

        let first = rows.first()?.axes.clone();
        axes.retain(|axis| rows.iter().any(|row| row.axes.get(axis) != first.get(axis)));
        let (shared, differing): (Vec<_>, Vec<_>) = axes
            .into_iter()
            .partition(|axis| has_same_values_on_each_side(&rows, axis));

        // The rows of one setting are adjacent, in the order of the sides.
        let mut order = BTreeMap::new();
        rows.sort_by_cached_key(|row| {
            let next = order.len();
            let setting = row.axes.only(shared.iter().map(String::as_str));
            *order.entry(setting).or_insert(next)
        });
        Some(Self {
            experiment: experiment.to_owned(),
            metrics,
            axes: [shared, differing],
            rows,
        })
    }

    /// Returns whether some rows are the paper's own setting.
    pub(crate) fn has_own_setting(&self) -> bool {
        self.rows.iter().any(|row| row.is_default)
    }

    /// Returns the axes that have the same value in every row.
    pub fn fixed(&self) -> Axes {
        let first = self.rows.first();
        first.map_or_else(Axes::new, |row| row.axes.without(&self.axes.concat()))
    }

    fn has_marks(&self) -> bool {
        self.has_own_setting() && !self.rows.iter().all(|row| row.is_default)
    }

    /// Returns the header and the rows as plain text, with a column for each of these metrics.
    pub fn texts(&self, metrics: &[String]) -> Vec<Vec<String>> {
        let has_marks = self.has_marks();
        let [shared, differing] = &self.axes;

        let mut columns = vec![self.column("", |row| {
            if has_marks && row.is_default { "*" } else { "" }.to_owned()
        })];
        columns.extend(shared.iter().map(|axis| self.axis_column(axis)));
        columns.push(self.column("run", |row| row.side.clone()));
        columns.extend(differing.iter().map(|axis| self.axis_column(axis)));
        columns.extend(metrics.iter().map(|metric| self.metric_column(metric)));
        columns.push(self.column("unfinished runs", Row::describe_unfinished));
        columns.retain(|column| column[1..].iter().any(|text| !text.is_empty()));

        (0..=self.rows.len())
            .map(|index| columns.iter().map(|column| column[index].clone()).collect())
            .collect()
    }

    /// Returns a header, followed by a text for each row.
    fn column(&self, header: &str, text: impl Fn(&Row) -> String) -> Vec<String> {
        std::iter::once(header.to_owned())
            .chain(self.rows.iter().map(text))
            .collect()
    }

    fn axis_column(&self, axis: &str) -> Vec<String> {
        self.column(axis, |row| {
            row.axes
                .get(axis)
                .map(ToString::to_string)
                .unwrap_or_default()
        })
    }

    /// Uses one notation for the whole column, so that its numbers can be compared at a glance.
    fn metric_column(&self, metric: &str) -> Vec<String> {
        let is_plain = self
            .rows
            .iter()
            .filter_map(|row| row.values.get(metric))
            .map(|summary| summary.median.abs())
            .filter(|size| size.is_normal())
            .all(|size| (1e-3..1e7).contains(&size));
        self.column(metric, |row| {
            format_estimate(row.values.get(metric), is_plain)
        })
    }

    /// Explains the numbers and the marks.
    pub fn note(&self) -> String {
        let counts = self.rows.iter().map(|row| row.outcomes.len());
        let fewest = counts.clone().min().unwrap_or(0);
        let most = counts.max().unwrap_or(0);
        let mut text = if most == 1 {
            "Final values of one run.".to_owned()
        } else if fewest < most {
            format!("Final values: median of {fewest} to {most} runs.")
        } else {
            format!("Final values: median of {most} runs.")
        };

        let bounded: Vec<bool> = self
            .rows
            .iter()
            .flat_map(|row| row.values.values())
            .filter(|summary| summary.low < summary.high)
            .map(|summary| median_is_bounded(summary.n, LEVEL))
            .collect();

        text.push_str(match (bounded.contains(&true), bounded.contains(&false)) {
            (false, false) => "",
            (true, false) => " Brackets hold a 95 % confidence interval.",
            (true, true) => {
                " Brackets hold a 95 % confidence interval, or the range of fewer than 6 runs."
            }
            (false, true) => {
                " Brackets hold their range; a 95 % confidence interval needs `--replicates 6`."
            }
        });

        if self
            .rows
            .iter()
            .any(|row| row.count("diverged") + row.undefined() > 0)
        {
            text.push_str(" The numbers leave out runs that diverged or have no value.");
        }
        if self.has_marks() {
            text.push_str(" An asterisk marks the default setting.");
        }
        text
    }

    /// Returns an object for each row and metric, with all axes.
    pub fn json(&self) -> impl Iterator<Item = Value> {
        let pairs = self
            .rows
            .iter()
            .flat_map(|row| self.metrics.iter().map(move |metric| (row, metric)));
        pairs.filter_map(|(row, metric)| {
            let y = row.values.get(metric)?;
            let mut object = json!({
                "experiment": self.experiment, "metric": metric, "median": json_number(y.median),
                "low": json_number(y.low), "high": json_number(y.high),
                "replicates": row.outcomes.len(), "diverged": row.count("diverged"),
            });
            if !row.side.is_empty() {
                object["run"] = json!(row.side);
            }

            for (axis, value) in row.axes.iter() {
                let text = value.to_string();
                object[format!("axis.{axis}")] = if value.as_text().is_some() {
                    Value::String(text)
                } else {
                    serde_json::from_str(&text).unwrap_or(Value::String(text))
                };
            }
            Some(object)
        })
    }
}

impl Row {
    /// Counts the runs without a regular result, as in `2 of 10 diverged`.
    fn describe_unfinished(&self) -> String {
        let total = self.outcomes.len();
        COUNTED
            .into_iter()
            .map(|name| (self.count(name), name))
            .chain([(self.undefined(), "without a value")])
            .filter(|(count, _)| *count > 0)
            .map(|(count, name)| format!("{count} of {total} {name}"))
            .collect::<Vec<_>>()
            .join(", ")
    }

    /// Counts the runs that ended normally, but recorded NaN or nothing for some metric.
    fn undefined(&self) -> usize {
        let lost = self.count("diverged") + self.count("failed") + self.count("skipped");
        let fewest = self
            .values
            .values()
            .map(|summary| summary.n)
            .min()
            .unwrap_or(0);
        self.outcomes.len().saturating_sub(lost + fewest)
    }

    fn count(&self, outcome: &str) -> usize {
        self.outcomes
            .iter()
            .filter(|name| **name == outcome)
            .count()
    }
}

fn has_same_values_on_each_side(rows: &[Row], axis: &str) -> bool {
    let mut by_side: BTreeMap<&str, BTreeSet<_>> = BTreeMap::new();
    for row in rows {
        by_side
            .entry(&row.side)
            .or_default()
            .insert(row.axes.get(axis));
    }
    by_side.values().min() == by_side.values().max()
}

fn extend_distinct<'a>(known: &mut Vec<String>, names: impl IntoIterator<Item = &'a String>) {
    for name in names {
        if !known.contains(name) {
            known.push(name.clone());
        }
    }
}

/// Returns the first metrics of each side's sweep, without those that none of its figures and tables shows.
fn compared_metrics(experiment: &str, sides: &[(&str, &Report)]) -> Vec<String> {
    let mut metrics = Vec::new();
    for (_, report) in sides {
        let Some(sweep) = report.tables.get(&format!("{experiment}{SUFFIX}")) else {
            continue;
        };

        let is_in_experiment = |stem: &str| report.experiment_of(stem) == Some(experiment);
        let mut shown = BTreeSet::new();
        for (_, table) in report
            .tables
            .iter()
            .filter(|(stem, _)| is_in_experiment(stem))
        {
            shown.extend(table.rows.iter().map(|row| &row.metric));
        }

        let has_tables = !shown.is_empty();
        for (stem, rows) in &report.figures {
            if is_in_experiment(stem) && experiment != Sweep::DEMO {
                shown.extend(rows.first().map(|row| &row.metric));
            }
        }

        let mut names = Vec::new();
        extend_distinct(&mut names, sweep.rows.iter().map(|row| &row.metric));
        names.retain(|name| !has_tables || shown.contains(name));
        extend_distinct(&mut metrics, names.iter().take(Sweep::MAX_METRICS));
    }
    metrics
}

/// Reads an experiment's rows from a report. A report without a sweep offers the medians of its own tables.
fn read_rows(experiment: &str, side: &str, report: &Report) -> Vec<Row> {
    let mut outcomes: BTreeMap<&Axes, Vec<&'static str>> = BTreeMap::new();
    for cell in report
        .cells
        .iter()
        .filter(|cell| cell.experiment == experiment)
    {
        let outcome = cell.outcome.name();
        outcomes.entry(&cell.axes).or_default().push(outcome);
    }

    let sweep = report.tables.get(&format!("{experiment}{SUFFIX}"));
    let tables = match sweep {
        Some(table) => vec![table],
        None => report
            .tables
            .iter()
            .filter(|(stem, _)| report.experiment_of(stem) == Some(experiment))
            .map(|(_, table)| table)
            .collect(),
    };

    let mut rows = Vec::new();
    let mut indices = BTreeMap::new();
    for TableRow { axes, metric, y } in tables.iter().flat_map(|table| &table.rows) {
        let index = *indices.entry(axes).or_insert(rows.len());
        if index == rows.len() {
            rows.push(Row {
                side: side.to_owned(),
                axes: axes.clone(),
                is_default: false,
                values: BTreeMap::new(),
                outcomes: outcomes.get(axes).cloned().unwrap_or_default(),
            });
        }

        // A declared table holds the range, which from 9 runs on is wider than the interval, and ranks diverged runs.
        let is_comparable = sweep.is_some() || rows[index].count("diverged") == 0;
        let y = match y.n {
            9.. if sweep.is_none() => Summary {
                low: y.median,
                high: y.median,
                ..*y
            },
            _ => *y,
        };
        if is_comparable {
            rows[index].values.insert(metric.clone(), y);
        }
    }
    rows
}

/// Formats an estimate as `0.91 [0.89, 0.93]` or `9.10e-5 [8.90e-5, 9.30e-5]`, with up to four significant digits.
fn format_estimate(summary: Option<&Summary>, is_plain: bool) -> String {
    let Some(&Summary {
        median, low, high, ..
    }) = summary.filter(|summary| summary.n > 0)
    else {
        return "–".to_owned();
    };

    let values = [median, low, high];
    if !is_plain {
        join_interval(values.map(scientific))
    } else if high - low < 10.0 * median.abs() && low.abs() > 0.1 * median.abs() {
        let are_integers = values.iter().all(|value| value.fract() == 0.0);
        let finest = magnitude(median) - 3;
        let place = decimal_place_for(median, low, high, [f64::INFINITY; 2]);
        alike(
            values,
            if are_integers { 0 } else { place.max(finest) },
            join_interval,
        )
    } else {
        // Ends of other magnitudes would lose their digits at a common decimal place.
        join_interval(values.map(|value| significant(value, 3)))
    }
}
