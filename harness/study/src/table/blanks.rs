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
            let has = |values: &[Option<f64>], rows: &[Row]| {
                rows.iter().any(|row| values[row.index].is_some())
            };
            let (mut logged, mut period) = (0, 1);
            for (count, _) in (1..)
                .zip(&steps)
                .filter(|(_, rows)| has(&metrics[metric], rows))
            {
                (logged, period) = (count, period.max(count - logged));
            }
            if logged == 0 || logged + period > steps.len() {
                continue;
            }
            // A run that stops early may add a row for its final evaluation.
            if let [last] = &steps[logged..] {
                let is_new = |values: &Vec<Option<f64>>| {
                    has(values, last) && !steps[..logged].iter().any(|rows| has(values, rows))
                };
                if metrics.iter().any(is_new) {
                    continue;
                }
            }
            for rows in steps[logged + period - 1..].iter().step_by(period) {
                metrics[metric][rows[0].index] = Some(f64::NAN);
            }
        }
    }
}
