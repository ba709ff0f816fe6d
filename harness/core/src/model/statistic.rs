//! How one replicate's runs become one number.

use crate::axes::Axes;

/// `outcome:diverged` read as a metric is 1 for a cell that ended so, else 0.
pub const ENDED: &str = "outcome:";

/// How one replicate's runs become one number.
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
        /// The steps used: from `window.0 × last` to `window.1 × last`, both included.
        window: (f64, f64),
        /// How several cells become one number.
        combine: Combine,
    },
    /// A fitted log–log slope of a reading over a numeric axis: `slope = "metric"`, `over = "axis"`.
    SlopeOverAxis {
        /// What is read from each cell.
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
        /// What is read from both sides.
        reading: Reading,
        /// Axis values of the first side; the rest as selected.
        numerator: Axes,
        /// Axis values of the second side, the rest as selected: the best of them counts.
        denominators: Vec<Axes>,
        /// Whether the best is the largest.
        larger_is_better: bool,
        /// How the two become one number.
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
        /// Whether the bound is from above.
        upper: bool,
        /// The steps looked at, as in `Slope`.
        window: (f64, f64),
        /// How several cells become one number.
        combine: Combine,
    },
    /// A sequence that must go one way: `increasing = "metric"` or `decreasing = "metric"`. The number is the smallest difference
    /// between neighbours, positive where the trend holds without exception.
    Trend {
        /// The metric.
        metric: String,
        /// Shares of the last step at which it is read, increasing; empty means along `axis`.
        points: Vec<f64>,
        /// The numeric axis along which it is read, where there are no points.
        axis: Option<String>,
        /// Whether it must rise.
        increasing: bool,
        /// How several cells become one number (where read at points).
        combine: Combine,
    },
    /// A statistic in the paper's own code: `statistic = "name"`.
    Custom {
        /// The name of one of the paper's checks.
        check: String,
    },
}

impl Statistic {
    /// The metric that is judged; `None` where the paper's own code reads what it likes.
    pub fn metric(&self) -> Option<&str> {
        match self {
            Self::Value(reading)
            | Self::SlopeOverAxis { reading, .. }
            | Self::Compare { reading, .. } => Some(&reading.metric),
            Self::Slope { metric, .. }
            | Self::Bound { metric, .. }
            | Self::Trend { metric, .. } => Some(metric),
            Self::Custom { .. } => None,
        }
    }

    /// Whether it asks how cells ended, so that one that ended early can be read as well.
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
    /// Where a curve is read.
    pub at: At,
    /// How several cells become one number.
    pub combine: Combine,
}

/// Where a curve is read. Scalars ignore it.
#[derive(Clone, Debug, PartialEq)]
pub enum At {
    /// The last recorded value: the default.
    Last,
    /// The value at the recorded step nearest to this share of the last step.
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

/// How several cells of one replicate become one number.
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

/// How the two sides of a comparison become one number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comparison {
    /// First divided by second.
    Ratio,
    /// First minus second.
    Difference,
}
