//! Aggregation of the measurements on eight datasets into one value per metric.

use harness_numerics::statistics::median;

use crate::problems::data::SETS;

/// A metric's value on one dataset, and the rule for aggregating it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Measurement {
    metric: &'static str,
    pool: Pool,
    value: f64,
}

/// The rule for aggregating eight values. NaN counts as the worst value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Pool {
    /// The median.
    Median,
    /// The second largest value, for metrics that should be small.
    SecondLargest,
    /// The second smallest value, for metrics that should be large.
    SecondSmallest,
}

/// Returns a measurement that is aggregated by the median.
pub(crate) const fn typical(metric: &'static str, value: f64) -> Measurement {
    Measurement {
        metric,
        pool: Pool::Median,
        value,
    }
}

/// Returns a measurement that should be small on all datasets but one.
pub(crate) const fn second_largest(metric: &'static str, value: f64) -> Measurement {
    Measurement {
        metric,
        pool: Pool::SecondLargest,
        value,
    }
}

/// Returns a measurement that should be large on all datasets but one.
pub(crate) const fn second_smallest(metric: &'static str, value: f64) -> Measurement {
    Measurement {
        metric,
        pool: Pool::SecondSmallest,
        value,
    }
}

impl Pool {
    /// Aggregates the values.
    fn of(self, values: Vec<f64>) -> f64 {
        match self {
            Self::Median => median(&values),
            Self::SecondLargest => sort_with_nan_as(f64::INFINITY, values)[SETS - 2],
            Self::SecondSmallest => sort_with_nan_as(f64::NEG_INFINITY, values)[1],
        }
    }
}

fn sort_with_nan_as(replacement: f64, mut values: Vec<f64>) -> Vec<f64> {
    for value in &mut values {
        if value.is_nan() {
            *value = replacement;
        }
    }
    values.sort_by(f64::total_cmp);
    values
}

/// Measures each dataset and aggregates every metric. All datasets must list the same metrics.
pub(crate) fn aggregate(
    measure: impl FnMut(usize) -> Vec<Measurement>,
) -> Vec<(&'static str, f64)> {
    let sets: Vec<Vec<Measurement>> = (0..SETS).map(measure).collect();

    let mut metrics = Vec::new();
    for (index, first) in sets[0].iter().enumerate() {
        let values = sets.iter().map(|set| set[index].value).collect();
        metrics.push((first.metric, first.pool.of(values)));
    }
    metrics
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
