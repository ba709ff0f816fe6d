//! Aggregation of the measurements on eight datasets into one value per metric.

use harness_numerics::statistics::median;

use crate::problems::data::SETS;

/// One measurement on one dataset: the metric, its aggregation rule and its value.
pub(crate) type Measurement = (&'static str, Pool, f64);

/// The rule for aggregating eight values. NaN counts as the worst value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Pool {
    /// The median.
    Median,
    /// The second largest value, for metrics that should be small.
    SecondLargest,
    /// The second smallest value, for metrics that should be large.
    SecondSmallest,
}

/// Returns a measurement that is aggregated by the median.
pub(crate) const fn typical(metric: &'static str, value: f64) -> Measurement {
    (metric, Pool::Median, value)
}

/// Returns a measurement that should be small on all datasets but one.
pub(crate) const fn error(metric: &'static str, value: f64) -> Measurement {
    (metric, Pool::SecondLargest, value)
}

impl Pool {
    /// Aggregates the values.
    pub(crate) fn of(self, mut values: Vec<f64>) -> f64 {
        let worst = match self {
            Self::Median => return median(&values),
            Self::SecondLargest => f64::INFINITY,
            Self::SecondSmallest => f64::NEG_INFINITY,
        };
        for value in &mut values {
            *value = if value.is_nan() { worst } else { *value };
        }
        values.sort_by(|a, b| (b * worst.signum()).total_cmp(&(a * worst.signum())));
        values[1]
    }
}

/// Measures each dataset and aggregates every metric.
pub(crate) fn pooled(read: impl FnMut(usize) -> Vec<Measurement>) -> Vec<(&'static str, f64)> {
    let sets: Vec<Vec<Measurement>> = (0..SETS).map(read).collect();
    let pool = |index: usize| {
        let (metric, pool, _) = sets[0][index];
        (
            metric,
            pool.of(sets.iter().map(|set| set[index].2).collect()),
        )
    };
    (0..sets[0].len()).map(pool).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_bad_set_of_eight_is_forgiven_and_two_are_not() {
        let mut values = vec![0.1, 0.3, 0.2, 0.4, 0.1, 0.1, 0.1, f64::NAN];
        assert!((Pool::SecondLargest.of(values.clone()) - 0.4).abs() < 1e-15);
        assert!((Pool::SecondSmallest.of(values.clone()) - 0.1).abs() < 1e-15);
        values[0] = f64::NAN;
        assert!(Pool::SecondLargest.of(values.clone()).is_infinite());
        assert!(Pool::SecondSmallest.of(values.clone()) < -1e300);
        assert!(Pool::Median.of(values).is_nan());
    }
}
