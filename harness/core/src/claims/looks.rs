//! Sequential testing: an experiment with `looks = k` is evaluated after n, 2n, 4n, … replicates.
//!
//! Here n is its `replicates`. Each look (interim analysis) uses 1/k of the error rate, so the
//! overall rate holds by the union bound.

use std::borrow::Borrow;
use std::collections::BTreeSet;

use super::finding::{Finding, Part, PartState, Verdict};
use crate::model::{Claim, Estimand, Manifest, Test};
use crate::size::Size;
use crate::statistics::best::MIN_RUNS;

/// Returns the inconclusive claims that more replicates may decide, in the order of the manifest.
pub fn undecided<'a>(manifest: &'a Manifest, findings: &[impl Borrow<Finding>]) -> Vec<&'a Claim> {
    manifest
        .claims
        .iter()
        .filter(|claim| manifest.is_undecided(claim, findings))
        .collect()
}

impl Manifest {
    /// Returns the deciding part of a claim whose measurement is worth showing. If the claim has a cause, that is only a
    /// target's finite interval which contains a limit, because it covers every cost that the cause leaves open.
    pub fn shown_part<'f>(&self, claim: &Claim, finding: &'f Finding) -> Option<&'f Part> {
        let part = finding.deciding(claim)?;
        if finding.cause.is_empty() {
            return Some(part);
        }
        self.target_of(claim.test(&part.test)?)?;
        let limits = [part.criterion.low, part.criterion.high];
        let is_open = (part.estimate + part.low + part.high).is_finite()
            && matches!(part.estimand, Estimand::Mean | Estimand::Median)
            && limits.iter().any(|it| (part.low..=part.high).contains(it));
        (finding.verdict == Verdict::Inconclusive && is_open).then_some(part)
    }

    /// Returns whether a claim is inconclusive, and more replicates may decide it.
    pub fn is_undecided(&self, claim: &Claim, findings: &[impl Borrow<Finding>]) -> bool {
        if self.has_imported_runs() {
            return false;
        }

        // More replicates remove no cause but a lack of replicates.
        let lacks_runs = |part: &Part| part.state == PartState::Undecided && part.n < MIN_RUNS;
        findings.iter().map(Borrow::borrow).any(|entry| {
            entry.claim == claim.id
                && entry.verdict == Verdict::Inconclusive
                && (entry.cause.is_empty() || entry.parts.iter().any(lacks_runs))
        })
    }
}

/// Plans one more look of each experiment that an inconclusive claim reads.
///
/// Returns `false`, and changes nothing, if no such experiment has a look left.
pub fn next_look(manifest: &mut Manifest, findings: &[impl Borrow<Finding>]) -> bool {
    let experiments: BTreeSet<String> = undecided(manifest, findings)
        .iter()
        .flat_map(|claim| &claim.tests)
        .map(|test| test.experiment.clone())
        .collect();
    manifest.plan_looks(|name, planned| planned + u32::from(experiments.contains(name)))
}

/// The design of a paper's experiments at one size: their looks and confirmations.
#[derive(Clone, Copy)]
pub struct Design<'a> {
    /// The manifest.
    pub manifest: &'a Manifest,
    /// The size of the run.
    pub size: Size,
}

impl<'a> Design<'a> {
    /// Creates the design of a run.
    pub const fn new(manifest: &'a Manifest, size: Size) -> Self {
        Self { manifest, size }
    }

    /// Returns whether new seeds may confirm a test's tuned settings. Looks add seeds in their own way.
    pub fn confirms(&self, test: &Test) -> bool {
        self.manifest.properties().can_confirm && self.looks(test) == 1 && self.size != Size::Smoke
    }

    /// Returns the number of looks that share a test's error rate.
    pub(super) fn looks(&self, test: &Test) -> u32 {
        self.manifest.looks(&test.experiment)
    }

    /// Returns how many of the `measured` replicates a test uses at a look, counted from 0.
    ///
    /// Replicates that do not end at a declared look are evaluated all at once.
    pub(super) fn replicates(&self, test: &Test, look: u32, measured: usize) -> usize {
        match self.replicates_at_first_look(test) {
            Some(first) if (0..self.looks(test)).any(|k| first << k == measured) => {
                (first << look).min(measured)
            }
            _ => measured,
        }
    }

    /// Returns `None` if the test's experiment declares no looks.
    fn replicates_at_first_look(&self, test: &Test) -> Option<usize> {
        let size = self.size;

        let experiment = self.manifest.experiment(&test.experiment)?;
        Some(
            experiment
                .looks?
                .first(size, *experiment.replicates.at(size)) as usize,
        )
    }
}
