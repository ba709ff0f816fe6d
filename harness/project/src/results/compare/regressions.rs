//! Finds what got worse between two sets of reports.

use harness_core::claims::Verdict;
use harness_report::Pair;

use crate::workspace::plugin::Plugin;

/// The result of a search for regressions.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Regressions {
    /// One sentence for each score that fell significantly, each claim that is no longer reproduced, and
    /// each report or entry that only the earlier side has.
    pub found: Vec<String>,
    /// The number of scores and verdicts that both sides have.
    pub compared: usize,
    /// One sentence for each comparison that could not have found a regression.
    pub undecided: Vec<String>,
}

impl Regressions {
    pub(super) fn new(
        plugins: &[&dyn Plugin],
        pairs: &[Pair<'_>],
        missing_reports: &[String],
    ) -> Self {
        let mut regressions = Self::default();
        for pair in pairs {
            let check = plugins.iter().find_map(|plugin| plugin.check_pair(pair));
            let check = check.unwrap_or_default();
            regressions.add_verdicts(pair, &check.replaced_claims);
            regressions.compared += check.compared;
            regressions.found.extend(check.found);
            regressions.undecided.extend(check.undecided);
        }
        let missing = missing_reports.iter();
        let missing = missing.map(|paper| format!("{paper}: the later report is missing."));
        regressions.found.extend(missing);
        regressions
    }

    /// Returns whether something was compared, every comparison could have failed, and nothing got worse.
    pub const fn is_success(&self) -> bool {
        self.compared > 0 && self.found.is_empty() && self.undecided.is_empty()
    }

    fn add_verdicts(&mut self, pair: &Pair<'_>, replaced: &[String]) {
        for (claim, was) in &pair.was.verdicts {
            let Some(is) = pair.is.verdicts.get(claim) else {
                continue;
            };
            let is_tested = [was, is]
                .iter()
                .all(|verdict| *verdict != Verdict::Untested.name());
            if !is_tested || replaced.contains(claim) {
                continue;
            }

            self.compared += 1;
            if was == Verdict::Reproduced.name() && is == Verdict::NotReproduced.name() {
                let paper = &pair.paper;
                self.found
                    .push(format!("{paper}: claim {claim} is no longer reproduced."));
            }
        }
    }
}
