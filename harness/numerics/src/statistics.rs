//! Order statistics.

/// Returns the `p`-quantile (type 7 of Hyndman and Fan), interpolating linearly at index (n − 1)·p
/// of the sorted values.
///
/// `p` is clamped to [0, 1]. Returns NaN if `values` is empty or contains NaN, or if the
/// interpolation is between −∞ and ∞.
pub fn quantile(values: &[f64], p: f64) -> f64 {
    if values.is_empty() || p.is_nan() || values.iter().any(|value| value.is_nan()) {
        return f64::NAN;
    }

    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    let position = (sorted.len() - 1) as f64 * p.clamp(0.0, 1.0);
    let below = position.floor();
    let fraction = position - below;

    let low = sorted[below as usize];
    let high = sorted[(below as usize + 1).min(sorted.len() - 1)];
    if fraction <= 0.0 || low.total_cmp(&high).is_eq() {
        low
    } else if (high - low).is_finite() {
        low + fraction * (high - low)
    } else {
        (1.0 - fraction) * low + fraction * high
    }
}

/// Returns the median. For an even count, this is the mean of the two middle values.
pub fn median(values: &[f64]) -> f64 {
    quantile(values, 0.5)
}
