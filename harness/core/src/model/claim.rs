//! Claims, tests and controls.

use std::collections::{BTreeMap, BTreeSet};

use super::answers::Sentence;
use super::selection::Selection;
use super::statistic::Statistic;
use super::{Basis, Rules};
use crate::axes::Axes;
use crate::size::Size;

/// One `[[claim]]`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Claim {
    /// Unique in the paper, `C1`, `C2`, …
    pub id: String,
    /// The claim in a sentence.
    pub says: String,
    /// The location of the claim in the paper; may be empty.
    pub source: String,
    /// The criterion of the fact sheet (`SHEET.md`), verbatim; may be empty.
    pub sheet: String,
    /// The kind of claim.
    pub kind: Kind,
    /// The sources of the statement; may be empty.
    pub basis: Vec<Basis>,
    /// The reason for the tolerances; may be empty.
    pub tolerance: String,
    /// Every test must be met; empty only if `untested` is given.
    pub tests: Vec<Test>,
    /// Substitutions under which the claim must come out *not reproduced*.
    pub controls: Vec<Control>,
    /// The reason there is no control; may be empty.
    pub uncontrolled: String,
    /// The reason the claim is untested; `None` if it is tested.
    pub untested: Option<String>,
    /// The figure that shows it: experiment and id.
    pub figure: Option<(String, String)>,
    /// The test to show if all are met.
    pub lead: Option<String>,
    /// Whether it is written as one line, `test = "…"`.
    pub is_one_line: bool,
    /// The rules by which it is judged, beyond its tests.
    pub rules: Rules,
    /// The reason that it reads failed runs on purpose.
    pub expects_failed_runs: Option<String>,
    /// The changes that were made after its results were seen, oldest first.
    pub revisions: Vec<Revision>,
    /// The reason that it is no longer a main claim, although it failed as one.
    pub reclassified: Option<String>,
    /// The id of the claim that replaces it.
    pub superseded_by: Option<String>,
    /// The reason that its run is invalid.
    pub withdrawn: Option<String>,
    /// The reason that it decides no statement.
    pub detached: Option<String>,
    /// Why the whole claim is not what the paper says. It then decides no statement.
    pub misread: Option<Misreading>,
    /// The single tests that are not what the paper says, by name. They are measured, but do not enter the verdict.
    pub misread_tests: BTreeMap<String, Misreading>,
}

impl Claim {
    /// Returns whether it was changed after its results were seen.
    pub const fn is_revised(&self) -> bool {
        !self.revisions.is_empty()
    }

    /// Returns whether it failed and was then changed, in a test that is not misread.
    pub fn is_changed_after_failure(&self) -> bool {
        let is_misread = |test: &String| self.misread_tests.contains_key(test);
        let mut failures = self.revisions.iter().filter(|it| it.has_failed);
        self.misread.is_none() && failures.any(|it| !it.test.as_ref().is_some_and(is_misread))
    }

    /// Returns whether it no longer counts in its own right, because it is superseded, misread or withdrawn.
    pub const fn is_set_aside(&self) -> bool {
        self.superseded_by.is_some() || self.withdrawn.is_some()
    }

    /// Returns the test with this name.
    pub fn test(&self, name: &str) -> Option<&Test> {
        self.tests.iter().find(|test| test.name == name)
    }

    /// Returns whether one of its tests reads an experiment.
    pub fn reads(&self, experiment: &str) -> bool {
        self.tests.iter().any(|test| test.experiment == experiment)
    }

    /// Returns whether its statement is plain text with the user's names, rather than Markdown.
    pub const fn has_literal_statement(&self) -> bool {
        self.rules.is_literal
    }
}

/// Returns a claim's id and those of its successors, oldest first and without repetition.
pub(crate) fn lineage<'a>(id: &'a str, find: impl Fn(&str) -> Option<&'a Claim>) -> Vec<&'a str> {
    let mut ids = Vec::new();
    let mut next = Some(id);
    while let Some(id) = next.filter(|id| !ids.contains(id)) {
        ids.push(id);
        next = find(id).and_then(|claim| claim.superseded_by.as_deref());
    }
    ids
}

/// A change to a claim that was made after its results were seen: `revised`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Revision {
    /// The description of the change.
    pub change: String,
    /// The criterion before the change; empty if it was not recorded.
    pub earlier_criterion: String,
    /// The result before the change; empty if it was not recorded.
    pub earlier_result: String,
    /// Whether the claim decided the answer, and had failed before the change.
    pub has_failed: bool,
    /// The only test that was changed; `None` if the manifest names none.
    pub test: Option<String>,
}

/// The finding that a claim or a test asks something that the paper does not say: `misread`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Misreading {
    /// The passage that shows the mistake.
    pub source: String,
    /// The correct reading of that passage.
    pub because: String,
    /// The id of the claim that tests the correct reading.
    pub successor: String,
}

/// The kind of a claim, which decides where it is counted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// A main claim: a statement of the abstract or a main result.
    Headline,
    /// A smaller result of the paper.
    #[default]
    Secondary,
    /// Our own question, which the paper does not address.
    Finding,
    /// True by construction: it tests the implementation.
    SelfTest,
}

impl Kind {
    /// All variants, most important first.
    pub const ALL: [Self; 4] = [
        Self::Headline,
        Self::Secondary,
        Self::Finding,
        Self::SelfTest,
    ];

    /// Returns the name used in manifests and reports.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Headline => "headline",
            Self::Secondary => "secondary",
            Self::Finding => "finding",
            Self::SelfTest => "self-test",
        }
    }
}

/// One condition of a claim, a statistic with its criterion: an element of `all`.
#[derive(Clone, Debug, PartialEq)]
pub struct Test {
    /// Unique in the claim; a short phrase for tables.
    pub name: String,
    /// The experiment whose cells it reads.
    pub experiment: String,
    /// The cells that it reads.
    pub select: Selection,
    /// Axes over which the test ranges: one part of the claim for each combination of values.
    pub each: Vec<String>,
    /// The function that reduces one replicate's runs to one number.
    pub statistic: Statistic,
    /// The interval in which that number must lie.
    pub criterion: Criterion,
    /// The quantity that is evaluated over replicates.
    pub estimand: Estimand,
    /// The reason no control makes it fail, if the manifest gives one.
    pub uncontrolled: Option<String>,
    /// A phrase that contains its estimate, for tables of claims.
    pub measured: Option<Sentence>,
}

/// The interval in which a number meets the claim. Its limits may be infinite.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Criterion {
    /// The lower limit.
    pub low: f64,
    /// The upper limit.
    pub high: f64,
    /// Whether the limits are excluded.
    pub open: bool,
}

impl Criterion {
    /// All numbers.
    pub const ALL: Self = Self {
        low: f64::NEG_INFINITY,
        high: f64::INFINITY,
        open: false,
    };

    /// Creates the closed range from `low` upwards.
    pub const fn at_least(low: f64) -> Self {
        Self { low, ..Self::ALL }
    }

    /// Creates the closed range up to `high`.
    pub const fn at_most(high: f64) -> Self {
        Self { high, ..Self::ALL }
    }

    /// Returns whether a number lies in the interval. NaN never does, and an infinite limit excludes
    /// nothing.
    pub fn holds(&self, value: f64) -> bool {
        !value.is_nan() && !self.lies_above(value) && !self.lies_below(value)
    }

    /// Returns whether the whole interval lies above a number.
    pub fn lies_above(&self, value: f64) -> bool {
        value < self.low || self.open && self.low.is_finite() && value <= self.low
    }

    /// Returns whether the whole interval lies below a number.
    pub fn lies_below(&self, value: f64) -> bool {
        value > self.high || self.open && self.high.is_finite() && value >= self.high
    }
}

/// The quantity that is evaluated over replicates.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Estimand {
    /// The mean, by Student's t interval.
    Mean,
    /// The median, by the exact order-statistic interval; needs six replicates.
    Median,
    /// The proportion of replicates that meet the criterion, by the Clopper–Pearson interval. It must be
    /// at least `at_least`.
    Share {
        /// Between 0 and 1.
        at_least: f64,
    },
    /// The proportion of replicates that violate the criterion. It must be at most `p`.
    ViolationsAtMost {
        /// Between 0 and 1.
        p: f64,
    },
    /// Every replicate; a single violation refutes the claim.
    Surely,
    /// The statistic has no randomness: its one value is evaluated, and all replicates must agree to
    /// the bit.
    Deterministic,
}

impl Estimand {
    /// Returns whether it is a proportion of replicates, and so not in the units of the statistic.
    pub const fn is_proportion(self) -> bool {
        matches!(self, Self::Share { .. } | Self::ViolationsAtMost { .. })
    }
}

/// A substitution under which the claim must fail: an element of `controls`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Control {
    /// Unique in the claim; a short phrase for tables.
    pub name: String,
    /// Axis values that replace the claim's own.
    pub set: Axes,
    /// The filter that selects which of the claim's cells are changed.
    pub select: Selection,
    /// The experiment whose cells are changed; `None` means every test's.
    pub experiment: Option<String>,
    /// The tests that it is for; empty means all.
    pub tests: Vec<String>,
    /// The sizes at which it is evaluated; empty means all.
    pub sizes: Vec<Size>,
    /// The experiments and axes for which it sets an axis that the grid does not have.
    pub adds: BTreeSet<(String, String)>,
    /// The theoretical reason that the claim should fail under this control.
    pub because: String,
    /// The conclusion, if the claim is known to hold under this control.
    pub finding: Option<String>,
}

impl Control {
    /// Returns whether the control applies to a test.
    pub(crate) fn is_for(&self, test: &str) -> bool {
        self.tests.is_empty() || self.tests.iter().any(|name| name == test)
    }

    /// Returns whether the control is evaluated at a size. At other sizes it is only shown.
    pub fn is_judged_at(&self, size: Size) -> bool {
        self.sizes.is_empty() || self.sizes.contains(&size)
    }

    /// Returns the grid point that replaces `point` under this control.
    #[must_use]
    pub fn apply(&self, experiment: &str, point: &Axes) -> Axes {
        let is_other_experiment = self
            .experiment
            .as_deref()
            .is_some_and(|name| name != experiment);
        if is_other_experiment || !self.select.takes(point) {
            return point.clone();
        }

        let settable = self.set.names().filter(|&name| {
            point.get(name).is_some()
                || self
                    .adds
                    .contains(&(experiment.to_owned(), name.to_owned()))
        });
        point.overlaid(&self.set.only(settable))
    }

    /// Returns whether it sets one of these axes, or selects cells by one.
    pub(crate) fn names_any(&self, axes: &[String]) -> bool {
        let is_named =
            |axis: &String| self.set.get(axis).is_some() || self.select.0.contains_key(axis);
        axes.iter().any(is_named)
    }
}
