//! Checks a mean of ratios against their geometric mean.
//!
//! The mean of a/b and the mean of b/a both exceed 1 if a and b are equally distributed, so each method seems worse than
//! the other. The geometric mean treats both alike.

use super::finding::{Finding, Measured, Measurement};
use super::judge::{index_of, judge_claim};
use super::looks::Design;
use crate::model::{Claim, Comparison, Estimand, Manifest, Test};
use crate::size::Size;

impl Manifest {
    /// Returns a claim's finding if its means of ratios were geometric; `None` if it has no such mean.
    pub fn geometric_finding(
        &self,
        size: Size,
        claim: &Claim,
        measurements: &[Measurement],
    ) -> Option<Finding> {
        if !claim.tests.iter().any(is_mean_of_ratios) {
            return None;
        }
        let rows = measurements.iter().filter(|row| row.claim == claim.id);
        let mut rows: Vec<_> = rows
            .filter(|row| row.kind.affects_verdict())
            .cloned()
            .collect();

        let mut logarithmic = claim.clone();
        logarithmic.controls.clear();
        for test in logarithmic
            .tests
            .iter_mut()
            .filter(|it| is_mean_of_ratios(it))
        {
            let mut numbers: Vec<(bool, &mut f64)> = Vec::new();
            for row in rows.iter_mut().filter(|row| row.test == test.name) {
                let is_own = row.is_claim();
                if let Measured::Number(number) = &mut row.value {
                    numbers.push((is_own, number));
                }
            }
            // Only a target's ratio of 0 has a meaning on this scale: its baseline never arrived.
            let has_no_logarithm = numbers.iter().any(|(is_own, it)| *is_own && **it <= 0.0);
            if has_no_logarithm && self.target_of(test).is_none() {
                continue;
            }

            let limits = [&mut test.criterion.low, &mut test.criterion.high];
            let numbers = numbers.into_iter().map(|(_, number)| number);
            for number in numbers.chain(limits).filter(|it| !it.is_nan()) {
                *number = libm::log(number.max(0.0));
            }
        }

        let design = Design::new(self, size);
        Some(judge_claim(&design, &logarithmic, &index_of(&rows)))
    }
}

fn is_mean_of_ratios(test: &Test) -> bool {
    let is_ratio = test.statistic.comparison() == Some(Comparison::Ratio);
    is_ratio && test.estimand == Estimand::Mean && test.criterion.high > 0.0
}
