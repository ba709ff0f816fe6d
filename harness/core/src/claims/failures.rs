//! The failures that a paper's record keeps, so that no edit of its manifest turns one into a plain Yes.

use std::collections::BTreeSet;

use super::evidence::{Confirmation, FailureKind, RecordedFailure};
use crate::model::{Claim, Kind, Manifest};

impl RecordedFailure {
    /// Returns whether the answer takes account of it without the record: the manifest still declares it, or the same
    /// test still counts, on the same seed. If that test passes now, its code was corrected.
    pub fn still_counts(&self, manifest: &Manifest, confirmation: Option<&Confirmation>) -> bool {
        let Some(claim) = manifest.claim(&self.claim) else {
            return false;
        };
        let is_counted = self
            .test
            .as_ref()
            .is_some_and(|test| manifest.counts(claim) && !claim.misread_tests.contains_key(test));

        match self.kind {
            FailureKind::Measured => is_counted,
            FailureKind::Declared => {
                let is_revised = claim.revisions.iter().any(|it| it.has_failed);
                claim.misread.is_none() && (is_revised || claim.reclassified.is_some())
            }
            FailureKind::Unconfirmed(seed) => {
                is_counted && confirmation.and_then(|it| it.seeds.get(&claim.id)) == Some(&seed)
            }
        }
    }
}

impl Manifest {
    /// Returns the ids of the claims whose failure can rule out a Yes: the self-tests, and those that decide a statement.
    /// Without statements, the main claims decide, or else the secondary ones.
    pub fn answering_claims(&self) -> BTreeSet<&str> {
        let has_main = self.claims.iter().any(|it| it.kind == Kind::Headline);
        let answers = |claim: &&Claim| match claim.kind {
            Kind::SelfTest => true,
            _ if !self.statements.is_empty() => false,
            Kind::Headline => true,
            _ => !has_main && claim.can_replace_main_claims(),
        };
        let mut ids = self.deciding_claims();
        ids.extend(self.claims.iter().filter(answers).map(|it| it.id.as_str()));
        ids
    }

    /// Returns whether a claim enters the answer in its own right.
    pub fn counts(&self, claim: &Claim) -> bool {
        !claim.is_set_aside() && self.answering_claims().contains(claim.id.as_str())
    }

    /// Returns whether the claim with this id compares a published curve, and has no bearing on the answer.
    pub fn only_matches_figure(&self, id: &str) -> bool {
        let claim = self.claim(id);
        claim.is_some_and(|it| it.matches().next().is_some())
            && !self.answering_claims().contains(id)
    }
}

impl Claim {
    /// Returns whether it decides the answer of a paper that has neither statements nor main claims.
    pub(super) fn can_replace_main_claims(&self) -> bool {
        // Matching a figure does not say whether the paper's results hold.
        self.kind == Kind::Secondary && self.matches().next().is_none()
    }
}
