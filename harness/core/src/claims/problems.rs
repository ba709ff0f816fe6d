//! Findings that make a run fail.
//!
//! Apart from failed cells, these are:
//!
//! - a claim that holds under a control without an explanation, or an explanation for a control under which it fails;
//! - at full size, a control that is inconclusive or untested;
//! - in a main claim with controls, a test that no control makes fail and that gives no reason in `uncontrolled`;
//! - a main claim whose tests of curves would all be met by a method that does nothing.
//!
//! A claim that is not reproduced has shown that it can fail, so the rules on controls do not apply to it.
//!
//! A report from an earlier version may lack a newer control or measurement, which is neither an error nor a pass.

use std::borrow::Borrow;

use super::finding::{Controlled, Finding, Idle, Part, Verdict};
use crate::model::{Claim, Estimand, Kind, Manifest};
use crate::size::Size;

/// Returns one sentence for each problem that makes a run exit with code 1, in manifest order.
///
/// At size `smoke`, which is too small for controls, only failed cells and broken determinism count.
pub fn problems(manifest: &Manifest, findings: &[impl Borrow<Finding>], size: Size) -> Vec<String> {
    let mut problems = Vec::new();
    let mut failed: Vec<&str> = Vec::new();
    let mut first_cause = None;
    for claim in &manifest.claims {
        let findings = findings.iter().map(Borrow::borrow);
        for finding in findings.filter(|finding| finding.claim == claim.id) {
            let controls = finding.controls.iter().map(|(_, controlled)| controlled);
            if let Some(broken) = controls.chain([finding]).rfind(|it| it.has_failed) {
                failed.push(&claim.id);
                first_cause.get_or_insert(&broken.cause);
            }
            for problem in claim_problems(claim, finding, size) {
                problems.push(format!("{}: {problem}", claim.id));
            }
        }
    }

    if let Some(cause) = first_cause {
        let claims = failed.join(", ");
        problems.push(format!("{claims} cannot be judged ({cause})"));
    }
    problems
}

/// Returns the problems of one claim, apart from failed cells.
fn claim_problems(claim: &Claim, finding: &Finding, size: Size) -> Vec<String> {
    let mut problems = Vec::new();
    let mut random: Vec<&Part> = finding
        .parts
        .iter()
        .filter(|it| breaks_determinism(it))
        .collect();
    // The points of a published curve all read the same runs.
    random.dedup_by(|a, b| a.test == b.test && claim.matches().next().is_some());
    for part in random {
        problems.push(format!(
            "test `{}`{} is declared deterministic, but its replicates range from {} to {}",
            part.test,
            group_suffix(part),
            part.smallest,
            part.largest
        ));
    }

    if claim.kind == Kind::Headline && size != Size::Smoke {
        problems.extend(vacuity_problems(claim, finding, size));
    }

    for (name, controlled) in &finding.controls {
        if let Some(problem) = control_problem(claim, finding, name, controlled, size) {
            problems.push(format!("control `{name}` {problem}"));
        }
    }
    problems
}

/// Returns the reasons why a main claim's tests could not fail.
fn vacuity_problems(claim: &Claim, finding: &Finding, size: Size) -> Vec<String> {
    let tests = finding.tests(claim, size);
    let mut problems = Vec::new();

    // Controls are optional, but a claim that has some must account for every test.
    if !claim.controls.is_empty() {
        for tested in &tests {
            if matches!(tested.controlled, Controlled::Not { reason: None })
                && finding.needs_control(tested.test)
            {
                problems.push(format!(
                    "no control makes test `{}` fail, and it gives no reason in `uncontrolled`",
                    tested.test
                ));
            }
        }
    }

    // All tests must be met, so one that doing nothing fails is enough.
    let has = |idle| tests.iter().any(|test| test.idle == idle);
    if has(Idle::Met) && !has(Idle::NotMet) {
        problems.push("doing nothing meets all of its tests of curves".to_owned());
    }
    problems
}

/// Returns what is wrong with the verdict under a control, as a phrase that follows its name.
fn control_problem(
    claim: &Claim,
    finding: &Finding,
    name: &str,
    controlled: &Finding,
    size: Size,
) -> Option<String> {
    let control = claim.controls.iter().find(|control| control.name == name);
    let is_judged = control.is_none_or(|control| control.is_judged_at(size));
    let is_refuted = finding.verdict == Verdict::NotReproduced;
    if size == Size::Smoke || !is_judged || controlled.has_failed || is_refuted {
        return None;
    }

    let is_known_to_hold = control.is_some_and(|control| control.finding.is_some());
    let is_tested = finding.verdict != Verdict::Untested;
    match controlled.verdict {
        Verdict::Reproduced if !is_known_to_hold => Some(
            "does not break the claim, which is vacuous without a `finding` that says so".into(),
        ),
        Verdict::NotReproduced if is_known_to_hold => {
            Some("breaks the claim, but its `finding` says that it does not".into())
        }
        Verdict::Inconclusive if size == Size::Paper => Some(describe_undecided(controlled)),
        Verdict::Untested if size == Size::Paper && is_tested && !controlled.parts.is_empty() => {
            Some(format!("could not be judged: {}", controlled.cause))
        }
        _ => None,
    }
}

fn describe_undecided(controlled: &Finding) -> String {
    // One missed part is enough, so the part that needs the fewest replicates sets the count.
    match controlled.parts.iter().filter_map(|part| part.needed).min() {
        Some(needed) => format!("is undecided; about {needed} replicates would decide it"),
        None => "is undecided".into(),
    }
}

fn breaks_determinism(part: &Part) -> bool {
    part.estimand == Estimand::Deterministic
        && !part.estimate.is_nan()
        && part.smallest.to_bits() != part.largest.to_bits()
}

fn group_suffix(part: &Part) -> String {
    if part.group.is_empty() {
        String::new()
    } else {
        format!(" at {}", part.group)
    }
}
