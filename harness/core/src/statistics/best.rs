//! A confidence interval for the difference between the best settings of two methods.
//!
//! The lower limit compares the first method's chosen setting with each setting of the second, and takes the
//! minimum. The choice among k settings is paid for by Bonferroni's correction; the minimum needs none, because it
//! includes the second method's true best. The upper limit is symmetric. With one setting each, this is the paired or
//! Welch's t interval.

use super::{Interval, mean, replicates_for_mean, standard_deviation, student_t_quantile};

/// The number of runs that a chosen setting needs.
pub(crate) const MIN_RUNS: usize = 3;

/// The results of one setting. Higher is better.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sample {
    /// Ascending; empty for a constant.
    pub(crate) replicates: Vec<u32>,
    /// A diverged run has the setting's worst finite value, or −∞ if there is none.
    pub(crate) values: Vec<f64>,
    pub(crate) diverged: usize,
    pub(crate) mean: f64,
    pub(crate) min: f64,
    pub(crate) max: f64,
}

impl Sample {
    /// Creates a sample. Values that are not finite belong to diverged runs.
    pub(crate) fn new(replicates: Vec<u32>, mut values: Vec<f64>) -> Self {
        let finite = || values.iter().copied().filter(|value| value.is_finite());
        let min = finite().reduce(f64::min).unwrap_or(f64::NEG_INFINITY);
        let max = finite().fold(min, f64::max);
        let diverged = values.len() - finite().count();
        values
            .iter_mut()
            .filter(|value| !value.is_finite())
            .for_each(|value| *value = min);
        Self {
            replicates,
            mean: mean(&values),
            values,
            diverged,
            min,
            max,
        }
    }

    /// Returns whether there are runs, and fewer than `count`.
    pub(crate) fn has_fewer(&self, count: usize) -> bool {
        (1..count).contains(&self.values.len())
    }

    pub(crate) fn is_paired(&self, other: &Self) -> bool {
        self.replicates == other.replicates
    }

    /// Returns the standard error of the difference of two means, and its degrees of freedom.
    fn standard_error(&self, other: &Self) -> (f64, f64) {
        let error = |values: &[f64]| {
            (
                standard_deviation(values) / (values.len() as f64).sqrt(),
                values.len() as f64 - 1.0,
            )
        };
        if self.is_paired(other) {
            let differences: Vec<f64> = self
                .values
                .iter()
                .zip(&other.values)
                .map(|(a, b)| a - b)
                .collect();
            return error(&differences);
        }
        let random = [self, other]
            .into_iter()
            .filter(|sample| !sample.values.is_empty());
        let errors: Vec<(f64, f64)> = random.map(|sample| error(&sample.values)).collect();
        let total = errors
            .iter()
            .fold(0.0, |total, (error, _)| libm::hypot(total, *error));
        // The Welch–Satterthwaite equation.
        let weights = errors
            .iter()
            .map(|(error, degrees)| libm::pow(error / total, 4.0) / degrees);
        (
            total,
            if total > 0.0 {
                weights.sum::<f64>().recip()
            } else {
                1.0
            },
        )
    }
}

/// The settings of one method.
#[derive(Clone, Debug)]
pub(crate) struct Side {
    pub(crate) samples: Vec<Sample>,
    /// The index of the best mean, among the settings that never diverged if there are any.
    pub(crate) chosen: usize,
}

impl Side {
    /// Returns `None` if there are no samples.
    pub(crate) fn new(samples: Vec<Sample>) -> Option<Self> {
        let order = |a: &Sample, b: &Sample| {
            (a.diverged == 0)
                .cmp(&(b.diverged == 0))
                .then(a.mean.total_cmp(&b.mean))
        };
        let chosen = (0..samples.len()).max_by(|a, b| order(&samples[*a], &samples[*b]))?;
        Some(Self { samples, chosen })
    }

    /// Returns the constant 0, against which a difference is the other side's mean.
    pub(crate) fn zero() -> Self {
        Self {
            samples: vec![Sample::default()],
            chosen: 0,
        }
    }

    pub(crate) fn best(&self) -> &Sample {
        &self.samples[self.chosen]
    }

    /// Returns whether a setting may be the best. One whose every run is worse than every run of the chosen setting
    /// is not; otherwise the variance of an unstable learning rate would prevent any verdict.
    pub(crate) fn is_contender(&self, sample: &Sample) -> bool {
        sample.max >= self.best().min
    }

    fn contenders(&self) -> impl Iterator<Item = &Sample> {
        self.samples
            .iter()
            .filter(|sample| self.is_contender(sample))
    }

    fn corrected(&self, level: f64) -> f64 {
        1.0 - (1.0 - level) / self.samples.len() as f64
    }

    /// Returns the confidence interval for this side's best mean minus the other's.
    pub(crate) fn interval(&self, other: &Self, level: f64) -> Interval {
        if self.best().has_fewer(MIN_RUNS) || other.best().has_fewer(MIN_RUNS) {
            return Interval::LINE;
        }
        Interval {
            low: self.lower_limit(other, level),
            high: -other.lower_limit(self, level),
            coverage: level,
        }
    }

    fn lower_limit(&self, other: &Self, level: f64) -> f64 {
        let best = self.best();
        let limit = |baseline: &Sample| {
            if best.diverged > 0 || baseline.has_fewer(2) {
                return f64::NEG_INFINITY;
            }
            if baseline.mean.is_infinite() {
                return f64::INFINITY;
            }
            let (error, degrees) = best.standard_error(baseline);
            let t = student_t_quantile(0.5 + 0.5 * self.corrected(level), degrees);
            // `max` replaces the NaN of an overflow.
            (best.mean - baseline.mean - t * error).max(f64::NEG_INFINITY)
        };
        other.contenders().map(limit).fold(f64::INFINITY, f64::min)
    }

    /// Estimates the runs per setting at which the lower limit would exceed `target`.
    pub(crate) fn runs_to_exceed(&self, other: &Self, target: f64, level: f64) -> Option<u64> {
        let best = self.best();
        other.contenders().try_fold(0, |most: u64, baseline| {
            let sizes = [best, baseline].map(|sample| sample.values.len());
            let n = sizes.into_iter().filter(|n| *n > 0).min()?;
            let deviation = best.standard_error(baseline).0 * (n as f64).sqrt();
            let distance = best.mean - baseline.mean - target;
            Some(most.max(replicates_for_mean(
                deviation,
                distance,
                self.corrected(level),
                n as u64,
            )?))
        })
    }
}
