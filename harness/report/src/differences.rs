//! Differences between reports of the same papers.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use harness_core::axes::Axes;
use harness_core::claims::{Measured, Measurement};
use harness_core::statistics::{Interval, mean, mean_interval};
use harness_core::value::Value;
use polars::prelude::{AnyValue, DataFrame, NamedFrom, Series};

use crate::json::json_number;
use crate::results::Report;
use harness_formats::outcomes::CellRow;
use harness_formats::{column, table};

/// A report that is compared with another one.
#[derive(Clone, Debug, Default)]
pub struct Compared {
    /// Verdicts by claim, in the words of `claims.json`.
    pub verdicts: BTreeMap<String, String>,
    /// Whether its grid was changed, so that not every claim can be evaluated.
    pub is_variant: bool,
    /// Its tables; `None` if another version wrote them, in which case only verdicts are compared.
    pub report: Option<Report>,
}

/// Two reports of one paper.
#[derive(Clone, Debug)]
pub struct Pair<'a> {
    /// The paper, as the tables name it.
    pub paper: String,
    /// The earlier report.
    pub was: &'a Compared,
    /// The later one.
    pub is: &'a Compared,
}

/// A table of differences.
#[derive(Clone, Debug)]
pub struct Differences {
    /// The title.
    pub title: &'static str,
    /// The rows.
    pub table: DataFrame,
}

impl Differences {
    /// Returns the column names.
    pub fn columns(&self) -> Vec<&str> {
        self.table
            .columns()
            .iter()
            .map(|column| column.name().as_str())
            .collect()
    }

    /// Returns the rows, with a value for each column.
    pub fn rows(&self) -> Vec<Vec<serde_json::Value>> {
        let rows = (0..self.table.height()).filter_map(|row| self.table.get(row));
        rows.map(|row| row.into_iter().map(json).collect())
            .collect()
    }
}

fn json(value: AnyValue<'_>) -> serde_json::Value {
    match value {
        AnyValue::UInt64(count) => count.into(),
        AnyValue::Float64(number) => json_number(number),
        AnyValue::List(values) => values.iter().map(json).collect(),
        other => other.str_value().into(),
    }
}

/// Returns all tables of differences, changed verdicts first; empty without reports.
pub fn differences(pairs: &[Pair<'_>]) -> Vec<Differences> {
    let mut tables = Vec::new();
    let mut add = |title, table| tables.push(Differences { title, table });
    if !pairs.is_empty() {
        add("Verdicts that moved", changed_verdicts(pairs));
        add("On one side only", one_sided(pairs));
    }
    if pairs.iter().any(|pair| pair.reports().is_some()) {
        add("What changed most in each claim", changes(pairs));
        add("Inputs that differ", inputs(pairs));
        add("Cells", cells(pairs));
    }
    tables
}

impl<'a> Pair<'a> {
    fn has_variant(&self) -> bool {
        self.was.is_variant || self.is.is_variant
    }

    fn reports(&self) -> Option<[&'a Report; 2]> {
        Some([self.was.report.as_ref()?, self.is.report.as_ref()?])
    }

    /// Returns the experiments that both reports have, as `paper/experiment`, with the cells of each side.
    fn experiments(&self) -> Vec<(String, [Vec<&'a CellRow>; 2])> {
        let Some(reports) = self.reports() else {
            return Vec::new();
        };
        let names: BTreeSet<&str> = reports[0]
            .cells
            .iter()
            .map(|cell| &*cell.experiment)
            .collect();

        let mut experiments = Vec::new();
        for name in names {
            let [was, is]: [Vec<&CellRow>; 2] = reports.map(|report| {
                report
                    .cells
                    .iter()
                    .filter(|cell| cell.experiment == name)
                    .collect()
            });
            if !is.is_empty() {
                experiments.push((format!("{}/{name}", self.paper), [was, is]));
            }
        }
        experiments
    }
}

/// Builds a table of text columns.
fn texts<const COLUMNS: usize>(names: [&str; COLUMNS], rows: &[[String; COLUMNS]]) -> DataFrame {
    let columns = names
        .iter()
        .enumerate()
        .map(|(index, name)| column(name, rows.iter().map(|row| &*row[index])));
    table(columns.collect())
}

/// Lists the changed verdicts. For a variant, only claims that both sides evaluated count.
fn changed_verdicts(pairs: &[Pair<'_>]) -> DataFrame {
    let mut rows = Vec::new();
    for pair in pairs {
        for (claim, was) in &pair.was.verdicts {
            let Some(is) = pair.is.verdicts.get(claim) else {
                continue;
            };
            let is_judged = !pair.has_variant() || was != "untested" && is != "untested";
            if was != is && is_judged {
                rows.push([format!("{} {claim}", pair.paper), was.clone(), is.clone()]);
            }
        }
    }
    texts(["claim", "was", "is"], &rows)
}

/// Lists the claims and experiments that one side lacks, and the claims that a variant does not evaluate.
fn one_sided(pairs: &[Pair<'_>]) -> DataFrame {
    let mut rows = Vec::new();
    for pair in pairs {
        let sides = [pair.was, pair.is];
        let mut kinds = Vec::new();
        // Between complete runs, a claim that one side did not evaluate counts as a changed verdict.
        if pair.has_variant() {
            kinds.push((
                "verdicts",
                [
                    evaluated_claims(pair.was, pair.is),
                    evaluated_claims(pair.is, pair.was),
                ],
            ));
        }
        kinds.push((
            "claims",
            sides.map(|side| side.verdicts.keys().cloned().collect()),
        ));
        kinds.push(("experiments", sides.map(experiment_names)));

        for (kind, names) in &kinds {
            for (label, this, other) in [("only before", 0, 1), ("only now", 1, 0)] {
                // A variant may cover only part of what a complete run covers.
                if sides[other].is_variant && !sides[this].is_variant && *kind != "verdicts" {
                    continue;
                }
                let unmatched: Vec<&str> = names[this]
                    .difference(&names[other])
                    .map(String::as_str)
                    .collect();
                if !unmatched.is_empty() {
                    let row = [&pair.paper, *kind, label, &unmatched.join(", ")];
                    rows.push(row.map(str::to_owned));
                }
            }
        }
    }
    texts(["paper", "what", "side", "names"], &rows)
}

/// Returns the claims that `side` has evaluated and that `other` also declares.
fn evaluated_claims(side: &Compared, other: &Compared) -> BTreeSet<String> {
    side.verdicts
        .iter()
        .filter(|(claim, verdict)| *verdict != "untested" && other.verdicts.contains_key(*claim))
        .map(|(claim, _)| claim.clone())
        .collect()
}

fn experiment_names(side: &Compared) -> BTreeSet<String> {
    side.report
        .iter()
        .flat_map(|report| &report.cells)
        .map(|cell| cell.experiment.clone())
        .collect()
}

/// Groups the numbers of all replicates by claim, test and group, omitting controls.
fn parts(measurements: &[Measurement]) -> BTreeMap<(&str, &str, &Axes), BTreeMap<u32, f64>> {
    let mut parts: BTreeMap<_, BTreeMap<u32, f64>> = BTreeMap::new();
    for row in measurements.iter().filter(|row| row.is_claim()) {
        if let Measured::Number(number) = row.value {
            let part = (&*row.claim, &*row.test, &row.group);
            parts.entry(part).or_default().insert(row.replicate, number);
        }
    }
    parts
}

/// The change in a part's numbers, over the replicates that both sides have.
struct PartChange {
    claim: String,
    part: String,
    was: f64,
    is: f64,
    difference: f64,
    interval: Interval,
    replicates: usize,
}

impl PartChange {
    /// Compares the values of each replicate; `None` if none of them changed.
    fn new(
        claim: String,
        part: String,
        before: &BTreeMap<u32, f64>,
        after: &BTreeMap<u32, f64>,
    ) -> Option<Self> {
        let (was, is): (Vec<f64>, Vec<f64>) = after
            .iter()
            .filter_map(|(replicate, is)| Some((*before.get(replicate)?, *is)))
            .unzip();
        let changes: Vec<f64> = was
            .iter()
            .zip(&is)
            .map(|(was, is)| match was.total_cmp(is) {
                // This also covers two equal infinities.
                Ordering::Equal => 0.0,
                _ => is - was,
            })
            .collect();
        if changes.iter().all(|change| change.abs() <= 0.0) {
            return None;
        }

        Some(Self {
            claim,
            part,
            was: mean(&was),
            is: mean(&is),
            difference: mean(&changes),
            interval: mean_interval(&changes, 0.95),
            replicates: changes.len(),
        })
    }

    fn relative_size(&self) -> f64 {
        self.difference.abs() / self.was.abs().max(self.is.abs())
    }
}

/// Returns the part of each claim that changed most. A part of a finer grid is compared with the part that contains
/// it.
fn largest_changes(paper: &str, was: &Report, is: &Report) -> Vec<PartChange> {
    let earlier_parts = parts(&was.measurements);
    let mut largest: BTreeMap<&str, PartChange> = BTreeMap::new();
    for ((claim, test, group), after) in parts(&is.measurements) {
        let containing =
            earlier_parts
                .iter()
                .find(|((earlier_claim, earlier_test, earlier_group), _)| {
                    *earlier_claim == claim
                        && *earlier_test == test
                        && earlier_group
                            .iter()
                            .all(|(name, value)| group.get(name) == Some(value))
                });
        let Some((_, before)) = containing else {
            continue;
        };

        let space = if group.is_empty() { "" } else { " " };
        let part = format!("{test}{space}{group}");
        if let Some(change) = PartChange::new(format!("{paper} {claim}"), part, before, &after)
            && largest
                .get(claim)
                .is_none_or(|other| change.relative_size() > other.relative_size())
        {
            largest.insert(claim, change);
        }
    }
    largest.into_values().collect()
}

/// Lists the largest change of each claim.
fn changes(pairs: &[Pair<'_>]) -> DataFrame {
    let mut rows = Vec::new();
    for pair in pairs {
        if let Some([was, is]) = pair.reports() {
            rows.extend(largest_changes(&pair.paper, was, is));
        }
    }

    let intervals = rows
        .iter()
        .map(|row| Series::new("".into(), [row.interval.low, row.interval.high]));
    table(vec![
        column("claim", rows.iter().map(|row| &*row.claim)),
        column("part", rows.iter().map(|row| &*row.part)),
        column("was", rows.iter().map(|row| row.was)),
        column("is", rows.iter().map(|row| row.is)),
        column("change", rows.iter().map(|row| row.difference)),
        column("95 % interval", intervals),
        column(
            "shared replicates",
            rows.iter().map(|row| row.replicates as u64),
        ),
    ])
}

/// Lists the axis values that only one side has.
fn inputs(pairs: &[Pair<'_>]) -> DataFrame {
    let mut rows = Vec::new();
    for (experiment, cells) in pairs.iter().flat_map(Pair::experiments) {
        let all = cells.iter().flatten().flat_map(|cell| cell.axes.names());
        for axis in all.collect::<BTreeSet<&str>>() {
            let [was, is] = cells.each_ref().map(|cells| {
                let values: BTreeSet<&Value> = cells
                    .iter()
                    .filter_map(|cell| cell.axes.get(axis))
                    .collect();
                let words: Vec<String> = values.into_iter().map(Value::to_string).collect();
                words.join(", ")
            });
            if was != is {
                rows.push([experiment.clone(), axis.to_owned(), was, is]);
            }
        }
    }
    texts(["experiment", "axis", "was", "is"], &rows)
}

/// Counts, for the experiments that both sides have, the cells that differ or that only one side has.
fn cells(pairs: &[Pair<'_>]) -> DataFrame {
    let mut rows = Vec::new();
    for (experiment, cells) in pairs.iter().flat_map(Pair::experiments) {
        let [was, is] = cells.each_ref().map(|cells| -> BTreeMap<_, &str> {
            cells
                .iter()
                .map(|cell| ((&cell.axes, cell.replicate), &*cell.digest))
                .collect()
        });
        let common = was.keys().filter(|cell| is.contains_key(*cell)).count();
        let same = was
            .iter()
            .filter(|(cell, digest)| is.get(*cell) == Some(*digest))
            .count();
        let counts = [same, common - same, was.len() - common, is.len() - common];
        if counts[1..] != [0; 3] {
            rows.push((experiment, counts));
        }
    }

    let count = |index: usize| rows.iter().map(move |(_, counts)| counts[index] as u64);
    table(vec![
        column("experiment", rows.iter().map(|(name, _)| name.as_str())),
        column("same", count(0)),
        column("other results", count(1)),
        column("only before", count(2)),
        column("only now", count(3)),
    ])
}
