//! Decides whether a fresh report has the results of a stored one, which an earlier version may have written.
//!
//! Wording does not count. Nor does a file, key, column or kind of row that only one of the two has. Everything else
//! must be equal, and the measurements of claims and their controls must be in both.

use std::collections::BTreeSet;

use harness_core::claims::{Measured, Measurement, is_audit};
use harness_report::{Report, Summary};
use serde_json::Value;

/// The keys of `claims.json` and `conclusion.json` that hold only sentences.
const WORDING: [&str; 17] = [
    "change",
    "earlier_criterion",
    "earlier_result",
    "finding",
    "measured",
    "measured_in_this_run",
    "note",
    "ours",
    "reason",
    "says",
    "scope",
    "sentence",
    "source",
    "uncontrolled",
    "validated",
    "warnings",
    "what",
];

/// Returns the parts of a stored and a fresh report that must be equal.
pub(crate) fn comparable(stored: &Report, fresh: &Report) -> [Report; 2] {
    let [stored, mut fresh] = [(stored, fresh), (fresh, stored)].map(|(report, other)| {
        let mut report = report.clone();
        keep_shared_measurements(&mut report.measurements, &other.measurements);
        keep_shared_summaries(&mut report, other);
        report
    });
    omit_new_ranges(&mut fresh, &stored);
    [stored, fresh]
}

/// Names the CSV files in which two [`comparable`] reports differ.
pub(crate) fn differing_tables([stored, fresh]: &[Report; 2]) -> BTreeSet<String> {
    fn rows(bytes: &[u8]) -> Vec<&[u8]> {
        let mut rows: Vec<&[u8]> = bytes.split(|byte| *byte == b'\n').collect();
        rows.sort_unstable();
        rows
    }

    let stored = stored.files();
    let mut files = fresh.files();
    files.retain(|name, bytes| stored.get(name).is_none_or(|old| rows(old) != rows(bytes)));
    files.into_keys().collect()
}

/// Returns whether two JSON files are valid, and have the same numbers and verdicts.
pub(crate) fn is_same_json(stored: &[u8], fresh: &[u8]) -> bool {
    match [stored, fresh].map(serde_json::from_slice::<Value>) {
        [Ok(stored), Ok(fresh)] => is_same_value(&stored, &fresh),
        _ => false,
    }
}

fn is_same_value(stored: &Value, fresh: &Value) -> bool {
    match (stored, fresh) {
        (Value::Object(stored), Value::Object(fresh)) => stored.iter().all(|(key, old)| {
            WORDING.contains(&key.as_str())
                || fresh.get(key).is_none_or(|new| is_same_value(old, new))
        }),
        (Value::Array(stored), Value::Array(fresh)) => {
            let mut pairs = stored.iter().zip(fresh);
            stored.len() == fresh.len() && pairs.all(|(old, new)| is_same_value(old, new))
        }
        _ => stored == fresh,
    }
}

/// Removes the wording of reasons, and the kinds of a claim's audit rows that `other` lacks.
pub(crate) fn keep_shared_measurements(rows: &mut Vec<Measurement>, other: &[Measurement]) {
    let kinds: BTreeSet<_> = other.iter().map(|row| (&row.claim, &row.control)).collect();
    rows.retain(|row| {
        !row.control.as_deref().is_some_and(is_audit) || kinds.contains(&(&row.claim, &row.control))
    });
    for row in rows {
        match &mut row.value {
            Measured::Number(_) => {}
            Measured::Worst(reason)
            | Measured::OutOfBudget(reason)
            | Measured::Absent(reason)
            | Measured::Failed(reason)
            | Measured::NotComputable(reason) => reason.clear(),
        }
    }
}

/// Removes the figures, the tables and the metrics of tables that `other` lacks. A note in a table is such a metric.
pub(crate) fn keep_shared_summaries(report: &mut Report, other: &Report) {
    report
        .figures
        .retain(|stem, _| other.figures.contains_key(stem));
    report.tables.retain(|stem, table| {
        let others = other.tables.get(stem).into_iter().flat_map(|it| &it.rows);
        let metrics: BTreeSet<&String> = others.map(|row| &row.metric).collect();
        table.rows.retain(|row| metrics.contains(&row.metric));
        !table.rows.is_empty()
    });
}

/// Removes the ranges of the metrics for which a stored table has none, such as the means before version 0.6.
fn omit_new_ranges(fresh: &mut Report, stored: &Report) {
    let has_range = |y: &Summary| [y.low, y.high].map(f64::to_bits) != [y.median.to_bits(); 2];
    for (stem, table) in &mut fresh.tables {
        let rows = stored.tables.get(stem).into_iter().flat_map(|it| &it.rows);
        let ranged = rows.filter(|row| has_range(&row.y));
        let metrics: BTreeSet<&String> = ranged.map(|row| &row.metric).collect();
        for row in &mut table.rows {
            if !metrics.contains(&row.metric) {
                (row.y.low, row.y.high) = (row.y.median, row.y.median);
            }
        }
    }
}
