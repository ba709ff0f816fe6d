//! Describes a test of a target by the limit that its runs prove, if some of them never arrived.

use harness_core::claims::{Comparison, Criterion, Estimand, Part, Test};
use harness_core::manifest::{Format, Manifest};

use super::format_criterion;
use crate::number::{magnitude, significant};

/// The one finite limit of a confidence interval whose estimate is 0 or ∞ only because runs ended too early.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Bound {
    limit: f64,
    is_upper: bool,
}

impl Bound {
    /// Returns `None` unless the part reads a target, and has such an estimate and such a limit.
    pub(super) fn of(manifest: &Manifest, test: &Test, part: &Part) -> Option<Self> {
        manifest.target_of(test)?;
        let is_ratio = test.statistic.comparison() == Some(Comparison::Ratio);
        // In a mean, even one ratio of 0 would overstate the gain.
        let lowest = match part.estimand {
            Estimand::Share { .. } | Estimand::ViolationsAtMost { .. } => return None,
            Estimand::Mean if is_ratio && part.estimate.is_finite() => part.smallest,
            _ => part.estimate,
        };

        let floor = if is_ratio { 0.0 } else { f64::NEG_INFINITY };
        let (limit, is_upper) = match lowest {
            f64::INFINITY => (part.low, false),
            lowest if lowest <= floor => (part.high, true),
            _ => return None,
        };
        (limit.is_finite() && limit > floor).then_some(Self { limit, is_upper })
    }

    /// Returns the bound on the reciprocal of a ratio.
    pub(super) fn reciprocal(self) -> Option<Self> {
        (self.limit > 0.0).then(|| Self {
            limit: self.limit.recip(),
            is_upper: !self.is_upper,
        })
    }

    /// Formats the bound like a criterion, as in `at least 6.7× fewer`. Rounding never makes it stronger.
    pub(super) fn format(self, format: &Format) -> String {
        let limit = match (format, self.reciprocal()) {
            (Format::Compared { .. }, Some(factor)) if factor.limit >= 2.0 => {
                factor.rounded(2).recip()
            }
            (Format::Compared { .. }, _) if self.limit >= 2.0 => self.rounded(2),
            _ => self.rounded(3),
        };
        let criterion = if self.is_upper {
            Criterion::at_most(limit)
        } else {
            Criterion::at_least(limit)
        };
        format_criterion(format, &criterion)
    }

    /// Rounds the limit outwards to some significant digits.
    fn rounded(self, digits: i32) -> f64 {
        /// The rounding error of a limit that has no further digits.
        const SLACK: f64 = 1e-9;
        if !self.limit.is_normal() {
            return self.limit;
        }

        let unit = libm::exp10(f64::from(magnitude(self.limit) - digits + 1));
        let units = self.limit / unit;
        if self.is_upper {
            (units - SLACK).ceil() * unit
        } else {
            (units + SLACK).floor() * unit
        }
    }

    /// Describes the bound with the unit of the cost.
    fn in_words(self, comparison: Option<Comparison>, unit: &str) -> String {
        let less = if unit.ends_with('s') { "fewer" } else { "less" };
        let number = match comparison {
            Some(Comparison::Ratio) => self.format(&Format::Compared {
                more: "more".to_owned(),
                less: less.to_owned(),
            }),
            Some(Comparison::Difference) if self.limit == 0.0 => {
                format!("no {}", if self.is_upper { "more" } else { less })
            }
            Some(Comparison::Difference) => {
                let limit = self.rounded(3);
                let is_lower_cost = limit < 0.0;
                let side = if is_lower_cost == self.is_upper {
                    "at least"
                } else {
                    "at most"
                };
                let word = if is_lower_cost { less } else { "more" };
                format!("{side} {} {word}", significant(limit.abs(), 3))
            }
            None => self.format(&Format::Plain),
        };
        format!("{number} {unit}")
    }
}

/// Describes a part in plain text if runs that did not reach its target leave it without an estimate.
pub fn describe_bound(manifest: &Manifest, test: &Test, part: &Part) -> Option<String> {
    let target = manifest.target_of(test)?;
    match (Bound::of(manifest, test, part), &test.measured) {
        (Some(bound), Some(phrase)) => Some(super::with_number(phrase, |it| bound.format(it))),
        (Some(bound), None) => Some(bound.in_words(test.statistic.comparison(), &target.unit)),
        (None, _) => {
            (part.n > 0 && !part.estimate.is_finite()).then(|| "no finite estimate".to_owned())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bound_is_rounded_outwards_and_said_in_words() {
        let (ratio, difference) = (Some(Comparison::Ratio), Some(Comparison::Difference));
        for (limit, is_upper, comparison, text) in [
            (15.0 / 101.0, true, ratio, "at least 6.7× fewer steps"),
            (1.0 / 6.79, true, ratio, "at least 6.7× fewer steps"),
            (0.25, true, ratio, "at least 4× fewer steps"),
            (0.8004, true, ratio, "at least 19.9 % fewer steps"),
            (1.3, true, ratio, "at most 30 % more steps"),
            (6.79, false, ratio, "at least 6.7× more steps"),
            (-13.29, true, difference, "at least 13.2 fewer steps"),
            (2.001, true, difference, "at most 2.01 more steps"),
            (13.29, false, difference, "at least 13.2 more steps"),
            (-2.001, false, difference, "at most 2.01 fewer steps"),
            (0.0, true, difference, "no more steps"),
            (0.0, false, difference, "no fewer steps"),
            (101.0, false, None, "at least 101 steps"),
        ] {
            let bound = Bound { limit, is_upper };
            assert_eq!(bound.in_words(comparison, "steps"), text);
        }

        let (limit, is_upper) = (0.1, true);
        let text = Bound { limit, is_upper }.in_words(ratio, "time");
        assert_eq!(text, "at least 10× less time");
    }
}
