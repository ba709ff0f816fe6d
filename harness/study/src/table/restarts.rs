//! Finds the runs whose steps start again, as in a resumed log. The mean of their passes gives a target a wrong cost.

use std::collections::BTreeMap;

use harness_core::stored_names;

use super::{Row, Table, runs, steps};
use crate::columns::Columns;

/// Returns the names of each run's [`stored_names::RESTART`] scalars, by its setting and replicate.
pub(super) fn find(table: &Table, columns: &Columns) -> BTreeMap<(u32, u32), Vec<String>> {
    let counter = table.study.step.as_deref().unwrap_or("step");
    let mut found = BTreeMap::<_, Vec<String>>::new();
    for run in runs(&table.rows) {
        for (metric, values) in table.study.metrics.iter().zip(&table.metrics) {
            if let Some((before, after)) = restart(run, values) {
                let name = format!(
                    "{}{}:`{counter}` falls from {} to {} ({})",
                    stored_names::RESTART,
                    metric.name,
                    before.step,
                    after.step,
                    columns.position(after.index)
                );
                let key = (after.setting, after.replicate);
                found.entry(key).or_default().push(name);
            }
        }
    }
    found
}

/// Returns the first two rows of a metric between which the step falls, if it has different values at some step.
fn restart(run: &[Row], values: &[Option<f64>]) -> Option<(Row, Row)> {
    let is_logged = |row: &Row| row.step.is_finite() && values[row.index].is_some();
    let mut rows: Vec<Row> = run.iter().copied().filter(is_logged).collect();
    let bits = |row: &Row| values[row.index].map(f64::to_bits);
    if steps(&rows).all(|step| step.iter().all(|row| bits(row) == bits(&step[0]))) {
        return None;
    }

    rows.sort_unstable_by_key(|row| row.index);
    let pair = rows.windows(2).find(|pair| pair[1].step < pair[0].step)?;
    Some((pair[0], pair[1]))
}
