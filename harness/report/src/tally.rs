//! Counts of the verdicts that other root seeds give.

use std::collections::BTreeMap;
use std::sync::Arc;

use harness_core::claims::{Kind, Verdict};
use harness_core::manifest::Manifest;

use crate::page::text::symbol;
use crate::stability::JudgedSeeds;

/// The claims under other root seeds, by the paper's slug.
pub type SeedsByPaper = BTreeMap<String, Arc<JudgedSeeds>>;

/// The verdicts of one or several claims, one for each claim and seed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tally {
    kind: Kind,
    verdicts: Vec<Verdict>,
}

impl Tally {
    /// Counts the verdicts of one claim; `None` if no seed tests it.
    pub fn of_claim(manifest: &Manifest, seeds: &JudgedSeeds, id: &str) -> Option<Self> {
        let kind = manifest.claim(id)?.kind;
        let verdicts: Vec<Verdict> = seeds.verdicts(id).collect();
        let is_tested = verdicts.iter().any(|verdict| *verdict != Verdict::Untested);
        is_tested.then_some(Self { kind, verdicts })
    }

    /// Counts the verdicts of all main claims that the seeds test; `None` if there are none.
    pub fn of_main_claims(manifest: &Manifest, seeds: &JudgedSeeds) -> Option<Self> {
        let kind = Kind::Headline;
        let main = manifest.claims.iter().filter(|claim| claim.kind == kind);
        let tallies = main.filter_map(|claim| Self::of_claim(manifest, seeds, &claim.id));
        let verdicts: Vec<Verdict> = tallies.flat_map(|tally| tally.verdicts).collect();
        (!verdicts.is_empty()).then_some(Self { kind, verdicts })
    }

    /// Returns whether more than 1 of 20 verdicts are not `verdict`.
    pub(crate) fn departs_from(&self, verdict: Verdict) -> bool {
        (self.verdicts.len() - self.count(verdict)) * 20 > self.verdicts.len()
    }

    /// Formats the counts with signs, as in `17 ✅, 3 ❔, 0 ❌`.
    pub(crate) fn signs(&self) -> String {
        self.format(|count, verdict| format!("{count}\u{a0}{}", symbol(self.kind, verdict)))
    }

    /// Formats the counts with words, as in `17 reproduced, 3 inconclusive, 0 not reproduced`.
    pub fn words(&self) -> String {
        self.format(|count, verdict| format!("{count} {}", verdict.name()))
    }

    fn count(&self, verdict: Verdict) -> usize {
        self.verdicts
            .iter()
            .filter(|other| **other == verdict)
            .count()
    }

    fn format(&self, part: impl Fn(usize, Verdict) -> String) -> String {
        let mut shown = vec![
            Verdict::Reproduced,
            Verdict::Inconclusive,
            Verdict::NotReproduced,
        ];
        if self.verdicts.contains(&Verdict::Untested) {
            shown.push(Verdict::Untested);
        }

        let parts: Vec<String> = shown
            .into_iter()
            .map(|verdict| part(self.count(verdict), verdict))
            .collect();
        parts.join(", ")
    }
}
