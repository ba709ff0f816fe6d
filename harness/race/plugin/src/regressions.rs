//! Finds the scores that got worse between two reports of a race.

use harness_project::plugin::PairCheck;
use harness_race::ScoreChanges;
use harness_report::Pair;

/// Finds a regression for each method whose score fell or whose runs are missing. A change of scoring rules, or too
/// few replicates, leaves the check undecided. Returns `None` unless the reports are of a race.
pub(crate) fn check(pair: &Pair<'_>) -> Option<PairCheck> {
    let scores = ScoreChanges::of_pair(pair)?;
    let race = &pair.paper;
    let claims = pair.was.verdicts.keys();
    let mut check = PairCheck {
        replaced_claims: claims
            .filter(|id| ScoreChanges::replaces_claim(id))
            .cloned()
            .collect(),
        ..PairCheck::default()
    };

    check.compared += scores.changes.len();
    if scores.has_other_rules {
        check.undecided.push(format!(
            "{race}: the two reports were scored by different rules; race both sides with one version of the \
             program and one metric."
        ));
    }

    let undecided = scores.changes.iter().filter(|change| change.is_undecided());
    check.undecided.extend(undecided.map(|change| {
        format!(
            "{race}: the score of {} went from {:.3} to {:.3}, and {} replicates cannot rule out a fall by half; \
             use a larger `--size` or more `--replicates`.",
            change.method, change.was, change.is, change.replicates
        )
    }));

    let fallen = scores.changes.iter().filter(|change| change.has_fallen());
    check.found.extend(fallen.map(|change| {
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

    check.found.extend(scores.missing.iter().map(|method| {
        format!(
            "{race}: the later report has no runs of {method} to compare; use the same names, problems \
             and budgets on both sides."
        )
    }));
    Some(check)
}
