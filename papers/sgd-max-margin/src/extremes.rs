//! Extremes that propagate NaN. `f64::min` and `f64::max` drop it, so a diverged run would pass a bound.

/// Returns the smaller number, or NaN if either is NaN.
#[inline]
pub(crate) fn min_or_nan(a: f64, b: f64) -> f64 {
    if a.is_nan() || a <= b { a } else { b }
}

/// Returns the smallest number, or NaN if any is NaN. Independent lanes hide the latency of a comparison.
pub(crate) fn smallest(values: &[f64]) -> f64 {
    let (blocks, rest) = values.as_chunks::<8>();
    let mut lanes = [f64::INFINITY; 8];
    for block in blocks {
        for (lane, value) in lanes.iter_mut().zip(block) {
            *lane = min_or_nan(*lane, *value);
        }
    }
    let candidates = lanes.iter().chain(rest).copied();
    candidates.fold(f64::INFINITY, min_or_nan)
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
    fn the_smallest_number_is_found_at_every_index() {
        for index in 0..19 {
            let mut values = [1.0; 19];
            values[index] = -2.0;
            harness_testkit::near(&[smallest(&values)], &[-2.0], 0.0);
            values[index] = f64::NAN;
            assert!(smallest(&values).is_nan());
        }
    }

    #[test]
    fn nan_survives_in_either_position() {
        let found = [min_or_nan(1.0, 2.0), min_or_nan(2.0, 1.0)];
        harness_testkit::near(&found, &[1.0; 2], 0.0);
        assert!(min_or_nan(1.0, f64::NAN).is_nan() && min_or_nan(f64::NAN, 1.0).is_nan());
        assert!(max_or_nan(1.0, f64::NAN).is_nan() && max_or_nan(f64::NAN, 1.0).is_nan());
    }
}
