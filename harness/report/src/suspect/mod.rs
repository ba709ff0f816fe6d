//! Finds runs that blew up or stayed at chance level and still enter a claim.
//!
//! The search reads only a report's data, so it also covers committed reports. It never changes a verdict.
//! `docs/methodology.md` states the rules.

mod reach;
mod symptom;
mod values;

use std::collections::BTreeMap;

use harness_core::axes::Axes;
use harness_core::claims::{self, Claim, Inputs, Measured, Reason, Test};
use harness_core::manifest::{ExperimentSpec, Manifest};
use harness_core::run::Outcome;
use harness_core::size::Size;
use harness_core::tuning::is_pilot;
use harness_formats::reduce::ExperimentRuns;

use self::symptom::{Quantity, Reference, Symptom};
use self::values::Values;
use crate::number::significant;
use crate::results::Report;
use crate::templates::code;
use crate::tuning::Choices;

/// The failed runs that enter one claim.
#[derive(Clone, Debug, PartialEq, Eq)]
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

impl Failure {
    /// Examines one metric at one grid point; `None` if even the worst run looks sound.
    fn find(point: Axes, metric: &str, values: &Values, reference: &Reference) -> Option<Self> {
        let last = values.last;
        let (best, worst) = if reference.is_minimised() {
            (last.low, last.high)
        } else {
            (last.high, last.low)
        };
        let symptom = reference.symptom(worst, values.first)?;
        let is_typical = reference.symptom(last.median, values.first) == Some(symptom);
        let is_universal =
            values.is_range && reference.symptom(best, values.first) == Some(symptom);

        let runs = match last.n {
            1 => "the run".to_owned(),
            n if is_universal => format!("all {n} runs"),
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

        Some(Self {
            point,
            metric: metric.to_owned(),
            symptom,
            is_typical,
            description: format!("{runs} {verb} ({} = {value})", code(metric)),
        })
    }
}

/// Returns the claims that read failed runs, in the order of the manifest.
pub fn find_suspects(manifest: &Manifest, size: Size, report: &Report) -> Vec<SuspectRuns> {
    // A leaderboard reports its own failures.
    if manifest.has_leaderboard() {
        return Vec::new();
    }

    let failures: BTreeMap<&String, Vec<Failure>> = manifest
        .experiments
        .iter()
        .map(|spec| (&spec.name, failures(manifest, size, report, spec)))
        .collect();
    let has_diverged = report
        .measurements
        .iter()
        .any(|row| row.is_claim() && is_divergence(&row.value));
    if !has_diverged && failures.values().all(Vec::is_empty) {
        return Vec::new();
    }

    let search = Search {
        manifest,
        size,
        report,
        inputs: &manifest.inputs(size),
        failures,
        has_diverged,
    };
    manifest
        .claims
        .iter()
        .map(|claim| SuspectRuns {
            claim: claim.id.clone(),
            runs: search.describe_runs(claim),
            expected: claim.expects_failed_runs.clone(),
        })
        .filter(|suspect| !suspect.runs.is_empty())
        .collect()
}

/// A report with failed runs, which are traced to the claims that read them.
struct Search<'a> {
    manifest: &'a Manifest,
    size: Size,
    report: &'a Report,
    /// The grid points behind each part of each claim.
    inputs: &'a [Inputs],
    /// The failures of each experiment.
    failures: BTreeMap<&'a String, Vec<Failure>>,
    /// Whether a run that reported its own divergence entered any measurement.
    has_diverged: bool,
}

impl Search<'_> {
    /// Returns a phrase for each grid point whose failed runs enter a claim.
    fn describe_runs(&self, claim: &Claim) -> Vec<String> {
        let mut phrases = BTreeMap::new();
        for inputs in self.inputs_of(claim) {
            let test = claim.test(&inputs.test);
            let Some((test, spec)) = test.zip(self.manifest.experiment(&inputs.experiment)) else {
                continue;
            };
            if counts_failures(test) {
                continue;
            }

            // The candidates that tuning has rejected do not enter the claim.
            let read = match Choices::read(self.manifest, spec, self.size, self.report) {
                Some(choices) => choices.read_by(test, &inputs.group),
                None => inputs.points.clone(),
            };
            let failures = reach::affecting(&test.statistic, &read, &self.failures[&spec.name]);
            let mut points: Vec<_> = failures
                .iter()
                .map(|failure| (&failure.point, failure.description.clone()))
                .collect();
            if self.has_diverged {
                points.extend(describe_divergences(self.report, inputs, &read));
            }

            for (point, description) in points {
                let phrase = format!("{}: {description}", name(spec, self.size, point));
                phrases.insert((&spec.name, point), phrase);
            }
        }
        phrases.into_values().collect()
    }

    /// Returns the inputs of a claim's own parts, without those of its controls.
    fn inputs_of(&self, claim: &Claim) -> Vec<&Inputs> {
        let mut parts: Vec<&Inputs> = self
            .inputs
            .iter()
            .filter(|inputs| inputs.claim == claim.id && inputs.control.is_none())
            .collect();

        // The settings that tuning has rejected do not enter a one-line claim.
        if claim.is_one_line {
            let chosen =
                claims::chosen_settings(self.manifest, self.size, claim, &self.report.measurements);
            let is_chosen = |point: &Axes| {
                chosen
                    .iter()
                    .any(|setting| point.overlaid(setting) == *point)
            };
            parts.retain(|inputs| inputs.points.iter().any(is_chosen));
        }
        parts
    }
}

/// Returns whether failed runs are the very thing that a test measures.
fn counts_failures(test: &Test) -> bool {
    test.statistic.reads_outcomes() || test.estimand.is_proportion()
}

/// Adds a table of first and final values for each experiment of an external worker that has failed runs, so
/// that they are found without a declared table or figure.
///
/// Papers in Rust get none, because their committed reports must remain what a run writes.
pub(crate) fn collect(
    manifest: &Manifest,
    size: Size,
    sources: &[ExperimentRuns<'_>],
    report: &mut Report,
) {
    if manifest.worker.is_none() {
        return;
    }

    for source in sources {
        let spec = source.experiment;
        let stem = values::stem(&spec.name);
        let table = values::tabulate(source, &watched_metrics(spec));

        let has_failures = |report: &Report| !failures(manifest, size, report, spec).is_empty();
        // First values can also clear a suspicion.
        let is_suspected = has_failures(report);
        report.tables.insert(stem.clone(), table);
        if !is_suspected && !has_failures(report) {
            report.tables.remove(&stem);
        }
    }
}

/// Returns the metrics that can show a failure.
fn watched_metrics(spec: &ExperimentSpec) -> Vec<String> {
    // A name such as `steps-to-loss` is no loss.

    spec.metrics
        .curves
        .iter()
        .chain(&spec.metrics.scalars)
        .filter(|metric| !spec.is_target(metric))
        .filter(|metric| Quantity::of(metric).is_some() || spec.chance(metric).is_some())
        .cloned()
        .collect()
}

/// Returns an experiment's failures, the clearest first.
fn failures(
    manifest: &Manifest,

    size: Size,
    report: &Report,
    spec: &ExperimentSpec,
) -> Vec<Failure> {
    let mut failures = Vec::new();
    for metric in watched_metrics(spec) {
        let points = values::gather(manifest, size, report, spec, &metric);
        let finals: Vec<_> = points.values().map(|values| values.last).collect();
        let reference = Reference::new(&metric, spec.chance(&metric), &finals);
        for (point, values) in points {
            failures.extend(Failure::find(point, &metric, &values, &reference));
        }
    }
    failures.sort_by_key(|failure| (!failure.is_typical, failure.symptom));
    failures
}

const fn is_divergence(value: &Measured) -> bool {
    matches!(value, Measured::Worst(Reason::Diverged { .. }))
}

/// Describes the runs that reported their own divergence, if that gave a measurement the worst value.
fn describe_divergences<'a>(
    report: &'a Report,
    inputs: &Inputs,
    read: &[Axes],
) -> Vec<(&'a Axes, String)> {
    let is_affected = report.measurements.iter().any(|row| {
        is_divergence(&row.value)
            && row.is_claim()
            && (&row.claim, &row.test, &row.group) == (&inputs.claim, &inputs.test, &inputs.group)
    });
    if !is_affected {
        return Vec::new();
    }

    let mut replicates: BTreeMap<&Axes, Vec<u32>> = BTreeMap::new();
    for cell in &report.cells {
        if matches!(cell.outcome, Outcome::Diverged { .. })
            && cell.experiment == inputs.experiment
            && read.contains(&cell.axes)
            && !is_pilot(cell.replicate)
        {
            replicates
                .entry(&cell.axes)
                .or_default()
                .push(cell.replicate);
        }
    }

    let descriptions = replicates.into_iter().map(|(point, replicates)| {
        let description = match replicates[..] {
            [only] => format!("replicate {only} diverged and counts against the claim"),
            _ => format!(
                "{} runs diverged and count against the claim",
                replicates.len()
            ),
        };
        (point, description)
    });
    descriptions.collect()
}

/// Names a grid point by its experiment and the axes that vary.
fn name(spec: &ExperimentSpec, size: Size, point: &Axes) -> String {
    let varying = point
        .names()
        .filter(|axis| spec.axis_values(axis, size).len() > 1);
    code(format!("{} {}", spec.name, point.only(varying)).trim_end())
}
