//! A confidence interval for the difference between the best settings of two methods.
//!
//! The lower limit compares the first method's chosen setting with each setting of the second, and takes the
//! minimum. The choice among k settings is paid for by Bonferroni's correction; the minimum needs none, because it
//! includes the second method's true best. The upper limit is symmetric. With one setting each, this is the paired or
//! Welch's t interval.
//!
//! A setting whose every run is worse than every run of its method's best is left out of the minimum, but still counts
//! in k. Only simulations support this shortcut.

mod sample;

pub(crate) use self::sample::Method;
pub use self::sample::{Difference, MIN_RUNS, Sample};
use super::{Interval, replicates_for_mean, student_t_quantile};

/// The settings of one method.
#[derive(Clone, Debug)]
pub struct Side {
    /// The runs of each setting.
    pub samples: Vec<Sample>,
    /// The index of the best mean, among the settings that never diverged if there are any.
    pub chosen: usize,
    is_fixed: bool,
}

impl Side {
    /// Returns `None` if there are no samples.
    pub fn new(samples: Vec<Sample>) -> Option<Self> {
        // If every setting has runs that miss a target, the one with the most arrivals and the fewest divergences is best.
        let progress = |sample: &Sample| {
            let curves = sample.curves.as_ref().filter(|_| sample.diverged > 0)?;
            Some((sample.values.len() - sample.diverged, curves.len()))
        };
        let order = |a: &Sample, b: &Sample| {
            (a.diverged == 0)
                .cmp(&(b.diverged == 0))
                .then(progress(a).cmp(&progress(b)))
                .then(a.mean.total_cmp(&b.mean))
        };
        let chosen = (0..samples.len()).max_by(|a, b| order(&samples[*a], &samples[*b]))?;
        Some(Self {
            samples,
            chosen,
            is_fixed: false,
        })
    }

    /// Returns the constant 0, against which a difference is the other side's mean.
    pub(crate) fn zero() -> Self {
        Self {
            samples: vec![Sample::default()],
            chosen: 0,
            is_fixed: false,
        }
    }

    /// Returns the runs of the chosen setting.
    pub fn best(&self) -> &Sample {
        &self.samples[self.chosen]
    }

    /// Sets the choice that another metric has made. The other settings then only count in the correction.
    pub(crate) const fn fix(&mut self, chosen: usize) {
        self.chosen = chosen;
        self.is_fixed = true;
    }

    /// Returns whether a setting may be the best. One whose every run is worse than every run of the chosen setting
    /// is not; otherwise the variance of an unstable learning rate would prevent any verdict.
    pub(crate) fn is_contender(&self, index: usize) -> bool {
        index == self.chosen || (!self.is_fixed && self.samples[index].max >= self.best().min)
    }

    fn contenders(&self) -> impl Iterator<Item = &Sample> {
        (0..self.samples.len())
            .filter(|index| self.is_contender(*index))
            .map(|index| &self.samples[index])
    }

    /// Returns the level with Bonferroni's correction for the choice among this side's settings.
    fn corrected_level(&self, level: f64) -> f64 {
        1.0 - (1.0 - level) / self.samples.len() as f64
    }

    /// Returns the confidence interval for this side's best mean minus the other's.
    pub(crate) fn interval(&self, other: &Self, level: f64) -> Interval {
        if self.best().difference(other.best()).runs < MIN_RUNS {
            return Interval::LINE;
        }
        Interval {
            low: self.lower_limit(other, level),
            high: -other.lower_limit(self, level),
            coverage: level,
        }
    }

    fn lower_limit(&self, other: &Self, level: f64) -> f64 {
        other
            .contenders()
            .map(|baseline| self.lower_limit_against(baseline, level))
            .fold(f64::INFINITY, f64::min)
    }

    fn lower_limit_against(&self, baseline: &Sample, level: f64) -> f64 {
        let best = self.best();
        let difference = best.difference(baseline);
        if best.diverged > 0 || difference.runs < 2 {
            return f64::NEG_INFINITY;
        }
        if baseline.mean.is_infinite() {
            return f64::INFINITY;
        }

        let t = student_t_quantile(0.5 + 0.5 * self.corrected_level(level), difference.degrees);
        // `max` replaces the NaN of an overflow.
        (difference.mean - t * difference.error).max(f64::NEG_INFINITY)
    }

    /// Estimates the runs per setting at which the lower limit would exceed `target`.
    pub(crate) fn runs_to_exceed(&self, other: &Self, target: f64, level: f64) -> Option<u64> {
        let level = self.corrected_level(level);
        let mut most = 0;
        for baseline in other.contenders() {
            let difference = self.best().difference(baseline);
            let n = difference.runs;
            if n < 2 {
                return None;
            }

            let deviation = difference.error * (n as f64).sqrt();
            let distance = difference.mean - target;
            most = most.max(replicates_for_mean(deviation, distance, level, n as u64)?);
        }
        Some(most)
    }
}
