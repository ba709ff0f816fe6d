//! Extremes that propagate NaN. `f64::max` and `f64::min` drop it, so a diverged run would pass a bound.
//!
//! A search over settings uses `f64::min` instead, because a diverged setting should lose.

/// Returns the larger number, or NaN if either is NaN.
pub(crate) fn max_or_nan(a: f64, b: f64) -> f64 {
    if a.is_nan() || a >= b { a } else { b }
}

/// Returns the smaller number, or NaN if either is NaN.
pub(crate) fn min_or_nan(a: f64, b: f64) -> f64 {
    if a.is_nan() || a <= b { a } else { b }
}

#[cfg(test)]
mod tests {
    use harness_testkit::near;

    use super::*;

    #[test]
    fn nan_survives_in_either_position() {
        for (a, b) in [(1.0, 2.0), (2.0, 1.0)] {
            near(&[min_or_nan(a, b), max_or_nan(a, b)], &[1.0, 2.0], 0.0);
        }
        for (a, b) in [(1.0, f64::NAN), (f64::NAN, 1.0)] {
            assert!(min_or_nan(a, b).is_nan() && max_or_nan(a, b).is_nan());
        }
    }
}
