//! One table for an experiment, with a row for each cell and step, and a column for each axis and metric.

use std::collections::BTreeSet;

use harness_core::axes::Axes;
use harness_core::run::Run;
use polars::prelude::{Column, DataFrame};

use crate::csv::{self, AXIS_PREFIX, Audience};
use crate::runs::{axis, axis_types, exported_scalars};
use crate::{column, table};

/// The columns between the axes and the metrics.
const FIXED: [&str; 3] = ["replicate", "outcome", "step"];

/// Returns the table of some runs. Where names collide, an axis gets the prefix `axis.` and a metric `metric.`.
pub fn tidy_frame<'a>(runs: impl IntoIterator<Item = &'a Run>) -> DataFrame {
    let runs: Vec<&Run> = runs.into_iter().collect();
    let mut rows: Vec<(&Run, Option<u64>)> = Vec::new();
    let mut metrics: BTreeSet<&str> = BTreeSet::new();
    for run in &runs {
        let scalars = exported_scalars(run).map(|(name, _)| name);
        let curves = &run.records.curves;
        metrics.extend(scalars.chain(curves.keys()).map(String::as_str));
        let steps: BTreeSet<&u64> = curves.values().flat_map(|curve| &curve.steps).collect();
        if steps.is_empty() {
            rows.push((run, None));
        }
        rows.extend(steps.into_iter().map(|step| (*run, Some(*step))));
    }

    let repeated = || rows.iter().map(|(run, _)| *run);
    let is_taken = |name: &str| FIXED.contains(&name) || metrics.contains(name);
    let mut columns = axis_columns(&repeated().map(|run| &run.cell.axes), is_taken);
    columns.extend([
        column(FIXED[0], repeated().map(|run| run.cell.replicate)),
        column(FIXED[1], repeated().map(|run| run.outcome.name())),
        column(FIXED[2], rows.iter().map(|(_, step)| *step)),
    ]);
    for name in metrics {
        let label = [if FIXED.contains(&name) { "metric." } else { "" }, name].concat();
        let values = rows.iter().map(|(run, step)| value(run, name, *step));
        columns.push(column(&label, values));
    }
    table(columns)
}

/// Returns a column for each axis of the points. An axis whose name is taken gets the prefix `axis.`.
pub fn axis_columns<'a>(
    points: &(impl Iterator<Item = &'a Axes> + Clone),
    is_taken: impl Fn(&str) -> bool,
) -> Vec<Column> {
    axis_types(points.clone())
        .into_iter()
        .map(|(name, kind)| {
            let label = [if is_taken(name) { AXIS_PREFIX } else { "" }, name].concat();
            axis(name, &kind, points.clone()).with_name(label.into())
        })
        .collect()
}

/// Returns a curve's value at a step, or a scalar.
fn value(run: &Run, metric: &str, step: Option<u64>) -> Option<f64> {
    let Some(curve) = run.records.curves.get(metric) else {
        return run.records.scalars.get(metric).copied();
    };
    let index = curve.steps.binary_search(&step?).ok()?;
    curve.values.get(index).copied()
}

/// Encodes any table as CSV for other tools.
pub fn frame_as_csv(frame: &DataFrame) -> Vec<u8> {
    // The writer iterates over columns of one chunk, and grouping leaves one chunk per group.
    let columns = frame.columns().iter().map(Column::rechunk);
    csv::write([table(columns.collect())], Audience::Tool)
}

#[cfg(test)]
mod tests {
    use harness_core::Cell;
    use harness_core::run::{Curve, Outcome, Records};

    use super::*;

    #[test]
    fn rows_are_steps_and_no_cell_or_name_is_lost() {
        let run = |replicate, outcome, records| Run {
            cell: Cell {
                paper: "paper".into(),
                experiment: "rates".into(),
                axes: Axes::new().with("method", "a, b").with("step", 0.5),
                replicate,
            },
            outcome,
            records,
        };
        let curve = |steps: &[u64], values: &[f64]| Curve {
            steps: steps.to_vec(),
            values: values.to_vec(),
        };
        let records = Records {
            scalars: [("outcome".to_owned(), 7.0)].into(),
            curves: [
                ("loss".to_owned(), curve(&[0, 10], &[1.0, 0.25])),
                ("norm".to_owned(), curve(&[5, 10], &[3.0, 4.0])),
            ]
            .into(),
        };
        let runs = [
            run(0, Outcome::Done, records),
            run(1, Outcome::Diverged { step: 1 }, Records::default()),
        ];
        let text = String::from_utf8(frame_as_csv(&tidy_frame(&runs))).unwrap();
        assert_eq!(
            text.lines().collect::<Vec<_>>(),
            [
                "method,axis.step,replicate,outcome,step,loss,norm,metric.outcome",
                "\"a, b\",0.5,0,done,0,1.0,,7.0",
                "\"a, b\",0.5,0,done,5,,3.0,7.0",
                "\"a, b\",0.5,0,done,10,0.25,4.0,7.0",
                "\"a, b\",0.5,1,diverged,,,,",
            ]
        );
    }
}
