//! A maximum that propagates NaN. `f64::max` drops it, so a diverged run would pass a bound.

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
        let found = [max_or_nan(1.0, 2.0), max_or_nan(2.0, 1.0)];
        harness_testkit::near(&found, &[2.0; 2], 0.0);
        assert!(max_or_nan(1.0, f64::NAN).is_nan() && max_or_nan(f64::NAN, 1.0).is_nan());
    }
}
