//! Why a measurement has no number. `claims.csv` and digests hold these texts, which cannot change.

use std::fmt;

const DIVERGED: &str = "diverged at step ";
const NOT_A_NUMBER: &str = "not a number";
const MISSING_RUN: &str = "the table has no value for a seed of ";
const ENDS_EARLY: &str = "no value at that step";
/// Joins a fact with its remedy.
pub const REMEDY: &str = "; to resolve this, ";

/// Why a measurement has the worst value, or is absent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reason {
    /// A cell reported its own divergence.
    Diverged {
        /// The step at which it did.
        step: u64,
        /// The cell's name.
        cell: String,
    },
    /// The statistic of finished cells is NaN. Holds its description, unless it is the value of one run.
    NotANumber(Option<String>),
    /// A study's table lacks a run of the setting with this name.
    MissingRun(String),
    /// A run has no value at the claim's `step`.
    EndsEarly,
    /// Something that the user can settle, such as a log with two readings.
    Unsettled {
        /// The observation.
        fact: String,
        /// The advice that resolves it.
        remedy: String,
    },
    /// A reason on which no rule depends.
    Other(String),
}

impl Reason {
    /// Parses a stored reason. Printing the result gives that text again.
    pub fn parse(text: &str) -> Self {
        let known = Self::parse_known(text).filter(|reason| reason.to_string() == text);
        known.unwrap_or_else(|| Self::Other(text.to_owned()))
    }

    fn parse_known(text: &str) -> Option<Self> {
        if let Some(rest) = text.strip_prefix(DIVERGED) {
            let (step, cell) = rest.split_once(": ")?;
            let (step, cell) = (step.parse().ok()?, cell.to_owned());
            Some(Self::Diverged { step, cell })
        } else if let Some(rest) = text.strip_prefix(NOT_A_NUMBER) {
            Some(Self::NotANumber(rest.strip_prefix(": ").map(str::to_owned)))
        } else if let Some(setting) = text.strip_prefix(MISSING_RUN) {
            Some(Self::MissingRun(setting.to_owned()))
        } else if text == ENDS_EARLY {
            Some(Self::EndsEarly)
        } else {
            let (fact, remedy) = text.split_once(REMEDY)?;
            Some(Self::unsettled(fact, remedy))
        }
    }

    /// Creates a doubt from an observation, and the edit that settles it.
    pub fn unsettled(fact: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self::Unsettled {
            fact: fact.into(),
            remedy: remedy.into(),
        }
    }
}

impl From<String> for Reason {
    fn from(text: String) -> Self {
        Self::Other(text)
    }
}

impl From<&str> for Reason {
    fn from(text: &str) -> Self {
        Self::Other(text.to_owned())
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Diverged { step, cell } => write!(f, "{DIVERGED}{step}: {cell}"),
            Self::NotANumber(None) => f.write_str(NOT_A_NUMBER),
            Self::NotANumber(Some(statistic)) => write!(f, "{NOT_A_NUMBER}: {statistic}"),
            Self::MissingRun(setting) => write!(f, "{MISSING_RUN}{setting}"),
            Self::EndsEarly => f.write_str(ENDS_EARLY),
            Self::Unsettled { fact, remedy } => write!(f, "{fact}{REMEDY}{remedy}"),
            Self::Other(text) => f.write_str(text),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stored_reasons_are_read_and_written_again() {
        let (step, cell) = (7, "a: b".to_owned());
        for (reason, text) in [
            (Reason::Diverged { step, cell }, "diverged at step 7: a: b"),
            (Reason::NotANumber(None), "not a number"),
            (Reason::NotANumber(Some("`y`".into())), "not a number: `y`"),
            (
                Reason::MissingRun("lr=1".into()),
                "the table has no value for a seed of lr=1",
            ),
            (Reason::EndsEarly, "no value at that step"),
            (Reason::unsettled("a", "b"), "a; to resolve this, b"),
            ("not a number at all".into(), "not a number at all"),
            ("diverged at step +7: a".into(), "diverged at step +7: a"),
        ] {
            assert_eq!(
                (&Reason::parse(text), &*reason.to_string()),
                (&reason, text)
            );
        }
    }
}
