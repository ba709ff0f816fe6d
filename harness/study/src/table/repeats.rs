//! Reads a metric that a run logs several times at one step, or in a table without steps.
//!
//! In a script's log, the later value counts. A table's rows may instead differ in a column that the study does not name,
//! such as a client or an episode. They are therefore averaged, and a verdict must also hold by the script's rule.

use std::collections::BTreeSet;

use super::{Row, Table, last_step, steps};
use crate::output::keeping_last;

/// Corrects the last of a curve's `means` if that step has a second evaluation, as when a trainer loads its best model.
/// Returns the curve that a script's log would give, unless it is the same.
pub(super) fn resolve(
    table: &Table,
    run: &[Row],
    values: &[Option<f64>],
    means: &mut [(u64, f64)],
) -> Option<Vec<(u64, f64)>> {
    let has_value = |row: &Row| values[row.index].is_some();
    let mut rows: Vec<Row> = run.iter().copied().filter(has_value).collect();
    if rows.len() == means.len() {
        return None;
    }
    // A further column would repeat every step, or give the last one several new values, as test episodes do.
    let last = values[rows.last()?.index]?;
    let is_last = |row: &Row| values[row.index].map(f64::to_bits) == Some(last.to_bits());
    if table.study.step.is_none() {
        return (!rows.iter().all(is_last)).then(|| vec![(0, last)]);
    }
    if steps(&rows).any(|rows| rows.len() == 1) && steps(&rows).last()?[1..].iter().all(is_last) {
        means.last_mut()?.1 = last;
    }

    let mut written = rows.clone();
    written.sort_unstable_by_key(|row| (row.step.is_infinite(), row.index));
    if is_log(&written) {
        rows = written;
    }
    let point = |row: &Row| {
        let step = if row.step.is_finite() {
            table.step_number(row.step)
        } else {
            row.step
        };
        Some((step, values[row.index]?))
    };
    let points: Vec<_> = rows.iter().filter_map(point).collect();
    let later = keeping_last(&points, table.step_number(last_step(run)));
    (later != means).then_some(later)
}

/// Returns whether the steps only ever go back to one that they have passed, unlike those of a reordered table.
fn is_log(rows: &[Row]) -> bool {
    let mut seen = BTreeSet::new();
    rows.windows(2).all(|pair| {
        seen.insert(pair[0].step.to_bits());
        pair[0].step <= pair[1].step || seen.contains(&pair[1].step.to_bits())
    })
}
