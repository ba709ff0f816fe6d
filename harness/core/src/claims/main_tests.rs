//! Counts the main claims that were changed after their results were seen.
//!
//! A claim stays in the count once it has been a main claim. Otherwise, deleting a revised one would improve it.

use std::ops::Add;

use super::evidence::Evidence;
use crate::model::{Claim, Kind, Manifest};

/// A number of claims, and how many of them were revised.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Revised {
    /// The number of revised claims.
    pub revised: usize,
    /// The number of all claims.
    pub total: usize,
}

impl Revised {
    fn count(&mut self, is_revised: bool) {
        self.revised += usize::from(is_revised);
        self.total += 1;
    }
}

impl Add for Revised {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self {
            revised: self.revised + other.revised,
            total: self.total + other.total,
        }
    }
}

/// The present and former main claims of a paper.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MainTests {
    /// Those that now decide a statement in one of the authors' experiments.
    pub authors: Revised,
    /// Those that we designed, and all that are retired.
    pub own: Revised,
}

impl MainTests {
    /// Counts the claims of a manifest, and the retired ones that its evidence records.
    pub fn new(manifest: &Manifest, evidence: &Evidence) -> Self {
        let mut counts = Self::default();
        for claim in manifest
            .claims
            .iter()
            .filter(|it| it.kind == Kind::Headline)
        {
            if manifest.repeats_authors(claim) && !claim.is_set_aside() {
                counts.authors.count(claim.is_revised());
            } else {
                counts.own.count(claim.is_revised());
            }
        }

        for (id, retired) in &evidence.retired {
            // A main claim that has taken its id is already counted.
            let present = manifest.claim(id);
            if present.is_none_or(|it| it.kind != Kind::Headline) {
                let is_revised = present.is_some_and(Claim::is_revised);
                counts.own.count(retired.is_revised || is_revised);
            }
        }
        counts
    }

    /// Returns the sum of both counts.
    pub fn all(self) -> Revised {
        self.authors + self.own
    }
}
