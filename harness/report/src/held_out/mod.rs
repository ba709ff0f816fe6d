//! The results of held-out problems: their looks, their stored table, and their counts in words.

mod looks;
mod miss;
mod part;
mod summary;
mod table;

use harness_core::claims::Verdict;
use harness_core::manifest::HeldOutProblem;

pub use self::looks::{Judged, LOOKS, at_look, take_looks};
pub(crate) use self::part::{measured_and_criterion, recorded_part};
pub use self::summary::{Entry, Summary};
pub use self::table::{RunLabels, append_look, read_runs};
use crate::templates::code;

/// The `first_setting` of a run whose tests or experiments have changed, but whose problem has not.
pub const SAME_SETTING: &str = "the same setting";

/// Returns the word for a run's result in tables and JSON. It is stored, so it cannot change.
const fn result_name(result: Verdict) -> &'static str {
    match result {
        Verdict::Reproduced => "held",
        Verdict::NotReproduced => "failed",
        Verdict::Inconclusive => "inconclusive",
        Verdict::Untested => "not tested",
    }
}

/// Returns the word for a run's outcome on pages and in the terminal.
const fn outcome_name(outcome: Verdict) -> &'static str {
    match outcome {
        Verdict::Reproduced => "passed",
        other => result_name(other),
    }
}

/// Lists what a problem changes in Markdown, as the options of a run would spell it.
pub fn setting(problem: &HeldOutProblem) -> String {
    let axes = problem.set.iter().map(|new| {
        let values: Vec<String> = new.values.iter().map(ToString::to_string).collect();
        (new.key(), values.join(","))
    });
    let replicates = problem
        .replicates
        .map(|count| ("replicates".to_owned(), count.to_string()));
    let all = axes.chain(problem.data.clone()).chain(replicates);
    let spans: Vec<String> = all
        .map(|(key, value)| code(&format!("{key}={value}")))
        .collect();
    spans.join(", ")
}
