//! A race's resolution: the largest speed-up that cheap changes gain over its strong Adam.

use kit_race::names::STRONG_ADAM;

use super::comparison::corrected;
use super::runs::{Runs, replicate_scores};
use super::speedup::ReferenceCurve;
use super::{Leaderboard, RECIPE_RUNS, RECIPES_REFERENCE_RUNS};
use crate::results::Report;

/// The confidence level of all recipes' intervals together.
const LEVEL: f64 = 0.95;

impl Leaderboard<'_> {
    /// States the resolution, if the report has the experiments that measure it.
    pub(super) fn resolution(&self, report: &Report) -> Option<String> {
        let mut recipes = Runs::new(report.tables.get(RECIPE_RUNS)?, "method").0;
        let own = recipes.remove(STRONG_ADAM)?;
        let longer = Runs::new(report.tables.get(RECIPES_REFERENCE_RUNS)?, "factor");
        let curve = ReferenceCurve::new(&own.iter().collect::<Vec<_>>(), &longer)?;
        let total = |scores: &[f64]| scores.iter().sum::<f64>();
        let best = recipes
            .values()
            .map(replicate_scores)
            .max_by(|a, b| total(a).total_cmp(&total(b)))?;
        let gain = curve.speedup(&best, corrected(LEVEL, recipes.len()));
        let (count, adam) = (recipes.len(), self.name(STRONG_ADAM));
        Some(format!(
            "On new seeds at size quick, the best of {count} combinations of cheap changes has a speed-up of {} over {adam}. \
             A lead of that size is no evidence of a better method.",
            gain.text
        ))
    }
}
