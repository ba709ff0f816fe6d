//! Reduces a study's runs to its table of means, and its figures to what can be read.

use std::cmp::Ordering;

use harness_core::manifest::{Field, Manifest, Study};
use harness_core::statistics::{mean, mean_interval};
use harness_core::{Run, RunTable};
use harness_formats::axes_text::encode;
use harness_formats::summaries::{FigureRow, Summary, TableRow, TableRows};

use crate::results::{Report, file_stem};

/// The name of the table of means.
pub(super) const MEANS: &str = "runs-means";
/// The number of settings in a figure of curves.
pub(super) const MAX_CURVES: usize = 8;
/// The number of points of one curve.
const MAX_POINTS: usize = 400;
/// The rows of a metric in the table are called `METRIC:STATISTIC`.
const STATISTICS: [&str; 3] = ["mean", "ci-low", "ci-high"];

/// The mean of a metric's final values at one setting.
#[derive(Clone, Copy, Debug)]
pub(super) struct Mean {
    pub(super) n: usize,
    /// The mean and the ends of its 95 % confidence interval.
    pub(super) values: [f64; 3],
}

impl Mean {
    fn of(runs: &[Run], metric: &Field) -> Option<Self> {
        let last = |run: &Run| {
            let curve = || run.records.curves.get(&metric.name)?.values.last();
            run.records
                .scalars
                .get(&metric.name)
                .or_else(curve)
                .copied()
        };
        let values: Vec<f64> = runs.iter().filter_map(last).collect();
        let interval = mean_interval(&values, 0.95);
        (!values.is_empty()).then(|| Self {
            n: values.len(),
            values: [mean(&values), interval.low, interval.high],
        })
    }

    /// Reads a mean from the rows of one setting.
    pub(super) fn find(rows: &[TableRow], metric: &Field) -> Option<Self> {
        let [centre, low, high] = STATISTICS.map(|statistic| {
            let name = format!("{}:{statistic}", metric.name);
            rows.iter().find(|row| row.metric == name).map(|row| row.y)
        });
        Some(Self {
            n: centre?.n,
            values: [centre?.median, low?.median, high?.median],
        })
    }
}

/// Orders means from best to worst.
pub(super) fn order(metric: &Field, a: Option<Mean>, b: Option<Mean>) -> Ordering {
    let cost = |mean: Option<Mean>| {
        let value = mean
            .map(|mean| mean.values[0])
            .filter(|value| value.is_finite());
        value.map_or(f64::INFINITY, |value| {
            if metric.higher_is_better {
                -value
            } else {
                value
            }
        })
    };
    cost(a).total_cmp(&cost(b))
}

/// Completes the report of a study. Other reports stay as they are.
pub(crate) fn collect(manifest: &Manifest, table: &RunTable, report: &mut Report) {
    let Some((study, experiment)) = manifest.study().zip(manifest.experiments.first()) else {
        return;
    };
    let (mut rows, mut settings) = (Vec::new(), Vec::new());
    for runs in table.runs().chunk_by(|a, b| a.cell.axes == b.cell.axes) {
        let axes = &runs[0].cell.axes;
        let row = |metric: String, n, value| TableRow {
            axes: axes.clone(),
            metric,
            y: Summary {
                n,
                ..Summary::of_one(value)
            },
        };
        let means: Vec<_> = study
            .metrics
            .iter()
            .map(|metric| Mean::of(runs, metric))
            .collect();
        for (metric, mean) in study.metrics.iter().zip(&means) {
            let Some(mean) = mean else { continue };
            let values = STATISTICS.iter().zip(mean.values);
            rows.extend(values.map(|(statistic, value)| {
                row(format!("{}:{statistic}", metric.name), mean.n, value)
            }));
        }
        let repeats = runs[0].records.scalars.get(Study::REPEATS);
        rows.extend(repeats.map(|value| row(Study::REPEATS.to_owned(), 1, *value)));
        settings.push((axes, means[0]));
    }
    let axes = experiment
        .axis_names()
        .into_iter()
        .map(str::to_owned)
        .collect();
    report
        .tables
        .insert(MEANS.to_owned(), TableRows { axes, rows });

    settings.sort_by(|a, b| order(&study.metrics[0], a.1, b.1));
    for figure in &experiment.figures {
        let best = settings.iter().take(MAX_CURVES);
        let best: Vec<String> = best
            .map(|(point, _)| encode(&point.only(figure.series.iter().map(String::as_str))))
            .collect();
        if let Some(rows) = report
            .figures
            .get_mut(&file_stem(&experiment.name, &figure.id))
        {
            let curves = rows.chunk_by(|a, b| a.series == b.series && a.panel == b.panel);
            *rows = curves
                .filter(|curve| curve.len() > 1 && best.contains(&curve[0].series))
                .flat_map(thinned)
                .collect();
        }
    }
}

/// Returns evenly spaced points of a curve, including both ends.
fn thinned(curve: &[FigureRow]) -> impl Iterator<Item = FigureRow> {
    let count = curve.len().min(MAX_POINTS);
    (0..count).map(move |index| curve[index * (curve.len() - 1) / (count - 1)].clone())
}
