//! Counts a paper's held-out problems. Every page and command takes its counts from here.

use std::collections::BTreeMap;

use harness_core::Size;
use harness_core::claims::Evidence;
use harness_core::claims::Verdict;
use harness_core::manifest::{HeldOutChange, HeldOutProblem, HeldOutRun, Manifest, Scope};

use super::{LOOKS, miss, outcome_name, result_name};
use crate::page::text::capitalised;
use crate::results::Results;

/// The category in which a problem is counted, in the order in which they are listed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Standing {
    Passed,
    Corrected,
    Failed,
    FailedOnRerun,
    Inconclusive,
    NotTested,
    Outdated,
    NotRun,
}

impl Standing {
    const fn of(outcome: Verdict) -> Self {
        match outcome {
            Verdict::Reproduced => Self::Passed,
            Verdict::NotReproduced => Self::Failed,
            Verdict::Inconclusive => Self::Inconclusive,
            Verdict::Untested => Self::NotTested,
        }
    }

    /// Returns `None` if there is no current result.
    const fn outcome(self) -> Option<Verdict> {
        match self {
            Self::Passed | Self::Corrected => Some(Verdict::Reproduced),
            Self::Failed | Self::FailedOnRerun => Some(Verdict::NotReproduced),
            Self::Inconclusive => Some(Verdict::Inconclusive),
            Self::NotTested => Some(Verdict::Untested),
            Self::Outdated | Self::NotRun => None,
        }
    }

    const fn name(self) -> &'static str {
        match self {
            Self::Passed => "passed",
            Self::Corrected => "passed after our correction",
            Self::Failed => "failed",
            Self::FailedOnRerun => "failed on a rerun",
            Self::Inconclusive => "inconclusive",
            Self::NotTested => "not tested",
            Self::Outdated => "outdated",
            Self::NotRun => "not run",
        }
    }
}

/// A problem that is declared or recorded.
#[derive(Clone, Debug)]
pub struct Entry {
    /// The problem's name.
    pub name: String,
    pub(crate) declared: Option<HeldOutProblem>,
    /// Oldest first.
    pub runs: Vec<HeldOutRun>,
}

impl Entry {
    fn standing(&self) -> Standing {
        match self.changes().next() {
            Some(_) => Standing::Outdated,
            None => self.recorded_standing(),
        }
    }

    /// Returns the category of its runs, whether or not they are outdated.
    fn recorded_standing(&self) -> Standing {
        let (Some(first), Some(latest)) = (self.runs.first(), self.runs.last()) else {
            return Standing::NotRun;
        };

        // A failure of any run stands until a correction repairs it.
        let earlier = self.failure().unwrap_or(first);
        match (
            Standing::of(earlier.outcome()),
            Standing::of(latest.outcome()),
        ) {
            (Standing::Passed, now) => now,
            (_, Standing::Passed) if !self.is_revised() => Standing::Corrected,
            (Standing::Failed, _) if first.outcome() != Verdict::NotReproduced => {
                Standing::FailedOnRerun
            }
            (before, _) => before,
        }
    }

    /// Returns whether its latest run has another definition or other data than its first run or its last failure.
    /// Only a change of the code alone counts as a correction, because any edit of the manifest can make a pass easier.
    pub(crate) fn is_revised(&self) -> bool {
        let mut earlier = self.runs.first().into_iter().chain(self.failure());
        let latest = self.runs.last();
        latest.is_some_and(|latest| earlier.any(|run| !is_same_problem(run, latest)))
    }

    /// Returns the run that a page's text quotes, which belongs to the present code, manifest and data.
    pub(crate) fn current_run(&self) -> Option<&HeldOutRun> {
        self.runs.last().filter(|_| self.is_current())
    }

    /// Returns its latest run that failed.
    pub(crate) fn failure(&self) -> Option<&HeldOutRun> {
        let mut runs = self.runs.iter().rev();
        runs.find(|run| run.outcome() == Verdict::NotReproduced)
    }

    /// Returns whether it has a failure that no correction has repaired. Editing or removing the problem, or anything
    /// else that outdates its result, repairs nothing.
    pub(crate) fn has_failed(&self) -> bool {
        self.failure().is_some() && self.recorded_standing() != Standing::Corrected
    }

    /// Returns whether it passed only after a measurement was corrected.
    pub(crate) fn is_corrected(&self) -> bool {
        self.standing() == Standing::Corrected
    }

    /// Returns the outcome under which it is counted; `None` if it has no current result.
    pub(crate) fn outcome(&self) -> Option<Verdict> {
        self.standing().outcome()
    }

    /// Returns the outcomes of its runs that its category does not show, such as `first result: failed`.
    fn remark(&self) -> Option<String> {
        let (first, latest) = (self.runs.first()?.outcome(), self.runs.last()?.outcome());
        let counted = self.outcome();
        let mut remarks = Vec::new();
        if counted != Some(first) {
            remarks.push(format!("first result: {}", outcome_name(first)));
        }
        let failed = Verdict::NotReproduced;
        if self.failure().is_some() && first != failed && counted != Some(failed) {
            remarks.push("a rerun failed".to_owned());
        }
        if counted.is_some_and(|counted| counted != latest) {
            remarks.push(format!("{} after a revision", outcome_name(latest)));
        }
        (!remarks.is_empty()).then(|| remarks.join("; "))
    }

    /// Returns its result for readers, such as `passed at look 3 of 4` or `failed; passed after a revision`.
    pub fn label(&self) -> String {
        let standing = self.standing();
        let name = standing.name();
        match (self.remark(), standing, self.looks()) {
            (Some(remark), ..) => format!("{name}; {remark}"),
            (None, Standing::Inconclusive, looks) => {
                format!("{name} after {looks} of {LOOKS} looks")
            }
            (None, _, looks @ 2..) => format!("{name} at look {looks} of {LOOKS}"),
            (None, ..) => name.to_owned(),
        }
    }

    /// Returns its result in the stored words, which JSON has, such as `failed; held after a revision`.
    pub fn result(&self) -> String {
        let (Some(first), Some(latest)) = (self.runs.first(), self.runs.last()) else {
            return Standing::NotRun.name().to_owned();
        };
        let name = result_name(first.result);
        if !self.is_current() {
            format!("outdated; first result: {name}")
        } else if first.result == latest.result {
            name.to_owned()
        } else {
            format!("{name}; {} after a revision", result_name(latest.result))
        }
    }

    /// Gives the size of its failure and the origin of the limit; `None` unless it is counted as failed.
    pub fn miss(&self, manifest: &Manifest) -> Option<String> {
        let has_failed = self.outcome() == Some(Verdict::NotReproduced);
        let failure = self.failure().filter(|_| has_failed)?;
        Some(miss::describe(manifest, failure))
    }

    /// Returns the number of looks that its latest run has taken.
    pub fn looks(&self) -> u32 {
        self.runs.last().map_or(0, |run| run.looks.len() as u32)
    }

    /// Returns its latest run if that is current and inconclusive, and a further look may decide one of its tests.
    pub fn unfinished(&self) -> Option<&HeldOutRun> {
        let run = self.runs.last()?;
        let mut tests = run.tests.iter();
        let is_open = run.outcome() == Verdict::Inconclusive
            && tests.any(|test| test.is_undecided() && !test.is_undecidable);
        (is_open && self.is_current() && self.looks() < LOOKS).then_some(run)
    }

    /// Returns the reasons why its latest run is outdated.
    pub fn changes(&self) -> impl Iterator<Item = HeldOutChange> {
        self.runs
            .last()
            .into_iter()
            .flat_map(|run| run.changed.iter().copied())
    }

    /// Returns whether it has a result that is not outdated.
    pub fn is_current(&self) -> bool {
        self.outcome().is_some()
    }
}

/// Returns whether a current run has the cells, tests and data of an earlier one, so that only our code can differ.
fn is_same_problem(earlier: &HeldOutRun, current: &HeldOutRun) -> bool {
    let is_same = |(name, digest)| {
        current
            .files
            .get::<String>(name)
            .is_none_or(|now| now == digest)
    };
    earlier.digests.definition == current.digests.definition
        && earlier.digests.data == current.digests.data
        && earlier.files.iter().all(is_same)
        && !earlier.changed.contains(&HeldOutChange::Data)
}

/// All held-out problems of a paper.
#[derive(Clone, Debug)]
pub struct Summary {
    /// The declared problems in order, then those that are only recorded.
    pub entries: Vec<Entry>,
    /// Whether the paper's own method was not run, so that the results concern our substitutes.
    pub(crate) has_stand_ins: bool,
}

impl Summary {
    /// Returns a paper's problems; `None` if it has neither the key nor any run.
    pub fn of(manifest: &Manifest, evidence: &Evidence) -> Option<Self> {
        let (problems, runs) = (manifest.held_out.as_deref(), &evidence.held_out);
        let summary = || {
            Self::new(
                problems.unwrap_or_default(),
                runs,
                manifest.scope(Size::Paper),
            )
        };
        (problems.is_some() || !runs.is_empty()).then(summary)
    }

    /// Joins the problems with their runs. `scope` is that of the full size.
    pub fn new(problems: &[HeldOutProblem], runs: &[HeldOutRun], scope: Option<&Scope>) -> Self {
        let declared = problems.iter().map(|problem| Entry {
            name: problem.name.clone(),
            declared: Some(problem.clone()),
            runs: Vec::new(),
        });
        let mut entries: Vec<Entry> = declared.collect();
        for run in runs.iter().cloned() {
            match entries.iter_mut().find(|entry| entry.name == run.problem) {
                Some(entry) => entry.runs.push(run),
                None => entries.push(Entry {
                    name: run.problem.clone(),
                    declared: None,
                    runs: vec![run],
                }),
            }
        }
        Self {
            entries,
            has_stand_ins: matches!(scope, Some(Scope::NotRun(_))),
        }
    }

    /// Returns the problems of each category that has any.
    fn categories(&self) -> BTreeMap<Standing, Vec<&Entry>> {
        let mut categories: BTreeMap<Standing, Vec<&Entry>> = BTreeMap::new();
        for entry in &self.entries {
            categories.entry(entry.standing()).or_default().push(entry);
        }
        categories
    }

    /// Counts every problem once, as in `9 passed, 1 failed` or `3 inconclusive`.
    pub fn counts(&self) -> String {
        if self.entries.is_empty() {
            return "none".to_owned();
        }
        let counts: Vec<String> = self
            .categories()
            .iter()
            .map(|(standing, entries)| format!("{} {}", entries.len(), standing.name()))
            .collect();
        counts.join(", ")
    }

    /// Counts the problems and names those that did not simply pass, as in `Held-out problems: 5 passed, 1 failed.
    /// Failed: Wine.` `escape` is applied to the names.
    pub fn sentences(&self, escape: impl Fn(&str) -> String) -> String {
        let noun = match self.entries.len() {
            0 => return "No held-out problems.".to_owned(),
            1 => "problem",
            _ => "problems",
        };
        let methods = if self.has_stand_ins {
            ", with our substitute methods"
        } else {
            ""
        };
        let mut sentences = vec![format!("Held-out {noun}{methods}: {}.", self.counts())];

        let name = |entry: &Entry| match entry.remark() {
            Some(remark) => format!("{} ({remark})", escape(&entry.name)),
            None => escape(&entry.name),
        };
        for (standing, entries) in self.categories() {
            let is_all_pending =
                standing == Standing::NotRun && entries.len() == self.entries.len();
            if standing != Standing::Passed && !is_all_pending {
                let names: Vec<String> = entries.into_iter().map(name).collect();
                let label = capitalised(standing.name());
                sentences.push(format!("{label}: {}.", names.join("; ")));
            }
        }
        sentences.join(" ")
    }
}

impl Results<'_> {
    /// Returns the paper's held-out problems; `None` if it lacks the key, or if this is not its own report.
    pub fn held_out(&self) -> Option<Summary> {
        Summary::of(self.manifest, &self.evidence)
            .filter(|_| matches!(self.size, Size::Quick | Size::Paper))
    }
}

#[cfg(test)]
mod tests;
