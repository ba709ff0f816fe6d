//! The rule for doubts: one that could change a verdict makes it inconclusive, unless the claim accepts it.

use super::finding::{Finding, Verdict};
use super::judge::counted_verdict;
use super::reason::REMEDY;
use crate::model::{Claim, Concern, Rules};

impl Concern {
    /// Returns the end of a cause: another remedy, which may be empty, and the line that accepts the concern.
    pub(super) fn remedy(self, rules: &Rules, other: &str) -> String {
        let purpose = match self {
            Self::MissingRuns => "if their absence is unrelated to their results",
            Self::DivergedRuns => "to compare only the runs that finished",
            Self::UnequalSteps => "if the lengths are part of the methods",
            Self::Peak => "if the peak itself matters",
            Self::ConstantDifference => "if the difference is exact",
            Self::SharedExamples => "if the runs are independent",
            Self::GridEdge => "if it concerns only this grid",
            Self::MeanOfRatios => "if the arithmetic mean itself matters",
        };
        format!("{REMEDY}{other}{} {purpose}", rules.how_to_accept(self))
    }

    /// Returns the cause of a verdict that is withheld because of a fact.
    pub fn cause(self, rules: &Rules, fact: &str, other_remedy: &str) -> String {
        let remedy = self.remedy(rules, other_remedy);
        format!("{fact}, and that could decide the claim{remedy}")
    }
}

impl Finding {
    /// Leaves the parts with these indices undecided, because a fact could change them. The fact is only a note if the
    /// claim accepts it, or if other parts settle the verdict. `other_remedy` ends with "or ".
    pub fn raise(
        &mut self,
        claim: &Claim,
        concern: Concern,
        parts: &[usize],
        fact: String,
        other_remedy: &str,
    ) {
        if !claim.rules.accepts(concern) {
            for index in parts {
                self.parts[*index].withhold();
            }
            self.verdict = counted_verdict(claim, &self.parts);
            if self.verdict == Verdict::Inconclusive && self.cause.is_empty() {
                self.cause = concern.cause(&claim.rules, &fact, other_remedy);
                self.raised = Some(concern);
                return;
            }
        }
        self.notes.push(fact);
    }
}
