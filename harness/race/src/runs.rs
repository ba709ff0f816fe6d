//! The runs of a race, read from a table of its report.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::axes::Axes;
use harness_core::statistics::mean;
use harness_core::value::Value;
use harness_formats::summaries::TableRows;
use harness_formats::trials::TRIAL;
use kit_race::names::{FURTHER_RUNS, SCORE};

/// The conditions on which methods compete.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Case {
    pub(super) problem: String,
    pub(super) budget: Value,
    /// Further axes that a user gave several values.
    pub(super) others: Axes,
}

/// One tuned and scored run.
#[derive(Clone, Debug)]
pub(super) struct ScoredRun {
    pub(super) case: Case,
    pub(super) replicate: u32,
    pub(super) scalars: BTreeMap<String, f64>,
}

impl ScoredRun {
    pub(super) fn get(&self, name: &str) -> Option<f64> {
        self.scalars.get(name).copied()
    }

    pub(super) fn score(&self) -> f64 {
        self.get(SCORE).unwrap_or(f64::NAN)
    }

    /// Returns the number of final runs that the score averages.
    pub(super) fn final_runs(&self) -> f64 {
        1.0 + self.get(FURTHER_RUNS).unwrap_or_default()
    }

    /// Returns whether a flag or a count is positive.
    pub(super) fn has(&self, name: &str) -> bool {
        self.get(name).is_some_and(|value| value > 0.0)
    }
}

/// The runs of each method, sorted by case and replicate.
#[derive(Clone, Debug, Default)]
pub(super) struct Runs(pub(super) BTreeMap<String, Vec<ScoredRun>>);

impl Runs {
    /// Groups a table's rows into runs. The axis `owner` identifies the method.
    pub(super) fn new(table: &TableRows, owner: &str) -> Self {
        let mut methods: BTreeMap<String, Vec<ScoredRun>> = BTreeMap::new();
        for (method, run) in scalars_by_run(table, owner) {
            if run.get(SCORE).is_some() {
                methods.entry(method).or_default().push(run);
            }
        }
        for runs in methods.values_mut() {
            runs.sort_by(|a, b| (&a.case, a.replicate).cmp(&(&b.case, b.replicate)));
        }
        Self(methods)
    }

    pub(super) fn of(&self, method: &str) -> &[ScoredRun] {
        self.0.get(method).map_or(&[], Vec::as_slice)
    }

    pub(super) fn on<'a>(
        &'a self,
        method: &str,
        problem: &'a str,
    ) -> impl Iterator<Item = &'a ScoredRun> + Clone + use<'a> {
        self.of(method)
            .iter()
            .filter(move |run| run.case.problem == problem)
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &ScoredRun> {
        self.0.values().flatten()
    }

    pub(super) fn cases(&self) -> BTreeSet<&Case> {
        self.all().map(|run| &run.case).collect()
    }

    /// Returns the number of replicates; `None` unless every method ran every case that often.
    pub(super) fn replicates(&self) -> Option<usize> {
        let replicates = self.all().map(|run| run.replicate as usize + 1).max()?;
        let expected = self.cases().len() * replicates;
        let is_complete = self.0.values().all(|runs| runs.len() == expected);
        is_complete.then_some(replicates)
    }
}

/// Returns the scalars of each run in a table, or of each trial, with its value of the axis `owner`.
pub(super) fn scalars_by_run(table: &TableRows, owner: &str) -> Vec<(String, ScoredRun)> {
    let keys = [owner, "problem", "budget", "replicate", TRIAL].map(str::to_owned);
    let mut points: BTreeMap<&Axes, BTreeMap<String, f64>> = BTreeMap::new();
    for row in &table.rows {
        let scalars = points.entry(&row.axes).or_default();
        scalars.insert(row.metric.clone(), row.y.median);
    }

    let runs = points.into_iter().filter_map(|(axes, scalars)| {
        let run = ScoredRun {
            case: Case {
                problem: axes.get("problem")?.to_string(),
                budget: axes.get("budget")?.clone(),
                others: axes.without(&keys),
            },
            replicate: axes.get("replicate")?.as_f64()? as u32,
            scalars,
        };
        Some((axes.get(owner)?.to_string(), run))
    });
    runs.collect()
}

/// Returns each replicate's mean score over the cases.
pub(super) fn replicate_scores<'a>(runs: impl IntoIterator<Item = &'a ScoredRun>) -> Vec<f64> {
    let mut scores: BTreeMap<u32, Vec<f64>> = BTreeMap::new();
    for run in runs {
        scores.entry(run.replicate).or_default().push(run.score());
    }
    scores.values().map(|scores| mean(scores)).collect()
}

/// Returns the differences of paired scores.
pub(super) fn differences(first: &[f64], second: &[f64]) -> Vec<f64> {
    first.iter().zip(second).map(|(a, b)| a - b).collect()
}
