//! The tables of the page on kernels: the machine's peaks and the newest timing of every benchmark.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use crate::change::Change;
use crate::estimates::Interval;
use crate::history::{History, Row};
use crate::limits::{Limits, Reached};
use crate::origin::Origin;
use crate::quantity;

/// The benchmarks of a crate that were measured together.
#[derive(Serialize)]
pub(crate) struct BenchmarkGroup<'a> {
    name: &'a str,
    measured: String,
    cpu: &'a str,
    /// The saved points that the changes refer to.
    baselines: BTreeSet<&'a str>,
    rows: Vec<Kernel<'a>>,
}

#[derive(Serialize)]
struct Kernel<'a> {
    name: &'a str,
    median: Interval,
    elements: u64,
    reached: Reached,
    change: String,
}

/// Returns the newest of these rows for each benchmark, sorted by name.
pub(crate) fn newest<'a>(rows: impl Iterator<Item = &'a Row>) -> Vec<&'a Row> {
    let mut newest: BTreeMap<&str, &Row> = BTreeMap::new();
    for row in rows {
        let known = newest.entry(&row.bench).or_insert(row);
        if row.date >= known.date {
            *known = row;
        }
    }
    newest.into_values().collect()
}

/// Returns the newest row of each benchmark on one processor.
pub(crate) fn newest_on<'a>(history: &'a History, cpu: &str) -> Vec<&'a Row> {
    newest(history.rows().iter().filter(|row| row.cpu == cpu))
}

/// Returns the last row of the processor that has the most of these rows.
pub(crate) fn main_processor<'a>(rows: &[&'a Row]) -> Option<&'a Row> {
    let count = |row: &Row| rows.iter().filter(|other| other.cpu == row.cpu).count();
    rows.iter()
        .copied()
        .max_by_key(|&row| (count(row), &row.date))
}

/// Returns the label and value of each peak.
pub(crate) fn machine(limits: &Limits<'_>) -> Vec<[String; 2]> {
    let triads = limits.bandwidth.iter().map(|(size, rate)| {
        let label = format!("triad over {}", quantity::bytes(*size));
        [label, quantity::rate(*rate, "B")]
    });

    let others = [
        ("operations/multiply-add-f64", "multiply and add, f64"),
        ("operations/multiply-add-f32", "multiply and add, f32"),
        ("operations/fused-f64", "FMA, f64"),
        ("operations/fused-f32", "FMA, f32"),
        ("functions/exp", "one exp"),
        ("functions/tanh", "one tanh"),
    ];
    let others = others.into_iter().filter_map(|(name, label)| {
        let rate = *limits.rates.get(name)?;
        let measured = if name.starts_with("functions/") {
            quantity::time(1.0 / rate)
        } else {
            quantity::rate(rate, "flop")
        };
        Some([label.to_owned(), measured])
    });
    triads.chain(others).collect()
}

/// Splits a benchmark's name into its crate and the rest.
pub(crate) fn group_and_name(row: &Row) -> (&str, &str) {
    row.bench.split_once('/').unwrap_or(("other", &row.bench))
}

/// Groups rows by crate, origin and processor. A row is compared only with timings and peaks of its own processor.
pub(crate) fn groups<'a>(history: &'a History, rows: &[&'a Row]) -> Vec<BenchmarkGroup<'a>> {
    let mut limits: BTreeMap<&str, Limits<'_>> = BTreeMap::new();
    let mut groups = BTreeMap::new();
    for &row in rows {
        let (group, name) = group_and_name(row);
        let cpu = row.cpu.as_str();
        let origin = Origin::new(&row.date, &row.revision);
        let measured = origin.to_string();
        let group = groups
            .entry((group, origin, cpu))
            .or_insert_with(|| BenchmarkGroup {
                name: group,
                measured,
                cpu,
                baselines: BTreeSet::new(),
                rows: Vec::new(),
            });

        let before = history.last_saved_row(&row.bench, cpu, &row.point);
        if let Some(before) = before {
            group.baselines.insert(&before.point);
        }

        let limits = limits
            .entry(cpu)
            .or_insert_with(|| Limits::of(newest_on(history, cpu).into_iter()));
        group.rows.push(Kernel {
            name,
            median: row.median(),
            elements: row.elements,
            reached: limits.reached(row).unwrap_or_default(),
            change: describe_change(history, row, before),
        });
    }
    groups.into_values().collect()
}

/// Compares a row with the last saved timing of its benchmark; empty if nothing was saved before it.
fn describe_change(history: &History, row: &Row, before: Option<&Row>) -> String {
    match before {
        Some(before) if before.has_workload(row.elements, &row.work) => {
            quantity::percent(Change::between(before.median(), row.median()).value)
        }
        Some(_) => "workload changed".to_owned(),
        None if history.last_saved(&row.cpu, &row.point).is_some() => "new".to_owned(),
        None => String::new(),
    }
}
