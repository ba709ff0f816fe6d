//! A race's list of problems, and the set-up that prepares one of them.

use std::fmt;
use std::marker::PhantomData;
use std::sync::Arc;

use harness_cell::{CellError, Setup, Shared};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};

use super::Objective;
use super::user::UserRun;
use crate::entry::{CheckStop, Entry};
use crate::names;

/// A problem's data and minimum, which all its runs share.
pub trait Prepared: Send + Sync {
    /// Starts a run, with a starting point drawn from the seed.
    ///
    /// # Errors
    /// A failure of a user's problem.
    fn begin<'a>(
        &'a self,
        seed: u64,
        check_stop: CheckStop<'a>,
    ) -> Result<Box<dyn Objective + 'a>, CellError>;

    /// Returns the approximate size of the data in bytes.
    fn bytes(&self) -> usize {
        1 << 17
    }
}

/// Prepares a problem from its datasets.
pub type Prepare = fn(&Setup<'_, '_>) -> Result<Box<dyn Prepared>, CellError>;

/// A built-in problem.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct ProblemSpec {
    /// The value of the `problem` axis, which also seeds the runs.
    pub name: &'static str,
    /// The datasets that it reads.
    pub datasets: &'static [&'static str],
    /// Its set-up.
    pub prepare: Prepare,
}

impl ProblemSpec {
    /// Describes a problem.
    pub const fn new(
        name: &'static str,
        datasets: &'static [&'static str],
        prepare: Prepare,
    ) -> Self {
        Self {
            name,
            datasets,
            prepare,
        }
    }
}

/// The built-in problems of a race.
pub trait ProblemList: 'static {
    /// All of them.
    const ALL: &'static [ProblemSpec];
}

/// The value of the `problem` axis: a problem of the list `L`, or a user's.
pub struct ProblemId<L> {
    id: String,
    spec: Option<&'static ProblemSpec>,
    list: PhantomData<fn() -> L>,
}

impl<L> ProblemId<L> {
    /// Returns the name that seeds the runs. Editing a user's problem keeps its seeds.
    pub fn name(&self) -> &str {
        names::short_name(&self.id)
    }

    /// Returns the budget of a range test. Only a user's problem has an unknown scale.
    pub fn range_test(&self, budget: u64) -> Option<u64> {
        self.spec.is_none().then(|| range_test_budget(budget))
    }
}

/// Returns the budget of each run of a range test.
pub fn range_test_budget(budget: u64) -> u64 {
    (budget / 4).max(budget.min(32))
}

impl<L> fmt::Debug for ProblemId<L> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.id)
    }
}

impl<'de, L: ProblemList> Deserialize<'de> for ProblemId<L> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let id = String::deserialize(deserializer)?;
        let spec = L::ALL.iter().find(|spec| spec.name == id);
        if spec.is_none() && !names::is_entry(&id) {
            let known = L::ALL.iter().map(|spec| spec.name);
            return Err(D::Error::custom(crate::unknown_variant(&id, known)));
        }
        Ok(Self {
            id,
            spec,
            list: PhantomData,
        })
    }
}

/// The set-up that all cells of a problem share.
#[derive(Debug, Deserialize)]
#[serde(bound = "L: ProblemList")]
pub struct ListedSetup<L> {
    problem: ProblemId<L>,
}

impl<L: ProblemList> Shared for ListedSetup<L> {
    const STREAMS: &'static [&'static str] = &[];

    type Made = Box<dyn Prepared>;

    fn datasets(&self) -> Vec<&'static str> {
        self.problem
            .spec
            .map(|spec| spec.datasets.to_vec())
            .unwrap_or_default()
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        match self.problem.spec {
            Some(spec) => (spec.prepare)(setup),
            None => Ok(Box::new(Entry::require(&self.problem.id)?)),
        }
    }

    fn bytes(problem: &Self::Made) -> usize {
        problem.bytes()
    }
}

impl Prepared for Arc<Entry> {
    fn begin<'a>(
        &'a self,
        seed: u64,
        check_stop: CheckStop<'a>,
    ) -> Result<Box<dyn Objective + 'a>, CellError> {
        Ok(Box::new(UserRun::begin(self, seed, check_stop)?))
    }
}
