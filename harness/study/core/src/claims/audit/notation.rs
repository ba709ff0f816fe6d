//! Finds the metrics that a script's runs report in different units, or with different decimal signs.

use std::collections::BTreeMap;

use harness_core::claims::Reason;
use harness_core::run::Curve;
use harness_core::{Run, RunTable};

use crate::model::{Commas, Field, Study};

/// Returns the runs under each other reading of their numbers, with what is unclear. A metric whose values cannot be
/// compared is absent from its reading, so no verdict on it holds there.
pub(super) fn readings(study: &Study, table: &RunTable) -> Vec<(RunTable, Reason)> {
    let mut readings = Vec::new();
    for metric in &study.metrics {
        let runs = with_values(table, metric);
        let column = &metric.column;

        if let Some(cause) = study.mixed_notation(metric, table) {
            readings.push((altered(table, metric, |_| None), cause));
        } else if !runs.is_empty()
            && runs
                .iter()
                .all(|run| has_commas(run, metric, Commas::Ambiguous))
        {
            let cause = Reason::unsettled(
                format!(
                    "the commas in `{column}` are read as grouping thousands, but could be decimal signs"
                ),
                "add `decimal = \"point\"` to [study] if they are not, or else `decimal = \"comma\"`",
            );
            let as_fractions = |mut curve: Curve| {
                for value in &mut curve.values {
                    *value /= 1000.0;
                }
                Some(curve)
            };
            readings.push((altered(table, metric, as_fractions), cause));
        }
    }
    readings
}

impl Study {
    /// Explains why the runs' values of a metric cannot be compared; `None` if they can.
    pub fn mixed_notation(&self, metric: &Field, table: &RunTable) -> Option<Reason> {
        let runs = with_values(table, metric);
        mixed_units(self, metric, &runs).or_else(|| mixed_signs(metric, &runs))
    }
}

/// Returns the runs that have a finite value of a metric.
fn with_values<'a>(table: &'a RunTable, metric: &Field) -> Vec<&'a Run> {
    let has_finite = |curve: &Curve| curve.values.iter().any(|value| value.is_finite());
    let runs = table.runs().iter();
    runs.filter(|run| run.records.curves.get(&metric.name).is_some_and(has_finite))
        .collect()
}

/// Describes two runs of one task that differ in a metric's unit.
fn mixed_units(study: &Study, metric: &Field, runs: &[&Run]) -> Option<Reason> {
    let prefix = Study::unit_prefix(&metric.name);
    let unit = |run: &Run| {
        let mut names = run.records.scalars.keys();
        let unit = names.find_map(|name| name.strip_prefix(&prefix));
        unit.map_or_else(|| "no unit".to_owned(), |unit| format!("the unit `{unit}`"))
    };

    let mut first_runs = BTreeMap::new();
    runs.iter().find_map(|&run| {
        let task = study
            .task_axis()
            .and_then(|axis| run.cell.axes.get(&axis.name));
        let first = *first_runs.entry(task).or_insert(run);
        (unit(first) != unit(run)).then(|| {
            let fact = format!(
                "`{}` has {} in a run of {}, but {} in one of {}",
                metric.column,
                unit(first),
                first.cell.axes,
                unit(run),
                run.cell.axes
            );
            Reason::unsettled(fact, "report it in one unit")
        })
    })
}

/// Describes a run with decimal commas, and one that was read with decimal points.
fn mixed_signs(metric: &Field, runs: &[&Run]) -> Option<Reason> {
    let (commas, others): (Vec<&Run>, Vec<&Run>) = runs
        .iter()
        .partition(|run| has_commas(run, metric, Commas::Decimal));
    let with_commas = &commas.first()?.cell.axes;
    let fact = |other: &Run| {
        format!(
            "`{}` has decimal commas in a run of {with_commas}, but one of {}",
            metric.column, other.cell.axes
        )
    };

    let is_grouped = |run: &Run| {
        [Commas::Thousands, Commas::Ambiguous]
            .into_iter()
            .any(|it| has_commas(run, metric, it))
    };
    let has_fraction = |run: &Run| {
        run.records.curves[&metric.name]
            .values
            .iter()
            .any(|value| value.fract().abs() > 0.0)
    };
    if let Some(other) = others.iter().find(|run| has_fraction(run)) {
        return Some(Reason::unsettled(
            fact(other) + " has points",
            "print it with one decimal sign",
        ));
    }
    let other = others.iter().find(|run| is_grouped(run))?;
    Some(Reason::unsettled(
        fact(other) + " is read with commas between thousands",
        "add `decimal = \"comma\"` to [study]",
    ))
}

fn has_commas(run: &Run, metric: &Field, commas: Commas) -> bool {
    run.records
        .scalars
        .contains_key(&commas.scalar(&metric.name))
}

/// Returns the runs with another curve of a metric, or without one.
fn altered(table: &RunTable, metric: &Field, alter: impl Fn(Curve) -> Option<Curve>) -> RunTable {
    let mut runs = table.runs().to_vec();
    for curves in runs.iter_mut().map(|run| &mut run.records.curves) {
        let curve = curves.remove(&metric.name).and_then(&alter);
        curves.extend(curve.map(|curve| (metric.name.clone(), curve)));
    }
    RunTable::new(runs)
}
