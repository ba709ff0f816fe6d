//! The words that say whether a run finished.

use harness_core::manifest::Study;

use crate::names::is_in;

// The states of Weights & Biases, MLflow, Optuna, Ray Tune, Slurm and solvers, in the form of `Study::name_of`.
const FINISHED: &str = "complete completed converged done early-stopped finished ok optimal solved succeeded success \
    successful terminated";
const ONGOING: &str = "paused pending queued running scheduled waiting";
const FAILED: &str = "aborted canceled cancelled crash crashed dnf error errored fail failed failure interrupted killed \
    memout node-fail oom oot out-of-memory out-of-time preempted pruned t-o time-out timed-out timeout";

/// The state of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    Finished,
    Ongoing,
    Failed,
}

impl State {
    /// Returns the meaning that a study declares for a word, or else its usual one.
    pub(crate) fn of(word: &str, study: &Study) -> Option<Self> {
        let is_listed =
            |words: &[String]| words.iter().any(|other| other.eq_ignore_ascii_case(word));
        if is_listed(&study.unfinished) {
            Some(Self::Failed)
        } else if is_listed(&study.finished) {
            Some(Self::Finished)
        } else {
            Self::usual(word)
        }
    }

    /// Returns the usual meaning of a word, which may follow the name of its type, as in `TrialState.COMPLETE`.
    pub(crate) fn usual(word: &str) -> Option<Self> {
        if !word.starts_with(char::is_alphabetic) {
            return None;
        }
        let word = Study::name_of(word.rsplit('.').next()?);
        let lists = [
            (FINISHED, Self::Finished),
            (ONGOING, Self::Ongoing),
            (FAILED, Self::Failed),
        ];
        let (_, state) = lists.into_iter().find(|(words, _)| is_in(words, &word))?;
        Some(state)
    }
}
