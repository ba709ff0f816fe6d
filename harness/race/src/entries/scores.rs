//! Puts the scores of a race on one scale.

use harness_core::RunTable;
use kit_race::names::{GAIN, LINEAR, RULES, SCORE};

/// Scores all runs on a user's model by their gain if one has no logarithmic score. A cell cannot do that itself,
/// because another method's loss may be the one that turns negative.
pub fn unify_scores(table: &mut RunTable) {
    let has_linear_score = table
        .runs()
        .iter()
        .map(|run| &run.records.scalars)
        .take_while(|scalars| scalars.contains_key(RULES))
        .any(|scalars| scalars.contains_key(LINEAR));
    if !has_linear_score {
        return;
    }

    let mut runs = table.runs().to_vec();
    for scalars in runs.iter_mut().map(|run| &mut run.records.scalars) {
        if let Some(gain) = scalars.get(GAIN).copied() {
            scalars.extend([(SCORE.to_owned(), gain), (LINEAR.to_owned(), 1.0)]);
        }
    }
    *table = RunTable::new(runs);
}
