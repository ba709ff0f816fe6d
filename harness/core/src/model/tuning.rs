//! An experiment's `tune` and `tune-on`.

use std::collections::BTreeMap;

use super::{ExperimentSpec, Figure, FigureX, NativeArithmetic, Selection, TableSpec, Test};
use crate::axes::Axes;
use crate::size::Size;

/// The values that a tuned axis is known to accept.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Domain {
    /// The lower and the upper limit.
    limits: [Option<f64>; 2],
    /// Whether it accepts only integers.
    pub is_whole: bool,
}

impl Domain {
    /// Returns the upper or the lower limit.
    pub fn limit(self, upwards: bool) -> Option<f64> {
        self.limits[usize::from(upwards)]
    }

    /// Sets a limit, unless it is already known.
    pub fn declare(&mut self, upwards: bool, limit: Option<f64>) {
        let known = &mut self.limits[usize::from(upwards)];
        *known = known.or(limit);
    }
}

/// An experiment's declarations for tuning, whether or not it has `tune`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TuningDefaults {
    /// The metric of `tune-on`, or else the only one.
    pub(crate) metric: Option<String>,
    /// Whether higher values are better, for each metric that says so.
    pub(crate) directions: BTreeMap<String, bool>,
    /// The number of pilot replicates at each size.
    pub(crate) pilots: [u32; 4],
}

/// The axes on which an experiment gives each setting its best value.
///
/// A test, figure or table that names such an axis sees all its values. The others are *free*, and pilots choose them.
#[derive(Clone, Debug, PartialEq)]
pub struct TuningSpec {
    /// The tuned axes, sorted.
    pub axes: Vec<String>,
    /// The metric whose final value decides.
    pub metric: String,
    /// Whether the highest value wins.
    pub larger_is_better: bool,
    /// The number of pilot replicates at each size.
    pub(crate) pilots: [u32; 4],
    /// The tolerance within which two candidates tie.
    pub(crate) tolerance: Option<NativeArithmetic>,
}

impl TuningSpec {
    /// Returns the number of pilot replicates of each candidate.
    pub const fn pilots(&self, size: Size) -> u32 {
        self.pilots[size as usize]
    }

    /// Returns the tuned axes that a reader of cells does not name.
    pub fn free_axes(&self, is_named: impl Fn(&str) -> bool) -> Vec<String> {
        self.axes
            .iter()
            .filter(|axis| !is_named(axis))
            .cloned()
            .collect()
    }

    /// Returns the free axes under a `where`.
    pub fn free_in_selection(&self, select: &Selection) -> Vec<String> {
        self.free_axes(|axis| select.0.contains_key(axis))
    }

    /// Returns the free axes of a figure.
    pub fn free_in_figure(&self, figure: &Figure) -> Vec<String> {
        self.free_axes(|axis| {
            figure.select.0.contains_key(axis)
                || figure
                    .series
                    .iter()
                    .chain(&figure.panels)
                    .any(|name| name == axis)
                || matches!(&figure.x, FigureX::Axis(name) if name == axis)
        })
    }

    /// Returns the free axes of a test, on the side of a comparison that has these values.
    pub(crate) fn free_in_test(&self, test: &Test, side: &Axes) -> Vec<String> {
        self.free_axes(|axis| {
            test.select.0.contains_key(axis)
                || test.each.iter().any(|name| name == axis)
                || test.statistic.along() == Some(axis)
                || side.get(axis).is_some()
        })
    }

    /// Returns the tables from which a sentence may quote a metric at `point`. Those that tune exactly the axes
    /// that the sentence leaves out take precedence over those of the grid.
    pub fn quoted_tables<'a>(
        &self,
        experiment: &'a ExperimentSpec,
        metric: &str,
        point: &Axes,
    ) -> Vec<&'a TableSpec> {
        let free = self.free_axes(|axis| point.get(axis).is_some());
        let (matching, others): (Vec<_>, Vec<_>) = experiment
            .tables
            .iter()
            .filter(|table| table.metrics.iter().any(|name| name == metric))
            .partition(|table| self.free_in_selection(&table.select) == free);
        if matching.is_empty() {
            others
        } else {
            matching
        }
    }

    /// Returns whether two values of the metric are equal, up to the tolerance of native arithmetic.
    pub(crate) fn are_tied(&self, a: f64, b: f64) -> bool {
        let tolerance = self.tolerance.map_or(0.0, |tolerance| {
            tolerance.absolute + tolerance.relative * a.abs().max(b.abs())
        });
        let difference = (a - b).abs();
        a.total_cmp(&b).is_eq() || difference.is_finite() && difference <= tolerance
    }

    /// Returns everything but the runs on which a choice depends. Committed digests contain this text, so its
    /// format cannot change.
    pub fn digest_text(&self, size: Size) -> String {
        let tolerance = self.tolerance.unwrap_or_default();
        format!(
            " tune {} on {} {} {} {:e} {:e}",
            self.axes.join(","),
            self.metric,
            self.larger_is_better,
            self.pilots(size),
            tolerance.relative,
            tolerance.absolute
        )
    }
}
