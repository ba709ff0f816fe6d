//! Wilcoxon's signed-rank test, and the Hodges–Lehmann estimate and confidence interval that invert it.
//!
//! All three are order statistics or counts of the Walsh averages (dᵢ + dⱼ)/2, i ≤ j, of the differences d.

use super::sorted;

/// The number of differences up to which the null distribution is exact. Beyond, it is taken to be normal.
const MAX_EXACT: usize = 200;
/// The magnitude that stands for an infinite difference, so that opposite infinities average to 0.
const HUGE: f64 = 1e300;

/// Paired differences, none of which is NaN.
pub(crate) struct Differences {
    /// Ascending.
    values: Vec<f64>,
    /// The exact null distribution function of the rank sum; empty for a large sample.
    cumulative: Vec<f64>,
}

impl Differences {
    pub(crate) fn new(values: &[f64]) -> Self {
        let mut values = sorted(values);
        values.iter_mut().for_each(|x| *x = x.clamp(-HUGE, HUGE));
        let mut cumulative = Vec::new();
        if values.len() <= MAX_EXACT {
            // Each rank enters the sum with probability ½.
            cumulative.push(1.0);
            for rank in 1..=values.len() {
                cumulative.resize(cumulative.len() + rank, 1.0);
                for sum in (0..cumulative.len()).rev() {
                    let with_rank = sum.checked_sub(rank).map_or(0.0, |rest| cumulative[rest]);
                    cumulative[sum] = 0.5 * (cumulative[sum] + with_rank);
                }
            }
        }
        Self { values, cumulative }
    }

    /// Returns the median of the Walsh averages; 0 if there are none.
    pub(crate) fn estimate(&self) -> f64 {
        let count = self.averages();
        if count == 0 {
            return 0.0;
        }
        self.nth(count.div_ceil(2))
            .midpoint(self.nth(count / 2 + 1))
    }

    /// Returns the lower end of the two-sided confidence interval; −∞ if there are too few differences.
    pub(crate) fn lower_limit(&self, level: f64) -> f64 {
        let tail = 0.5 * (1.0 - level);
        match first(0, self.averages() as i64, |sum| {
            self.null_probability(sum as usize) > tail
        }) {
            0 => f64::NEG_INFINITY,
            rank => self.nth(rank as usize),
        }
    }

    /// Returns the one-sided p-value for a positive difference. Ties count against it.
    pub(crate) fn p_value(&self) -> f64 {
        self.null_probability(self.count_at_most(0.0))
    }

    const fn averages(&self) -> usize {
        self.values.len() * (self.values.len() + 1) / 2
    }

    /// Returns the probability of a rank sum of at most `sum`, if each sign is a fair coin.
    fn null_probability(&self, sum: usize) -> f64 {
        self.cumulative.get(sum).copied().unwrap_or_else(|| {
            let (n, mean) = (self.values.len() as f64, 0.5 * self.averages() as f64);
            let variance = mean * (2.0 * n + 1.0) / 6.0;
            0.5 * libm::erfc((mean - sum as f64 - 0.5) / (2.0 * variance).sqrt())
        })
    }

    fn count_at_most(&self, limit: f64) -> usize {
        let partners =
            |(i, a): (usize, &f64)| self.values[i..].partition_point(|b| a.midpoint(*b) <= limit);
        self.values.iter().enumerate().map(partners).sum()
    }

    /// Returns a Walsh average by its rank from 1. Bisection over the floats avoids listing all n²/2 of them.
    fn nth(&self, rank: usize) -> f64 {
        let number = |key: i64| f64::from_bits(key.unsigned_abs()).copysign(key as f64);
        let end = HUGE.to_bits() as i64;
        match number(first(-end, end, |key| {
            self.count_at_most(number(key)) >= rank
        })) {
            average if average.abs() < 0.25 * HUGE => average,
            huge => huge * f64::INFINITY,
        }
    }
}

/// Returns the first integer in a range at which a monotonic predicate holds, or else `high`.
fn first(mut low: i64, mut high: i64, holds: impl Fn(i64) -> bool) -> i64 {
    while low < high {
        let middle = low.saturating_add_unsigned(high.abs_diff(low) / 2);
        if holds(middle) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    low
}

#[cfg(test)]
mod tests {
    use super::*;

    fn differences(count: u32, shift: f64, slope: f64) -> Vec<f64> {
        let value =
            |i: u32| f64::from((i * i * 37 + i * 11) % 101) / 101.0 - shift + slope * f64::from(i);
        (1..=count).map(value).collect()
    }

    /// The references are `scipy.stats.wilcoxon`, and the shift at which its p-value crosses 0.05.
    #[test]
    fn the_test_agrees_with_scipy() {
        let exact = Differences::new(&differences(12, 0.31, 1e-3));
        let normal = Differences::new(&differences(300, 0.47, 1e-5));
        for (found, expected) in [
            (exact.p_value(), 0.003_417_968_75),
            (exact.lower_limit(0.95), 0.085_638_613_861_386),
            (normal.p_value(), 0.085_930_017_302_958),
        ] {
            assert!((found - expected).abs() < 1e-12, "{found} for {expected}");
        }
    }

    #[test]
    fn bisection_finds_every_walsh_average() {
        let values = differences(9, 0.5, 0.0);
        let pairs = (0..9).flat_map(|i| (i..9).map(move |j| (i, j)));
        let averages = sorted(
            &pairs
                .map(|(i, j)| values[i].midpoint(values[j]))
                .collect::<Vec<_>>(),
        );
        let differences = Differences::new(&values);
        assert_eq!(
            (1..=45)
                .map(|rank| differences.nth(rank))
                .collect::<Vec<_>>(),
            averages
        );
        assert_eq!(differences.estimate().to_bits(), averages[22].to_bits());
    }

    #[test]
    fn five_differences_or_one_infinite_among_six_give_no_limit() {
        for values in [
            &[][..],
            &[1.0; 5],
            &[1.0, 1.0, 1.0, 1.0, f64::INFINITY, f64::NEG_INFINITY],
        ] {
            assert!(Differences::new(values).lower_limit(0.95) < f64::MIN);
        }
        assert!(Differences::new(&[1.0; 6]).lower_limit(0.95) > 0.0);
    }
}
