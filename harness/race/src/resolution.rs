//! A race's resolution: the largest speed-up that cheap changes gain over its strong Adam.

use harness_report::Report;
use kit_race::names::STRONG_ADAM;

use super::comparison::corrected;
use super::runs::{Runs, replicate_scores};
use super::speedup::ReferenceCurve;
use super::{Leaderboard, RECIPE_RUNS, RECIPES_REFERENCE_RUNS, Standing};

/// The confidence level of all recipes' intervals together.
const LEVEL: f64 = 0.95;

impl Leaderboard<'_> {
    /// States the resolution that the manifest gives. An entry's run does not measure it again.
    pub(super) fn stated_resolution(&self) -> Option<String> {
        Some(format!(
            "The race's resolution is {:.2}×: on its own problem, cheap changes to {} gain that much.",
            self.resolution?,
            self.name(STRONG_ADAM)
        ))
    }

    /// Compares the resolution with an entry's lead over one baseline, or else over the best one.
    pub(super) fn resolution_remark(
        &self,
        entry: &Standing,
        baseline: Option<&str>,
    ) -> Option<String> {
        let resolution = self.resolution?;
        let mut baselines = self.standings.iter().filter(|row| !row.is_entry);
        // A lead over weaker baselines alone says nothing.
        let is_comparable =
            !self.is_own_problem() && baselines.clone().any(|row| row.id == STRONG_ADAM);
        let opponent = baselines.find(|row| baseline.is_none_or(|id| row.id == id))?;

        let lead = match [entry, opponent].map(|row| row.speedup.as_ref()?.estimate) {
            [Some(of_entry), Some(of_opponent)] if is_comparable => of_entry / of_opponent,
            _ => return self.stated_resolution(),
        };
        let (relation, conclusion) = if lead > resolution {
            ("exceeds", "")
        } else {
            (
                "is within",
                ": cheap changes to Adam's settings gain as much",
            )
        };
        Some(format!(
            "Its lead of {lead:.2}× over {} {relation} the race's resolution of {resolution:.2}×{conclusion}.",
            self.name(&opponent.id)
        ))
    }

    /// States the resolution with its interval, if the report has the experiments that measure it.
    pub(super) fn measured_resolution(&self, report: &Report) -> Option<String> {
        let mut recipes = Runs::new(report.tables.get(RECIPE_RUNS)?, "method").0;
        let adam_runs = recipes.remove(STRONG_ADAM)?;
        let longer = Runs::new(report.tables.get(RECIPES_REFERENCE_RUNS)?, "factor");
        let curve = ReferenceCurve::new(&adam_runs.iter().collect::<Vec<_>>(), &longer)?;

        let total = |scores: &[f64]| scores.iter().sum::<f64>();
        let best = recipes
            .values()
            .map(replicate_scores)
            .max_by(|a, b| total(a).total_cmp(&total(b)))?;
        let gain = curve.speedup(&best, corrected(LEVEL, recipes.len()));

        let count = recipes.len();
        let adam = self.name(STRONG_ADAM);
        Some(format!(
            "On new seeds at size quick, the best of {count} combinations of cheap changes has a speed-up of {} over {adam}. \
             A lead of that size is no evidence of a better method.",
            gain.text
        ))
    }
}
