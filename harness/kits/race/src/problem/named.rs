//! The six shared problems as a closed enum, for races that have no list of their own.

use std::fmt;

use harness_cell::{CellError, Setup, Shared};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};

use super::classifier::{self, CLASSIFIERS, Model};
use super::list::range_test_budget;
use super::{Objective, Prepared, QUADRATIC};
use crate::entry::Entry;
use crate::names;

/// The value of the `problem` axis. [`ProblemId`](super::ProblemId) takes any list of problems.
#[derive(Clone, Debug)]
pub enum ProblemName {
    /// A noisy, ill-conditioned quadratic.
    Quadratic,
    /// A built-in classifier: axis value, dataset and model.
    Classifier(&'static str, &'static str, Model),
    /// The id of a user's problem.
    Own(String),
}

impl ProblemName {
    /// Returns the name that seeds the runs. Editing a user's problem keeps its seeds.
    pub fn name(&self) -> &str {
        match self {
            Self::Quadratic => QUADRATIC.name,
            Self::Classifier(name, ..) => name,
            Self::Own(id) => names::short_name(id),
        }
    }

    /// Returns the budget of a range test. Only a user's problem has an unknown scale.
    pub fn range_test(&self, budget: u64) -> Option<u64> {
        matches!(self, Self::Own(_)).then(|| range_test_budget(budget))
    }
}

impl<'de> Deserialize<'de> for ProblemName {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        if text == QUADRATIC.name {
            return Ok(Self::Quadratic);
        }
        if let Some((name, dataset, model)) =
            CLASSIFIERS.into_iter().find(|(name, ..)| *name == text)
        {
            return Ok(Self::Classifier(name, dataset, model));
        }
        if names::is_entry(&text) {
            return Ok(Self::Own(text));
        }

        let known = std::iter::once(QUADRATIC.name).chain(CLASSIFIERS.map(|(name, ..)| name));
        Err(D::Error::custom(crate::unknown_variant(&text, known)))
    }
}

/// The set-up that all cells of a problem share: its data and its minimum.
#[derive(Debug, Deserialize)]
pub struct ProblemSetup {
    problem: ProblemName,
}

/// A prepared problem.
pub struct Problem(Box<dyn Prepared>);

impl fmt::Debug for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Problem").finish_non_exhaustive()
    }
}

impl Problem {
    /// Starts a run, with a starting point drawn from the seed.
    ///
    /// # Errors
    /// A failure of a user's problem.
    pub fn begin<'a>(
        &'a self,
        seed: u64,
        check_stop: &'a dyn Fn() -> Result<(), CellError>,
    ) -> Result<Box<dyn Objective + 'a>, CellError> {
        self.0.begin(seed, check_stop)
    }
}

impl Shared for ProblemSetup {
    const STREAMS: &'static [&'static str] = &[];

    type Made = Problem;

    fn datasets(&self) -> Vec<&'static str> {
        match self.problem {
            ProblemName::Classifier(_, dataset, _) => vec![dataset],
            _ => Vec::new(),
        }
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Problem, CellError> {
        Ok(Problem(match &self.problem {
            ProblemName::Quadratic => (QUADRATIC.prepare)(setup)?,
            ProblemName::Classifier(_, dataset, model) => {
                classifier::prepare(setup, dataset, *model)?
            }
            ProblemName::Own(id) => Box::new(Entry::require(id)?),
        }))
    }

    fn bytes(problem: &Problem) -> usize {
        problem.0.bytes()
    }
}
