//! Comparing numbers with reference values.

use std::ops::Deref;

use harness_core::Run;

/// Asserts that every value is within `tolerance` of the expected one. NaN matches only NaN.
#[track_caller]
pub fn near(values: &[f64], expected: &[f64], tolerance: f64) {
    let is_near = |(a, b): (&f64, &f64)| (a - b).abs() <= tolerance || a.total_cmp(b).is_eq();
    assert!(
        values.len() == expected.len() && values.iter().zip(expected).all(is_near),
        "{values:?}, not {expected:?}"
    );
}

/// The largest accepted difference from an expected value x is `absolute + relative × |x|`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Tolerance {
    pub(crate) relative: f64,
    pub(crate) absolute: f64,
}

impl Tolerance {
    fn accepts(self, value: f64, expected: f64) -> bool {
        if expected.is_finite() {
            (value - expected).abs() <= self.absolute + self.relative * expected.abs()
        } else {
            // The sign of a NaN differs between processors.
            value.total_cmp(&expected).is_eq() || (value.is_nan() && expected.is_nan())
        }
    }
}

/// A run from [`crate::Cells`], with comparisons at its tolerance. A metric or step that was not recorded is a panic.
#[derive(Clone, Debug)]
pub struct Metrics {
    run: Run,
    tolerance: Tolerance,
}

impl Metrics {
    pub(crate) fn new(run: Run, tolerance: Tolerance) -> Self {
        Self { run, tolerance }
    }

    /// Returns the value of a scalar.
    #[track_caller]
    pub fn value(&self, metric: &str) -> f64 {
        let Some(&value) = self.records.scalars.get(metric) else {
            let names = self.records.scalars.keys();
            panic!(
                "{}: {metric} is not among the scalars {names:?} ({:?})",
                self.cell, self.outcome
            );
        };
        value
    }

    /// Returns the value of a curve at one step.
    #[track_caller]
    pub fn value_at(&self, step: u64, metric: &str) -> f64 {
        let curve = self.records.curves.get(metric);
        let Some((_, value)) = curve.and_then(|curve| curve.points().find(|point| point.0 == step))
        else {
            panic!(
                "{}: {metric} was not recorded at {step} ({:?})",
                self.cell, self.outcome
            );
        };
        value
    }

    /// Asserts the value of a scalar.
    #[track_caller]
    pub fn assert(&self, metric: &str, expected: f64) {
        self.compare(metric, self.value(metric), expected);
    }

    /// Asserts the value of a curve at one step.
    #[track_caller]
    pub fn assert_at(&self, step: u64, metric: &str, expected: f64) {
        self.compare(
            &format!("{metric} at {step}"),
            self.value_at(step, metric),
            expected,
        );
    }

    #[track_caller]
    fn compare(&self, name: &str, value: f64, expected: f64) {
        assert!(
            self.tolerance.accepts(value, expected),
            "{}: {name} is {value}, not {expected}",
            self.cell
        );
    }
}

impl Deref for Metrics {
    type Target = Run;

    fn deref(&self) -> &Run {
        &self.run
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::synthetic::run_with_curves;

    const TOLERANCE: Tolerance = Tolerance {
        relative: 0.1,
        absolute: 0.5,
    };

    #[test]
    fn the_tolerance_is_relative_to_the_expected_value() {
        assert!(TOLERANCE.accepts(-11.4, -10.0) && TOLERANCE.accepts(0.4, 0.0));
        assert!(!TOLERANCE.accepts(-11.6, -10.0) && !TOLERANCE.accepts(0.6, 0.0));
    }

    #[test]
    fn a_value_that_is_not_finite_matches_only_itself() {
        let values = [1.0, f64::INFINITY, f64::NEG_INFINITY, f64::NAN];
        for (i, &value) in values.iter().enumerate() {
            for (j, &expected) in values.iter().enumerate() {
                assert_eq!(
                    TOLERANCE.accepts(value, expected),
                    i == j,
                    "{value} and {expected}"
                );
            }
        }
        assert!(TOLERANCE.accepts(-f64::NAN, f64::NAN));
    }

    #[test]
    #[should_panic(expected = "loss at 4 is 3, not 7")]
    fn a_curve_is_compared_at_the_named_step() {
        let run = run_with_curves("", &[1, 4], &[("loss", &[7.0, 3.0])]);
        Metrics::new(run, TOLERANCE).assert_at(4, "loss", 7.0);
    }
}
