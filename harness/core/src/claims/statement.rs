//! Judges a paper's statements by their claims. The kind of a claim plays no part.

use std::borrow::Borrow;

use super::evidence::{Evidence, FullSizeStatement};
use super::finding::{Finding, Verdict};
use crate::grid;
use crate::model::{Manifest, Quantity, Statement};
use crate::size::Size;

/// A statement with its result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JudgedStatement {
    /// The statement.
    pub statement: Statement,
    /// The worst verdict of its claims, after withdrawals and successors.
    pub verdict: Verdict,
    /// Whether it held although some of its claims did not run, for example because they need a larger size.
    pub is_partial: bool,
    /// Whether it failed only because the successors of its failed claims are inconclusive.
    pub is_retest_open: bool,
    /// The numbers of the committed full-size report, if the verdict is that report's.
    pub at_full_size: Option<String>,
    /// Its verdicts in the full-size report and in the confirmation, if both tested it.
    pub runs: Option<[Verdict; 2]>,
    /// Whether it was not tested, and the substitute that ran in its place failed.
    pub has_failed_substitute: bool,
}

impl JudgedStatement {
    /// Returns `held`, `failed`, `inconclusive` or `not tested`.
    pub const fn result(&self) -> &'static str {
        result_name(self.verdict)
    }

    /// Returns both results if the confirmation disagrees, as in `first run: held; second run: failed`.
    pub fn disagreement(&self) -> Option<String> {
        let [first, second] = self.runs?.map(result_name);
        (first != second).then(|| format!("first run: {first}; second run: {second}"))
    }

    /// Marks it as not tested, because its claims ran a substitute, which is no evidence for or against the paper.
    pub(super) fn leave_untested(&mut self) {
        self.has_failed_substitute = self.verdict == Verdict::NotReproduced;
        self.verdict = Verdict::Untested;
        self.is_partial = false;
        self.is_retest_open = false;
        self.runs = None;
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

/// One claim's contribution to a statement, in increasing precedence.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Support {
    /// Its cells are not part of this run.
    NotRun,
    Passed,
    /// It has no test, or its run is invalid.
    Void,
    Inconclusive,
    Failed,
}

impl Support {
    /// Combines a claim's evidence with its successor's. A failure stands until the successor passes.
    const fn followed_by(self, successor: Self) -> Self {
        match (self, successor) {
            (_, Self::NotRun | Self::Void) | (Self::Failed, Self::Inconclusive) => self,
            _ => successor,
        }
    }
}

/// The evidence of a claim and its successors.
#[derive(Clone, Copy, Debug)]
struct Lineage {
    combined: Support,
    /// That of the newest claim with a valid test.
    newest: Support,
    has_failed_cell: bool,
}

impl Lineage {
    /// Returns the evidence of a single claim; `None` if the manifest has lost it.
    fn of_claim(
        manifest: &Manifest,
        id: &str,
        verdict: Verdict,
        has_failed_cell: bool,
    ) -> Option<Self> {
        let claim = manifest.claim(id)?;
        let has_no_tests = claim.untested.is_some();

        let evidence = match verdict {
            _ if claim.withdrawn.is_some() => Support::Void,
            Verdict::Reproduced => Support::Passed,
            Verdict::NotReproduced => Support::Failed,
            Verdict::Inconclusive => Support::Inconclusive,
            // Removing the tests of a failed claim does not remove the failure.
            Verdict::Untested if has_no_tests && claim.reclassified.is_some() => Support::Failed,
            Verdict::Untested if has_no_tests || has_failed_cell => Support::Void,
            Verdict::Untested => Support::NotRun,
        };
        Some(Self {
            combined: evidence,
            newest: evidence,
            has_failed_cell,
        })
    }

    const fn followed_by(self, successor: Self) -> Self {
        Self {
            combined: self.combined.followed_by(successor.combined),
            newest: match successor.newest {
                Support::Void => self.newest,
                evidence => evidence,
            },
            has_failed_cell: self.has_failed_cell || successor.has_failed_cell,
        }
    }
}

/// Returns the evidence of each of a statement's claims; `None` if the manifest has lost one of them.
fn lineages(
    manifest: &Manifest,
    statement: &Statement,
    findings: &[&Finding],
) -> Option<Vec<Lineage>> {
    lineages_by(manifest, statement, |id| {
        let finding = findings.iter().find(|finding| finding.claim == id)?;
        Some((finding.verdict, finding.has_failed))
    })
}

/// Like [`lineages`], given each claim's verdict and whether one of its cells failed.
fn lineages_by(
    manifest: &Manifest,
    statement: &Statement,
    outcome: impl Fn(&str) -> Option<(Verdict, bool)>,
) -> Option<Vec<Lineage>> {
    let mut lineages = Vec::new();
    for ids in statement.lineages() {
        let mut claims = Vec::new();
        for id in ids {
            let (verdict, has_failed_cell) = outcome(id).unwrap_or_default();
            claims.push(Lineage::of_claim(manifest, id, verdict, has_failed_cell)?);
        }
        lineages.extend(claims.into_iter().reduce(Lineage::followed_by));
    }
    Some(lineages)
}

fn verdict_of(lineages: &[Lineage]) -> Verdict {
    match lineages.iter().map(|lineage| lineage.combined).max() {
        Some(Support::Failed) => Verdict::NotReproduced,
        Some(Support::Inconclusive) => Verdict::Inconclusive,
        Some(Support::Passed) => Verdict::Reproduced,
        Some(Support::Void | Support::NotRun) | None => Verdict::Untested,
    }
}

/// Returns a statement's evidence in the confirmation; `None` if claims that could change its verdict have not run.
fn second_lineages(
    manifest: &Manifest,
    evidence: &Evidence,
    statement: &Statement,
) -> Option<Vec<Lineage>> {
    let second_run = &evidence.confirmation.as_ref()?.verdicts;
    let mut lineages = lineages_by(manifest, statement, |id| {
        Some((*second_run.get(id)?, false))
    })?;
    let count = lineages.len();
    lineages.retain(|lineage| lineage.newest != Support::NotRun);
    (lineages.len() == count || verdict_of(&lineages) == Verdict::NotReproduced).then_some(lineages)
}

/// Judges one statement. It is inconclusive if the confirmation gave another verdict.
fn judge_one(
    statement: &Statement,
    lineages: &[Lineage],
    repeated: Option<&[Lineage]>,
) -> JudgedStatement {
    let first = verdict_of(lineages);
    let runs = match repeated {
        Some(repeated) if first != Verdict::Untested => Some([first, verdict_of(repeated)]),
        _ => None,
    };
    let verdict = match runs {
        Some([_, second]) if second != first => Verdict::Inconclusive,
        _ => first,
    };

    let is_partial = verdict == Verdict::Reproduced
        && lineages
            .iter()
            .any(|lineage| lineage.combined == Support::NotRun);
    let is_retest_open = verdict == Verdict::NotReproduced
        && lineages
            .iter()
            .chain(repeated.unwrap_or_default())
            .filter(|lineage| lineage.combined == Support::Failed)
            .all(|lineage| lineage.newest == Support::Inconclusive);

    JudgedStatement {
        statement: statement.clone(),
        verdict,
        is_partial,
        is_retest_open,
        at_full_size: None,
        runs,
        has_failed_substitute: false,
    }
}

/// Takes the committed full-size result, if this run lacks the evidence to give that result.
fn quote_full_size(judged: &mut JudgedStatement, lineages: &[Lineage], full: &FullSizeStatement) {
    // A committed result must not hide that this run is broken, or that it refutes the statement.
    let is_broken = lineages.iter().any(|lineage| lineage.has_failed_cell);
    let has_failed_test = lineages
        .iter()
        .any(|lineage| lineage.newest == Support::Failed);
    let is_refuted = has_failed_test && judged.statement.size_note.is_empty();
    if is_broken || is_refuted {
        return;
    }

    judged.runs = judged.runs.or(full.runs);
    let differs = full.verdict != judged.verdict || full.is_partial != judged.is_partial;
    // The successor of a failed claim may run only at full size, and leave the statement untested there.
    let is_superseded = judged.verdict == Verdict::NotReproduced && !has_failed_test;
    if differs && (full.verdict != Verdict::Untested || is_superseded) {
        judged.verdict = full.verdict;
        judged.is_partial = full.is_partial;
        judged.is_retest_open = full.is_retest_open;
        judged.at_full_size = Some(full.measured.clone());
    }
}

/// Returns whether a statement has phrases in `measured`, and each needs a number that this run lacks.
fn lacks_numbers(
    manifest: &Manifest,
    statement: &Statement,
    findings: &[&Finding],
    size: Size,
) -> bool {
    let phrases = &statement.measured;
    let has_complete_phrase = phrases.iter().any(|phrase| {
        phrase
            .resolved(manifest)
            .quantities()
            .all(|quantity| is_measured(manifest, quantity, findings, size))
    });
    !phrases.is_empty() && !has_complete_phrase
}

fn is_measured(
    manifest: &Manifest,
    quantity: &Quantity,
    findings: &[&Finding],
    size: Size,
) -> bool {
    match quantity {
        Quantity::One | Quantity::Own => true,
        Quantity::Estimate { claim, test, group } => findings
            .iter()
            .filter(|finding| finding.claim == *claim)
            .flat_map(|finding| &finding.parts)
            .any(|part| {
                part.test == *test && grid::has(&part.group, group) && !part.estimate.is_nan()
            }),
        Quantity::Last {
            experiment,
            metric,
            point,
        } => manifest.experiment(experiment).is_some_and(|spec| {
            // The value of an axis is known without a run.
            let is_axis = !spec.descriptions.contains_key(metric);
            let is_in_grid = grid::points(spec, size)
                .iter()
                .any(|axes| grid::has(axes, point));
            is_in_grid && (is_axis || spec.waits_for(size).is_none())
        }),
    }
}

/// Judges every statement. Returns none if the manifest was restricted to some of their claims.
pub(super) fn judge(
    manifest: &Manifest,
    evidence: &Evidence,
    findings: &[&Finding],
    size: Size,
) -> Vec<JudgedStatement> {
    let mut results = Vec::new();
    for (index, statement) in manifest.statements.iter().enumerate() {
        let Some(lineages) = lineages(manifest, statement, findings) else {
            return Vec::new();
        };
        let repeated = if size == Size::Paper {
            second_lineages(manifest, evidence, statement)
        } else {
            None
        };

        let mut judged = judge_one(statement, &lineages, repeated.as_deref());
        // The claims that a smaller size can run may be only side conditions of the statement.
        if size < Size::Paper
            && judged.verdict == Verdict::Reproduced
            && lacks_numbers(manifest, statement, findings, size)
        {
            judged.verdict = Verdict::Untested;
            judged.is_partial = false;
        }
        if let Some(full) = evidence.at_full_size(index) {
            quote_full_size(&mut judged, &lineages, full);
        }
        results.push(judged);
    }
    results
}

impl Manifest {
    /// Describes each statement that held at one size and failed at the other, by a test that both ran, and that has
    /// no `size-note`.
    pub fn contradictions<F: Borrow<Finding>>(&self, quick: &[F], full: &[F]) -> Vec<String> {
        let quick: Vec<&Finding> = quick.iter().map(Borrow::borrow).collect();
        let full: Vec<&Finding> = full.iter().map(Borrow::borrow).collect();
        self.statements
            .iter()
            .filter(|statement| statement.size_note.is_empty())
            .filter_map(|statement| contradiction(self, statement, &quick, &full))
            .collect()
    }
}

/// Describes a statement's opposite results at two sizes, if a test that both ran causes them.
fn contradiction(
    manifest: &Manifest,
    statement: &Statement,
    quick: &[&Finding],
    full: &[&Finding],
) -> Option<String> {
    let quick = lineages(manifest, statement, quick)?;
    let full = lineages(manifest, statement, full)?;
    let quick_verdict = verdict_of(&quick);
    let full_verdict = verdict_of(&full);

    let is_opposite = match (quick_verdict, full_verdict) {
        (Verdict::NotReproduced, Verdict::Reproduced) => {
            quick.iter().any(|quick| quick.newest == Support::Failed)
        }
        (Verdict::Reproduced, Verdict::NotReproduced) => {
            quick.iter().zip(&full).any(|(quick, full)| {
                quick.newest == Support::Passed && full.combined == Support::Failed
            })
        }
        _ => false,
    };
    if !is_opposite {
        return None;
    }

    Some(format!(
        "the statement “{}” {} at size quick but {} at size full; explain why in its `size-note`",
        statement.says.trim_end_matches('.'),
        result_name(quick_verdict),
        result_name(full_verdict),
    ))
}
