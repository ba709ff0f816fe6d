//! Judges a paper's statements by their claims. The kind of a claim plays no part.

use std::borrow::Borrow;

use super::finding::{Finding, Verdict};
use crate::model::{Annotations, FullSize, Manifest, Model, Statement};
use crate::size::Size;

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
    /// Whether it failed only because the successors of its failed claims are inconclusive.
    #[doc(hidden)]
    pub is_retest_open: bool,
    /// The numbers of the committed full-size report, if the verdict is that report's.
    pub at_full_size: Option<String>,
    /// Its verdicts in the full-size report and in the confirmation, if both tested it.
    pub runs: Option<[Verdict; 2]>,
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

/// The evidence of a claim and its successors.
#[derive(Clone, Copy, Debug)]
struct Lineage {
    combined: Evidence,
    /// That of the newest claim with a valid test.
    newest: Evidence,
    has_failed_cell: bool,
}

/// Returns the evidence of each of a statement's claims; `None` if the manifest has lost one of them.
fn lineages(
    model: &Model<'_>,
    statement: &Statement,
    findings: &[&Finding],
) -> Option<Vec<Lineage>> {
    lineages_by(model, statement, |id| {
        let finding = findings.iter().find(|finding| finding.claim == id)?;
        Some((finding.verdict, finding.has_failed))
    })
}

/// Like [`lineages`], given each claim's verdict and whether one of its cells failed.
fn lineages_by(
    model: &Model<'_>,
    statement: &Statement,
    outcome: impl Fn(&str) -> Option<(Verdict, bool)>,
) -> Option<Vec<Lineage>> {
    let annotations = model.annotations();
    let single = |id: &str| {
        let claim = model.claims.iter().find(|claim| claim.id == id)?;
        let (verdict, has_failed_cell) = outcome(id).unwrap_or_default();
        let evidence = match verdict {
            _ if annotations.withdrawn.contains_key(id) => Evidence::Void,
            Verdict::Reproduced => Evidence::Passed,
            Verdict::NotReproduced => Evidence::Failed,
            Verdict::Inconclusive => Evidence::Inconclusive,
            // Removing the tests of a failed claim does not remove the failure.
            _ if claim.untested.is_some() && annotations.reclassified.contains_key(id) => {
                Evidence::Failed
            }
            _ if claim.untested.is_some() || has_failed_cell => Evidence::Void,
            Verdict::Untested => Evidence::NotRun,
        };
        Some(Lineage {
            combined: evidence,
            newest: evidence,
            has_failed_cell,
        })
    };
    let with_successors = |first: &str, successors: &[&str]| {
        successors.iter().try_fold(single(first)?, |earlier, id| {
            let successor = single(id)?;
            Some(Lineage {
                combined: earlier.combined.followed_by(successor.combined),
                newest: match successor.newest {
                    Evidence::Void => earlier.newest,
                    evidence => evidence,
                },
                has_failed_cell: earlier.has_failed_cell || successor.has_failed_cell,
            })
        })
    };
    let deciding = annotations.lineages(statement).into_iter();
    let deciding = deciding.filter_map(|lineage| {
        let (first, successors) = lineage.split_first()?;
        Some(with_successors(first, successors))
    });
    deciding.collect()
}

fn verdict_of(lineages: &[Lineage]) -> Verdict {
    match lineages.iter().map(|one| one.combined).max() {
        Some(Evidence::Failed) => Verdict::NotReproduced,
        Some(Evidence::Inconclusive) => Verdict::Inconclusive,
        Some(Evidence::Passed) => Verdict::Reproduced,
        Some(Evidence::Void | Evidence::NotRun) | None => Verdict::Untested,
    }
}

/// Returns a statement's evidence in the confirmation; `None` if claims that could change its verdict have not run.
fn second_lineages(model: &Model<'_>, statement: &Statement) -> Option<Vec<Lineage>> {
    let second_run = &model.annotations().second_run;
    if second_run.is_empty() {
        return None;
    }
    let mut lineages = lineages_by(model, statement, |id| Some((*second_run.get(id)?, false)))?;
    let count = lineages.len();
    lineages.retain(|one| one.newest != Evidence::NotRun);
    (lineages.len() == count || verdict_of(&lineages) == Verdict::NotReproduced).then_some(lineages)
}

/// Judges one statement. It is inconclusive if the confirmation gave another verdict. It takes the full size's result
/// if this run lacks the evidence to give that result.
fn judge_one(
    statement: &Statement,
    lineages: &[Lineage],
    repeated: Option<&[Lineage]>,
) -> JudgedStatement {
    let first = verdict_of(lineages);
    let second = repeated
        .map(verdict_of)
        .filter(|_| first != Verdict::Untested);
    let verdict = match second {
        Some(second) if second != first => Verdict::Inconclusive,
        _ => first,
    };
    let is_partial = verdict == Verdict::Reproduced
        && lineages.iter().any(|one| one.combined == Evidence::NotRun);
    let mut both_runs = lineages.iter().chain(repeated.unwrap_or_default());
    let is_retest_open = verdict == Verdict::NotReproduced
        && both_runs
            .all(|one| one.combined != Evidence::Failed || one.newest == Evidence::Inconclusive);
    // A committed result must not hide that this run is broken, or that it refutes the statement.
    let is_binding = lineages.iter().any(|one| {
        one.has_failed_cell || one.newest == Evidence::Failed && statement.size_note.is_empty()
    });
    let full = statement.full_size.as_ref();
    let runs = second.map(|second| [first, second]);
    let runs = runs.or(full.and_then(|full| full.runs).filter(|_| !is_binding));
    let full = full.filter(|full| {
        !is_binding
            && full.verdict != Verdict::Untested
            && (full.verdict, full.is_partial) != (verdict, is_partial)
    });
    JudgedStatement {
        statement: statement.clone(),
        verdict: full.map_or(verdict, |full| full.verdict),
        is_partial: full.map_or(is_partial, |full| full.is_partial),
        is_retest_open: full.map_or(is_retest_open, |full| full.is_retest_open),
        at_full_size: full.map(|full| full.measured.clone()),
        runs,
    }
}

/// Judges every statement. Returns none if the manifest was restricted to some of their claims.
pub(super) fn judge(model: &Model<'_>, findings: &[&Finding], size: Size) -> Vec<JudgedStatement> {
    let judged = model.annotations().statements.iter().map(|statement| {
        let lineages = lineages(model, statement, findings)?;
        let second = second_lineages(model, statement).filter(|_| size == Size::Paper);
        Some(judge_one(statement, &lineages, second.as_deref()))
    });
    judged.collect::<Option<_>>().unwrap_or_default()
}

impl Annotations {
    /// Gives the statements their committed full-size results and numbers, in order, for judging a smaller run.
    #[doc(hidden)]
    pub fn set_full_size(&mut self, results: impl IntoIterator<Item = (JudgedStatement, String)>) {
        for (statement, (judged, measured)) in self.statements.iter_mut().zip(results) {
            statement.full_size = Some(FullSize {
                verdict: judged.verdict,
                is_partial: judged.is_partial,
                is_retest_open: judged.is_retest_open,
                measured,
                runs: judged.runs,
            });
        }
    }
}

impl Manifest {
    /// See [`Annotations::set_full_size`].
    #[doc(hidden)]
    pub fn set_full_size(&mut self, results: impl IntoIterator<Item = (JudgedStatement, String)>) {
        self.edit(|_, annotations| annotations.set_full_size(results));
    }

    /// Describes each statement that held at one size and failed at the other, by a test that both ran, and that has
    /// no `size-note`.
    #[doc(hidden)]
    pub fn contradictions<F: Borrow<Finding>>(&self, quick: &[F], full: &[F]) -> Vec<String> {
        let model = Model::new(self);
        let contradiction = |statement: &Statement| {
            let at = |findings: &[F]| {
                let findings: Vec<&Finding> = findings.iter().map(Borrow::borrow).collect();
                lineages(&model, statement, &findings)
            };
            let (quick, full) = (at(quick)?, at(full)?);
            let (small, large) = (verdict_of(&quick), verdict_of(&full));
            let mut pairs = quick.iter().zip(&full);
            let is_opposite = match (small, large) {
                (Verdict::NotReproduced, Verdict::Reproduced) => {
                    pairs.any(|(quick, _)| quick.newest == Evidence::Failed)
                }
                (Verdict::Reproduced, Verdict::NotReproduced) => pairs.any(|(quick, full)| {
                    (quick.newest, full.combined) == (Evidence::Passed, Evidence::Failed)
                }),
                _ => false,
            };
            (is_opposite && statement.size_note.is_empty()).then(|| {
                format!(
                    "the statement “{}” {} at size quick but {} at size full; explain why in its `size-note`",
                    statement.says.trim_end_matches('.'),
                    result_name(small),
                    result_name(large),
                )
            })
        };
        let statements = model.annotations().statements.iter();
        statements.filter_map(contradiction).collect()
    }
}
