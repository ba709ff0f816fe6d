//! Tells a diverged run from a sparsely logged metric. pandas writes both as empty cells.

use super::{Row, last_step, runs, steps};
use crate::columns::Origin;

/// Writes NaN where a run goes on without a metric for longer than it did before, while other runs still log it.
pub(super) fn mark_divergence(rows: &[Row], origins: &[Origin], metrics: &mut [Vec<Option<f64>>]) {
    for metric in 0..metrics.len() {
        let end = last_step(
            rows.iter()
                .filter(|row| metrics[metric][row.index].is_some()),
        );
        // Event files store NaN, and their tags need not share steps.
        for run in runs(rows).filter(|run| !origins[run[0].index].is_event()) {
            let steps: Vec<&[Row]> = steps(run).take_while(|rows| rows[0].step <= end).collect();
            mark_run(&steps, metric, metrics);
        }
    }
}

/// Writes NaN at each of a run's `steps` at which the metric with this index was due after its last value.
fn mark_run(steps: &[&[Row]], metric: usize, metrics: &mut [Vec<Option<f64>>]) {
    // The number of steps up to the last value, and the longest interval between values.
    let mut logged = 0;
    let mut period = 1;
    for (count, rows) in (1..).zip(steps) {
        if has_value(&metrics[metric], rows) {
            period = period.max(count - logged);
            logged = count;
        }
    }
    if logged == 0 || logged + period > steps.len() {
        return;
    }

    // A run that stops early may add a row for its final evaluation.
    if let (earlier, [last]) = steps.split_at(logged) {
        let has_new_metric = metrics.iter().any(|values| {
            has_value(values, last) && !earlier.iter().any(|rows| has_value(values, rows))
        });
        if has_new_metric {
            return;
        }
    }

    for rows in steps[logged + period - 1..].iter().step_by(period) {
        metrics[metric][rows[0].index] = Some(f64::NAN);
    }
}

fn has_value(values: &[Option<f64>], rows: &[Row]) -> bool {
    rows.iter().any(|row| values[row.index].is_some())
}
