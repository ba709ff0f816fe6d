//! From measurements to verdicts.

use std::collections::BTreeMap;

use super::finding::{
    DOING_NOTHING, Finding, IDENTICAL, IDENTICAL_CAUSE, Idle, Measured, Measurement, Part,
    PartState, Verdict,
};
use super::looks::Design;
use super::part::{self, Levels};
use super::reasons::{Deferral, summary, with_notes};
use super::study::audit::{Comparison, Facts, is_audit, statistic};
use super::study::one_line;
use crate::axes::Axes;
use crate::model::{Claim, Control, Manifest, Model, Test, TypedClaim};
use crate::size::Size;

/// Evaluates every claim of a paper at one size, in the order of the manifest.
///
/// The order of the measurements does not matter. A claim is untested unless it has one measurement for
/// each replicate. Declared looks are replayed, and a claim keeps the first look that decides it.
pub fn judge_at(manifest: &Manifest, size: Size, measurements: &[Measurement]) -> Vec<Finding> {
    Model::new(manifest).judge(size, measurements)
}

impl Model<'_> {
    /// See [`judge_at`].
    #[doc(hidden)]
    pub fn judge(&self, size: Size, measurements: &[Measurement]) -> Vec<Finding> {
        findings(&Design::new(self, Some(size)), measurements)
    }
}

/// Like [`judge_at`], but treats all replicates as one look, since the looks depend on the size.
pub fn judge(manifest: &Manifest, measurements: &[Measurement]) -> Vec<Finding> {
    findings(&Design::new(&Model::new(manifest), None), measurements)
}

fn findings(design: &Design<'_>, measurements: &[Measurement]) -> Vec<Finding> {
    let mut index = Index::new();
    for row in measurements {
        let key = (
            row.claim.as_str(),
            row.control.as_deref(),
            row.test.as_str(),
        );
        index.entry(key).or_default().push(row);
    }
    for rows in index.values_mut() {
        rows.sort_by_key(|row| (&row.group, row.replicate));
    }
    let finding = |claim| finding(design, claim, &index);
    design.model.typed_claims().map(finding).collect()
}

/// Measurements by claim, control and test, each ordered by group and replicate.
type Index<'a> = BTreeMap<(&'a str, Option<&'a str>, &'a str), Vec<&'a Measurement>>;

/// Evaluates a claim, its controls, and its tests under doing nothing.
fn finding(design: &Design<'_>, claim: TypedClaim<'_>, index: &Index<'_>) -> Finding {
    if let Some(reason) = &claim.untested {
        return Finding {
            claim: claim.id.clone(),
            reason: reason.clone(),
            ..Finding::default()
        };
    }
    let (original, look) = replay(design, claim, None, 0, index);
    let original = original.finding;
    let controls = claim.controls.iter().map(|declared| {
        // Starting at the claim's look keeps the parts that a control does not change identical.
        let (controlled, _) = replay(design, claim, Some(declared), look, index);
        (
            declared.name.clone(),
            control(design, &claim, &original, controlled),
        )
    });
    let tests = claim.tests.iter();
    let idle = tests.map(|test| (test.name.clone(), idle(design.model, &claim, test, index)));
    Finding {
        controls: controls.collect(),
        idle: idle.collect(),
        ..original
    }
}

/// Evaluates a test with its metric held at its first value.
fn idle(manifest: &Manifest, claim: &Claim, test: &Test, index: &Index<'_>) -> Idle {
    let experiment = manifest.experiment(&test.experiment);
    if !experiment.is_some_and(|spec| spec.has_start(test.statistic.metric())) {
        return Idle::NoStart;
    }
    let key = (claim.id.as_str(), Some(DOING_NOTHING), test.name.as_str());
    let is_met = |row: &&Measurement| match row.value {
        Measured::Number(number) => test.criterion.holds(number),
        _ => false,
    };
    match index.get(&key) {
        Some(rows) if !rows.iter().all(|row| row.value.is_usable()) => Idle::NotRead,
        Some(rows) if rows.iter().all(is_met) => Idle::Met,
        Some(_) => Idle::NotMet,
        None => Idle::NotRead,
    }
}

/// Returns the finding under a control; untested if it cannot be compared with the claim's own.
fn control(
    design: &Design<'_>,
    claim: &Claim,
    original: &Finding,
    controlled: LookResult,
) -> Finding {
    let shape = |part: &Part| -> (String, Axes, Option<usize>) {
        // With several looks, a control may need more replicates than its claim.
        let mut tests = claim.tests.iter();
        let has_looks = tests.any(|test| test.name == part.test && design.looks(test) > 1);
        let replicates = (!has_looks).then_some(part.n);
        (part.test.clone(), part.group.clone(), replicates)
    };
    let (mut controlled, out_of_budget) = (controlled.finding, controlled.out_of_budget);
    if controlled.parts.is_empty() {
        "not measured when the report was written".clone_into(&mut controlled.reason);
    } else if controlled.verdict != Verdict::Untested {
        let is_read = |part: &&Part| controlled.parts.iter().any(|other| other.test == part.test);
        let parts = original.parts.iter().filter(is_read).map(shape);
        let is_comparable =
            original.verdict == Verdict::Untested || parts.eq(controlled.parts.iter().map(shape));
        let differs = "it was not measured in the same parts and replicates as the claim";
        if let Some(reason) = out_of_budget.or((!is_comparable).then(|| differs.to_owned())) {
            (controlled.verdict, controlled.reason) = (Verdict::Untested, reason);
        }
    }
    controlled
}

/// The result of one look.
struct LookResult {
    finding: Finding,
    /// The first cell that ran out of budget.
    out_of_budget: Option<String>,
}

/// Evaluates the looks from `first` on, and returns the first that decides, or the last, with its index.
fn replay(
    design: &Design<'_>,
    claim: TypedClaim<'_>,
    declared: Option<&Control>,
    first: u32,
    index: &Index<'_>,
) -> (LookResult, u32) {
    let looks = claim.tests.iter().map(|test| design.looks(test)).max();
    let mut last = (judge_look(design, claim, declared, first, index), first);
    for look in first + 1..looks.unwrap_or(1) {
        if last.0.finding.verdict != Verdict::Inconclusive {
            break;
        }
        let next = judge_look(design, claim, declared, look, index);
        // Cells of this look have not been run yet.
        if next.finding.verdict == Verdict::Untested && !next.finding.has_failed {
            break;
        }
        last = (next, look);
    }
    last
}

/// Evaluates a claim, or a claim under a control, at one look.
fn judge_look(
    design: &Design<'_>,
    claim: TypedClaim<'_>,
    declared: Option<&Control>,
    look: u32,
    index: &Index<'_>,
) -> LookResult {
    let name = declared.map(|declared| declared.name.as_str());
    let mut groups = Vec::new();
    let mut failed = Vec::new();
    let mut absent = Vec::new();
    let mut out_of_budget = None;
    let mut deferred = None;
    let applies = |test: &&Test| declared.is_none_or(|declared| declared.is_for(&test.name));
    for test in claim.tests.iter().filter(applies) {
        let key = (claim.id.as_str(), name, test.name.as_str());
        let Some(rows) = index.get(&key) else {
            // An older report may lack a test that was added to a control.
            if declared.is_none() {
                absent.push(format!("test `{}` has no measurements", test.name));
            }
            continue;
        };
        for rows in rows.chunk_by(|a, b| a.group == b.group) {
            let rows = &rows[..design.replicates(test, look, rows.len())];
            let replicates = rows.iter().map(|row| row.replicate);
            if !claim.is_one_line && !replicates.eq(0..rows.len() as u32) {
                absent.push(format!(
                    "test `{}` is not measured once for each replicate ({})",
                    test.name, rows[0].group
                ));
            }
            let skips_missing = declared.is_none()
                && rows.iter().any(|row| statistic::is_missing(row))
                && statistic::has_enough(rows);
            for row in rows {
                match &row.value {
                    Measured::Absent(_) if skips_missing && statistic::is_missing(row) => {}
                    Measured::Failed(message) | Measured::NotComputable(message) => {
                        failed.push(format!("failed: {message}"));
                    }
                    Measured::Absent(reason) => {
                        if absent.is_empty() {
                            deferred = Deferral::behind(design.model, test, design.size, reason);
                        }
                        absent.push(reason.clone());
                    }
                    Measured::OutOfBudget(reason) => {
                        out_of_budget.get_or_insert_with(|| reason.clone());
                    }
                    Measured::Worst(_) | Measured::Number(_) => {}
                }
            }
            groups.push((test, rows));
        }
    }
    let judged = judge_parts(design, claim, declared.is_some(), &groups, index);
    let causes: Vec<String> = judged
        .iter()
        .filter_map(|part| part.cause.clone())
        .collect();
    let notes: Vec<String> = judged.iter().flat_map(|part| part.notes.clone()).collect();
    let parts: Vec<Part> = judged.into_iter().map(|judged| judged.part).collect();
    let has_failed = !failed.is_empty();
    let missing: Vec<String> = failed.into_iter().chain(absent).collect();
    let verdict = if !missing.is_empty() || parts.is_empty() {
        Verdict::Untested
    } else if parts.iter().any(|part| part.state == PartState::Missed) {
        Verdict::NotReproduced
    } else if parts.iter().all(|part| part.state == PartState::Met) {
        Verdict::Reproduced
    } else {
        Verdict::Inconclusive
    };
    let finding = Finding {
        claim: claim.id.clone(),
        verdict,
        reason: match (verdict, deferred) {
            (Verdict::Untested, Some(deferred)) if !has_failed => deferred.sentence(),
            (Verdict::Untested, _) => summary(&missing),
            (Verdict::Inconclusive, _) => with_notes(summary(&causes), notes),
            _ => with_notes(String::new(), notes),
        },
        has_failed,
        parts,
        ..Finding::default()
    };
    LookResult {
        finding,
        out_of_budget,
    }
}

/// Evaluates each part from the measurements of its group, or of its settings in a one-line claim.
fn judge_parts(
    design: &Design<'_>,
    claim: TypedClaim<'_>,
    is_control: bool,
    groups: &[(&Test, &[&Measurement])],
    index: &Index<'_>,
) -> Vec<Comparison> {
    let facts = |test: &Test| {
        let own = index.iter().filter(|((id, control, name), _)| {
            *id == claim.id && *name == test.name && control.is_some_and(is_audit)
        });
        Facts::new(own.flat_map(|(_, rows)| rows.iter().copied()))
    };
    let judge_test = |own: &[(&Test, &[&Measurement])]| -> Vec<Comparison> {
        let (test, facts) = (own[0].0, facts(own[0].0));
        if claim.is_one_line {
            let settings: Vec<_> = own.iter().map(|(_, rows)| *rows).collect();
            return one_line::judge(design, (claim, test), &settings, &facts);
        }
        let levels = Levels::new(groups.len(), design.looks(test));
        let marks = index.get(&(claim.id.as_str(), Some(IDENTICAL), test.name.as_str()));
        let judge = |(_, rows): &(&Test, &[&Measurement])| {
            let is_marked =
                marks.is_some_and(|marks| marks.iter().any(|mark| mark.group == rows[0].group));
            match design.model.study() {
                _ if is_marked && !is_control => identical(part::judge(test, rows, levels)),
                Some(study) if !is_control => {
                    statistic::audit(test, (study, claim.rules), (rows, &facts), levels)
                }
                _ => Comparison::new(part::judge(test, rows, levels), None),
            }
        };
        own.iter().map(judge).collect()
    };
    groups
        .chunk_by(|a, b| a.0.name == b.0.name)
        .flat_map(judge_test)
        .collect()
}

/// Leaves a part undecided because its replicates are copies of one run.
fn identical(part: Part) -> Comparison {
    let reason = format!(
        "all {} replicates are identical; {IDENTICAL_CAUSE}; a quantity without randomness needs the estimand `deterministic`",
        part.n
    );
    let part = Part {
        state: PartState::Undecided,
        margin: 0.0,
        needed: None,
        ..part
    };
    Comparison::new(part, Some(reason))
}
