//! Replicates that are copies of one run, and so give no confidence interval.

use harness_core::statistics::mean;
use kit_race::MAX_SCORE;

use super::runs::{differences, replicate_scores};
use super::{Comparison, Leaderboard};

/// The relative spread up to which replicates count as identical: rounding in single precision.
const ROUNDING: f64 = 1e-5;

/// Returns whether there are several values, and all are equal apart from rounding.
fn is_constant(values: &[f64]) -> bool {
    let centre = mean(values);
    values.len() > 1
        && values
            .iter()
            .all(|value| (value - centre).abs() <= ROUNDING * centre.abs())
}

impl Leaderboard<'_> {
    /// Returns whether the problem is a user's. The race's own problems differ between seeds by construction.
    pub(super) fn is_own_problem(&self) -> bool {
        self.problems.iter().any(|id| kit_race::names::is_entry(id))
    }

    /// Returns whether two methods' paired scores show nothing of the variance of their difference.
    pub(super) fn lacks_variance(&self, first: &[f64], second: &[f64]) -> bool {
        let leads = differences(first, second);
        // One method always solves the problem and the other always fails.
        let is_at_limits = !self.is_linear() && mean(&leads).abs() >= MAX_SCORE;
        let is_repeated = is_constant(&leads) || is_constant(first) && is_constant(second);
        self.is_own_problem() && is_repeated && !is_at_limits
    }

    /// Returns whether every method repeats one score, other than that of a failure or an exact solution.
    pub(super) fn has_identical_replicates(&self) -> bool {
        let scores: Vec<_> = self.runs.0.values().map(replicate_scores).collect();
        let is_inside = |score: f64| score > 0.0 && (self.is_linear() || score < MAX_SCORE);
        self.is_own_problem()
            && scores.iter().all(|scores| is_constant(scores))
            && scores.iter().any(|scores| is_inside(mean(scores)))
    }

    /// Explains the comparisons that have no confidence interval.
    pub(super) fn variance_caveat(&self) -> Option<String> {
        let remedy = "Remove any fixed seed from the problem, and shuffle its training data.";
        if self.has_identical_replicates() {
            return Some(format!(
                "All {} replicates give identical results, so they count as one run and decide no comparison. \
                 {remedy}",
                self.replicates
            ));
        }

        let with_recipe = self.recipe_comparisons();
        let rows = self.comparisons.iter().chain(&self.entry_comparisons);
        let Comparison {
            entry, baseline, ..
        } = rows.chain(&with_recipe).find(|row| row.lacks_variance)?;
        Some(format!(
            "The difference between {entry} and {baseline} is identical in all replicates, so its variance is \
             unknown and the comparison is undecided. {remedy} A coarse metric needs more validation data."
        ))
    }
}
