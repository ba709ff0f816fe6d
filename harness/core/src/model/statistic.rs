//! Statistics, which reduce one replicate's runs to one number.

use super::{CurveMatch, FigureX};
use crate::axes::Axes;

/// The prefix of an outcome metric: `outcome:diverged` is 1 for a cell that diverged, else 0.
pub const ENDED: &str = "outcome:";

/// A function that reduces one replicate's runs to one number.
#[derive(Clone, Debug, PartialEq)]
pub enum Statistic {
    /// A metric's value: `metric = "name"`.
    Value(Reading),
    /// A fitted slope over the steps of one run: `slope = "metric"`.
    Slope {
        /// The metric on the vertical axis.
        metric: String,
        /// `None` for the step, else another metric of the same run.
        against: Option<String>,
        /// Whether the logarithm of the horizontal value is taken.
        x_log: bool,
        /// Whether the logarithm of the vertical value is taken.
        y_log: bool,
        /// The steps used: from `window.0 × last` to `window.1 × last`, both included, where `last`
        /// is the last step.
        window: (f64, f64),
        /// The reduction over several cells.
        combine: Combine,
    },
    /// A fitted log–log slope of a reading over a numeric axis: `slope = "metric"`, `over = "axis"`.
    SlopeOverAxis {
        /// The value read from each cell.
        reading: Reading,
        /// The numeric axis on the horizontal axis.
        axis: String,
        /// Whether the logarithm of the axis is taken.
        x_log: bool,
        /// Whether the logarithm of the reading is taken.
        y_log: bool,
    },
    /// One reading against another of the same replicate: `ratio = "metric"` or `difference =
    /// "metric"`. Each side reads those of the selected cells that have its axis values.
    Compare {
        /// The value read from both sides.
        reading: Reading,
        /// Axis values of the first side; other axes follow the selection.
        numerator: Axes,
        /// Axis values of each baseline; other axes follow the selection. The best baseline counts.
        denominators: Vec<Axes>,
        /// Whether the best is the largest.
        larger_is_better: bool,
        /// The operation that combines the two sides.
        comparison: Comparison,
    },
    /// A metric against a bound recorded beside it: `metric = "name"` with `at-most = "bound"`.
    /// The number is the largest
    /// value over the window of (metric − bound)/|bound| for an upper bound, (bound −
    /// metric)/|bound| for a lower one: at most 0 where the bound holds.
    Bound {
        /// The bounded metric.
        metric: String,
        /// The metric that holds the bound.
        bound: String,
        /// Whether it is an upper bound.
        upper: bool,
        /// The steps used, as in `Slope`.
        window: (f64, f64),
        /// The reduction over several cells.
        combine: Combine,
    },
    /// A monotonic sequence: `increasing = "metric"` or `decreasing = "metric"`. The number is the smallest
    /// difference between neighbours, which is positive if the trend is strict.
    Trend {
        /// The metric.
        metric: String,
        /// Increasing fractions of the last step at which the metric is read; empty means along `axis`.
        points: Vec<f64>,
        /// The numeric axis along which the metric is read, if `points` is empty.
        axis: Option<String>,
        /// Whether it must increase.
        increasing: bool,
        /// The reduction over several cells, if `points` is given.
        combine: Combine,
    },
    /// A metric against a published curve: `metric = "name"` with `matches = "curve"`.
    Match(CurveMatch),
    /// A statistic in the paper's own code: `statistic = "name"`.
    Custom {
        /// The name of one of the paper's checks.
        check: String,
    },
}

impl Statistic {
    /// Returns the metric that is evaluated; `None` for a custom statistic.
    pub fn metric(&self) -> Option<&str> {
        match self {
            Self::Slope { metric, .. }
            | Self::Bound { metric, .. }
            | Self::Trend { metric, .. }
            | Self::Match(CurveMatch { metric, .. }) => Some(metric),
            _ => Some(&self.reading()?.metric),
        }
    }

    /// Returns the reading, if the statistic reads one value of each run.
    pub const fn reading(&self) -> Option<&Reading> {
        match self {
            Self::Value(reading)
            | Self::SlopeOverAxis { reading, .. }
            | Self::Compare { reading, .. } => Some(reading),
            _ => None,
        }
    }

    /// Returns the axis along which it reads its cells.
    pub fn along(&self) -> Option<&str> {
        match self {
            Self::SlopeOverAxis { axis, .. } => Some(axis),
            Self::Trend { axis, .. } => axis.as_deref(),
            Self::Match(curve_match) => match &curve_match.published.x {
                FigureX::Axis(axis) => Some(axis),
                FigureX::Step | FigureX::Metric(_) => None,
            },
            _ => None,
        }
    }

    /// Returns how it compares two sides, if it does.
    pub const fn comparison(&self) -> Option<Comparison> {
        match self {
            Self::Compare { comparison, .. } => Some(*comparison),
            _ => None,
        }
    }

    /// Returns whether the statistic reads outcomes, and so also accepts cells that ended early.
    pub fn reads_outcomes(&self) -> bool {
        self.metric()
            .is_some_and(|metric| metric.starts_with(ENDED))
    }
}

/// A metric of a cell reduced to one number, and several cells to one.
#[derive(Clone, Debug, PartialEq)]
pub struct Reading {
    /// A scalar metric or a curve.
    pub metric: String,
    /// The point at which a curve is read.
    pub at: At,
    /// The reduction over several cells.
    pub combine: Combine,
}

/// The point at which a curve is read. Scalars ignore it.
#[derive(Clone, Debug, PartialEq)]
pub enum At {
    /// The last recorded value: the default.
    Last,
    /// The value at the recorded step nearest to this fraction of the last step.
    Share(f64),
    /// The value at exactly this step.
    Step(u64),
    /// The largest value.
    Max,
    /// The smallest value.
    Min,
    /// The last value divided by the value at this step: `at = { ratio-from = step }`.
    RatioFrom(u64),
}

/// The reduction of several cells of one replicate to one number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Combine {
    /// There must be exactly one cell: the default.
    Only,
    /// The largest.
    Max,
    /// The smallest.
    Min,
    /// The arithmetic mean.
    Mean,
    /// The middle value, or the mean of the two middle ones.
    Median,
    /// The maximum divided by the minimum, minus 1; NaN unless all values are positive.
    Spread,
}

/// The operation that combines the two sides of a comparison.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comparison {
    /// First divided by second.
    Ratio,
    /// First minus second.
    Difference,
}
