//! Finds runs that blew up or stayed at chance level and still enter a claim.
//!
//! The search reads only a report's data, so it also covers committed reports. It never changes a verdict.
//! `docs/methodology.md` states the rules.

mod reach;
mod symptom;
mod values;

use std::collections::BTreeMap;

use harness_core::axes::Axes;
use harness_core::claims::{self, Estimand, Inputs, Measured};
use harness_core::manifest::{Annotations, ExperimentSpec, Manifest, Model};
use harness_core::run::Outcome;
use harness_core::size::Size;
use harness_formats::reduce::ExperimentRuns;

use self::symptom::{Quantity, Reference, Symptom};
use crate::number::significant;
use crate::results::Report;
use crate::templates::code;

/// The failed runs that enter one claim.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SuspectRuns {
    /// The claim's id.
    pub claim: String,
    /// One phrase of Markdown for each grid point, which names it and says what happened.
    pub runs: Vec<String>,
    /// The claim's `expects-failed-runs`. With it, the runs are no cause for a warning.
    pub expected: Option<String>,
}

impl SuspectRuns {
    /// Describes the first grid point and counts the others.
    pub fn summary(&self) -> String {
        match self.runs.as_slice() {
            [first, _, _, ..] => format!("{first}; and {} other settings", self.runs.len() - 1),
            few => few.join("; "),
        }
    }
}

/// A grid point at which a finished run failed.
struct Failure {
    point: Axes,
    metric: String,
    symptom: Symptom,
    /// Whether the median run failed.
    is_typical: bool,
    description: String,
}

/// Returns the claims that read failed runs, in the order of the manifest.
pub fn suspect_runs(manifest: &Manifest, size: Size, report: &Report) -> Vec<SuspectRuns> {
    find_suspects(&Model::new(manifest), size, report)
}

/// See [`suspect_runs`].
#[doc(hidden)]
pub fn find_suspects(manifest: &Model<'_>, size: Size, report: &Report) -> Vec<SuspectRuns> {
    // A leaderboard reports its own failures.
    if manifest.race().is_some() {
        return Vec::new();
    }
    let annotations = manifest.annotations();
    let experiments = manifest.experiments.iter();
    let failures: BTreeMap<&String, Vec<Failure>> = experiments
        .map(|spec| {
            (
                &spec.name,
                failures(manifest, annotations, size, report, spec),
            )
        })
        .collect();
    let has_diverged = report
        .measurements
        .iter()
        .any(|row| row.control.is_none() && is_divergence(&row.value));
    if !has_diverged && failures.values().all(Vec::is_empty) {
        return Vec::new();
    }
    let inputs = manifest.inputs(size);
    let suspects = manifest.claims.iter().map(|claim| {
        let mut runs = BTreeMap::new();
        // The settings that tuning has rejected do not enter a one-line claim.
        let is_one_line = annotations.one_line_claims.contains(&claim.id);
        let chosen = is_one_line
            .then(|| claims::chosen_settings(manifest, size, claim, &report.measurements));
        let is_chosen = |point: &Axes| {
            chosen
                .as_ref()
                .is_none_or(|all| all.iter().any(|chosen| point.overlaid(chosen) == *point))
        };
        for inputs in inputs
            .iter()
            .filter(|inputs| inputs.claim == claim.id && inputs.control.is_none())
            .filter(|inputs| inputs.points.iter().any(&is_chosen))
        {
            let test = claim.tests.iter().find(|test| test.name == inputs.test);
            let Some((test, spec)) = test.zip(manifest.experiment(&inputs.experiment)) else {
                continue;
            };
            // These tests count failures.
            if test.statistic.reads_outcomes()
                || matches!(
                    test.estimand,
                    Estimand::Share { .. } | Estimand::ViolationsAtMost { .. }
                )
            {
                continue;
            }
            let failed = reach::affecting(&test.statistic, &inputs.points, &failures[&spec.name]);
            let failed = failed
                .iter()
                .map(|failure| (&failure.point, failure.description.clone()));
            let diverged = has_diverged.then(|| diverged(report, inputs));
            for (point, description) in failed.chain(diverged.unwrap_or_default()) {
                runs.insert(
                    (&spec.name, point),
                    format!("{}: {description}", name(spec, size, point)),
                );
            }
        }
        SuspectRuns {
            claim: claim.id.clone(),
            runs: runs.into_values().collect(),
            expected: annotations.expects_failed_runs.get(&claim.id).cloned(),
        }
    });
    suspects
        .filter(|suspect| !suspect.runs.is_empty())
        .collect()
}

/// Adds a table of first and final values for each experiment of an external worker that has failed runs, so
/// that they are found without a declared table or figure.
///
/// Papers in Rust get none, because their committed reports must remain what a run writes.
pub(crate) fn collect(
    manifest: &Model<'_>,
    size: Size,
    sources: &[ExperimentRuns<'_>],
    report: &mut Report,
) {
    if manifest.worker.is_none() {
        return;
    }
    let annotations = manifest.annotations();
    for source in sources {
        let (spec, stem) = (source.experiment, values::stem(&source.experiment.name));
        let table = values::tabulate(source, &watched(annotations, spec));
        let has_failures =
            |report: &Report| !failures(manifest, annotations, size, report, spec).is_empty();
        // First values can also clear a suspicion.
        let is_suspected = has_failures(report);
        report.tables.insert(stem.clone(), table);
        if !is_suspected && !has_failures(report) {
            report.tables.remove(&stem);
        }
    }
}

/// Returns the metrics that can show a failure.
fn watched(annotations: &Annotations, spec: &ExperimentSpec) -> Vec<String> {
    let is_watched = |metric: &&String| {
        Quantity::of(metric).is_some() || annotations.chance(&spec.name, metric).is_some()
    };
    let metrics = spec.metrics.curves.iter().chain(&spec.metrics.scalars);
    metrics.filter(is_watched).cloned().collect()
}

/// Returns an experiment's failures, the clearest first.
fn failures(
    manifest: &Manifest,
    annotations: &Annotations,
    size: Size,
    report: &Report,
    spec: &ExperimentSpec,
) -> Vec<Failure> {
    let mut failures = Vec::new();
    for metric in watched(annotations, spec) {
        let points = values::gather(manifest, size, report, spec, &metric);
        let finals: Vec<_> = points.values().map(|values| values.last).collect();
        let reference = Reference::new(&metric, annotations.chance(&spec.name, &metric), &finals);
        for (point, values) in points {
            let last = values.last;
            let (best, worst) = if reference.is_minimised() {
                (last.low, last.high)
            } else {
                (last.high, last.low)
            };
            let examine = |value| reference.symptom(value, values.first);
            let Some(symptom) = examine(worst) else {
                continue;
            };
            let is_typical = examine(last.median) == Some(symptom);
            let runs = match last.n {
                1 => "the run".to_owned(),
                n if values.is_range && examine(best) == Some(symptom) => format!("all {n} runs"),
                n if is_typical => format!("at least half of {n} runs"),
                n => format!("at least one of {n} runs"),
            };
            let verb = match symptom {
                Symptom::BlewUp => "blew up",
                Symptom::AtChance => "ended near or below chance level",
            };
            let value = if is_typical { last.median } else { worst };
            let value = if value.is_nan() {
                "NaN".to_owned()
            } else {
                significant(value, 2)
            };
            let description = format!("{runs} {verb} ({} = {value})", code(&metric));
            failures.push(Failure {
                point,
                metric: metric.clone(),
                symptom,
                is_typical,
                description,
            });
        }
    }
    failures.sort_by_key(|failure| (!failure.is_typical, failure.symptom));
    failures
}

fn is_divergence(value: &Measured) -> bool {
    matches!(value, Measured::Worst(reason) if reason.starts_with(Outcome::Diverged { step: 0 }.name()))
}

/// Describes the runs that reported their own divergence, if that gave a measurement the worst value.
fn diverged<'a>(report: &'a Report, inputs: &Inputs) -> Vec<(&'a Axes, String)> {
    let is_affected = report.measurements.iter().any(|row| {
        is_divergence(&row.value)
            && row.control.is_none()
            && (&row.claim, &row.test, &row.group) == (&inputs.claim, &inputs.test, &inputs.group)
    });
    if !is_affected {
        return Vec::new();
    }
    let mut replicates: BTreeMap<&Axes, Vec<u32>> = BTreeMap::new();
    for cell in &report.cells {
        if matches!(cell.outcome, Outcome::Diverged { .. })
            && cell.experiment == inputs.experiment
            && inputs.points.contains(&cell.axes)
        {
            replicates
                .entry(&cell.axes)
                .or_default()
                .push(cell.replicate);
        }
    }
    let describe = |replicates: &[u32]| match replicates {
        [only] => format!("replicate {only} diverged and counts against the claim"),
        _ => format!(
            "{} runs diverged and count against the claim",
            replicates.len()
        ),
    };
    replicates
        .iter()
        .map(|(point, replicates)| (*point, describe(replicates)))
        .collect()
}

/// Names a grid point by its experiment and the axes that vary.
fn name(spec: &ExperimentSpec, size: Size, point: &Axes) -> String {
    let varying = point
        .names()
        .filter(|axis| spec.axis_values(axis, size).len() > 1);
    code(format!("{} {}", spec.name, point.only(varying)).trim_end())
}
