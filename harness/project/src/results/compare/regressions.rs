//! Finds what got worse between two sets of reports.

use harness_core::claims::Verdict;
use harness_race::ScoreChanges;
use harness_report::Pair;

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
    pub(super) fn new(pairs: &[Pair<'_>], missing_reports: &[String]) -> Self {
        let mut regressions = Self::default();
        for pair in pairs {
            let scores = ScoreChanges::of_pair(pair);
            regressions.add_verdicts(pair, scores.is_some());
            regressions.add_scores(&pair.paper, &scores.unwrap_or_default());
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

    fn add_verdicts(&mut self, pair: &Pair<'_>, is_race: bool) {
        for (claim, was) in &pair.was.verdicts {
            let Some(is) = pair.is.verdicts.get(claim) else {
                continue;
            };
            let is_tested = [was, is]
                .iter()
                .all(|verdict| *verdict != Verdict::Untested.name());
            if !is_tested || is_race && ScoreChanges::replaces_claim(claim) {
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

    /// Records a regression for each method whose score fell or whose runs are missing. A change of
    /// scoring rules, or too few replicates, is recorded as undecided.
    fn add_scores(&mut self, race: &str, scores: &ScoreChanges) {
        self.compared += scores.changes.len();
        if scores.has_other_rules {
            self.undecided.push(format!(
                "{race}: the two reports were scored by different rules; race both sides with one version of the \
                 program and one metric."
));
        }

        let undecided = scores.changes.iter().filter(|change| change.is_undecided());
        self.undecided.extend(undecided.map(|change| {
            format!(
                "{race}: the score of {} went from {:.3} to {:.3}, and {} replicates cannot rule out a fall by half; \
                 use a larger `--size` or more `--replicates`.",
                change.method, change.was, change.is, change.replicates
            )
        }));

        let fallen = scores.changes.iter().filter(|change| change.has_fallen());
        self.found.extend(fallen.map(|change| {
            let drop = change.was - change.is;
            // Show two digits of even a small drop.
            let decimals = (2..12).find(|n| drop * 10_u64.pow(*n) as f64 >= 10.0);
            let decimals = decimals.unwrap_or(12) as usize;
            format!(
                "{race}: the score of {} fell from {:.decimals$} to {:.decimals$}, by {drop:.decimals$} \
                 [{:.decimals$}, {:.decimals$}].",
                change.method, change.was, change.is, -change.high, -change.low
            )
        }));

        self.found.extend(scores.missing.iter().map(|method| {
            format!(
                "{race}: the later report has no runs of {method} to compare; use the same names, problems \
                 and budgets on both sides."
            )
        }));
    }
}
