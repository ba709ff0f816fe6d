//! The results of the second full-size run, for the lists of claims.

use harness_core::claims::{Claim, Verdict};
use harness_core::size::Size;

use crate::page::seen;
use crate::results::Results;

/// A claim's result in the second run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SecondRun {
    /// Its verdict there.
    pub verdict: Verdict,
    /// The deciding measurement in Markdown; empty if only the verdict is recorded.
    pub seen: String,
}

impl Results<'_> {
    /// Returns a claim's result in the second run, if that run tested it and gave another verdict than this one.
    pub fn differing_second_run(&self, claim: &Claim) -> Option<SecondRun> {
        let verdict = self.evidence.second_verdict(&claim.id)?;
        let first = self.finding(&claim.id)?.verdict;
        if self.size != Size::Paper || verdict == Verdict::Untested || verdict == first {
            return None;
        }

        let finding = self.evidence.second_finding(&claim.id);
        let finding = finding.filter(|finding| finding.verdict == verdict);
        let seen = finding.map(|finding| seen(self.manifest, claim, finding));
        Some(SecondRun {
            verdict,
            seen: seen.unwrap_or_default(),
        })
    }
}
