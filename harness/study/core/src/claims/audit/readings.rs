//! Audits a claim whose runs have unclear steps, by judging it under each possible reading of their logs.
//!
//! Another reading can change which runs have a value and which setting is best. It therefore gets a complete set of
//! measurements, of the kind [`RowKind::Reading`], instead of one further value for each run.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::claims::audit::{Design, REMEDY};
use harness_core::claims::{Finding, Measured, Measurement, Reason, RowKind, Verdict};
use harness_core::manifest::{Claim, Target};
use harness_core::run::Records;
use harness_core::stored_names::OMITTED;
use harness_core::{RunTable, stored_names};

use super::notation;
use super::steps::UnclearSteps;
use crate::claims::costs;
use crate::model::Study;

/// Returns a claim's measurements under each reading that changes its `original` values.
pub(in crate::claims) fn measure(
    study: &Study,
    &Design { manifest, size }: &Design<'_>,
    claim: &Claim,
    table: &RunTable,
    original: &[Measurement],
    measure_claim: impl Fn(&RunTable) -> Vec<Measurement>,
) -> Vec<Measurement> {
    let mut added = Vec::new();
    let mut seen = Vec::new();
    let repeats = [
        notation::readings(study, table),
        with_other_rows(study, table),
    ]
    .concat();
    for test in &claim.tests {
        let target = manifest.target_of(test);
        let unclear = UnclearSteps::find(study, manifest, claim, test, target, size, table);
        let shifted = target.and_then(|target| counted_from_one(target, table));

        for (altered, cause) in unclear
            .iter()
            .flat_map(UnclearSteps::readings)
            .chain(repeats.iter().cloned())
            .chain(shifted)
        {
            if seen.is_empty() {
                seen.push(values(original.iter().filter(|row| row.claim == claim.id)));
            }
            let mut rows = match &target {
                Some(target) => measure_claim(&with_costs(target, &altered)),
                None => measure_claim(&altered),
            };
            rows.retain(|row| row.kind.affects_verdict());
            let values = values(rows.iter());
            if seen.contains(&values) {
                continue;
            }

            let cause = rows.first().map(|row| Measurement {
                kind: RowKind::Unclear,
                value: Measured::Absent(cause),
                ..row.clone()
            });
            for mut row in cause.into_iter().chain(rows) {
                row.kind = RowKind::Reading(seen.len(), row.kind.into());
                added.push(row);
            }
            seen.push(values);
        }
    }
    added
}

/// Returns a table's runs under each other reading of their repeated rows, with what is unclear.
fn with_other_rows(study: &Study, table: &RunTable) -> Vec<(RunTable, Reason)> {
    let records = table.runs().iter().map(|run| &run.records);
    let names = records.flat_map(|it| it.curves.keys().chain(it.scalars.keys()));
    let readings: BTreeSet<&str> = names
        .filter_map(|name| Some(name.strip_prefix(stored_names::LATER)?.rsplit_once(':')?.0))
        .collect();

    let read = |reading: &str| {
        let mut runs = table.runs().to_vec();
        for records in runs.iter_mut().map(|run| &mut run.records) {
            for metric in &study.metrics {
                let name = format!("{}{reading}:{}", stored_names::LATER, metric.name);
                let (curve, scalar) = (records.curves.remove(&name), records.scalars.remove(&name));
                records
                    .curves
                    .extend(curve.map(|it| (metric.name.clone(), it)));
                records
                    .scalars
                    .extend(scalar.map(|it| (metric.name.clone(), it)));
            }
        }
        let cause = match (reading.rsplit_once(':'), &study.step) {
            (Some((column, _)), _) => Reason::unsettled(
                format!("a run's rows differ in `{column}`, which the study does not name"),
                format!(
                    "add `{column}` to `axes`, or {} to pool them",
                    study.how_to_ignore(column)
                ),
            ),
            (None, Some(step)) => Reason::unsettled(
                format!(
                    "rows that repeat a run's `{step}` are averaged, although the later one may replace the others"
                ),
                format!(
                    "keep one row for each `{step}`, or name the column that tells them apart in `axes` or `step`"
                ),
            ),
            (None, None) => Reason::unsettled(
                "a run's rows are averaged, although the last one may replace the others",
                "keep one row for each run, or name the column that tells them apart in `axes` or `step`",
            ),
        };
        (RunTable::new(runs), cause)
    };
    // The readings that name a column come first, because their advice is more specific.
    readings.into_iter().rev().map(read).collect()
}

/// Returns the runs as if work had preceded a cost of 0, with what is unclear; `None` if no run counts from 0.
fn counted_from_one(target: &Target, table: &RunTable) -> Option<(RunTable, Reason)> {
    let mut runs = table.runs().to_vec();
    let mut has_any = false;
    for run in &mut runs {
        has_any |= count_first_unit(target, &mut run.records);
    }

    let unit = &target.unit;
    let (fact, remedy) = match target.cost {
        Some(_) => (
            format!(
                "`{unit}` counts from 0 at the first checkpoint, so it may omit the work before it"
            ),
            "count it from the start of the run".to_owned(),
        ),
        None => (
            format!("the {unit} count from 0, so a run may have needed one more than is shown"),
            format!("log the number of completed {unit}"),
        ),
    };
    let remedy = format!("{remedy}, and leave out any evaluation before training");
    has_any.then(|| (RunTable::new(runs), Reason::unsettled(fact, remedy)))
}

/// Reads a run whose cost counts from 0 as if work had preceded that count. Returns whether it is such a run.
///
/// Keras and Lightning log epoch 0 after the first epoch, but other programs log it before any training.
fn count_first_unit(target: &Target, records: &mut Records) -> bool {
    let costs = target.costs(records);
    let unit = if target.cost.is_some() {
        let checkpoint = records
            .curves
            .get(&target.metric)
            .and_then(|it| it.steps.first());
        let mut free = costs.iter().take_while(|(_, cost)| *cost <= 0.0);
        let is_free = free.any(|(step, _)| Some(step) >= checkpoint);
        let rises = costs.windows(2).map(|pair| pair[1].1 - pair[0].1);
        let least = rises.filter(|rise| *rise > 0.0).reduce(f64::min);
        least.filter(|_| is_free && checkpoint.is_some())
    } else {
        // Every fifth step is logged as 5, 10, 15 in a count from 1, and as 4, 9, 14 in a count from 0.
        let is_regular = |shift: u64| {
            let mut steps = (1..).zip(costs.iter().map(|(step, _)| step + shift));
            steps.all(|(count, step)| step % count == 0 && step / count == costs[0].0 + shift)
        };
        let is_from_zero = match costs[..] {
            [(0, _), ..] => true,
            [_, _, ..] if is_regular(0) => false,
            [_, _, _, ..] if is_regular(1) => true,
            // The other curves decide, apart from a total that is still 0, which shows no work.
            _ => records.curves.values().any(|curve| {
                let first = curve.points().next();
                first.is_some_and(|(step, value)| step == 0 && value != 0.0)
            }),
        };
        is_from_zero.then_some(1.0)
    };

    let entry = unit.map(|unit| (format!("{OMITTED}{}", target.name), unit));
    records.scalars.extend(entry);
    unit.is_some()
}

/// Returns runs whose target is derived again from their curves.
fn with_costs(target: &Target, table: &RunTable) -> RunTable {
    let mut runs = table.runs().to_vec();
    for run in &mut runs {
        // An error leaves the run without a cost, and so the claim without a verdict under this reading.
        drop(costs::derive(target, &run.outcome, &mut run.records));
    }
    RunTable::new(runs)
}

/// Returns the bits of the values that are compared or that choose settings.
fn values<'a>(rows: impl Iterator<Item = &'a Measurement>) -> Vec<Option<u64>> {
    rows.filter(|row| {
        matches!(
            row.kind,
            RowKind::Claim | RowKind::Tuning | RowKind::Confirmation
        )
    })
    .map(|row| match row.value {
        Measured::Number(number) => Some(number.to_bits()),
        _ => None,
    })
    .collect()
}

/// A claim's measurements under one other reading.
struct Reading<'a> {
    cause: &'a Reason,
    rows: Vec<Measurement>,
}

/// Recovers the readings that [`measure`] recorded for a claim.
fn recorded<'a>(claim: &str, measurements: &'a [Measurement]) -> Vec<Reading<'a>> {
    let mut causes = BTreeMap::new();
    let mut rows: BTreeMap<usize, Vec<Measurement>> = BTreeMap::new();
    for row in measurements.iter().filter(|row| row.claim == claim) {
        let RowKind::Reading(number, kind) = &row.kind else {
            continue;
        };
        if let (RowKind::Unclear, Measured::Absent(cause)) = (&**kind, &row.value) {
            causes.insert(*number, cause);
        } else {
            rows.entry(*number).or_default().push(Measurement {
                kind: RowKind::clone(kind),
                ..row.clone()
            });
        }
    }

    let readings = causes.into_iter().map(|(number, cause)| Reading {
        cause,
        rows: rows.remove(&number).unwrap_or_default(),
    });
    readings.collect()
}

/// Returns whether the estimates and intervals agree up to rounding, as those of a difference do when both sides shift.
fn has_same_numbers(a: &Finding, b: &Finding) -> bool {
    const ROUNDING: f64 = 1e-9;
    let numbers = |finding: &Finding| -> Vec<f64> {
        let parts = finding.parts.iter();
        parts
            .flat_map(|it| [it.estimate, it.low, it.high])
            .collect()
    };
    let (a, b) = (numbers(a), numbers(b));
    let finite = a.iter().filter(|number| number.is_finite());
    let slack = ROUNDING * finite.fold(0.0, |size, number| number.abs().max(size));
    let is_same = |(a, b): (&f64, &f64)| {
        a.total_cmp(b).is_eq() || a.is_nan() && b.is_nan() || (a - b).abs() <= slack
    };
    a.len() == b.len() && a.iter().zip(&b).all(is_same)
}

/// Makes a finding inconclusive if another reading changes its verdict, and adds a note if only its numbers change.
pub(in crate::claims) fn audit(
    finding: &mut Finding,
    measurements: &[Measurement],
    judge_claim: impl Fn(&[Measurement]) -> Finding,
) {
    let readings = recorded(&finding.claim, measurements);
    let mut with_other_numbers = None;
    for reading in &readings {
        let other = judge_claim(&reading.rows);
        if other.verdict == finding.verdict {
            if !has_same_numbers(finding, &other) {
                with_other_numbers.get_or_insert(reading);
            }
            continue;
        }

        // The claim's step may exist only under the other reading.
        if finding.verdict == Verdict::Untested {
            finding.parts = other.parts;
            finding.has_failed = false;
        }
        for part in &mut finding.parts {
            part.withhold();
        }
        finding.verdict = Verdict::Inconclusive;
        finding.cause = with_consequence(reading.cause, "and that could decide the claim");
        return;
    }

    if let Some(reading) = with_other_numbers
        && finding.verdict != Verdict::Untested
    {
        let consequence = "which changes the numbers but not the verdict";
        finding
            .notes
            .push(with_consequence(reading.cause, consequence));
    }
}

/// Returns the text of a reason with a clause between its fact and its remedy, if it has one.
fn with_consequence(reason: &Reason, clause: &str) -> String {
    match reason {
        Reason::Unsettled { fact, remedy } => format!("{fact}, {clause}{REMEDY}{remedy}"),
        other => other.to_string(),
    }
}
