//! The results that are recorded beside a paper's reports, and that its answer and pages take into account.

use std::collections::{BTreeMap, BTreeSet};

use super::finding::{Finding, Verdict};
use crate::model::HeldOutRun;

/// The results of a paper's other runs. The default has none.
#[derive(Clone, Debug, Default)]
pub struct Evidence {
    /// The second full-size run, on a new root seed.
    pub confirmation: Option<Confirmation>,
    /// The runs of held-out problems, oldest first. A problem may have several, and need no longer be declared.
    pub held_out: Vec<HeldOutRun>,
    /// The committed full-size report, if a smaller run may quote it.
    pub full_size: Option<FullSizeReport>,
    /// Whether a smaller run cannot quote that report because it is stale.
    pub is_full_size_stale: bool,
    /// The full-size results of the claims that run only on request.
    pub on_request: Vec<RecordedClaim>,
    /// The former main claims, which the manifest has deleted or given another kind, by id.
    pub retired: BTreeMap<String, RetiredClaim>,
    /// The tests that have not passed at full size, apart from corrected and misread ones.
    pub failures: Vec<RecordedFailure>,
}

impl Evidence {
    /// Returns a claim's verdict in the confirmation, if it counts.
    pub fn second_verdict(&self, claim: &str) -> Option<Verdict> {
        self.confirmation.as_ref()?.verdicts.get(claim).copied()
    }

    /// Returns a claim's finding in the confirmation, if it was tested there.
    pub fn second_finding(&self, claim: &str) -> Option<&Finding> {
        let mut findings = self.confirmation.as_ref()?.findings.iter();
        findings.find(|finding| finding.claim == claim && finding.verdict != Verdict::Untested)
    }

    /// Returns the failures in confirmations that no longer give their claim's verdict.
    pub fn earlier_failures(&self) -> impl Iterator<Item = &EarlierFailure> {
        self.confirmation.iter().flat_map(|it| &it.earlier_failures)
    }

    /// Returns the full-size result of the statement with this index, if it may be quoted.
    pub fn at_full_size(&self, statement: usize) -> Option<&FullSizeStatement> {
        self.full_size.as_ref()?.statements.get(statement)
    }
}

/// The runs that repeat the claims of the statements on new random numbers. Each claim's latest one counts.
#[derive(Clone, Debug, Default)]
pub struct Confirmation {
    /// The verdicts that count, by claim id. Of a claim that has changed since its run, only a failure does.
    pub verdicts: BTreeMap<String, Verdict>,
    /// The finding of each claim, in the order of the manifest; empty if its measurements give no verdict that counts.
    pub findings: Vec<Finding>,
    /// The root seed of each claim whose run belongs to its present form, by id.
    pub seeds: BTreeMap<String, u64>,
    /// The failures that a later run has replaced, or that only misread tests caused, oldest first.
    pub earlier_failures: Vec<EarlierFailure>,
    /// The ids of the claims with other results that no longer count, by the root seed of their run if that is known.
    pub replaced: BTreeMap<Option<u64>, BTreeSet<String>>,
}

/// A claim's failure in a confirmation that no longer gives its verdict.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EarlierFailure {
    /// The claim's id.
    pub claim: String,
    /// The root seed of that run; `None` if an earlier version has not recorded it.
    pub seed: Option<u64>,
    /// Whether the test has changed since. If not, either the code was corrected or the failed test is misread.
    pub is_changed: bool,
}

/// A test that did not pass at full size, now or under an earlier manifest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordedFailure {
    /// The id of the claim that has the test now, or else of the one that last had it.
    pub claim: String,
    /// The id under which it was last recorded.
    pub recorded_claim: String,
    /// The test's name in that claim; `None` if the manifest no longer has the test as it was.
    pub test: Option<String>,
    /// The way in which it did not pass.
    pub kind: FailureKind,
}

/// The way in which a test did not pass.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FailureKind {
    /// It failed in the full-size report or in a confirmation.
    Measured,
    /// The manifest said that its claim had failed, in `revised` or `reclassified`.
    Declared,
    /// It passed in the full-size report, but was inconclusive in the confirmation with this root seed.
    Unconfirmed(u64),
}

/// A former main claim, as of its last full-size report.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RetiredClaim {
    /// Whether it had been changed after its results were seen.
    pub is_revised: bool,
    /// Whether it had failed, in that report or before a change.
    pub has_failed: bool,
}

/// The recorded result of a claim that runs only on request.
#[derive(Clone, Debug)]
pub struct RecordedClaim {
    /// The claim's id.
    pub id: String,
    /// The claim in a sentence.
    pub says: String,
    /// Its verdict.
    pub verdict: Verdict,
    /// The measurement that decides it, in words.
    pub measured: String,
}

/// The parts of a full-size report that a smaller run quotes, in the words of that report's page.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FullSizeReport {
    /// The sign of the answer.
    pub sign: String,
    /// The answer with its scope.
    pub answer: String,
    /// The answer's reservations.
    pub reservations: Reservations,
    /// Sentences on its replaced tests and held-out problems.
    pub track_record: String,
    /// The ids of the claims that did not pass in a statement that failed.
    pub failed: Vec<String>,
    /// The result of each statement, in the order of the manifest.
    pub statements: Vec<FullSizeStatement>,
    /// The result of each repeated figure in words, by its source.
    pub figures: BTreeMap<String, String>,
    /// The sentence that counts those results.
    pub figure_counts: Option<String>,
}

/// A statement's result in the full-size report.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FullSizeStatement {
    /// Its verdict.
    pub verdict: Verdict,
    /// Whether it held although some of its claims did not run.
    pub is_partial: bool,
    /// Whether it failed only because the successors of its failed claims are inconclusive.
    pub is_retest_open: bool,
    /// Its verdicts in that report and in the confirmation, if both tested it.
    pub runs: Option<[Verdict; 2]>,
    /// Its numbers, or the reason that there are none.
    pub measured: String,
    /// Each phrase of its key `measured`; `None` where the numbers were not measured.
    pub phrases: Vec<Option<String>>,
    /// Its sign and numbers, in Markdown.
    pub row: String,
}

/// The reasons why a Yes is shown with reservations. JSON files list them as `{"kind": …, "name": …}`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reservations {
    /// The ids of the failed claims that have a successor.
    pub replaced: Vec<String>,
    /// The ids of the other failed claims that no longer count.
    pub removed: Vec<String>,
    /// The ids of the claims that failed, and were then changed in place.
    pub changed: Vec<String>,
    /// The ids of the claims whose inconclusive confirmation no longer counts.
    pub unconfirmed: Vec<String>,
    /// The names of the held-out problems that failed.
    pub failed_problems: Vec<String>,
}

impl Reservations {
    /// Returns the kind and the name of each.
    pub fn iter(&self) -> impl Iterator<Item = (&'static str, &String)> {
        let kinds = [
            ("replaced-test", &self.replaced),
            ("removed-test", &self.removed),
            ("changed-test", &self.changed),
            ("inconclusive-confirmation", &self.unconfirmed),
            ("failed-problem", &self.failed_problems),
        ];
        let kinds = kinds.into_iter();
        kinds.flat_map(|(kind, names)| names.iter().map(move |name| (kind, name)))
    }

    /// Returns whether there are none.
    pub fn is_empty(&self) -> bool {
        self.iter().next().is_none()
    }
}
