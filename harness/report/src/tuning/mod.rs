//! The values that tuning chose, stored as `tables/EXPERIMENT.tuning.csv` so that pages need no runs.
//!
//! A [`Choice`] is a block of its rows, and a [`Label`] says what each row summarises.

mod candidates;
mod check;
mod comparisons;
mod doubt;
mod frame;
mod label;
mod part;
mod profile;
mod reach;
mod suggest;
mod warnings;

use std::collections::BTreeSet;
use std::ops::Range;

use harness_core::final_value::{self, Directions};
use harness_core::manifest::{ExperimentSpec, Manifest, Test};
use harness_core::statistics::{median, sorted};
use harness_core::tuning::{CANDIDATES, CHOICES, Tuner, pools};
use harness_core::{Axes, RunTable, Size, Value};
use harness_formats::summaries::{Summary, TableRow, TableRows};

pub(crate) use self::check::Check;
pub use self::check::tuning_warnings;
pub(crate) use self::frame::frame;
use self::label::{Label, Role};
pub use self::reach::CostLine;
use crate::results::Report;
use crate::templates::code;

/// Adds the table of each tuned experiment. A pool with a failed or missing pilot has no rows.
pub(crate) fn collect(manifest: &Manifest, size: Size, runs: &RunTable, report: &mut Report) {
    for experiment in &manifest.experiments {
        let Some(tuner) = Tuner::new(manifest, experiment, size) else {
            continue;
        };
        let source = TunedRuns {
            tuner: &tuner,
            runs,
            metrics: tuner.reported_metrics(&manifest.claims),
            measured: 0..*experiment.replicates.at(size),
            directions: Directions::new(manifest, &experiment.name),
        };
        let grid_pools = tuner.grid_pools();
        let rows: Vec<TableRow> = tuner
            .all_pools(&manifest.claims)
            .iter()
            .flat_map(|pool| source.choice_rows(pool, !grid_pools.contains(pool)))
            .collect();
        insert_table(report, tuner.table_name(), rows);
    }
    candidates::collect(manifest, size, runs, report);
}

/// Adds a table, unless it is empty. Its axes are those of all rows, since a control may add one.
fn insert_table(report: &mut Report, name: String, rows: Vec<TableRow>) {
    let axes: BTreeSet<&str> = rows.iter().flat_map(|row| row.axes.names()).collect();
    let axes = axes.into_iter().map(str::to_owned).collect();
    if !rows.is_empty() {
        report.tables.insert(name, TableRows { axes, rows });
    }
}

impl Report {
    /// Adds an experiment's choices and candidates from an `earlier` report, which has run other cells of it.
    pub fn add_tuning_of(&mut self, earlier: &Self, experiment: &str) {
        fn is_same(a: &TableRow, b: &TableRow) -> bool {
            a.axes == b.axes && a.metric == b.metric
        }
        let rows = |report: &Self, name: &str| {
            let table = report.tables.get(name);
            table.map_or_else(Vec::new, |table| table.rows.clone())
        };

        // The first choice that fits a pool is read, so the new ones come first.
        let name = format!("{experiment}{CHOICES}");
        let (new, old) = (rows(self, &name), rows(earlier, &name));
        let mut all = new.clone();
        let new = Choice::split(&new);
        for Choice { rows, .. } in Choice::split(&old) {
            let is_repeated = |it: &Choice<'_>| {
                it.rows.len() == rows.len() && it.rows.iter().zip(rows).all(|(a, b)| is_same(a, b))
            };
            if !new.iter().any(is_repeated) {
                all.extend_from_slice(rows);
            }
        }
        insert_table(self, name, all);

        let name = format!("{experiment}{CANDIDATES}");
        let (mut all, mut old) = (rows(self, &name), rows(earlier, &name));
        old.retain(|row| !all.iter().any(|new| is_same(new, row)));
        all.extend(old);
        insert_table(self, name, all);
    }
}

/// The runs of a tuned experiment, and what its table shows of them.
struct TunedRuns<'a> {
    tuner: &'a Tuner<'a>,
    runs: &'a RunTable,
    metrics: Vec<&'a str>,
    /// The numbers of the replicates that are no pilots.
    measured: Range<u32>,
    directions: Directions<'a>,
}

impl TunedRuns<'_> {
    /// Returns the rows of the choice among some candidates.
    fn choice_rows(&self, pool: &[Axes], is_for_claim: bool) -> Vec<TableRow> {
        let Self { tuner, runs, .. } = *self;
        let Ok(winner) = tuner.best(pool, tuner.pilots(), runs) else {
            return Vec::new();
        };
        let row = |role: Role, point: &Axes, metric: &str| {
            let label = Label {
                is_for_claim,
                role,
                metric,
            };
            self.row(label, point)
        };

        let chosen = &pool[winner];
        let mut rows = vec![row(Role::Pilots, chosen, &tuner.spec.metric)];
        for metric in &self.metrics {
            rows.push(row(Role::Chosen, chosen, metric));
            for axis in &tuner.spec.axes {
                let points = neighbours(pool, chosen, axis);
                rows.extend(points.map(|point| row(Role::Neighbour, point, metric)));
            }
        }
        if let Ok(best) = tuner.best(pool, self.measured.clone(), runs)
            && best != winner
        {
            rows.push(row(Role::Hindsight, &pool[best], &tuner.spec.metric));
        }
        rows
    }

    /// Returns the median and range of a metric's final values. A lost run is the worst.
    fn row(&self, label: Label<'_>, point: &Axes) -> TableRow {
        let replicates = match label.role {
            Role::Pilots => self.tuner.pilots(),
            _ => self.measured.clone(),
        };
        let worst = self.directions.at(point, label.metric).worst();
        let values: Vec<f64> = replicates
            .filter_map(|replicate| self.tuner.run(point, replicate, self.runs).ok())
            .map(|run| final_value::finite(run, label.metric).unwrap_or(worst))
            .collect();

        let values = sorted(&values);
        TableRow {
            axes: point.clone(),
            metric: label.to_string(),
            y: Summary {
                n: values.len(),
                median: median(&values),
                low: values.first().copied().unwrap_or(f64::NAN),
                high: values.last().copied().unwrap_or(f64::NAN),
            },
        }
    }
}

/// Returns the candidates just below and above a point on a numeric axis.
fn neighbours<'a>(pool: &'a [Axes], point: &Axes, axis: &str) -> impl Iterator<Item = &'a Axes> {
    let axis_alone = [axis.to_owned()];
    let line: Vec<&Axes> = pool
        .iter()
        .filter(|other| number(point, axis).and(number(other, axis)).is_some())
        .filter(|other| other.without(&axis_alone) == point.without(&axis_alone))
        .collect();
    let below = line.iter().copied().filter(|other| *other < point).max();
    let above = line.iter().copied().filter(|other| *other > point).min();
    below.into_iter().chain(above)
}

fn number(point: &Axes, axis: &str) -> Option<f64> {
    point.get(axis).and_then(Value::as_f64)
}

/// One choice among some candidates.
#[derive(Clone, Copy)]
pub(crate) struct Choice<'a> {
    /// The chosen grid point.
    pub(crate) point: &'a Axes,
    /// The final values of its pilots.
    pub(crate) pilots: &'a Summary,
    rows: &'a [TableRow],
}

impl<'a> Choice<'a> {
    /// Splits a stored table into its choices, each of which starts with the winner's pilots.
    fn split(table: &'a [TableRow]) -> Vec<Self> {
        let role = |row: &TableRow| Label::parse(&row.metric).map(|label| label.role);
        let blocks = table.chunk_by(|_, next| role(next) != Some(Role::Pilots));
        let choice = |rows: &'a [TableRow]| Self {
            point: &rows[0].axes,
            pilots: &rows[0].y,
            rows,
        };
        blocks.map(choice).collect()
    }

    /// Returns the final values of its measured replicates.
    pub(crate) fn measured(self, metric: &str) -> Option<&'a Summary> {
        Some(&self.with_role(Role::Chosen, metric).next()?.y)
    }

    /// Returns the candidate that the measured replicates would have chosen, if it is another one.
    pub(crate) fn hindsight(self, metric: &str) -> Option<&'a TableRow> {
        self.with_role(Role::Hindsight, metric).last()
    }

    fn with_role(self, role: Role, metric: &str) -> impl Iterator<Item = &'a TableRow> {
        self.labelled()
            .filter(move |(label, _)| label.role == role && label.metric == metric)
            .map(|(_, row)| row)
    }

    fn labelled(self) -> impl Iterator<Item = (Label<'a>, &'a TableRow)> {
        let rows = self.rows.iter();
        rows.filter_map(|row| Some((Label::parse(&row.metric)?, row)))
    }

    /// Returns whether only a claim or its control needs this choice.
    fn is_for_claim(self) -> bool {
        self.labelled().any(|(label, _)| label.is_for_claim)
    }
}

/// The choices of one experiment, as a report stores them.
pub(crate) struct Choices<'a> {
    pub(crate) tuner: Tuner<'a>,
    pub(crate) all: Vec<Choice<'a>>,
    size: Size,
}

impl<'a> Choices<'a> {
    /// Returns `None` if the experiment tunes nothing, or the report has no choice.
    pub(crate) fn read(
        manifest: &Manifest,
        experiment: &'a ExperimentSpec,
        size: Size,
        report: &'a Report,
    ) -> Option<Self> {
        let tuner = Tuner::new(manifest, experiment, size)?;
        let all = Choice::split(&report.tables.get(&tuner.table_name())?.rows);
        Some(Self { tuner, all, size })
    }

    /// Returns the choice among these candidates.
    pub(crate) fn among(&self, pool: &[Axes]) -> Option<Choice<'a>> {
        let is_among = |it: &Choice<'_>| it.rows.iter().all(|row| pool.contains(&row.axes));
        self.all.iter().copied().find(is_among)
    }

    /// Returns the choices of the experiment's own grid, without those that only controls need.
    fn in_grid(&self) -> Vec<Choice<'a>> {
        let pools = self.tuner.grid_pools();
        let choices = pools.iter().filter_map(|pool| self.among(pool));
        choices.filter(|choice| !choice.is_for_claim()).collect()
    }

    /// Returns the winner of a pool, which may have a single candidate.
    fn winner(&self, pool: &[Axes]) -> Option<Axes> {
        match pool {
            [only] => Some(only.clone()),
            _ => Some(self.among(pool)?.point.clone()),
        }
    }

    /// Returns the points that were chosen on the `free` axes.
    pub(crate) fn chosen(&self, points: &[Axes], free: &[String]) -> Vec<Axes> {
        let pools = pools(points, free);
        pools.iter().filter_map(|pool| self.winner(pool)).collect()
    }

    /// Returns the points on which one part of a test was measured.
    pub(crate) fn read_by(&self, test: &Test, group: &Axes) -> Vec<Axes> {
        let pools = self.tuner.part_pools(test, group).concat();
        pools.iter().filter_map(|pool| self.winner(pool)).collect()
    }

    /// Returns a point's values on the tuned axes.
    pub(crate) fn values(&self, point: &Axes) -> Axes {
        point.only(self.tuner.spec.axes.iter().map(String::as_str))
    }

    /// Names a choice by the other axes that distinguish it, or else by its experiment.
    pub(crate) fn name(&self, choice: Choice<'_>) -> String {
        let experiment = self.tuner.experiment;
        let setting = choice.point.without(&self.tuner.spec.axes);
        let distinct = setting
            .iter()
            .filter(|(axis, value)| experiment.axis_values(axis, self.size) != [(*value).clone()])
            .map(|(axis, _)| axis);
        let setting = setting.only(distinct);
        if setting.is_empty() {
            code(&experiment.name)
        } else {
            code(&setting.to_string())
        }
    }

    /// Lists choices, as in "`step-size=1` for `method=sgd`".
    pub(crate) fn describe(&self, choices: &[Choice<'_>]) -> String {
        let phrases = choices.iter().map(|choice| {
            let values = code(&self.values(choice.point).to_string());
            format!("{values} for {}", self.name(*choice))
        });
        first_few(phrases)
    }
}

/// Joins the first few distinct phrases, and counts the others.
fn first_few(phrases: impl Iterator<Item = String>) -> String {
    harness_core::diagnostics::first_few(phrases, 5)
}

/// Returns a sentence of Markdown for each tuned experiment, with the values that were chosen in its grid.
pub fn tuned_values(manifest: &Manifest, size: Size, report: &Report) -> Vec<String> {
    let sentences = manifest.experiments.iter().filter_map(|experiment| {
        let choices = Choices::read(manifest, experiment, size, report)?;
        let in_grid = choices.in_grid();
        let (name, values) = (code(&experiment.name), choices.describe(&in_grid));
        (!in_grid.is_empty()).then(|| format!("In {name}, tuning chose {values}."))
    });
    sentences.collect()
}
