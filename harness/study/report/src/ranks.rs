//! Mean ranks over tasks, with Friedman's test and Nemenyi's critical difference, as in Demšar (2006).

use std::f64::consts::{PI, SQRT_2};

/// The significance level of both tests.
const ALPHA: f64 = 0.05;
/// The relative difference up to which two means tie: the rounding error of a sum.
const TIE: f64 = 1e-12;

/// The ranks of k ≥ 2 methods on the same tasks.
#[derive(Clone, Debug)]
pub(super) struct Ranks {
    /// The mean rank of each method; 1 is best.
    pub(super) means: Vec<f64>,
    /// The p-value of Friedman's test, corrected for ties.
    pub(super) p_value: f64,
    tasks: usize,
}

impl Ranks {
    /// Ranks the costs of each task, lowest first. Tied methods share the mean of their ranks.
    pub(super) fn new(tasks: &[Vec<f64>]) -> Self {
        let n = tasks.len() as f64;
        let k = tasks[0].len();
        let centre = 0.5 * (k + 1) as f64;

        // Each method's sum of ranks, and the sum of all ranks' squared distances from the centre.
        let mut sums = vec![0.0; k];
        let mut variation = 0.0;
        for costs in tasks {
            let mut order: Vec<usize> = (0..k).collect();
            order.sort_by(|a, b| costs[*a].total_cmp(&costs[*b]));
            let ties = |a: &usize, b: &usize| costs[*b] <= costs[*a] + TIE * costs[*a].abs();
            let mut better = 0;
            for tied in order.chunk_by(ties) {
                let rank = better as f64 + 0.5 * (tied.len() + 1) as f64;
                tied.iter().for_each(|method| sums[*method] += rank);
                variation += tied.len() as f64 * (rank - centre) * (rank - centre);
                better += tied.len();
            }
        }

        let between: f64 = sums
            .iter()
            .map(|sum| (sum - n * centre) * (sum - n * centre))
            .sum();
        let statistic = (k - 1) as f64 * between / variation;
        Self {
            means: sums.iter().map(|sum| sum / n).collect(),
            p_value: if between > 0.0 {
                chi_squared_tail(statistic, k - 1)
            } else {
                1.0
            },
            tasks: tasks.len(),
        }
    }

    /// Returns whether Friedman's test finds any difference.
    pub(super) fn differ(&self) -> bool {
        self.p_value < ALPHA
    }

    /// Returns the difference of mean ranks above which two methods differ significantly.
    pub(super) fn critical_difference(&self) -> f64 {
        let k = self.means.len() as f64;

        // Find the quantile of the studentised range by bisection.
        let (mut low, mut high) = (0.0, 16.0);
        while high - low > 1e-9 {
            let middle = f64::midpoint(low, high);
            if normal_range_cdf(middle, k) < 1.0 - ALPHA {
                low = middle;
            } else {
                high = middle;
            }
        }

        low * (k * (k + 1.0) / (12.0 * self.tasks as f64)).sqrt()
    }
}

/// Returns P(χ² > x), by the recurrence Q(a + 1, y) = Q(a, y) + yᵃ e⁻ʸ / Γ(a + 1) of DLMF 8.8.6.
fn chi_squared_tail(x: f64, degrees: usize) -> f64 {
    let y = 0.5 * x;
    let start = if degrees.is_multiple_of(2) {
        0.0
    } else {
        libm::erfc(y.sqrt())
    };
    let shapes = (degrees % 2..degrees)
        .step_by(2)
        .map(|twice| 0.5 * twice as f64);
    let terms = shapes.map(|a| libm::exp(a * libm::log(y) - y - libm::lgamma(a + 1.0)));
    (start + terms.sum::<f64>()).min(1.0)
}

/// Returns the probability that k standard normal numbers span at most `range`, by the trapezoidal rule.
fn normal_range_cdf(range: f64, k: f64) -> f64 {
    const STEP: f64 = 0.05;
    let cdf = |z: f64| 0.5 * libm::erfc(-z / SQRT_2);
    let density = |z: f64| libm::exp(-0.5 * z * z) * libm::pow(cdf(z + range) - cdf(z), k - 1.0);
    let sum: f64 = (-180..=180)
        .map(|index| density(STEP * f64::from(index)))
        .sum();
    k * STEP * sum / (2.0 * PI).sqrt()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The references are autorank 1.3.0's `meanrank`, `pvalue` and `cd`. It interpolates `cd` in a table.
    #[test]
    fn ranks_with_ties_agree_with_autorank() {
        for (sums, p_value, critical_difference) in [
            (&[27.0, 25.5, 37.5][..], 0.032_712_434_939_020, 0.855_799_7),
            (
                &[28.0, 26.5, 41.0, 54.5],
                2.701_307_524_315_7e-5,
                1.211_045_6,
            ),
        ] {
            let cost = |i: u32, m: u32| {
                f64::from(4 * ((i * i * 37 + i * 11) % 101) / 101)
                    + 0.5 * f64::from(m * (m % 2 + 1))
            };
            let task = |t: u32| (0..sums.len() as u32).map(|m| cost(7 * t + m, m)).collect();
            let ranks = Ranks::new(&(0..15).map(task).collect::<Vec<_>>());
            assert_eq!(
                ranks.means,
                sums.iter().map(|sum| sum / 15.0).collect::<Vec<_>>()
            );
            assert!((ranks.p_value / p_value - 1.0).abs() < 1e-10, "{ranks:?}");
            assert!((ranks.critical_difference() - critical_difference).abs() < 1e-5);
        }
    }

    #[test]
    fn diverged_methods_tie_for_last_place() {
        let ranks = Ranks::new(&[
            vec![f64::INFINITY, -1.0, f64::INFINITY],
            vec![0.1 + 0.2, 0.3, 0.3],
        ]);
        assert_eq!(ranks.means, [2.25, 1.5, 2.25]);
        assert!(!Ranks::new(&[vec![1.0; 3], vec![2.0; 3]]).differ());
    }
}
