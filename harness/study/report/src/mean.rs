//! A mean with its confidence interval: how it is computed, stored, ordered and printed.

use std::collections::BTreeSet;

use harness_core::statistics::{fold_correction, mean, mean_interval};
use harness_core::{Axes, Run};
use harness_formats::summaries::{Summary, TableRow};
use harness_report::number::{decimal_place_for, magnitude, with_power};
use harness_study_core::{Field, Study};

use super::wording::MISSING;

/// The rows of a quantity in a table are called `NAME:STATISTIC`.
const STATISTICS: [&str; 3] = ["mean", "ci-low", "ci-high"];
/// The same for the number of runs that did not reach a target.
const UNREACHED: &str = "not-reached";
/// The exponent of the smallest numbers that need no power of ten.
const MIN_PLAIN: i32 = -3;

/// The mean of some runs.
#[derive(Clone, Copy, Debug)]
pub(super) struct Mean {
    pub(super) n: usize,
    /// The mean and the ends of its 95 % confidence interval.
    pub(super) values: [f64; 3],
    /// The runs that did not reach a target, if the metric is one.
    pub(super) unreached: usize,
}

impl Mean {
    /// Returns `None` if no run has the metric.
    pub(super) fn of(study: &Study, runs: &[&Run], metric: &Field) -> Option<Self> {
        let values: Vec<f64> = runs
            .iter()
            .filter_map(|run| study.score(run, metric))
            .collect();
        if values.is_empty() {
            return None;
        }
        let n = values.len();
        let centre = mean(&values);
        let interval = mean_interval(&values, 0.95);

        // The training sets of folds overlap, which makes the plain interval too narrow.
        let folds = runs
            .iter()
            .filter_map(|run| run.cell.axes.get(&study.fold_axis()?.name))
            .collect::<BTreeSet<_>>()
            .len();
        let widened = |end: f64| match folds {
            ..2 => end,
            _ => centre + fold_correction(n, folds) * (end - centre),
        };
        // A run that diverged has not reached a target either, but a setting without other misses is called diverged.
        let has_misses = metric.is_target && values.iter().any(|value| value.is_infinite());
        let misses = values.iter().filter(|it| has_misses && !it.is_finite());
        Some(Self {
            n,
            values: [centre, widened(interval.low), widened(interval.high)],
            unreached: misses.count(),
        })
    }

    /// Returns the row of the mean, with its interval in `low` and `high`, and the stored rows of the two ends.
    pub(super) fn rows(self, axes: &Axes, name: &str) -> [TableRow; 3] {
        let name = |index: usize| format!("{name}:{}", STATISTICS[index]);
        let mut rows = [0, 1, 2].map(|index| row(axes, name(index), self.n, self.values[index]));
        [_, rows[0].y.low, rows[0].y.high] = self.values;
        rows
    }

    /// Returns the row that counts the runs which did not reach a target, if there are any.
    pub(super) fn unreached_row(self, axes: &Axes, name: &str) -> Option<TableRow> {
        let count = self.unreached as f64;
        (self.unreached > 0).then(|| row(axes, format!("{name}:{UNREACHED}"), self.n, count))
    }

    /// Reads a mean from the rows of one setting.
    pub(super) fn find(rows: &[TableRow], name: &str) -> Option<Self> {
        let find = |statistic: &str| {
            let name = format!("{name}:{statistic}");
            rows.iter().find(|row| row.metric == name).map(|row| row.y)
        };
        let [centre, low, high] = STATISTICS.map(find);
        Some(Self {
            n: centre?.n,
            values: [centre?.median, low?.median, high?.median],
            unreached: find(UNREACHED).map_or(0, |count| count.median as usize),
        })
    }

    /// Returns a number that is lower for a better mean, and infinite for a diverged one.
    pub(super) fn cost(self, higher_is_better: bool) -> f64 {
        match self.values[0] {
            value if !value.is_finite() => f64::INFINITY,
            value if higher_is_better => -value,
            value => value,
        }
    }

    /// Returns half the width of the confidence interval; `None` for a single run or runs that are all the same.
    pub(super) fn half_width(self) -> Option<f64> {
        let [centre, low, high] = self.values;
        // The mean of equal numbers has a rounding error.
        let half = 0.5 * (high - low);
        (half.is_finite() && half > 1e-12 * centre.abs()).then_some(half)
    }

    /// Returns the exponent of the leading digit of the mean or of an end of its interval, whichever is largest.
    fn magnitude(self) -> i32 {
        self.values
            .into_iter()
            .filter(|value| value.is_normal())
            .map(magnitude)
            .max()
            .unwrap_or(0)
    }

    /// Returns whether rounding to a decimal place leaves two digits, and writes no zeros in place of others.
    fn is_visible_at(self, place: i32) -> bool {
        !self.values[0].is_normal() || place < self.magnitude().min(1)
    }

    /// Returns the decimal place that suits the mean with the ends of its interval.
    fn place_for_limits(self) -> i32 {
        let [centre, low, high] = if self.half_width().is_some() {
            self.values
        } else {
            [self.values[0]; 3]
        };
        decimal_place_for(centre, low, high, [f64::INFINITY; 2])
    }

    /// Returns the decimal place that shows two digits of the half-width, or one if the mean then still has three.
    fn place_for_half_width(self) -> Option<i32> {
        let half = self.half_width()?;
        let size = magnitude(self.values[0].abs().max(half));
        Some(
            (size - 2)
                .clamp(magnitude(half) - 1, magnitude(half))
                .max(size - 8),
        )
    }
}

/// Formats comparable means as `0.91 [0.89, 0.93]`.
pub(super) fn with_limits(means: &[Option<Mean>], higher_is_better: bool) -> Vec<String> {
    in_one_notation(
        means,
        higher_is_better,
        Mean::place_for_limits,
        |mean| mean.values,
        |[centre, low, high]| format!("{centre} [{low}, {high}]"),
    )
}

/// Formats comparable means as `0.912 ± 0.021`, which suits a wide table.
pub(super) fn with_half_widths(means: &[Option<Mean>], higher_is_better: bool) -> Vec<String> {
    let common = common_place(means.iter().flatten().copied());
    in_one_notation(
        means,
        higher_is_better,
        |mean| mean.place_for_half_width().unwrap_or(common),
        |mean| [mean.values[0], mean.half_width().unwrap_or_default()],
        |[centre, half]| format!("{centre} ± {half}"),
    )
}

/// Formats all means with the same decimals, which the best one decides to within a digit. If that would need long
/// numbers, each gets a power of ten instead. A mean that those decimals would hide keeps its own, unless it is near 0.
///
/// `place` gives the decimal place that suits one mean, `numbers` its numbers, and `join` their final text.
fn in_one_notation<const N: usize>(
    means: &[Option<Mean>],
    higher_is_better: bool,
    place: impl Fn(Mean) -> i32,
    numbers: impl Fn(Mean) -> [f64; N],
    join: impl Fn([String; N]) -> String,
) -> Vec<String> {
    let shared = shared_place(means, higher_is_better, &place);
    let texts = means.iter().map(|mean| {
        let Some(mean) = *mean else {
            return MISSING.to_owned();
        };
        if !mean.values[0].is_finite() {
            return "diverged".to_owned();
        }

        let (place, power) = match shared {
            Some(shared) if shared <= place(mean) || mean.is_visible_at(shared) => (shared, None),
            Some(_) if mean.magnitude() >= MIN_PLAIN => (place(mean), None),
            Some(shared) => (shared.min(0), None),
            None => (place(mean), Some(mean.magnitude())),
        };
        match mean.half_width() {
            Some(_) => with_power(numbers(mean), place, power, true, &join),
            None => with_power([mean.values[0]], place, power, true, |[text]| text),
        }
    });
    texts.collect()
}

/// Returns the decimal place at which all means can be written without a power of ten, if there is one.
fn shared_place(
    means: &[Option<Mean>],
    higher_is_better: bool,
    place: impl Fn(Mean) -> i32,
) -> Option<i32> {
    let known = means
        .iter()
        .flatten()
        .copied()
        .filter(|mean| mean.values[0].is_normal());
    let best = known.clone().min_by(|a, b| {
        a.cost(higher_is_better)
            .total_cmp(&b.cost(higher_is_better))
    });
    let Some(best) = best else {
        return Some(0);
    };

    let finest = known
        .clone()
        .filter(|mean| mean.magnitude() + 1 >= best.magnitude() && mean.half_width().is_some())
        .map(&place)
        .min();
    let common = finest.unwrap_or_else(|| place(best)).max(place(best) - 1);

    let largest = known.map(Mean::magnitude).max().unwrap_or(0);
    let is_plain =
        largest < 7 && largest - common <= 9 && (best.magnitude() >= MIN_PLAIN || common >= -5);
    is_plain.then_some(common)
}

/// Returns the decimal place for results that stand side by side without intervals. It shows up to four significant
/// digits of the smallest, and up to six if two results would otherwise look equal.
fn common_place(means: impl Iterator<Item = Mean>) -> i32 {
    let values: Vec<f64> = means
        .map(|mean| mean.values[0])
        .filter(|value| value.is_normal())
        .collect();
    let size = values
        .iter()
        .map(|value| magnitude(*value))
        .min()
        .unwrap_or(0);

    let exact = (size - 3..=size.min(0)).rev().find(|place| {
        in_units(&values, *place).all(|units| (units - libm::round(units)).abs() < 1e-7)
    });
    let most_distinct = count_distinct(&values, size - 5);
    let apart = (size - 5..=size - 3)
        .rev()
        .find(|place| count_distinct(&values, *place) == most_distinct);
    let place = exact.or(apart).unwrap_or(size - 3);

    // Without an interval, zeros in place of digits would look exact.
    if size < 7 { place.min(0) } else { place }
}

/// Expresses values as multiples of a decimal place.
fn in_units(values: &[f64], place: i32) -> impl Iterator<Item = f64> {
    values
        .iter()
        .map(move |value| value / libm::exp10(f64::from(place)))
}

/// Counts the values that differ after rounding to a decimal place.
fn count_distinct(values: &[f64], place: i32) -> usize {
    in_units(values, place)
        .map(|units| libm::round(units).to_bits())
        .collect::<BTreeSet<_>>()
        .len()
}

/// Says what the numbers of a table are. `notation` names the form of an interval.
pub(super) fn legend(study: &Study, means: &[Mean], notation: &str) -> String {
    let fewest = means.iter().map(|mean| mean.n).min().unwrap_or(1);
    let most = means.iter().map(|mean| mean.n).max().unwrap_or(1);
    if most == 1 {
        return "Each number is a single result, so it has no confidence interval.".to_owned();
    }

    let (unit, covered) = match study.folds {
        Some(_) => ("folds", "new data, by the Nadeau–Bengio correction"),
        None => ("runs", "new seeds"),
    };
    let count = if fewest == most {
        most.to_string()
    } else {
        format!("{fewest} to {most}")
    };

    let mut finite = means.iter().filter(|mean| mean.values[0].is_finite());
    if finite.clone().all(|mean| mean.half_width().is_none()) {
        return format!("Mean of {count} {unit}, which do not vary.");
    }
    let bare = if finite.any(|mean| mean.half_width().is_none()) {
        " Single or identical results have no interval."
    } else {
        ""
    };
    format!(
        "Mean of {count} {unit} {notation} 95 % confidence interval, which covers {covered}.{bare}"
    )
}

/// Returns a number that is lower for a better mean, and infinite for a missing or diverged one.
pub(super) fn cost(metric: &Field, mean: Option<Mean>) -> f64 {
    mean.map_or(f64::INFINITY, |mean| mean.cost(metric.higher_is_better))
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_column_has_one_notation() {
        let column = |rows: [[f64; 3]; 2], higher_is_better| {
            with_limits(
                &rows.map(|values| {
                    Some(Mean {
                        n: 5,
                        values,
                        unreached: 0,
                    })
                }),
                higher_is_better,
            )
        };
        let (large, small) = ([0.702, 0.69, 0.713], [2e-7, 0.0, 5e-7]);
        assert_eq!(
            column([large, small], true),
            ["0.702 [0.690, 0.713]", "0.000 [0.000, 0.000]"]
        );
        assert_eq!(
            column([[52_000.0, 41_000.0, 63_000.0], [27.3, 24.1, 30.5]], true)[1],
            "27.3 [24.1, 30.5]"
        );
        assert_eq!(
            column([small, large], false),
            ["(2.00 [0.00, 5.00])×10⁻⁷", "(7.02 [6.90, 7.13])×10⁻¹"]
        );
        assert_eq!(
            column([[0.7065, 0.6997, 0.7131], large], true),
            ["0.7065 [0.6997, 0.7131]", "0.7020 [0.6900, 0.7130]"]
        );
        assert_eq!(column([large, [f64::NAN; 3]], false)[1], "diverged");
    }
}
