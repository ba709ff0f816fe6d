//! Judges a paper's statements by their claims. The kind of a claim plays no part.

use super::finding::{Finding, Verdict};
use crate::model::{Annotations, Manifest, Statement};

/// A statement with its result.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct JudgedStatement {
    /// The statement.
    pub statement: Statement,
    /// The worst verdict of its claims, after withdrawals and successors.
    pub verdict: Verdict,
    /// Whether it held although some of its claims did not run, for example because they need a larger size.
    pub is_partial: bool,
}

impl JudgedStatement {
    /// Returns `held`, `failed`, `inconclusive` or `not tested`.
    pub const fn result(&self) -> &'static str {
        result_name(self.verdict)
    }
}

pub(super) const fn result_name(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Reproduced => "held",
        Verdict::NotReproduced => "failed",
        Verdict::Inconclusive => "inconclusive",
        Verdict::Untested => "not tested",
    }
}

/// What one claim contributes to a statement, in increasing precedence.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Evidence {
    /// Its cells are not part of this run.
    NotRun,
    Passed,
    /// It has no test, or its run is invalid.
    Void,
    Inconclusive,
    Failed,
}

impl Evidence {
    /// Combines a claim's evidence with its successor's. A failure stands until the successor passes.
    const fn followed_by(self, successor: Self) -> Self {
        match (self, successor) {
            (_, Self::NotRun | Self::Void) | (Self::Failed, Self::Inconclusive) => self,
            _ => successor,
        }
    }
}

/// Judges every statement. Returns none if the manifest was restricted to some of their claims.
pub(super) fn judge(
    manifest: &Manifest,
    annotations: &Annotations,
    findings: &[&Finding],
) -> Vec<JudgedStatement> {
    let own = |id: &str| {
        let claim = manifest.claims.iter().find(|claim| claim.id == id)?;
        let finding = findings.iter().find(|finding| finding.claim == id);
        Some(
            match finding.map_or(Verdict::Untested, |finding| finding.verdict) {
                _ if annotations.withdrawn.contains_key(id) => Evidence::Void,
                Verdict::Reproduced => Evidence::Passed,
                Verdict::NotReproduced => Evidence::Failed,
                Verdict::Inconclusive => Evidence::Inconclusive,
                // Removing the tests of a failed claim does not remove the failure.
                _ if claim.untested.is_some() && annotations.reclassified.contains_key(id) => {
                    Evidence::Failed
                }
                _ if claim.untested.is_some()
                    || finding.is_some_and(|finding| finding.has_failed) =>
                {
                    Evidence::Void
                }
                Verdict::Untested => Evidence::NotRun,
            },
        )
    };
    let with_successors = |id: &String| {
        let mut lineage = annotations.lineage(id).into_iter().skip(1);
        lineage.try_fold(own(id)?, |earlier, id| Some(earlier.followed_by(own(id)?)))
    };
    let judged = annotations.statements.iter().map(|statement| {
        // A superseded failure counts even if the statement lists only its successor.
        let is_listed = |id: &&str| statement.claims.iter().any(|listed| listed == id);
        let predecessors = annotations.superseded.keys();
        let predecessors = predecessors.filter(|id| annotations.lineage(id).iter().any(is_listed));
        let ids = statement.claims.iter().chain(predecessors);
        let evidence: Vec<Evidence> = ids.map(with_successors).collect::<Option<_>>()?;
        let verdict = match evidence.iter().max() {
            Some(Evidence::Failed) => Verdict::NotReproduced,
            Some(Evidence::Inconclusive) => Verdict::Inconclusive,
            Some(Evidence::Passed) => Verdict::Reproduced,
            Some(Evidence::Void | Evidence::NotRun) | None => Verdict::Untested,
        };
        Some(JudgedStatement {
            statement: statement.clone(),
            verdict,
            is_partial: verdict == Verdict::Reproduced && evidence.contains(&Evidence::NotRun),
        })
    });
    judged.collect::<Option<_>>().unwrap_or_default()
}
