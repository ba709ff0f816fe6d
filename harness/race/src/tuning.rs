//! The settings that tuning tried and chose.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::axes::Axes;
use harness_core::run::{Run, RunTable};
use harness_core::statistics::median;
use harness_core::value::Value;
use harness_formats::summaries::TableRows;
use harness_formats::trials::TRIAL;
use harness_report::number::significant;
use harness_report::{Results, json_number};
use kit_race::names::{LOSS, METRIC, STOPPED_AT, Scalar, step_size_rank};
use serde_json::{Map, Value as Json};

use super::cells::{finished, key, key_axes};
use super::runs::ScoredRun;
use super::{EXPERIMENT, short_name};

/// Returns a run's trials by metric and trial. The metrics are its results and those of chosen settings.
pub(super) fn trial_scalars(run: &Run) -> BTreeMap<(String, i64), f64> {
    let scalars = run.records.scalars.iter().filter_map(|(name, value)| {
        let (metric, trial) = match Scalar::parse(name)? {
            Scalar::TrialError(trial) => (LOSS.to_owned(), trial),
            Scalar::TrialResult(trial, name) => (name.to_owned(), trial),
            Scalar::TrialValue(trial, name) => (Scalar::Tuned(name).to_string(), trial),
            Scalar::TrialChoice(trial, name, choice) => {
                (Scalar::Chosen(name, choice).to_string(), trial)
            }
            _ => return None,
        };
        Some(((metric, trial as i64), *value))
    });
    scalars.collect()
}

/// Returns a JSON object for each run, with its `method`, `problem`, `budget`, `replicate` and tuned values.
pub fn settings(results: &Results<'_>, table: &RunTable) -> Vec<Map<String, Json>> {
    let rows = rows(results, table).map(|(run, mut row)| {
        for (metric, value) in &run.records.scalars {
            insert_setting(&mut row, metric, *value);
        }
        row
    });
    rows.collect()
}

/// Returns a JSON object for each tuning trial: the keys of [`settings`], `trial` and `loss`.
pub fn trials(results: &Results<'_>, table: &RunTable) -> Vec<Map<String, Json>> {
    let rows = rows(results, table).flat_map(|(run, keys)| {
        let mut trials: BTreeMap<i64, Map<String, Json>> = BTreeMap::new();
        for ((metric, trial), value) in trial_scalars(run) {
            let row = trials.entry(trial).or_insert_with(|| keys.clone());
            row.insert(TRIAL.to_owned(), trial.into());
            if [LOSS, METRIC, STOPPED_AT].contains(&metric.as_str()) {
                row.insert(metric.clone(), json_number(value));
            }
            insert_setting(row, &metric, value);
        }
        trials.into_values()
    });
    rows.collect()
}

/// Returns the leaderboard's runs, each with the JSON object that identifies it.
fn rows<'a>(
    results: &'a Results<'_>,
    table: &'a RunTable,
) -> impl Iterator<Item = (&'a Run, Map<String, Json>)> {
    let runs = finished(results.manifest, EXPERIMENT, results.size, table);
    let axes = key_axes(&runs, "method");
    runs.into_iter().map(move |run| {
        let key = key(run, &axes);
        let fields = key.iter().map(|(name, value)| {
            let value = match value {
                Value::Text(id) => short_name(results.manifest, id).into(),
                other => typed(&other.to_string()),
            };
            (name.to_owned(), value)
        });
        (run, fields.collect())
    })
}

/// Adds a scalar to a row if it is a setting. A name that is taken gets the prefix `tuned.`.
fn insert_setting(row: &mut Map<String, Json>, metric: &str, value: f64) {
    let (name, value) = match Scalar::parse(metric) {
        Some(Scalar::Tuned(name)) => (name, json_number(value)),
        Some(Scalar::Chosen(name, choice)) => (name, typed(choice)),
        _ => return,
    };
    let is_taken = row.contains_key(name) || [TRIAL, "loss"].contains(&name);
    let prefix = if is_taken { "tuned." } else { "" };
    row.insert(format!("{prefix}{name}"), value);
}

/// Converts the label of a choice to the value that Python or Rust printed, so that users can pass it on.
fn typed(label: &str) -> Json {
    match label {
        "None" => Json::Null,
        "True" | "true" => true.into(),
        "False" | "false" => false.into(),
        _ => label.parse().map_or_else(|_| label.into(), Json::Number),
    }
}

/// Words the median of each numeric setting, and then the most frequent choice of each other one.
pub(super) fn typical_settings<'a>(runs: impl Iterator<Item = &'a ScoredRun>) -> Vec<String> {
    let mut numbers: BTreeMap<&str, Vec<f64>> = BTreeMap::new();
    let mut choices: BTreeMap<&str, BTreeMap<&str, usize>> = BTreeMap::new();
    for (metric, value) in runs.flat_map(|run| &run.scalars) {
        match Scalar::parse(metric) {
            Some(Scalar::Tuned(name)) => numbers.entry(name).or_default().push(*value),
            Some(Scalar::Chosen(name, choice)) => {
                *choices.entry(name).or_default().entry(choice).or_default() += 1;
            }
            _ => {}
        }
    }

    let medians = numbers.iter().map(|(name, values)| {
        // Two digits would round a momentum of 0.996 to 1.
        let value = median(values);
        let digits = if (0.99..1.0).contains(&value) { 4 } else { 2 };
        format!("{name} {}", significant(value, digits))
    });
    let modes = choices.iter().filter_map(|(name, counts)| {
        let (choice, _) = counts.iter().max_by_key(|(_, count)| **count)?;
        Some(format!("{name} {choice}"))
    });
    medians.chain(modes).collect()
}

/// The lowest and the highest number that was tried from a list, by method and parameter.
pub(super) type TriedChoices = BTreeMap<(String, String), [f64; 2]>;

pub(super) fn tried_choices(table: &TableRows) -> TriedChoices {
    let mut tried = TriedChoices::new();
    for row in &table.rows {
        if let Some(Scalar::Chosen(name, choice)) = Scalar::parse(&row.metric)
            && let (Some(method), Ok(value)) = (row.axes.get("method"), choice.parse::<f64>())
        {
            let [low, high] = tried
                .entry((method.to_string(), name.to_owned()))
                .or_insert([value; 2]);
            (*low, *high) = (low.min(value), high.max(value));
        }
    }
    tried
}

/// The trials of one method on one problem, as a function of its learning rate.
pub(super) struct Sweep<'a> {
    pub(super) problem: &'a Value,
    pub(super) method: &'a Value,
    /// The name of the setting that is taken to be the learning rate.
    pub(super) parameter: &'a str,
    /// The learning rate and the loss of each trial.
    pub(super) points: Vec<(f64, f64)>,
}

/// The metrics of each trial, by the trial's axes.
type Trials<'a> = BTreeMap<&'a Axes, BTreeMap<&'a str, f64>>;

/// Returns the sweeps at each problem's largest budget. Methods without a positive numeric setting have none.
pub(super) fn sweeps(table: &TableRows) -> Vec<Sweep<'_>> {
    let mut groups: BTreeMap<[&Value; 2], BTreeMap<&Value, Trials<'_>>> = BTreeMap::new();
    for row in &table.rows {
        let axes = ["problem", "method", "budget"].map(|name| row.axes.get(name));
        if let [Some(problem), Some(method), Some(budget)] = axes {
            let budgets = groups.entry([problem, method]).or_default();
            let trial = budgets.entry(budget).or_default().entry(&row.axes);
            trial.or_default().insert(&row.metric, row.y.median);
        }
    }

    groups
        .into_iter()
        .filter_map(|([problem, method], budgets)| {
            let (_, trials) = budgets.last_key_value()?;
            sweep(problem, method, trials)
        })
        .filter(|sweep| !sweep.points.is_empty())
        .collect()
}

/// Pairs each finished trial's loss with the setting that is most like a learning rate.
fn sweep<'a>(problem: &'a Value, method: &'a Value, trials: &Trials<'a>) -> Option<Sweep<'a>> {
    let metrics = trials.values().flat_map(BTreeMap::keys);
    let parameters: BTreeSet<(&str, &str)> = metrics
        .filter_map(|&metric| match Scalar::parse(metric)? {
            Scalar::Tuned(name) => Some((name, metric)),
            _ => None,
        })
        .collect();
    let (parameter, metric) = parameters
        .into_iter()
        .min_by_key(|(name, _)| step_size_rank(name).unwrap_or(u8::MAX))?;

    let finished = trials
        .values()
        .filter(|trial| !trial.contains_key(STOPPED_AT));
    let points = finished.filter_map(|trial| {
        let rate = trial.get(metric).filter(|rate| **rate > 0.0)?;
        Some((*rate, *trial.get(LOSS)?))
    });
    Some(Sweep {
        problem,
        method,
        parameter,
        points: points.collect(),
    })
}
