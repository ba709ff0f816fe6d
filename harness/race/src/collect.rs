//! Reduces a race's runs to the tables and curves of its report.

use std::collections::BTreeMap;

use harness_core::axes::Axes;
use harness_core::manifest::Manifest;
use harness_core::run::{Curve, Run, RunTable};
use harness_core::size::Size;
use harness_core::value::Value;
use harness_formats::axes_text::{encode, encode_value};
use harness_formats::summaries::{Band, FigureKind, FigureRow, Summary, TableRow, TableRows};
use harness_formats::trials::{TRIAL, TRIALS};
use harness_race_core::{Race, RaceManifest as _};
use harness_report::Report;
use kit_race::names::{self, INITIAL_LOSS, LOSS, METRIC, STOPPED_AT, Scalar};
use kit_race::workload::loss_unit;

use super::cells::{finished, key, key_axes};
use super::figures::{CURVES, ERROR};
use super::tuning::trial_scalars;
use super::{EXPERIMENT, NAME, RECIPE_RUNS, RECIPES_REFERENCE_RUNS, REFERENCE_RUNS, RUNS};

/// Adds the runs, trials and curves of a race to its report. Does nothing for a paper.
pub(crate) fn collect(manifest: &Manifest, size: Size, table: &RunTable, report: &mut Report) {
    let Some(race) = manifest.race() else {
        return;
    };

    let runs = finished(manifest, EXPERIMENT, size, table);
    let axes = key_axes(&runs, "method");
    report
        .tables
        .insert(RUNS.to_owned(), runs_table(manifest, &runs, &axes));
    let trials = trials_table(&runs, &axes);
    if !trials.rows.is_empty() {
        report.tables.insert(TRIALS.to_owned(), trials);
    }
    report.figures.extend(curves(&runs));

    for (experiment, owner, name) in [
        (Race::REFERENCE, "factor", REFERENCE_RUNS),
        ("recipes", "method", RECIPE_RUNS),
        ("recipes-reference", "factor", RECIPES_REFERENCE_RUNS),
    ] {
        let runs = finished(manifest, experiment, size, table);
        if race.reference.is_some() && !runs.is_empty() {
            let table = runs_table(manifest, &runs, &key_axes(&runs, owner));
            report.tables.insert(name.to_owned(), table);
        }
    }
}

fn is_of_trial(name: &str) -> bool {
    matches!(
        Scalar::parse(name),
        Some(
            Scalar::TrialError(..)
                | Scalar::TrialValue(..)
                | Scalar::TrialChoice(..)
                | Scalar::TrialResult(..)
        )
    )
}

/// Returns the scalar that stores an entry's name, if its id cannot. `compare` has no manifest to find the name in.
fn name_scalar(manifest: &Manifest, key: &Axes) -> Option<String> {
    let id = key.get("method")?.as_text()?;
    let name = manifest.names.get(id)?;
    (names::is_entry(id) && !name.is_ascii()).then(|| format!("{NAME}{name}"))
}

/// Lists every scalar of every run, apart from those of its trials.
fn runs_table(manifest: &Manifest, runs: &[&Run], axes: &[String]) -> TableRows {
    let mut rows = Vec::new();
    for run in runs {
        let key = key(run, axes);
        let name = name_scalar(manifest, &key);
        let scalars = run
            .records
            .scalars
            .iter()
            .filter(|(name, _)| !is_of_trial(name))
            .chain(name.iter().map(|name| (name, &1.0)));
        rows.extend(scalars.map(|(metric, value)| TableRow {
            axes: key.clone(),
            metric: metric.clone(),
            y: Summary::of_one(*value),
        }));
    }

    TableRows {
        axes: axes.to_vec(),
        rows,
    }
}

/// Lists the loss and the settings of every trial. Rounding keeps the committed reports small.
fn trials_table(runs: &[&Run], axes: &[String]) -> TableRows {
    let mut rows = Vec::new();
    for run in runs {
        let key = key(run, axes);
        let scalars = trial_scalars(run).into_iter();
        rows.extend(scalars.map(|((metric, trial), value)| {
            let decimals = if [LOSS, METRIC, STOPPED_AT].contains(&metric.as_str()) {
                4
            } else {
                2
            };
            TableRow {
                axes: key.clone().with(TRIAL, trial),
                metric,
                y: Summary::of_one(format!("{value:.decimals$e}").parse().unwrap_or(value)),
            }
        }));
    }

    TableRows {
        axes: axes.iter().cloned().chain([TRIAL.to_owned()]).collect(),
        rows,
    }
}

/// Returns the scale and the offset that turn a run's relative errors into losses; `None` if the race has no loss.
fn error_to_loss(run: &Run, errors: &Curve, has_loss: bool) -> Option<(f64, f64)> {
    if let Some(&initial) = run.records.scalars.get(INITIAL_LOSS) {
        return Some((loss_unit(initial), initial - loss_unit(initial)));
    }
    if !has_loss {
        return None;
    }

    let last = run.records.scalars.get(LOSS).zip(errors.values.last());
    // The recorded loss is at most the initial one.
    let initial = last.map_or(f64::NAN, |(loss, error)| loss / error.min(1.0));
    Some((initial, 0.0))
}

/// Summarises the relative error over the replicates, and the loss if the race scores it, in a figure
/// for each budget.
fn curves(runs: &[&Run]) -> BTreeMap<String, Vec<FigureRow>> {
    type Steps = BTreeMap<u64, Vec<f64>>;

    let has_loss = runs
        .iter()
        .any(|run| run.records.scalars.contains_key(LOSS));
    let mut groups: BTreeMap<([&Value; 3], &str), Steps> = BTreeMap::new();
    for run in runs {
        let axes = ["budget", "problem", "method"].map(|name| run.cell.axes.get(name));
        let ([Some(budget), Some(problem), Some(method)], Some(curve)) =
            (axes, run.records.curves.get(ERROR))
        else {
            continue;
        };

        let losses =
            error_to_loss(run, curve, has_loss).map(|(scale, offset)| (LOSS, scale, offset));
        for (metric, scale, offset) in std::iter::once((ERROR, 1.0, 0.0)).chain(losses) {
            let steps = groups
                .entry(([budget, problem, method], metric))
                .or_default();
            for (step, error) in curve.points() {
                let value = scale * error + offset;
                let values = steps.entry(step).or_default();
                values.push(if value.is_nan() { f64::INFINITY } else { value });
            }
        }
    }

    let replicates = runs.iter().map(|run| run.cell.replicate + 1).max();
    let band = Band::for_replicates(replicates.unwrap_or_default());
    let mut figures: BTreeMap<String, Vec<FigureRow>> = BTreeMap::new();
    for (([budget, problem, method], metric), steps) in groups {
        let rows = steps.into_iter().filter_map(|(step, values)| {
            Some(FigureRow {
                panel: encode_value(problem),
                series: encode(&Axes::new().with("method", method.clone())),
                kind: FigureKind::Measured,
                metric: metric.to_owned(),
                x: step as f64,
                x_band: None,
                y: Summary::of(values, band)?,
            })
        });
        let figure = figures.entry(format!("{CURVES}{budget}")).or_default();
        figure.extend(rows);
    }
    figures
}
