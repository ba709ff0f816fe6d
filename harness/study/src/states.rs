//! Reads from a column whether a run finished. Tables and the files of scripts follow the same rules.

use harness_core::Value;
use harness_study_core::{Field, Flag, FlagKind, Study};

use crate::columns::number;
use crate::counters::{is_counter, step_rank};
use crate::names::{Convention, Name, is_in};

// The states of Weights & Biases, MLflow, Optuna, Ray Tune, Slurm and solvers, in the form of `Field::name_of`.
const SUCCEEDED: &str =
    "complete completed converged done finished ok optimal solved succeeded success successful";
/// The words for a finished run that some programs use for a killed one.
const ENDED: &str = "early-stopped terminated";
const ONGOING: &str = "paused pending queued running scheduled waiting";
const FAILED: &str = "aborted canceled cancelled crash crashed dnf error errored fail failed failure interrupted killed \
    memout node-fail oom oot out-of-memory out-of-time preempted pruned t-o time-out timed-out timeout";
/// The length of the longest value that a report quotes.
const MAX_QUOTED: usize = 100;
/// The length from which a word with a digit may be a key or an identifier.
const KEY_LENGTH: usize = 20;

/// The state of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    Finished,
    Ongoing,
    Failed,
}

impl State {
    /// Returns the usual meaning of a word.
    pub(crate) fn usual(word: &str) -> Option<Self> {
        let word = plain_word(word)?;
        let lists = [
            (SUCCEEDED, Self::Finished),
            (ENDED, Self::Finished),
            (ONGOING, Self::Ongoing),
            (FAILED, Self::Failed),
        ];
        let (_, state) = lists.into_iter().find(|(words, _)| is_in(words, &word))?;
        Some(state)
    }

    const fn finished_if(has_succeeded: bool) -> Self {
        if has_succeeded {
            Self::Finished
        } else {
            Self::Failed
        }
    }
}

/// Returns a word in the form of the lists. It may follow the name of its type, as in `TrialState.COMPLETE`.
fn plain_word(word: &str) -> Option<String> {
    let last = word.rsplit('.').next()?;
    word.starts_with(char::is_alphabetic)
        .then(|| Field::name_of(last))
}

/// Parses a boolean. `0.0` is none, because it may be a rate.
pub(crate) fn boolean(cell: &str) -> Option<bool> {
    match cell.to_ascii_lowercase().as_str() {
        "true" | "yes" | "1" => Some(true),
        "false" | "no" | "0" => Some(false),
        _ => None,
    }
}

/// Returns a cell as flags and the entries `COLUMN=VALUE` spell it. A text that may be a path, an address or a key
/// becomes a digest, because reports quote flags.
fn flag_value(cell: &str) -> String {
    if let Some(value) = number(cell).filter(|value| value.is_finite()) {
        return Value::from(value).to_string();
    }

    let is_key = |word: &str| word.len() >= KEY_LENGTH && word.contains(char::is_numeric);
    let is_private = cell.len() > MAX_QUOTED
        || cell.contains(|c: char| c.is_control() || "/\\@`\"".contains(c))
        || cell.split(' ').any(is_key);
    if is_private {
        let digest = blake3::hash(cell.as_bytes()).to_hex();
        format!("{}{}", Flag::DIGEST, &digest[..6])
    } else {
        cell.to_owned()
    }
}

/// A column that a study does not use, as a source of states.
#[derive(Clone, Copy)]
pub(crate) struct Status<'a> {
    study: &'a Study,
    pub(crate) column: &'a str,
    /// The meaning that its name gives to its cells.
    convention: Option<Convention>,
}

impl<'a> Status<'a> {
    /// `is_one_boolean` returns whether the column holds one boolean for each run. Otherwise a column such as `success`
    /// is a measurement, as for each episode of an agent.
    pub(crate) fn new(
        study: &'a Study,
        column: &'a str,
        is_one_boolean: impl FnOnce() -> bool,
    ) -> Self {
        let convention = Name::new(column).convention();
        Self {
            study,
            column,
            convention: convention.filter(|it| !it.is_boolean() || is_one_boolean()),
        }
    }

    /// Returns the values that the entries `COLUMN=VALUE` of a list give for this column.
    fn declared(self, list: &'a [String]) -> impl Iterator<Item = &'a str> {
        list.iter()
            .filter_map(move |entry| entry.strip_prefix(self.column)?.strip_prefix('='))
    }

    fn is_declared(self, list: &'a [String], cell: &str) -> bool {
        self.declared(list).any(|value| value == flag_value(cell))
    }

    fn is_listed(self, list: &[String], cell: &str) -> bool {
        let is_cell = |word: &String| word.eq_ignore_ascii_case(cell) || *word == flag_value(cell);
        self.convention.is_some() && list.iter().any(is_cell)
    }

    /// Returns whether any of its cells can give a state.
    pub(crate) fn gives_states(self) -> bool {
        let lists = [&self.study.finished, &self.study.unfinished];
        self.convention.is_some() || lists.iter().any(|it| self.declared(it).next().is_some())
    }

    /// Returns the meaning that the study declares for a cell, or else its usual one.
    pub(crate) fn state(self, cell: &str) -> Option<State> {
        let (finished, unfinished) = (&self.study.finished, &self.study.unfinished);
        if self.is_declared(unfinished, cell) || self.is_listed(unfinished, cell) {
            return Some(State::Failed);
        }
        if self.is_declared(finished, cell) || self.is_listed(finished, cell) {
            return Some(State::Finished);
        }
        if self.declared(finished).next().is_some() {
            return Some(State::Ongoing);
        }

        match self.convention? {
            // Slurm writes the exit code and the signal, as in `0:0`.
            Convention::ExitCode if cell.split(':').all(|it| it.parse::<f64>().is_ok()) => {
                Some(State::finished_if(cell.chars().all(|c| "0.:".contains(c))))
            }
            Convention::Words | Convention::ExitCode => State::usual(cell),
            Convention::Success => boolean(cell).map(State::finished_if),
            Convention::Failure => boolean(cell).map(|has_failed| State::finished_if(!has_failed)),
        }
    }

    /// Returns whether a cell should give a state, but has no known meaning.
    pub(crate) fn is_unknown(self, cell: &str) -> bool {
        self.convention.is_some() && self.state(cell).is_none()
    }

    /// Returns the scalar that records a finished run's last cell for the audit.
    pub(crate) fn flag(self, cell: &str) -> (String, f64) {
        let finished = &self.study.finished;
        let is_exempt = is_measurement(cell)
            || self.is_listed(finished, cell)
            || self.is_declared(finished, cell);
        let kind = if is_exempt {
            FlagKind::Exempt
        } else if self.is_unknown(cell) {
            FlagKind::UnknownStatus
        } else if plain_word(cell).is_some_and(|word| is_in(SUCCEEDED, &word)) {
            FlagKind::Success
        } else {
            FlagKind::Plain
        };

        let flag = Flag {
            column: self.column,
            value: &flag_value(if is_exempt { "" } else { cell }),
            kind,
        };
        flag.scalar()
    }
}

/// Returns whether a cell is a number with a fractional part, so that its column holds no flags.
pub(crate) fn is_measurement(cell: &str) -> bool {
    let has_fraction = |text: &str| number(text).is_some_and(|value| value.fract().abs() > 0.0);
    has_fraction(cell) || cell.contains(',') && has_fraction(&cell.replacen(',', ".", 1))
}

/// Returns whether a column has a usual name of steps, seeds or folds, whose numbers only count or identify. A name
/// such as `hit_iter` or `nan_steps` may mark failed runs.
pub(crate) fn is_index(column: &str) -> bool {
    let name = Name::new(column.rsplit('.').next().unwrap_or(column));
    name.is_seed() || name.is_fold() || step_rank(column).is_some() || is_counter(column)
}

#[cfg(test)]
mod tests {
    use super::State::{Failed, Finished, Ongoing};
    use super::*;

    #[test]
    fn a_columns_name_says_how_to_read_its_cells() {
        let study = Study::default();
        for (column, cell, expected) in [
            ("solver.status", "TrialState.FAIL", Some(Failed)),
            ("State", "running", Some(Ongoing)),
            ("optimiser.state", "failed", None),
            ("res.success", "FALSE", Some(Failed)),
            ("success", "1", Some(Finished)),
            ("crashed", "yes", Some(Failed)),
            ("ExitCode", "0:0", Some(Finished)),
            ("ExitCode", "0:9", Some(Failed)),
            ("returncode", "-11", Some(Failed)),
            ("status", "0", None),
            ("model", "pruned", None),
        ] {
            let state = Status::new(&study, column, || true).state(cell);
            assert_eq!(state, expected, "{column} {cell}");
        }
        assert!(!Status::new(&study, "success", || false).gives_states());
    }

    #[test]
    fn a_declared_value_applies_to_its_own_column() {
        let mut study = Study::default();
        study.finished = vec!["info=1".to_owned()];
        study.unfinished = vec!["why=stalled".to_owned()];
        let state = |column, cell| Status::new(&study, column, || true).state(cell);
        assert_eq!(state("info", "1.0"), Some(Finished));
        assert_eq!(state("info", "4"), Some(Ongoing));
        assert_eq!(state("why", "stalled"), Some(Failed));
        assert_eq!([state("why", "other"), state("gpu", "1")], [None, None]);
    }

    #[test]
    fn paths_addresses_and_keys_are_not_quoted() {
        for cell in ["/home/me/out", "me@example.org", "0123456789abcdef0123"] {
            assert_eq!(flag_value(cell).len(), "#123456".len(), "{cell}");
        }
        let message = "Maximum number of iterations has been exceeded.";
        assert_eq!(flag_value(message), message);
    }
}
