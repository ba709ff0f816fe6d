//! A mean with its confidence interval: how it is computed, stored, ordered and printed.

use std::collections::BTreeSet;

use harness_core::manifest::{Field, Study};
use harness_core::statistics::{fold_correction, mean, mean_interval};
use harness_core::{Axes, Run};
use harness_formats::summaries::{Summary, TableRow};

use crate::number::{decimal_place_for, magnitude, rounded};

/// The rows of a quantity in a table are called `NAME:STATISTIC`.
const STATISTICS: [&str; 3] = ["mean", "ci-low", "ci-high"];

/// The mean of some runs.
#[derive(Clone, Copy, Debug)]
pub(super) struct Mean {
    pub(super) n: usize,
    /// The mean and the ends of its 95 % confidence interval.
    pub(super) values: [f64; 3],
}

impl Mean {
    /// Returns `None` if no run has the metric.
    pub(super) fn of(study: &Study, runs: &[&Run], metric: &Field) -> Option<Self> {
        let values: Vec<f64> = runs
            .iter()
            .filter_map(|run| study.score(run, metric))
            .collect();
        let (n, centre, interval) = (values.len(), mean(&values), mean_interval(&values, 0.95));
        let fold = |run: &&Run| run.cell.axes.get(&study.fold_axis()?.name).cloned();
        let folds = runs.iter().filter_map(fold).collect::<BTreeSet<_>>().len();
        let widened = |end: f64| match folds {
            ..2 => end,
            _ => centre + fold_correction(n, folds) * (end - centre),
        };
        (n > 0).then(|| Self {
            n,
            values: [centre, widened(interval.low), widened(interval.high)],
        })
    }

    pub(super) fn rows(self, axes: &Axes, name: &str) -> [TableRow; 3] {
        [0, 1, 2].map(|index| {
            row(
                axes,
                format!("{name}:{}", STATISTICS[index]),
                self.n,
                self.values[index],
            )
        })
    }

    /// Reads a mean from the rows of one setting.
    pub(super) fn find(rows: &[TableRow], name: &str) -> Option<Self> {
        let [centre, low, high] = STATISTICS.map(|statistic| {
            let name = format!("{name}:{statistic}");
            rows.iter().find(|row| row.metric == name).map(|row| row.y)
        });
        Some(Self {
            n: centre?.n,
            values: [centre?.median, low?.median, high?.median],
        })
    }

    /// Formats the mean as `0.91 [0.89, 0.93]`.
    pub(super) fn with_limits(self) -> String {
        let [centre, low, high] = self.values;
        if !centre.is_finite() {
            return "diverged".to_owned();
        }
        let place = decimal_place_for(centre, low, high, [f64::INFINITY; 2]);
        let [centre, low, high] = self.values.map(|value| rounded(value, place));
        if self.n < 2 || low == high {
            centre
        } else {
            format!("{centre} [{low}, {high}]")
        }
    }

    /// Formats the mean as `0.91 ± 0.02`, which suits a wide table.
    pub(super) fn with_half_width(self) -> String {
        let [centre, low, high] = self.values;
        let half = 0.5 * (high - low);
        if !half.is_finite() || half <= 0.0 {
            return self.with_limits();
        }
        let place =
            decimal_place_for(centre, low, high, [f64::INFINITY; 2]).max(magnitude(half) - 1);
        match [centre, half].map(|value| rounded(value, place)) {
            // Only the half-width would have a power of ten.
            [centre, _] if !centre.contains('×') && place < -5 => {
                format!("{centre} ± {half:.*}", place.unsigned_abs() as usize)
            }
            [centre, half] => format!("{centre} ± {half}"),
        }
    }
}

/// Returns a number that is lower for a better mean, and infinite for a missing or diverged one.
pub(super) fn cost(metric: &Field, mean: Option<Mean>) -> f64 {
    match mean
        .map(|mean| mean.values[0])
        .filter(|value| value.is_finite())
    {
        Some(value) if metric.higher_is_better => -value,
        Some(value) => value,
        None => f64::INFINITY,
    }
}

/// Returns a row that holds one number.
pub(super) fn row(axes: &Axes, metric: String, n: usize, value: f64) -> TableRow {
    TableRow {
        axes: axes.clone(),
        metric,
        y: Summary {
            n,
            ..Summary::of_one(value)
        },
    }
}
