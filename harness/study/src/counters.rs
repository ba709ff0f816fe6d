//! Finds how long a run trained, in every unit that it logs. The audit compares runs in the unit on which they agree.

use std::collections::BTreeMap;

use harness_study_core::Field;

use crate::STEPS;
use crate::output::{Output, is_called};

/// Counters of training besides the usual names of steps.
const AMOUNTS: [&str; 6] = [
    "tokens",
    "num-input-tokens-seen",
    "samples",
    "examples",
    "timesteps",
    "frames",
];

/// Less usual names of steps. They often mean something else, so they count only if they increase with each value.
const OTHER_STEPS: [&str; 21] = [
    "steps",
    "global-steps",
    "train-step",
    "train-global-step",
    "eval-step",
    "iter-num",
    "total-steps",
    "timesteps",
    "total-timesteps",
    "update",
    "updates",
    "num-updates",
    "iterations",
    "iters",
    "itr",
    "it",
    "epochs",
    "ep",
    "episodes",
    "generation",
    "batch",
];

/// The names of the counters in `[10]` and `[10/50]`.
pub(super) const BRACKETED: &str = "[n]";
pub(super) const FRACTION: &str = "[n/total]";

/// The highest value of each counter, by the script's name for it.
pub(super) type Lengths = BTreeMap<String, f64>;

/// Returns all names that steps may have, most likely first.
pub(super) fn step_names() -> impl Iterator<Item = &'static str> {
    STEPS.into_iter().chain(OTHER_STEPS)
}

/// Returns the names of the counters that measure how long a run trained.
pub(super) fn length_names() -> impl Iterator<Item = &'static str> {
    STEPS.into_iter().chain(AMOUNTS)
}

/// Returns the position of a column's name among the [`step_names`].
pub(super) fn step_rank(path: &str) -> Option<usize> {
    let name = Field::name_of(path.rsplit('.').next().unwrap_or(path));
    step_names().position(|step| step == name)
}

/// Returns whether a column has the usual name of a counter.
pub(super) fn is_counter(column: &str) -> bool {
    let name = Field::name_of(column);
    length_names().any(|usual| usual == name)
}

/// Returns the lengths in a run's columns. `step` is the study's own counter, if it names one.
pub(super) fn in_columns(output: &Output, step: Option<&str>) -> Lengths {
    output
        .names()
        .filter_map(|path| {
            let last = path.rsplit('.').next().unwrap_or(path);
            let name = step
                .filter(|step| is_called(path, step))
                .or(is_counter(last).then_some(last))?;
            Some((name.to_owned(), length(&output.values(path))?))
        })
        .collect()
}

/// Returns a counter's highest value. `None` if it never advances, like an echoed setting, or if it starts again, like
/// the batches of each epoch.
pub(super) fn length(values: &[f64]) -> Option<f64> {
    let first = *values.first()?;
    let later = &values[values.iter().position(|value| *value > first)?..];
    let highest = later.iter().copied().fold(first, f64::max);
    (highest.is_finite() && later.iter().all(|value| *value > first)).then_some(highest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_counters_that_advance_through_the_run_give_a_length() {
        let log = "samples: 500\nEpoch [1/3] iter 0\nEpoch [1/3] iter 9 global_step=10\nEpoch [2/3] iter 0\n\
                   Epoch [3/3] iter 9 global_step=30 2ms/step 7\nbest: Epoch 2";
        let expected = [("Epoch".to_owned(), 3.0), ("global_step".to_owned(), 30.0)];
        let patterns =
            crate::log::Patterns::new(&harness_study_core::Study::default(), &[]).unwrap();
        assert_eq!(
            patterns.read(log.as_bytes()).unwrap().lengths,
            Lengths::from(expected)
        );
        let table = Output::parse(b"epoch,n,loss\n0,5,1\n0,9,1\n", None).unwrap();
        assert_eq!(
            in_columns(&table, Some("n")),
            Lengths::from([("n".to_owned(), 9.0)])
        );
    }
}
