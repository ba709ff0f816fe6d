//! Decides whether a fresh report has the results of a stored one, which an earlier version may have written.
//!
//! Wording does not count. Nor does a key, a column, or a kind of note or audit row that only one of the two has.
//! Everything else must be equal, and every result must be in both.

use std::collections::BTreeSet;

use harness_core::claims::{Measured, Measurement};
use harness_core::stored_names;
use harness_core::tuning::CANDIDATES;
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

/// The keys of those files that every version has written, so a report without them has lost its results.
const RESULTS: [&str; 8] = [
    "answer",
    "claims",
    "interval",
    "parts",
    "result",
    "statements",
    "value",
    "verdict",
];

/// Returns the parts of a stored and a fresh report that must be equal.
pub(crate) fn comparable(stored: &Report, fresh: &Report) -> [Report; 2] {
    let [stored, mut fresh] = [(stored, fresh), (fresh, stored)].map(|(report, other)| {
        let mut report = report.clone();
        keep_shared_measurements(&mut report.measurements, &other.measurements);
        keep_shared_summaries(&mut report, other);
        keep_shared_x_bands(&mut report, other);
        report.keep_earlier_figures(stored);
        report
    });
    omit_new_ranges(&mut fresh, &stored);
    [stored, fresh]
}

/// Names the CSV files in which two [`comparable`] reports differ, or that only one has.
pub(crate) fn differing_tables([stored, fresh]: &[Report; 2]) -> BTreeSet<String> {
    fn rows(bytes: &[u8]) -> Vec<&[u8]> {
        let mut rows: Vec<&[u8]> = bytes.split(|byte| *byte == b'\n').collect();
        rows.sort_unstable();
        rows
    }

    let (stored, fresh) = (stored.files(), fresh.files());
    let differs = |name: &&String| {
        stored.get(*name).map(|it| rows(it)) != fresh.get(*name).map(|it| rows(it))
    };
    let names = stored.keys().chain(fresh.keys());
    names.filter(differs).cloned().collect()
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
        (Value::Object(stored), Value::Object(fresh)) => {
            let mut keys = stored.keys().chain(fresh.keys());
            keys.all(|key| match (stored.get(key), fresh.get(key)) {
                (Some(old), Some(new)) if WORDING.contains(&key.as_str()) => {
                    !differs_only_in_numbers(&old.to_string(), &new.to_string())
                }
                (Some(old), Some(new)) => is_same_value(old, new),
                _ => !RESULTS.contains(&key.as_str()),
            })
        }
        (Value::Array(stored), Value::Array(fresh)) => {
            let mut pairs = stored.iter().zip(fresh);
            stored.len() == fresh.len() && pairs.all(|(old, new)| is_same_value(old, new))
        }
        _ => stored == fresh,
    }
}

/// Returns whether a stored page is cut off, or has the fresh one's words with other numbers.
pub(crate) fn is_damaged_page(stored: &[u8], fresh: &[u8]) -> bool {
    let [stored, fresh] = [stored, fresh].map(String::from_utf8_lossy);
    let is_cut_off = !stored.ends_with('\n') && fresh.starts_with(&*stored);
    is_cut_off && stored.trim_end() != fresh.trim_end() || differs_only_in_numbers(&stored, &fresh)
}

/// Returns whether two texts have the same words, but other numbers. Another rounding is no difference, and a version
/// such as 0.12.0 is not a number.
fn differs_only_in_numbers(stored: &str, fresh: &str) -> bool {
    let is_numeric = |character: char| character.is_ascii_digit() || character == '.';
    // Each number comes with half the unit of its last digit.
    let numbers = |text: &str| -> Vec<(f64, f64)> {
        let tokens = text.split(|character| !is_numeric(character));
        let parse = |token: &str| {
            let decimals = token.split_once('.').map_or(0, |(_, digits)| digits.len());
            let half_unit = format!("5e-{}", decimals + 1);
            Some((token.parse().ok()?, half_unit.parse().ok()?))
        };
        tokens
            .filter_map(|token| parse(token.trim_end_matches('.')))
            .collect()
    };
    // The factor absorbs the error of the subtraction.
    let differs =
        |(old, new): ((f64, f64), (f64, f64))| (old.0 - new.0).abs() > 1.001 * old.1.max(new.1);
    stored.replace(is_numeric, "") == fresh.replace(is_numeric, "")
        && numbers(stored).into_iter().zip(numbers(fresh)).any(differs)
}

/// Removes the wording of reasons, and the kinds of a claim's audit rows that `other` lacks.
pub(crate) fn keep_shared_measurements(rows: &mut Vec<Measurement>, other: &[Measurement]) {
    let kinds: BTreeSet<_> = other.iter().map(|row| (&row.claim, &row.kind)).collect();
    rows.retain(|row| !row.kind.is_audit() || kinds.contains(&(&row.claim, &row.kind)));
    for row in rows {
        match &mut row.value {
            Measured::Number(_) => {}
            Measured::Worst(reason) | Measured::Absent(reason) => *reason = "".into(),
            Measured::OutOfBudget(reason)
            | Measured::Failed(reason)
            | Measured::NotComputable(reason) => reason.clear(),
        }
    }
}

/// Removes the notes in tables that `other` lacks, and likewise the tables of candidates, which version 0.9 did not write.
pub(crate) fn keep_shared_summaries(report: &mut Report, other: &Report) {
    report.tables.retain(|stem, table| {
        let others = other.tables.get(stem).into_iter().flat_map(|it| &it.rows);
        let metrics: BTreeSet<&String> = others.map(|row| &row.metric).collect();
        table.rows.retain(|row| {
            !row.metric.starts_with(stored_names::PREFIX) || metrics.contains(&row.metric)
        });
        !stem.ends_with(CANDIDATES) || other.tables.contains_key(stem)
    });
}

/// Removes the horizontal bands of the figures that have none in `other`, since version 0.14 did not store them.
pub(crate) fn keep_shared_x_bands(report: &mut Report, other: &Report) {
    for (stem, rows) in &mut report.figures {
        let mut others = other.figures.get(stem).into_iter().flatten();
        if others.all(|row| row.x_band.is_none()) {
            for row in rows {
                row.x_band = None;
            }
        }
    }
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

#[cfg(test)]
mod tests {
    use harness_report::{FigureKind, FigureRow};

    use super::*;

    #[test]
    fn horizontal_bands_count_only_if_both_figures_have_them() {
        let report = |x_band| {
            let row = FigureRow {
                panel: String::new(),
                series: String::new(),
                kind: FigureKind::Measured,
                metric: "loss".to_owned(),
                x: 2.0,
                x_band,
                y: Summary::of_one(1.0),
            };
            Report {
                figures: [("fit-cost".to_owned(), vec![row])].into(),
                ..Report::default()
            }
        };
        let fresh = report(Some([1.0, 3.0]));
        for (stored, differences) in [(None, 0), (Some([1.0, 3.0]), 0), (Some([1.0, 4.0]), 1)] {
            let tables = differing_tables(&comparable(&report(stored), &fresh));
            assert_eq!(tables.len(), differences, "{stored:?}");
        }
    }

    #[test]
    fn another_rounding_is_no_difference() {
        for (stored, fresh, differs) in [
            ("lost 1 [−1, 2].", "lost 0.6 [−0.9, 2.1].", false),
            ("0.45", "0.5", false),
            ("0.89", "0.90", true),
            ("lost 1 point", "lost 0.4 point", true),
            ("version 0.12.0", "version 0.13.0", false),
        ] {
            assert_eq!(differs_only_in_numbers(stored, fresh), differs, "{stored}");
        }
    }
}
