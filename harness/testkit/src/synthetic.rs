//! Invented axes and runs, for the tests of custom statistics.

use harness_core::paper::CheckView;
use harness_core::record::{Curve, Records};
use harness_core::{Axes, Cell, Outcome, Paper, Run, Value};

/// Parses `name=value name=value`. If a name is repeated, its last value counts.
pub fn parse_axes(text: &str) -> Axes {
    let mut axes = Axes::new();
    for word in text.split_whitespace() {
        let Some((name, value)) = word.split_once('=') else {
            panic!("write the axis `{word}` as NAME=VALUE");
        };
        axes.set(name, Value::parse(value));
    }
    axes
}

/// Returns a finished run with these scalars, whose axes are written as `name=value name=value`.
pub fn run_with_scalars(axes: &str, scalars: &[(&str, f64)]) -> Run {
    let mut records = Records::default();
    for &(metric, value) in scalars {
        records.scalars.insert(metric.into(), value);
    }

    let cell = Cell {
        paper: "synthetic".into(),
        experiment: "synthetic".into(),
        axes: parse_axes(axes),
        replicate: 0,
    };
    Run {
        cell,
        outcome: Outcome::Done,
        records,
    }
}

/// Returns a finished run whose curves have one value for each of `steps`.
pub fn run_with_curves(axes: &str, steps: &[u64], curves: &[(&str, &[f64])]) -> Run {
    let mut run = run_with_scalars(axes, &[]);
    for &(metric, values) in curves {
        assert_eq!(values.len(), steps.len(), "the length of `{metric}`");
        let curve = Curve {
            steps: steps.to_vec(),
            values: values.to_vec(),
        };
        run.records.curves.insert(metric.into(), curve);
    }
    run
}

/// Evaluates one of `PAPER.checks` on the runs of one replicate, in the given order. Their axes are their labels.
#[track_caller]
pub fn statistic(paper: &Paper, name: &str, runs: &[Run]) -> f64 {
    let Some(check) = paper.checks.iter().find(|check| check.name == name) else {
        panic!("{} has no statistic `{name}`", paper.slug);
    };
    let runs = runs
        .iter()
        .map(|run| (run.cell.axes.clone(), run))
        .collect();
    (check.evaluate)(&CheckView { runs })
}
