//! Held-out problems: their declarations, and the results that the project adds.

use std::collections::{BTreeMap, BTreeSet};

use crate::claims::Reason;
use crate::statistics::best::MIN_RUNS;
use crate::value::Value;
use crate::verdict::Verdict;

/// One `[[held-out]]`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HeldOutProblem {
    /// Unique in the paper.
    pub name: String,
    /// The tests that decide it.
    pub tests: BTreeSet<TestName>,
    /// The tests that must be met for it to count as tested.
    pub guards: BTreeSet<TestName>,
    /// The new values of axes.
    pub set: Vec<NewValues>,
    /// The replacement of each dataset: the name of another one, or a file with the options of `--data`.
    pub data: BTreeMap<String, String>,
    /// The replicates of all tested experiments; `None` for their own.
    pub replicates: Option<u32>,
    /// Why it is within the statement's assumptions; may be empty.
    pub because: String,
    /// Why it failed or has not run; may be empty.
    pub analysis: String,
}

impl HeldOutProblem {
    /// Returns whether a test is one of its tests or guards.
    pub fn reads(&self, claim: &str, test: &str) -> bool {
        let mut names = self.tests.iter().chain(&self.guards);
        names.any(|name| name.is(claim, test))
    }

    /// Returns the new values of an experiment's axes. An entry that names the experiment overrides one that does not.
    pub fn values_in(&self, experiment: &super::ExperimentSpec) -> BTreeMap<&str, Vec<Value>> {
        let axes = experiment.axis_names();
        let general = self.set.iter().filter(|new| new.experiment.is_none());
        let general = general.filter(|new| axes.contains(&new.axis.as_str()));
        let is_own = |new: &&NewValues| new.experiment.as_ref() == Some(&experiment.name);
        general
            .chain(self.set.iter().filter(is_own))
            .map(|new| (new.axis.as_str(), new.values.clone()))
            .collect()
    }

    /// Returns whether a value of `data` is the name of a dataset, rather than a path.
    pub fn is_dataset(replacement: &str) -> bool {
        !replacement.contains(['.', '/', ','])
    }
}

/// One test of one claim.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TestName {
    /// The claim's id.
    pub claim: String,
    /// The test's name.
    pub test: String,
}

impl TestName {
    /// Returns whether this names a test.
    pub fn is(&self, claim: &str, test: &str) -> bool {
        self.claim == claim && self.test == test
    }
}

/// One entry of `set`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewValues {
    /// The experiment to change; `None` for every tested one that has the axis.
    pub experiment: Option<String>,
    /// The axis.
    pub axis: String,
    /// The values.
    pub values: Vec<Value>,
}

impl NewValues {
    /// Returns the entry's key, as in the manifest.
    pub fn key(&self) -> String {
        match &self.experiment {
            Some(experiment) => format!("{experiment}.{}", self.axis),
            None => self.axis.clone(),
        }
    }
}

/// One recorded run of a problem, as of its latest look.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct HeldOutRun {
    /// The problem's name.
    pub problem: String,
    /// The commit at which it ran.
    pub revision: String,
    /// The stored result. It is untested if a guard was not met.
    pub result: Verdict,
    /// A digest of each look's numbers, in order.
    pub looks: Vec<String>,
    /// The setting of the problem's first run, in words, if this run has another definition; otherwise empty.
    pub first_setting: String,
    /// The digests of its inputs.
    pub digests: HeldOutDigests,
    /// The digests of the files that its cells read besides the datasets, by name. Tables before 0.12.0 have none.
    pub files: BTreeMap<String, String>,
    /// The reasons why it is outdated; empty if it is current.
    pub changed: BTreeSet<HeldOutChange>,
    /// Its guards, then its tests.
    pub tests: Vec<HeldOutTest>,
}

impl HeldOutRun {
    /// Returns the result that pages show. Unlike the stored one, it is untested only if a guard was refuted.
    pub fn outcome(&self) -> Verdict {
        let is_refuted = |test: &HeldOutTest| test.is_guard && test.is_missed();
        match self.result {
            Verdict::Untested if !self.tests.iter().any(is_refuted) => Verdict::Inconclusive,
            result => result,
        }
    }
}

/// The digests of what a result depends on.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HeldOutDigests {
    /// That of the declaration, the grids, the statistics and the criteria.
    pub definition: String,
    /// The datasets that the cells read, by the names in the paper's code.
    pub datasets: Vec<String>,
    /// That of those datasets, or of what replaces them.
    pub data: String,
    /// That of the same tests' measurements in the full-size report, which stand in for the code.
    pub measurements: String,
}

/// A reason why a result is outdated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum HeldOutChange {
    /// The manifest no longer declares the problem.
    Undeclared,
    /// See [`HeldOutDigests::definition`].
    Definition,
    /// See [`HeldOutDigests::data`] and [`HeldOutRun::files`].
    Data,
    /// The full-size report has other measurements.
    Measurements,
}

/// The replicates of a group that have the worst value instead of a number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LostReplicates {
    /// Their number.
    pub count: usize,
    /// The number of all replicates.
    pub all: usize,
    /// The reason of the first.
    pub first: Reason,
}

/// The result of one test in a run: that of its worst group.
#[derive(Clone, Debug, PartialEq)]
pub struct HeldOutTest {
    /// The test.
    pub name: TestName,
    /// Whether it is a guard.
    pub is_guard: bool,
    /// Whether the group was `met`, `missed` or `undecided`.
    pub state: String,
    /// The encoded axis values of the group.
    pub group: String,
    /// The number of groups in that state, and the number of all.
    pub groups: [usize; 2],
    /// The number of replicates that gave a number or the worst value.
    pub replicates: usize,
    /// The estimate and the ends of its interval.
    pub estimate: [f64; 3],
    /// The smallest and the largest number of a replicate; NaN if none has a number.
    pub range: [f64; 2],
    /// Whether a replicate has the worst value instead of a number.
    pub has_worst: bool,
    /// The estimate in the words of the version that ran it. Pages need them only once the criterion has changed.
    pub measured: String,
    /// The criterion in the words of that version.
    pub criterion: String,
    /// Why the group is undecided whatever its interval says; may be empty.
    pub cause: String,
    /// The replicates that have the worst value, if there are any.
    pub lost: Option<LostReplicates>,
    /// Whether the group is undecided for a reason that more replicates do not remove.
    pub is_undecidable: bool,
}

impl HeldOutTest {
    /// Returns whether a group with so many replicates stays undecided with more, given its finding's cause.
    pub const fn stays_undecided(cause: &str, replicates: usize) -> bool {
        !cause.is_empty() && replicates >= MIN_RUNS
    }

    /// Returns whether some group was refuted.
    pub fn is_missed(&self) -> bool {
        self.state == "missed"
    }

    /// Returns whether some group is undecided, and none was refuted.
    pub fn is_undecided(&self) -> bool {
        self.state == "undecided"
    }
}
