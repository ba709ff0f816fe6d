//! Sequential testing: an experiment with `looks = k` is evaluated after n, 2n, 4n, … replicates.
//!
//! Here n is its `replicates`. Each look (interim analysis) uses 1/k of the error rate, so the
//! overall rate holds by the union bound.

use std::borrow::Borrow;
use std::collections::{BTreeMap, BTreeSet};

use super::audit::REMEDY;
use super::confirm::can_confirm;
use super::finding::{Finding, IDENTICAL_CAUSE, Verdict};
use crate::model::{Claim, Manifest, Rules, Study, Test};
use crate::size::Size;

/// Returns the inconclusive claims that more replicates may decide, in the order of the manifest.
pub fn undecided<'a>(manifest: &'a Manifest, findings: &[impl Borrow<Finding>]) -> Vec<&'a Claim> {
    if manifest.study().is_some_and(|study| study.is_imported()) {
        return Vec::new();
    }
    let is_inconclusive = |claim: &&Claim| {
        let mut findings = findings.iter().map(Borrow::borrow);
        findings.any(|entry| {
            entry.claim == claim.id
                && entry.verdict == Verdict::Inconclusive
                && ![IDENTICAL_CAUSE, REMEDY]
                    .iter()
                    .any(|lasting| entry.cause().contains(lasting))
        })
    };
    manifest.claims.iter().filter(is_inconclusive).collect()
}

/// Plans one more look of each experiment that an inconclusive claim reads.
///
/// Returns `false`, and changes nothing, if no such experiment has a look left.
pub fn next_look(manifest: &mut Manifest, findings: &[impl Borrow<Finding>]) -> bool {
    let claims = undecided(manifest, findings);
    let tests = claims.iter().flat_map(|claim| &claim.tests);
    let read: BTreeSet<String> = tests.map(|test| test.experiment.clone()).collect();
    manifest.plan_looks(|name, planned| planned + u32::from(read.contains(name)))
}

/// The declared looks of a paper's experiments.
pub(super) struct Design<'a> {
    /// By experiment: the number of looks, and the replicates of the first if the size is known.
    experiments: BTreeMap<&'a str, (u32, Option<usize>)>,
    /// The ids of the one-line claims.
    pub(super) one_line: Vec<String>,
    pub(super) study: Option<Study>,
    rules: BTreeMap<String, Rules>,
    default_rules: Rules,
    size: Option<Size>,
}

impl<'a> Design<'a> {
    pub(super) fn new(manifest: &'a Manifest, size: Option<Size>) -> Self {
        let annotations = manifest.annotations();
        let experiments = manifest.experiments.iter().filter_map(|spec| {
            let looks = annotations.looks.get(&spec.name)?;
            let first = size.map(|size| looks.first(size, *spec.replicates.at(size)) as usize);
            Some((spec.name.as_str(), (looks.declared, first)))
        });
        Self {
            experiments: experiments.collect(),
            one_line: annotations.one_line_claims,
            study: annotations.study,
            rules: annotations.rules,
            default_rules: Rules::default(),
            size,
        }
    }

    pub(super) fn rules(&self, claim: &Claim) -> &Rules {
        self.rules.get(&claim.id).unwrap_or(&self.default_rules)
    }

    /// Returns whether new seeds may confirm a test's tuned settings. Looks add seeds in their own way.
    pub(super) fn confirms(&self, test: &Test) -> bool {
        self.study.as_ref().is_some_and(can_confirm)
            && self.looks(test) == 1
            && self.size != Some(Size::Smoke)
    }

    /// Returns the number of looks that share a test's error rate.
    pub(super) fn looks(&self, test: &Test) -> u32 {
        let entry = self.experiments.get(test.experiment.as_str());
        entry.map_or(1, |(declared, _)| *declared)
    }

    /// Returns how many of the `measured` replicates a test uses at a look, counted from 0.
    ///
    /// Replicates that do not end at a declared look are evaluated all at once.
    pub(super) fn replicates(&self, test: &Test, look: u32, measured: usize) -> usize {
        match self.experiments.get(test.experiment.as_str()) {
            Some(&(declared, Some(first))) if (0..declared).any(|k| first << k == measured) => {
                (first << look).min(measured)
            }
            _ => measured,
        }
    }
}
