//! Extremes that propagate NaN. `f64::max` and `f64::min` drop it, so a diverged run would pass a bound.

/// Returns the larger number, or NaN if either is NaN.
pub(crate) fn max_or_nan(a: f64, b: f64) -> f64 {
    if a.is_nan() || a >= b { a } else { b }
}

/// Returns the smaller number, or NaN if either is NaN.
pub(crate) fn min_or_nan(a: f64, b: f64) -> f64 {
    if a.is_nan() || a <= b { a } else { b }
}
