//! Reads a sweep's table from one or two reports, and formats it as text and JSON.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::axes::Axes;
use harness_core::manifest::Manifest;
use harness_core::statistics::median_is_bounded;
use harness_core::timing::Ranking;
use harness_core::tuning::is_pilot;
use harness_formats::summaries::{Summary, TableRow};
use serde_json::{Value, json};

use super::ranking::{self, RANK, RATIO};
use super::{LEVEL, SUFFIX, Sweep, TunedAxes, extend_distinct};
use crate::column::{estimates, times};
use crate::json::json_number;
use crate::names::{Medium, Names};
use crate::results::Report;
use crate::table::describe_medians;

/// The outcomes that the table counts, because their runs did not reach a regular end.
const COUNTED: [&str; 4] = ["diverged", "out-of-budget", "failed", "skipped"];

/// The table of one experiment, from one report or from the two sides of a comparison.
#[derive(Clone, Debug)]
pub struct SweepTable {
    /// The experiment's name.
    pub experiment: String,
    /// The metrics, most important first.
    pub metrics: Vec<String>,
    /// The axes that vary: those with the same values in every report, and the others. A ranked table has those of
    /// the problem, and those of the solver.
    pub(super) axes: [Vec<String>; 2],
    pub(super) rows: Vec<Row>,
    tuned: Option<TunedAxes>,
    /// The headings of the axes that have a display name or a unit.
    headings: BTreeMap<String, String>,
    /// The display names of the values.
    names: BTreeMap<harness_core::Value, String>,
    /// The metrics that are running times.
    times: Vec<String>,
    /// The metrics that are the costs of targets.
    targets: Vec<String>,
    /// The ranking criterion of its rows.
    pub(super) ranking: Option<Ranking>,
    /// Whether it is the table that [`Self::ranked`] returns.
    pub(super) is_ranked: bool,
}

#[derive(Clone, Debug)]
pub(super) struct Row {
    /// The name of the report; empty if there is only one.
    side: String,
    pub(super) axes: Axes,
    /// Whether this is a setting of the paper's own run.
    is_default: bool,
    pub(super) values: BTreeMap<String, Summary>,
    pub(super) outcomes: Vec<&'static str>,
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
            .filter_map(|name| Self::new(name, &sides, compared_metrics(name, &sides), None))
            .collect()
    }

    /// Joins the reports' rows for one experiment and keeps the axes that vary or are `tuned`. Returns `None` if
    /// there is no report, or if one has none of the `metrics`.
    pub(super) fn new(
        experiment: &str,
        sides: &[(&str, &Report)],
        metrics: Vec<String>,
        tuned: Option<TunedAxes>,
    ) -> Option<Self> {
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
                // Places in different runs cannot be compared.
                let is_place = |metric: &str| sides.len() == 1 && [RANK, RATIO].contains(&metric);
                row.values
                    .retain(|metric, _| metrics.contains(metric) || is_place(metric));
            }
            side_rows.retain(|row| !row.values.is_empty());
            if side_rows.is_empty() {
                return None;
            }
            rows.extend(side_rows);
        }

        let first = rows.first()?.axes.clone();
        axes.retain(|axis| {
            let mut tuned_axes = tuned.iter().flat_map(TunedAxes::axes);
            tuned_axes.any(|name| name == axis)
                || rows.iter().any(|row| row.axes.get(axis) != first.get(axis))
        });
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
            tuned,
            headings: BTreeMap::new(),
            names: BTreeMap::new(),
            times: Vec::new(),
            targets: Vec::new(),
            ranking: None,
            is_ranked: false,
        })
    }

    /// Shows the axes and their values under a manifest's display names, as the figures do.
    pub fn use_names(&mut self, manifest: &Manifest) {
        let spec = manifest.experiment(&self.experiment);
        self.times.clone_from(&self.metrics);
        self.times
            .retain(|metric| spec.is_some_and(|spec| spec.is_time(metric)));

        let targets = spec.into_iter().flat_map(|spec| &spec.targets);
        self.targets = targets.map(|target| target.name.clone()).collect();

        let names = Names::new(manifest, &self.experiment).in_sweep(true);
        for axis in self.axes.iter().flatten() {
            let heading = names.declared_heading(axis);
            self.headings.extend(heading.map(|it| (axis.clone(), it)));
            let values = self.rows.iter().filter_map(|row| row.axes.get(axis));
            self.names
                .extend(values.map(|value| (value.clone(), names.value(value))));
        }
    }

    /// Returns the grid points of the rows.
    pub(crate) fn points(&self) -> impl Iterator<Item = &Axes> {
        self.rows.iter().map(|row| &row.axes)
    }

    /// Returns the number of columns that hold axes.
    pub(crate) fn axis_count(&self) -> usize {
        self.axes.iter().flatten().count() + usize::from(self.is_ranked)
    }

    /// Marks the rows at the grid points of the paper's own run.
    pub(super) fn mark_defaults(&mut self, points: &[Axes]) {
        for row in &mut self.rows {
            row.is_default = points.contains(&row.axes);
        }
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

    /// Returns whether the rows show the values that tuning chose.
    pub const fn is_tuned(&self) -> bool {
        self.tuned.is_some()
    }

    fn has_marks(&self, medium: Medium<'_>) -> bool {
        // A tuned row has the default value only by chance.
        matches!(medium, Medium::Screen)
            && !self.is_tuned()
            && !self.is_ranked
            && self.has_own_setting()
            && !self.rows.iter().all(|row| row.is_default)
    }

    /// Returns the header and the rows as plain text, with a column for each of these metrics.
    pub fn texts(&self, metrics: &[String]) -> Vec<Vec<String>> {
        self.cells(metrics, Medium::Screen)
    }

    /// Like [`Self::texts`], for any medium.
    pub(crate) fn cells(&self, metrics: &[String], medium: Medium<'_>) -> Vec<Vec<String>> {
        let has_marks = self.has_marks(medium);
        let [shared, differing] = &self.axes;

        let mut columns = vec![self.column("", |row| {
            if has_marks && row.is_default { "*" } else { "" }.to_owned()
        })];
        columns.extend(shared.iter().map(|axis| self.axis_column(axis, medium)));
        if self.is_ranked {
            columns.push(self.column("rank", ranking::format_rank));
        }
        columns.push(self.column("run", |row| row.side.clone()));
        columns.extend(differing.iter().map(|axis| self.axis_column(axis, medium)));
        columns.extend(
            metrics
                .iter()
                .map(|metric| self.metric_column(metric, medium)),
        );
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

    fn axis_column(&self, axis: &str, medium: Medium<'_>) -> Vec<String> {
        let heading = match medium {
            Medium::Screen => self
                .headings
                .get(axis)
                .map_or(axis, String::as_str)
                .to_owned(),
            Medium::Paper(names) => names.heading(axis),
        };
        self.column(&heading, |row| {
            let Some(value) = row.axes.get(axis) else {
                return String::new();
            };
            let name = self.names.get(value).cloned();
            let text = name.unwrap_or_else(|| value.to_string());
            match &self.tuned {
                Some(tuned) => tuned.marked(text, &row.axes, axis),
                None => text,
            }
        })
    }

    fn metric_column(&self, metric: &str, medium: Medium<'_>) -> Vec<String> {
        let heading = match medium {
            Medium::Screen => metric.to_owned(),
            Medium::Paper(_) if self.is_ranked && metric == self.metrics[0] => "time".to_owned(),
            Medium::Paper(_) => medium.metric(metric),
        };
        let values: Vec<_> = self.rows.iter().map(|row| row.values.get(metric)).collect();
        let is_cost = self.is_ranked && self.targets.iter().any(|target| target == metric);
        let texts = if metric == RATIO {
            values.into_iter().map(ranking::format_ratio).collect()
        } else if self.times.iter().any(|time| time == metric) {
            times(&values, is_cost)
        } else {
            estimates(&values, medium, is_cost)
        };
        std::iter::once(heading).chain(texts).collect()
    }

    /// Explains the numbers and the marks.
    pub fn note(&self) -> String {
        self.explain(Medium::Screen)
    }

    /// Like [`Self::note`], for any medium.
    pub(crate) fn explain(&self, medium: Medium<'_>) -> String {
        let mut text = if self.is_ranked {
            self.explain_ranks(medium)
        } else {
            self.explain_medians(medium)
        };
        if self
            .rows
            .iter()
            .any(|row| row.count("diverged") + row.undefined() > 0)
        {
            text.push_str(" The numbers leave out runs that diverged or have no value.");
        }
        if self.has_marks(medium) {
            text.push_str(" An asterisk marks the default setting.");
        }
        if let Some(tuned) = &self.tuned {
            text.push_str(&tuned.note(self.points(), medium));
        }
        if !self.times.is_empty() && matches!(medium, Medium::Screen) {
            text.push_str(" Seconds from different runs cannot be compared, even on one machine.");
        }
        text
    }

    fn explain_medians(&self, medium: Medium<'_>) -> String {
        let bounded: Vec<bool> = self
            .rows
            .iter()
            .flat_map(|row| row.values.iter())
            .filter(|(metric, y)| self.metrics.contains(metric) && y.low < y.high)
            .map(|(_, y)| median_is_bounded(y.n, LEVEL))
            .collect();
        let brackets = match (bounded.contains(&true), bounded.contains(&false)) {
            (false, false) => String::new(),
            (true, true) => {
                " Brackets hold a 95 % confidence interval, or the range of fewer than 6 runs."
                    .to_owned()
            }
            (is_bounded, _) => self.explain_brackets(is_bounded, medium),
        };
        describe_medians(self.rows.iter().map(|row| row.outcomes.len())) + &brackets
    }

    /// Returns whether the spread of the numbers is that of the rounds of a timed run.
    pub(super) fn is_over_rounds(&self) -> bool {
        !self.times.is_empty() && self.rows.iter().all(|row| row.outcomes.len() == 1)
    }

    /// Says what the brackets hold, after a space.
    pub(super) fn explain_brackets(&self, is_bounded: bool, medium: Medium<'_>) -> String {
        let option = match medium {
            _ if is_bounded => return " Brackets hold a 95 % confidence interval.".to_owned(),
            Medium::Paper(_) => return " Brackets hold their range.".to_owned(),
            Medium::Screen if self.is_over_rounds() => "--time=6",
            Medium::Screen => "--replicates 6",
        };
        format!(" Brackets hold their range; a 95 % confidence interval needs `{option}`.")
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
            if let Some(tuned) = &self.tuned {
                object["tuned"] = json!(tuned.axes().collect::<Vec<_>>().join(","));
                object["tuned_on"] = json!(tuned.metric);
                object["at_edge"] = json!(tuned.is_at_edge(&row.axes));
            }
            if self
                .ranking
                .as_ref()
                .is_some_and(|it| it.target.name == *metric)
            {
                ranking::add_place(&mut object, row);
            }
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
        .filter(|cell| cell.experiment == experiment && !is_pilot(cell.replicate))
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
