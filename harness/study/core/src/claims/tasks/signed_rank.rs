//! Wilcoxon's signed-rank test, and the Hodges–Lehmann estimate and confidence interval that invert it.
//!
//! All three are order statistics or counts of the Walsh averages (dᵢ + dⱼ)/2, i ≤ j, of the differences d.
//! Differences of equal size share the mean of their ranks, and the null distribution is that of these ranks. Ranks and
//! their sums are doubled, so that they are integers.

use std::cell::OnceCell;

use harness_core::statistics::sorted;

/// The number of differences up to which the null distribution is exact. Beyond, it is taken to be normal.
const MAX_EXACT: usize = 200;
/// The magnitude that stands for an infinite difference, so that opposite infinities average to 0.
const HUGE: f64 = 1e300;
/// The relative gap up to which two sizes are equal. In floating point, 97.2 − 96.1 differs from 3.9 − 2.8.
const TIE: f64 = 1e-9;

/// Paired differences, none of which is NaN.
pub(super) struct Differences {
    /// Ascending.
    values: Vec<f64>,
    /// The doubled ranks of their sizes.
    ranks: Vec<usize>,
    /// The exact null distribution function of the rank sum.
    cumulative: OnceCell<Vec<f64>>,
}

impl Differences {
    pub(super) fn new(values: &[f64]) -> Self {
        let mut values: Vec<f64> = values.iter().map(|x| x.clamp(-HUGE, HUGE)).collect();
        values.sort_by(|a, b| a.abs().total_cmp(&b.abs()));

        let mut ranks = Vec::new();
        for tied in values.chunk_by_mut(|a, b| b.abs() - a.abs() <= TIE * a.abs()) {
            let size = tied[0];
            let below = ranks.len();
            tied.iter_mut().for_each(|x| *x = size.copysign(*x));
            ranks.resize(below + tied.len(), 2 * below + tied.len() + 1);
        }

        Self {
            values: sorted(&values),
            ranks,
            cumulative: OnceCell::new(),
        }
    }

    /// Returns the median of the Walsh averages; 0 if there are none.
    pub(super) fn estimate(&self) -> f64 {
        let count = self.averages();
        if count == 0 {
            return 0.0;
        }
        self.nth(count.div_ceil(2))
            .midpoint(self.nth(count / 2 + 1))
    }

    /// Returns the lower end of the two-sided confidence interval; −∞ if there are too few differences.
    pub(super) fn lower_limit(&self, level: f64) -> f64 {
        match self.critical_sum(level) {
            0 => f64::NEG_INFINITY,
            sum => self.nth(sum.div_ceil(2)),
        }
    }

    /// Like [`Self::lower_limit`], but positive exactly if the test rejects 0. Ties such as 1 and −1 can put the limit
    /// at 0 although the test rejects it. The rank sum is then interpolated between 0 and the next average.
    pub(super) fn lower_limit_against_zero(&self, level: f64) -> f64 {
        let limit = self.lower_limit(level);
        let critical = self.critical_sum(level);
        let at_zero = self.rank_sum(0.0);
        if limit != 0.0 || at_zero >= critical {
            return limit;
        }

        let next = self.nth(self.count_at_most(0.0) + 1);
        if !next.is_finite() {
            return limit;
        }
        next * (critical - at_zero) as f64 / (self.rank_sum(next) - at_zero) as f64
    }

    /// Returns the one-sided p-value for a positive difference.
    pub(super) fn p_value(&self) -> f64 {
        self.null_probability(self.rank_sum(0.0))
    }

    const fn averages(&self) -> usize {
        self.values.len() * (self.values.len() + 1) / 2
    }

    /// Returns the rank sum of the differences below `shift`, after subtracting it.
    fn rank_sum(&self, shift: f64) -> usize {
        self.count_at_most(shift) + self.count_at_most(shift.next_down())
    }

    /// Returns the lowest rank sum that the two-sided test does not reject.
    fn critical_sum(&self, level: f64) -> usize {
        let is_likely = |sum: i64| self.null_probability(sum as usize) > 0.5 * (1.0 - level);
        first(0, 2 * self.averages() as i64, is_likely) as usize
    }

    /// Returns the probability of a rank sum of at most `sum`, if each sign is a fair coin.
    fn null_probability(&self, sum: usize) -> f64 {
        if self.values.len() <= MAX_EXACT {
            return self.cumulative.get_or_init(|| self.exact_distribution())[sum];
        }

        let variance: f64 = self
            .ranks
            .iter()
            .map(|rank| 0.25 * (rank * rank) as f64)
            .sum();
        let below_mean = self.averages() as f64 - sum as f64 - 1.0;
        0.5 * libm::erfc(below_mean / (2.0 * variance).sqrt())
    }

    /// Returns the null distribution function at every rank sum.
    fn exact_distribution(&self) -> Vec<f64> {
        // Each rank enters the sum with probability ½.
        let mut cumulative = vec![1.0];
        for rank in &self.ranks {
            cumulative.resize(cumulative.len() + rank, 1.0);
            for sum in (0..cumulative.len()).rev() {
                let with_rank = sum.checked_sub(*rank).map_or(0.0, |rest| cumulative[rest]);
                cumulative[sum] = 0.5 * (cumulative[sum] + with_rank);
            }
        }
        cumulative
    }

    /// Counts the Walsh averages up to a limit.
    fn count_at_most(&self, limit: f64) -> usize {
        self.values
            .iter()
            .enumerate()
            .map(|(i, a)| self.values[i..].partition_point(|b| a.midpoint(*b) <= limit))
            .sum()
    }

    /// Returns a Walsh average by its rank from 1. Bisection over the floats avoids listing all n²/2 of them.
    fn nth(&self, rank: usize) -> f64 {
        let number = |key: i64| f64::from_bits(key.unsigned_abs()).copysign(key as f64);
        let end = HUGE.to_bits() as i64;
        let key = first(-end, end, |key| self.count_at_most(number(key)) >= rank);

        let average = number(key);
        if average.abs() < 0.25 * HUGE {
            average
        } else {
            average * f64::INFINITY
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

    /// The references are `scipy.stats.wilcoxon` with all permutations, and with its normal approximation.
    #[test]
    fn tied_differences_share_their_ranks_as_in_scipy() {
        let tied = [1.0, 1.0, 1.0, -1.0, 2.0, 2.0, -2.0, 3.0, 3.0, 3.0, 4.0, 5.0];
        let noisy = tied
            .iter()
            .zip(1..)
            .map(|(x, i)| (0.1 * f64::from(i) + 0.1 * x) - 0.1 * f64::from(i));
        let many: Vec<f64> = (0..300)
            .map(|i| [-2.0, -1.0, 1.0, 1.0, 2.0][i % 5])
            .collect();
        for (values, expected) in [
            (tied.to_vec(), 0.007_324_218_75),
            (noisy.collect(), 0.007_324_218_75),
            (many, 0.030_637_602_180_339),
        ] {
            let found = Differences::new(&values).p_value();
            assert!((found - expected).abs() < 1e-12, "{found} for {expected}");
        }
    }

    #[test]
    fn the_interval_excludes_zero_exactly_if_the_test_rejects_it() {
        for (wins, losses, twos) in (0..1000).map(|i| (i % 20, i / 20 % 10, i / 200)) {
            let differences =
                Differences::new(&[vec![1.0; wins], vec![-1.0; losses], vec![2.0; twos]].concat());
            let limit = differences.lower_limit_against_zero(0.95);
            assert_eq!(
                limit > 0.0,
                differences.p_value() <= 0.025,
                "{wins} {losses} {twos}"
            );
            assert!(limit <= differences.estimate());
        }
    }

    #[test]
    fn bisection_finds_every_walsh_average() {
        // Two of these tie in size, which makes them exactly opposite.
        let differences = Differences::new(&differences(9, 0.5, 0.0));
        let values = &differences.values;
        let pairs = (0..9).flat_map(|i| (i..9).map(move |j| (i, j)));
        let averages = sorted(
            &pairs
                .map(|(i, j)| values[i].midpoint(values[j]))
                .collect::<Vec<_>>(),
        );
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
