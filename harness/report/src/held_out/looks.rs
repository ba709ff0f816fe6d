//! Judges a problem, and doubles its replicates while it is undecided.
//!
//! The first look has the whole error rate of 5 %. Each further one has a quarter of it, so a test whose true value is
//! on its limit passes with a probability of at most 2.5 % + 3 × 0.625 %. A test keeps its first decision.

use std::collections::BTreeSet;

use harness_core::Size;
use harness_core::claims::{self, Finding, Measurement, PartState, Verdict};
use harness_core::manifest::{HeldOutProblem, Manifest, TestName};

use crate::kind::ReportKind;
use crate::results::Report;

/// The largest number of looks, including the first.
pub const LOOKS: u32 = 4;

/// Returns a problem's manifest with the replicates of a look, counted from 1, and the error rate of a further look.
pub fn at_look(manifest: &Manifest, look: u32) -> Manifest {
    let mut manifest = manifest.clone();
    manifest.declare_looks(LOOKS);
    manifest.set_looks(look);
    manifest
}

/// Takes a problem's looks until it is decided or has none left. `measure` runs and measures the tests of a manifest,
/// and `record` receives each look with its number.
///
/// # Errors
/// The first one of `measure` or `record`.
pub fn take_looks<E>(
    manifest: &Manifest,
    kind: &dyn ReportKind,
    problem: &HeldOutProblem,
    mut measure: impl FnMut(&Manifest) -> Result<Report, E>,
    mut record: impl FnMut(u32, &Judged) -> Result<(), E>,
) -> Result<(), E> {
    let first = measure(manifest)?;
    let judge = |names| first.findings(&manifest.with_tests(names), kind, Size::Paper);
    let mut judged = Judged {
        guards: judge(&problem.guards),
        tests: judge(&problem.tests),
        measurements: first.measurements,
        manifest: manifest.clone(),
    };
    record(1, &judged)?;

    for look in 2..=LOOKS {
        let undecided = judged.undecided(manifest);
        if undecided.is_empty() {
            break;
        }
        let manifest = at_look(manifest, look);
        let mut report = measure(&manifest.with_tests(&undecided))?;
        let is_decided = |claim: &str, test: &str| !undecided.iter().any(|it| it.is(claim, test));
        let measurements = &mut judged.measurements;
        measurements.retain(|row| is_decided(&row.claim, &row.test));
        measurements.append(&mut report.measurements);
        report.measurements.clone_from(measurements);

        // The decided tests are judged too, because the level of a refutation depends on all parts of a claim.
        for (findings, names) in [
            (&mut judged.guards, &problem.guards),
            (&mut judged.tests, &problem.tests),
        ] {
            let later = report.findings(&manifest.with_tests(names), kind, Size::Paper);
            for (finding, later) in findings.iter_mut().zip(later) {
                *finding = keep_decisions(finding, later, is_decided);
            }
        }
        record(look, &judged)?;
    }
    Ok(())
}

/// Returns a claim's finding at a later look, in which the tests that were decided keep their earlier parts.
fn keep_decisions(
    earlier: &Finding,
    mut later: Finding,
    is_decided: impl Fn(&str, &str) -> bool,
) -> Finding {
    if later.verdict == Verdict::Untested {
        return later;
    }
    // This look has no tables of tuning for a claim that it did not run, and so would lose its doubts.
    let mut parts = earlier.parts.iter();
    if parts.all(|part| is_decided(&earlier.claim, &part.test)) {
        return earlier.clone();
    }
    for (part, before) in later.parts.iter_mut().zip(&earlier.parts) {
        if is_decided(&earlier.claim, &before.test) {
            part.clone_from(before);
        }
    }

    later.verdict = claims::verdict_of(&later.parts);
    later
}

/// The findings of a problem at one look.
#[derive(Clone, Debug)]
pub struct Judged {
    /// One for each claim that has guards, judged on those alone.
    pub guards: Vec<Finding>,
    /// One for each claim that has tests.
    pub tests: Vec<Finding>,
    /// The measurements of both.
    pub measurements: Vec<Measurement>,
    /// The problem's manifest at the first look.
    pub(super) manifest: Manifest,
}

fn is_met(findings: &[Finding]) -> bool {
    findings.iter().all(|it| it.verdict == Verdict::Reproduced)
}

fn is_refuted(findings: &[Finding]) -> bool {
    findings
        .iter()
        .any(|it| it.verdict == Verdict::NotReproduced)
}

impl Judged {
    /// Returns the result that is stored.
    pub fn result(&self) -> Verdict {
        if !is_met(&self.guards) {
            Verdict::Untested
        } else if is_refuted(&self.tests) {
            Verdict::NotReproduced
        } else if is_met(&self.tests) {
            Verdict::Reproduced
        } else {
            Verdict::Inconclusive
        }
    }

    /// Returns the guards and tests that more replicates may decide, and on which the result still depends.
    fn undecided(&self, manifest: &Manifest) -> BTreeSet<TestName> {
        let mut names = BTreeSet::new();
        for findings in [&self.guards, &self.tests] {
            if is_refuted(findings) {
                break;
            }
            for finding in findings {
                // More replicates do not help if, for example, they are all identical.
                if claims::undecided(manifest, &[finding]).is_empty() {
                    continue;
                }
                let parts = finding.parts.iter();
                let parts = parts.filter(|part| part.state == PartState::Undecided);
                names.extend(parts.map(|part| TestName {
                    claim: finding.claim.clone(),
                    test: part.test.clone(),
                }));
            }
        }
        names
    }
}
