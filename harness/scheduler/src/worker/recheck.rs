//! Detects that a worker's results have changed although its cache keys have not.
//!
//! A known change of a file, a variable or a package settles that. But no trace is complete, so a sample of the cached
//! cells is also run again, and their bits are compared.

use std::collections::BTreeSet;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use harness_core::{Outcome, Value};

use super::Program;
use super::inputs::name_list;
use crate::datasets::Datasets;
use crate::plan::{Job, Plan};
use crate::progress::Quiet;
use crate::run_cell::run_cell;
use crate::sharing::Setups;
use crate::store::{Index, Location, Store};

/// The time that a paper's sample may always take, going by the cached durations.
const MIN_BUDGET: Duration = Duration::from_secs(10);
/// The sample may also take the time of all cached cells divided by this.
const BUDGET_DIVISOR: u32 = 20;
/// Cells up to this duration count as equally cheap.
const CHEAP: Duration = Duration::from_millis(100);

/// The result of checking one paper.
#[derive(Debug, Default)]
pub struct Recheck {
    /// The new digest of a result that has changed.
    pub changed: Option<String>,
    /// Why the cached results cannot be used, if a change may affect them and repeating some has not ruled that out.
    pub unchecked: Option<String>,
    /// The warnings for the user.
    pub warnings: Vec<String>,
    /// The number of cells that ran again and gave their cached results.
    pub repeated: usize,
}

/// How much of a paper's cache a check has confirmed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Coverage {
    /// The number of selected cells that were cached.
    pub cached: usize,
    /// The number of those that ran again and gave the same results.
    pub repeated: usize,
}

impl Recheck {
    fn outdated(changes: String) -> Self {
        Self {
            warnings: vec![format!("{changes}; all cells run again")],
            changed: Some(changes),
            ..Self::default()
        }
    }
}

/// Checks a worker's cached cells by their inputs, and then by a sample.
pub(crate) fn recheck(
    program: &Program,
    plan: &Plan<'_>,
    store: &Store,
    datasets: &Datasets,
) -> Recheck {
    let slug = program.slug();
    let Some(mut ledger) = program.ledger(store.directory()) else {
        return Recheck::default();
    };
    if let Some(changes) = program.describe_changes(&ledger, store.directory()) {
        return Recheck::outdated(changes);
    }
    if let Some(names) = name_list(ledger.changed_variables()) {
        return Recheck::outdated(format!(
            "{slug}: {names} changed since the worker's cached cells ran"
        ));
    }

    let jobs = plan.of_paper(slug).iter();
    let hits: Vec<Hit<'_>> = jobs.filter_map(|job| Some((job, job.location?))).collect();
    if hits.is_empty() {
        return Recheck::default();
    }
    // No sample can clear the cells outside it. Most upgrades alter no result, so the user decides about slow cells.
    if let Some(names) = name_list(ledger.changed_environment()) {
        if all_fit(&hits) {
            return Recheck::outdated(format!(
                "{slug}: {names} changed since the worker's cached cells ran"
            ));
        }
        return Recheck {
            unchecked: Some(format!(
                "{names} changed, so the cached results may be outdated; they cannot be checked, because the cells are slow"
            )),
            ..Recheck::default()
        };
    }

    // These results come from an earlier version, or from a cache that was copied in part.
    if ledger.is_empty() {
        ledger.add_gap();
        // If this fails, the next command finds the same.
        drop(ledger.save());
    }

    // The repeated cells write files too. If they cannot be tracked, those count as changed next time.
    drop(program.begin_tracking(plan, store.directory(), datasets.directory()));
    let cached = hits.len();
    let mut result = repeat_sample(program, hits, plan, store, datasets);
    program.end_idle_processes();
    program.end_tracking();

    if result.changed.is_none() && result.repeated < cached && ledger.has_gap() {
        result.warnings.push(format!(
            "{slug}: the inputs of some cached results were not all tracked; after changing one, add it to `sources`"
        ));
    }
    result
}

/// Runs a sample of a paper's cached cells again, until one differs.
fn repeat_sample(
    program: &Program,
    hits: Vec<Hit<'_>>,
    plan: &Plan<'_>,
    store: &Store,
    datasets: &Datasets,
) -> Recheck {
    let slug = program.slug();
    let mut left_out: BTreeSet<_> = hits.iter().flat_map(|(job, _)| axis_values(job)).collect();
    let (sample, too_slow) = sample(hits, &store.index());
    for value in sample.iter().flat_map(|(job, _)| axis_values(job)) {
        left_out.remove(&value);
    }

    let mut repeated = 0;
    let mut reader = store.reader();
    let mut warnings = Vec::new();
    let mut unchecked = BTreeSet::new();
    for (job, location) in sample {
        let cell = &job.cell;
        if unchecked.contains(&cell.experiment) {
            continue;
        }
        // Execution reports a damaged record.
        let Ok(mut cached) = reader.read(&job.key, location) else {
            continue;
        };
        // Like `verify`, compare only the declared metrics.
        plan.point(job).experiment.metrics.pick(&mut cached.records);
        let expected = cached.records.digest(&cached.outcome);

        match changed_digest(program, job, plan, datasets, &expected) {
            Ok(None) => repeated += 1,
            Ok(Some(digest)) => {
                let warning = format!(
                    "{cell} no longer gives its cached result, so all cells of {slug} run again; something outside `sources` and `version` has changed, such as an environment variable, a file or a package; `--allow-mixed` accepts the earlier results"
                );
                return Recheck {
                    changed: Some(digest),
                    warnings: vec![warning],
                    ..Recheck::default()
                };
            }
            Err(problem) => {
                unchecked.insert(&cell.experiment);
                warnings.push(format!(
                    "cached results are used unchecked, because {cell} {problem}"
                ));
            }
        }
    }

    left_out.retain(|(experiment, ..)| !too_slow.contains(experiment));
    let left_out = left_out
        .iter()
        .map(|(_, axis, value)| format!("{axis}={value}"));
    warnings.extend(name_list(left_out.collect::<BTreeSet<_>>()).map(|values| format!(
        "cached results of {slug} with {values} are used unchecked, because they are slow to repeat; `verify` compares them"
    )));
    for experiment in too_slow {
        warnings.push(format!(
            "cached results of {slug}/{experiment} are used unchecked, because even one cell is slow to repeat; `verify` compares them"
        ));
    }
    Recheck {
        warnings,
        repeated,
        ..Recheck::default()
    }
}

/// Runs a cell again, and returns its digest if that is not the `expected` one. An error says why it cannot be checked.
fn changed_digest(
    program: &Program,
    job: &Job,
    plan: &Plan<'_>,
    datasets: &Datasets,
    expected: &str,
) -> Result<Option<String>, String> {
    let digest =
        rerun(job, plan, datasets).map_err(|message| format!("no longer runs: {message}"))?;
    if digest == expected {
        return Ok(None);
    }

    // A worker that records a time differs in every run, and would never keep its cache.
    program.end_idle_processes();
    if rerun(job, plan, datasets).as_ref() != Ok(&digest) {
        let problem = "gives a different result in every run; record no times, and take all seeds from the request";
        return Err(problem.to_owned());
    }
    Ok(Some(digest))
}

/// Runs a cell without the cache, and returns the digest of its result or the reason why it has none.
fn rerun(job: &Job, plan: &Plan<'_>, datasets: &Datasets) -> Result<String, String> {
    let point = plan.point(job);
    let setups = Setups::default();
    let stop = AtomicBool::new(false);
    let setups = setups.of_cell(job, point);
    let attempt = run_cell(job, point, datasets, None, &setups, &stop, &Quiet);

    if let Some(failure) = attempt.failure {
        return Err(failure.to_string());
    }
    match attempt.ending {
        Some((Outcome::Failed { message: text } | Outcome::Skipped { reason: text }, _)) => {
            Err(text)
        }
        Some((outcome, mut records)) => {
            point.experiment.metrics.pick(&mut records);
            Ok(records.digest(&outcome))
        }
        None => Err("it was interrupted".to_owned()),
    }
}

/// Returns the time that a sample may take if all cached cells took `total`.
pub fn budget(total: Duration) -> Duration {
    MIN_BUDGET.max(total / BUDGET_DIVISOR)
}

/// Returns whether an axis value usually switches a feature off, so that a run with it cannot show a change in that
/// feature.
pub const fn is_neutral(value: &Value) -> bool {
    matches!(value, Value::Bool(false) | Value::Int(0 | 1))
}

/// A cached cell.
type Hit<'p> = (&'p Job, Location);

const fn duration(hit: &Hit<'_>) -> Duration {
    let (_, location) = hit;
    Duration::from_nanos(location.duration_ns)
}

/// What a pass over the cells adds to the sample.
#[derive(Clone, Copy)]
enum Pass {
    Experiments,
    Values,
    Rest,
}

/// Returns whether there is time to repeat all of these cells.
fn all_fit(hits: &[Hit<'_>]) -> bool {
    let total = hits.iter().map(duration).sum();
    total <= budget(total)
}

/// Chooses the cells to run again, and returns them with the experiments that the budget leaves out.
///
/// The cheapest cell of each experiment comes first. Then come those of each axis value, since a change may affect one
/// method only, and of each segment, since earlier runs may have had different environments. All others follow if they
/// fit.
fn sample<'a>(mut hits: Vec<Hit<'a>>, index: &Index) -> (Vec<Hit<'a>>, BTreeSet<&'a str>) {
    let takes_all = all_fit(&hits);
    hits.sort_by_cached_key(|hit @ (job, _)| {
        let neutral = job.cell.axes.iter().filter(|(_, value)| is_neutral(value));
        (duration(hit).max(CHEAP), neutral.count(), duration(hit))
    });
    let mut budget = budget(hits.iter().map(duration).sum());

    let mut chosen = Vec::new();
    let mut is_chosen = vec![false; hits.len()];
    // What the chosen cells cover so far.
    let mut experiments = BTreeSet::new();
    let mut values = BTreeSet::new();
    let mut spans = BTreeSet::new();
    for pass in [Pass::Experiments, Pass::Values, Pass::Rest] {
        for (hit @ &(job, location), is_chosen) in hits.iter().zip(&mut is_chosen) {
            let experiment = job.cell.experiment.as_str();
            let span = (experiment, location.segment, index.origin(location));
            let is_new = match pass {
                Pass::Experiments => !experiments.contains(experiment),
                Pass::Values => {
                    !spans.contains(&span) || axis_values(job).any(|value| !values.contains(&value))
                }
                Pass::Rest => takes_all && !*is_chosen,
            };
            if is_new && let Some(rest) = budget.checked_sub(duration(hit)) {
                *is_chosen = true;
                budget = rest;
                chosen.push(*hit);
                experiments.insert(experiment);
                spans.insert(span);
                values.extend(axis_values(job));
            }
        }
    }

    let left_out = hits
        .iter()
        .map(|(job, _)| job.cell.experiment.as_str())
        .filter(|name| !experiments.contains(name))
        .collect();
    (chosen, left_out)
}

/// Returns the experiment, axis and value for each of a cell's axes.
fn axis_values(job: &Job) -> impl Iterator<Item = (&str, &str, &Value)> {
    let experiment = job.cell.experiment.as_str();
    let axes = job.cell.axes.iter();
    axes.map(move |(axis, value)| (experiment, axis, value))
}
