//! The answer to "Does it hold?" for a whole paper, with the counts of its claims.

use std::borrow::Borrow;
use std::fmt;

use super::finding::{Finding, Verdict};
use crate::model::{Annotations, Kind, Manifest, Scope};
use crate::size::Size;

/// Whether a paper holds. The first variant that applies is the answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Holds {
    /// The paper's central method or statement was not run.
    NotTestedAsPublished,
    /// No main claim was tested in this run.
    NotTested,
    /// Every tested main claim failed.
    No,
    /// Some main claim failed.
    Partly,
    /// Some main claim is inconclusive.
    Undecided,
    /// Every tested main claim passed, and the manifest states no scope.
    YesInTheseTests,
    /// Every tested main claim passed on stand-in problems.
    YesOnSmallerProblems,
    /// Every tested main claim passed in the paper's own experiments.
    Yes,
}

impl Holds {
    /// Returns the answer as it is printed, without a full stop.
    pub const fn name(self) -> &'static str {
        match self {
            Self::NotTestedAsPublished => "Not tested as published",
            Self::NotTested => "Not tested",
            Self::No => "No",
            Self::Partly => "Partly",
            Self::Undecided => "Undecided",
            Self::YesInTheseTests => "Yes, in these tests",
            Self::YesOnSmallerProblems => "Yes, on smaller problems",
            Self::Yes => "Yes",
        }
    }

    fn new(counts: &Counts, scope: Option<&Scope>) -> Self {
        let failed = counts.not_reproduced.len();
        let tested = counts.total() - counts.untested.len();
        match scope {
            Some(Scope::NotRun(_)) => Self::NotTestedAsPublished,
            _ if tested == 0 => Self::NotTested,
            _ if failed == tested => Self::No,
            _ if failed > 0 => Self::Partly,
            _ if !counts.inconclusive.is_empty() => Self::Undecided,
            None => Self::YesInTheseTests,
            Some(Scope::StandIns(_)) => Self::YesOnSmallerProblems,
            Some(Scope::AsPublished(_)) => Self::Yes,
        }
    }
}

/// The ids of some claims, by verdict and in the order of the manifest.
///
/// Displays as `8 of 9 reproduced, 1 inconclusive (5 revised after first results)`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Counts {
    /// The claims that were reproduced.
    pub reproduced: Vec<String>,
    /// The claims that were not reproduced.
    pub not_reproduced: Vec<String>,
    /// The claims that are inconclusive.
    pub inconclusive: Vec<String>,
    /// The claims that were not tested.
    pub untested: Vec<String>,
    /// The claims that were changed after their results were seen, whatever their verdict.
    pub revised: Vec<String>,
}

impl Counts {
    /// Returns the number of claims.
    pub fn total(&self) -> usize {
        self.by_verdict().iter().map(|(_, ids)| ids.len()).sum()
    }

    /// Returns each verdict with its claims.
    pub fn by_verdict(&self) -> [(Verdict, &[String]); 4] {
        [
            (Verdict::Reproduced, &self.reproduced),
            (Verdict::NotReproduced, &self.not_reproduced),
            (Verdict::Inconclusive, &self.inconclusive),
            (Verdict::Untested, &self.untested),
        ]
    }

    fn add(&mut self, id: &str, verdict: Verdict, annotations: &Annotations) {
        let ids = match verdict {
            Verdict::Reproduced => &mut self.reproduced,
            Verdict::NotReproduced => &mut self.not_reproduced,
            Verdict::Inconclusive => &mut self.inconclusive,
            Verdict::Untested => &mut self.untested,
        };
        ids.push(id.to_owned());
        if annotations.is_revised(id) {
            self.revised.push(id.to_owned());
        }
    }
}

impl fmt::Display for Counts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} of {} reproduced",
            self.reproduced.len(),
            self.total()
        )?;
        for (verdict, ids) in &self.by_verdict()[1..] {
            if !ids.is_empty() {
                write!(f, ", {} {}", ids.len(), verdict.name())?;
            }
        }
        if !self.revised.is_empty() {
            write!(f, " ({} revised after first results)", self.revised.len())?;
        }
        Ok(())
    }
}

/// A paper's answer and counts, as the terminal, the pages and the site show them.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Conclusion {
    /// The answer. The main claims decide it, or the secondary claims if there are no main claims.
    pub answer: Holds,
    /// The manifest's sentence on what was run; empty if it has none.
    pub scope: String,
    /// The main claims.
    pub main: Counts,
    /// The secondary claims and findings. Self-tests are not counted.
    pub other: Counts,
    /// The ids of failed main claims that were given another kind.
    pub reclassified: Vec<String>,
}

impl Conclusion {
    /// Computes the conclusion. A claim without a finding counts as untested.
    pub fn new(manifest: &Manifest, findings: &[impl Borrow<Finding>], size: Size) -> Self {
        let annotations = manifest.annotations();
        let count = |kinds: &[Kind]| {
            let mut counts = Counts::default();
            for claim in manifest.claims.iter().filter(|c| kinds.contains(&c.kind)) {
                let mut findings = findings.iter().map(Borrow::borrow);
                let finding = findings.find(|finding| finding.claim == claim.id);
                let verdict = finding.map_or(Verdict::Untested, |finding| finding.verdict);
                counts.add(&claim.id, verdict, &annotations);
            }
            counts
        };
        let scope = manifest.scope(size);
        let main = count(&[Kind::Headline]);
        let answer = match main.total() {
            0 => Holds::new(&count(&[Kind::Secondary]), scope.as_ref()),
            _ => Holds::new(&main, scope.as_ref()),
        };
        let ids = manifest.claims.iter().map(|claim| &claim.id);
        let reclassified = ids.filter(|id| annotations.reclassified.contains_key(*id));
        Self {
            answer,
            scope: scope.map_or_else(String::new, |scope| scope.text().trim().to_owned()),
            main,
            other: count(&[Kind::Secondary, Kind::Finding]),
            reclassified: reclassified.cloned().collect(),
        }
    }
}
