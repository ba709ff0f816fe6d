//! Extremes that propagate NaN. `f64::min` and `f64::max` drop it, so a diverged run would pass a bound.

/// Returns the smaller number, or NaN if either is NaN.
#[inline]
pub(crate) fn min_or_nan(a: f64, b: f64) -> f64 {
    if a.is_nan() || a <= b { a } else { b }
}

/// Returns the larger number, or NaN if either is NaN.
#[inline]
pub(crate) fn max_or_nan(a: f64, b: f64) -> f64 {
    if a.is_nan() || a >= b { a } else { b }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nan_survives_in_either_position() {
        let found = [min_or_nan(1.0, 2.0), min_or_nan(2.0, 1.0)];
        harness_testkit::near(&found, &[1.0; 2], 0.0);
        assert!(min_or_nan(1.0, f64::NAN).is_nan() && min_or_nan(f64::NAN, 1.0).is_nan());
        assert!(max_or_nan(1.0, f64::NAN).is_nan() && max_or_nan(f64::NAN, 1.0).is_nan());
    }
}
