//! The names under which a race's cells store their results, shared with the reports.

use std::fmt;

/// log₁₀(initial error / final error), clamped.
pub const SCORE: &str = "score";

/// The final validation loss, in races that score it.
pub const LOSS: &str = "loss";

/// The test accuracy of the answer.
pub const ACCURACY: &str = "test:accuracy";

/// The number of final runs beyond the first. The score, the loss and the curve are means over all.
pub const FURTHER_RUNS: &str = "score:further-runs";

/// The number of final runs that diverged.
pub const DIVERGED: &str = "end:diverged";

/// The number of final runs that exceeded their budget before they had a point to score.
pub const OVERSPENT: &str = "end:overspent";

/// The number of final runs that asked for more than their budget, and were scored at the last point paid for.
pub const TRUNCATED: &str = "end:truncated";

/// The number of the cell's runs that ended in a numerical exception.
pub const NUMERICAL_ERRORS: &str = "end:numerical-errors";

/// 1 if all replicates share one tuning.
pub const TUNED_ONCE: &str = "tuning:once";

/// The final value of a workload's own metric.
pub const FINAL_METRIC: &str = "end:metric";

/// The [`Scalar::TrialResult`] that holds that metric, and the key of its display name.
pub const METRIC: &str = "metric";

/// A workload's validation loss before training.
pub const INITIAL_LOSS: &str = "start:loss";

/// The improvement of a workload's metric, or else of its loss, from the start of a run to its end.
pub const GAIN: &str = "score:gain";

/// 1 if a run has no logarithmic score, so that [`GAIN`] must score all runs of its race.
pub const LINEAR: &str = "score:linear";

/// The version of the rules. Scores under different rules are not comparable.
pub const RULES: &str = "score:rules";

/// The best trial's improvement as a fraction of the initial value, if it is suspiciously small.
pub const BARELY_LEARNS: &str = "tuning:barely-learns";

/// The [`Scalar::TrialResult`] that holds the step at which a hopeless trial was stopped.
pub const STOPPED_AT: &str = "stopped_at";

/// The method that runs a workload's own recipe.
pub const RECIPE: &str = "recipe";

/// The baseline with the best known recipe for Adam. A race that has it says first whether an entry beats it.
pub const STRONG_ADAM: &str = "strong-adam";

/// Returns how clearly a setting's name marks the step size, with 0 for the clearest; `None` for other names.
pub fn step_size_rank(name: &str) -> Option<u8> {
    let name = name.to_lowercase().replace('-', "_");
    let name = name.trim_end_matches(|c: char| c.is_ascii_digit() || c == '_');
    let has_word = |word| name.split('_').any(|part| part == word);
    match name.replace('_', "").as_str() {
        "rate" | "lr" | "learningrate" | "stepsize" | "step" | "eta" | "η" => Some(0),
        _ if has_word("lr") || name.ends_with("learning_rate") || has_word("step") => Some(1),
        "alpha" | "α" | "gamma" | "γ" | "scale" | "baserate" | "maxrate" | "peakrate" => Some(2),
        _ => None,
    }
}

/// Separates the name of a user's method or problem from its digest.
const SEPARATOR: char = '+';

/// Returns the axis value of a user's method or problem, `NAME+DIGEST`.
pub(crate) fn entry_id(name: &str, digest: &str) -> String {
    format!("{name}{SEPARATOR}{digest}")
}

/// Returns whether an axis value names a user's method or problem.
pub fn is_entry(id: &str) -> bool {
    id.contains(SEPARATOR)
}

/// Returns an axis value without an entry's digest.
pub fn short_name(id: &str) -> &str {
    id.split_once(SEPARATOR).map_or(id, |(name, _)| name)
}

/// A scalar that describes tuning. Trials are numbered from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Scalar<'a> {
    /// The best value of a numeric parameter.
    Tuned(&'a str),
    /// −1 or 1 if that value is the lowest or highest one tried, otherwise 0.
    Edge(&'a str),
    /// 1 for the best choice of a categorical parameter.
    Chosen(&'a str, &'a str),
    /// The final error of a trial; infinite if it diverged.
    TrialError(usize),
    /// A trial's value of a numeric parameter.
    TrialValue(usize, &'a str),
    /// 1 for a trial's choice of a categorical parameter.
    TrialChoice(usize, &'a str, &'a str),
    /// A further result of a trial: [`METRIC`] or [`STOPPED_AT`].
    TrialResult(usize, &'a str),
    /// 1 if all trials had the same value of a parameter that has several.
    Untried(&'a str),
}

impl<'a> Scalar<'a> {
    /// Parses the name of a scalar; `None` for any other scalar.
    pub fn parse(text: &'a str) -> Option<Self> {
        Some(match text.split_once(':')? {
            ("tuned", name) => Self::Tuned(name),
            ("edge", name) => Self::Edge(name),
            ("untried", name) => Self::Untried(name),
            ("trial-result", rest) => {
                let (trial, name) = rest.split_once(':')?;
                Self::TrialResult(trial.parse().ok()?, name)
            }
            ("chosen", setting) => {
                let (name, choice) = setting.split_once('=')?;
                Self::Chosen(name, choice)
            }
            ("trial", rest) => {
                let Some((trial, setting)) = rest.split_once(':') else {
                    return rest.parse().ok().map(Self::TrialError);
                };
                let trial = trial.parse().ok()?;
                match setting.split_once('=') {
                    Some((name, choice)) => Self::TrialChoice(trial, name, choice),
                    None => Self::TrialValue(trial, setting),
                }
            }
            _ => return None,
        })
    }
}

impl fmt::Display for Scalar<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Tuned(name) => write!(f, "tuned:{name}"),
            Self::Edge(name) => write!(f, "edge:{name}"),
            Self::Chosen(name, choice) => write!(f, "chosen:{name}={choice}"),
            Self::Untried(name) => write!(f, "untried:{name}"),
            Self::TrialResult(trial, name) => write!(f, "trial-result:{trial}:{name}"),
            Self::TrialError(trial) => write!(f, "trial:{trial}"),
            Self::TrialValue(trial, name) => write!(f, "trial:{trial}:{name}"),
            Self::TrialChoice(trial, name, choice) => write!(f, "trial:{trial}:{name}={choice}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stored_names_parse_and_print_alike_whatever_a_choice_contains() {
        for (text, scalar) in [
            ("tuned:rate", Scalar::Tuned("rate")),
            ("edge:rate", Scalar::Edge("rate")),
            ("chosen:kind=a=b:c", Scalar::Chosen("kind", "a=b:c")),
            ("untried:eps", Scalar::Untried("eps")),
            ("trial-result:2:metric", Scalar::TrialResult(2, METRIC)),
            ("trial:12", Scalar::TrialError(12)),
            ("trial:3:step-size", Scalar::TrialValue(3, "step-size")),
            ("trial:3:kind=1:2=", Scalar::TrialChoice(3, "kind", "1:2=")),
        ] {
            assert_eq!(Scalar::parse(text), Some(scalar));
            assert_eq!(scalar.to_string(), text);
        }
        for other in [SCORE, ACCURACY, DIVERGED, TUNED_ONCE, "trial:x"] {
            assert_eq!(Scalar::parse(other), None);
        }
    }
}
