//! The template data for one claim.

use std::collections::BTreeSet;

use harness_core::claims::{
    Basis, Claim, Control, Controlled, Estimand, Finding, Idle, Kind, Part, PartState, Tested,
    Verdict,
};
use harness_core::manifest::Manifest;
use harness_core::size::Size;
use minijinja::{Value, context};

use super::statements::earlier_failure;
use super::text;
use super::words::{distance_from_bound, lead_and_criterion, measured_and_criterion};
use crate::figure::leading_parts;
use crate::misread::misread;
use crate::number::significant;
use crate::results::{JudgedClaim, Results};
use crate::stability::JudgedSeeds;
use crate::tally::Tally;
use crate::templates::{escape_literal, escape_markdown, escape_outside_code};

/// The number of parts in the table on a claim's page.
const MAX_PARTS_SHOWN: usize = 6;

/// Formats a part's estimate. That of a bound says on which side the worst run lies.
fn measured_part(manifest: &Manifest, claim: &Claim, part: &Part) -> String {
    let test = claim.test(&part.test);
    match test.and_then(|test| distance_from_bound(&test.statistic, part)) {
        Some(words) if part.estimand == Estimand::Surely => {
            format!("{words} in the worst run, n = {}", part.n)
        }
        _ => text::measured_or_bound(manifest, claim, part, escape_literal),
    }
}

/// Returns the template data of a claim; every text is Markdown.
pub(crate) fn claim_view(
    results: &Results<'_>,
    claim: &Claim,
    finding: &JudgedClaim,
    seeds: Option<&JudgedSeeds>,
) -> Value {
    let Results { manifest, size, .. } = *results;
    let verdict = finding.verdict;
    let (departing, agreeing) = match other_seeds(manifest, finding, seeds) {
        Some((sentence, tally)) if tally.departs_from(verdict) => (Some(sentence), None),
        Some((sentence, _)) => (None, Some(sentence)),
        None => (None, None),
    };

    let tests = finding.tests(claim, size);
    let all = leading_parts(manifest, claim, finding);
    let mut shown = all[..all.len().min(MAX_PARTS_SHOWN)].to_vec();
    // The rows of a test stay together, in the order of their axes.
    shown.sort_by_key(|&part| (all.iter().position(|it| it.test == part.test), &part.group));
    let parts = shown.iter().map(|part| {
        context! {
            name => text::part_name(manifest, claim, part, escape_literal),
            measured => measured_part(manifest, claim, part),
            criterion => text::criterion(part),
            state => text::state(part, claim.test(&part.test).is_some_and(|it| manifest.is_over_rounds(it, size))),
            is_misread => claim.misread_tests.contains_key(&part.test),
        }
    });
    let controls = claim
        .controls
        .iter()
        .filter_map(|control| control_view(manifest, claim, finding, control, size));

    // Deviations that apply to all claims are linked from the paper's page.
    let deviations = manifest
        .deviations
        .iter()
        .filter(|deviation| deviation.claims.contains(&claim.id))
        .map(|deviation| &deviation.id);
    let experiments: BTreeSet<&str> = claim.tests.iter().map(|test| &*test.experiment).collect();
    let (measured, criterion) = measured_and_criterion(manifest, claim, finding);
    let looks = manifest.looks_of(claim);

    context! {
        is_reproduced => verdict == Verdict::Reproduced,
        looks,
        level => confidence_level(looks, 1),
        is_inconclusive => manifest.is_undecided(claim, std::slice::from_ref(finding)),
        is_out_of_looks => is_out_of_looks(manifest, claim, finding, size),
        id => &claim.id,
        kind => claim.kind.name(),
        kind_word => text::kind_word(claim.kind),
        says => text::statement(claim),
        source => as_clause(&claim.source),
        basis => text::basis(&claim.basis),
        sign => text::symbol(claim.kind, verdict),
        verdict => text::verdict_word(claim.kind, verdict),
        // Remarks appear on the claim's page, and notes in tables too.
        remarks => remarks(claim, finding, &tests, size, departing.as_ref()),
        notes => notes(claim, finding, size, departing.as_ref()),
        measured,
        asked => criterion,
        // `measured` and the criterion (`asked`) as sentences.
        seen => seen(manifest, claim, finding),
        departing_seeds => departing,
        agreeing_seeds => agreeing,
        deviations => deviations.collect::<Value>(),
        sheet => escape_markdown(claim.sheet.trim()),
        tolerance => escape_markdown(claim.tolerance.trim()),
        uncontrolled => tests.iter().filter_map(|test| uncontrolled(finding, test)).collect::<Value>(),
        has_controls => !claim.controls.is_empty() || !claim.uncontrolled.is_empty(),
        controls => controls.collect::<Value>(),
        parts => parts.collect::<Value>(),
        part_count => all.len(),
        experiments => experiments.into_iter().collect::<Value>(),
        ..history_view(results, claim, finding)
    }
}

/// Returns the template data of a control; `None` if it has no result.
fn control_view(
    manifest: &Manifest,
    claim: &Claim,
    finding: &Finding,
    declared: &Control,
    size: Size,
) -> Option<Value> {
    let control = finding.control(&declared.name)?;
    let measured = finding.deciding_under(claim, control).map(|part| {
        // The control replaced these axis values, so do not name them.
        let replaced: Vec<String> = declared.set.names().map(str::to_owned).collect();
        let part = Part {
            group: part.group.without(&replaced),
            ..part.clone()
        };
        let name = text::part_name(manifest, claim, &part, escape_literal);
        format!("{name}: {}", measured_part(manifest, claim, &part))
    });

    Some(context! {
        name => escape_markdown(&declared.name),
        sets => text::axes(manifest, &declared.set, escape_literal),
        because => as_clause(&declared.because),
        state => control_result(declared, control, size),
        measured,
    })
}

/// Returns the template data on what happened to a claim after its first results: changes, and a second run.
fn history_view(results: &Results<'_>, claim: &Claim, finding: &Finding) -> Value {
    let Results { manifest, size, .. } = results;
    let revisions = claim.revisions.iter().map(|revision| {
        context! {
            change => escape_markdown(revision.change.trim()),
            criterion => as_clause(&revision.earlier_criterion),
            result => as_clause(&revision.earlier_result),
            has_failed => revision.has_failed,
        }
    });
    let successor = claim
        .superseded_by
        .as_ref()
        .filter(|successor| manifest.claim(successor).is_some());

    let misread = misread(claim, finding).into_iter().map(|it| {
        context! {
            test => it.test.map(escape_markdown),
            verdict => text::verdict_word(claim.kind, it.verdict),
            source => as_clause(&it.mark.source),
            because => escape_markdown(&it.mark.because),
            successor => manifest.claim(&it.mark.successor).map(|claim| &claim.id),
        }
    });

    let (id, evidence) = (&claim.id, &results.evidence);
    let earlier_failures = evidence.earlier_failures().filter(|it| it.claim == *id);
    let second = match (evidence.second_verdict(id), evidence.second_finding(id)) {
        (Some(verdict), Some(finding)) if *size == Size::Paper => {
            // Another test may have decided the second run.
            let (measured, criterion) = measured_and_criterion(manifest, claim, finding);
            let sign = text::symbol(claim.kind, verdict);
            let verdict = text::verdict_word(claim.kind, verdict);
            let (lead, lead_criterion) = lead_and_criterion(manifest, claim, finding);
            let first = results
                .finding(id)
                .map(|first| lead_and_criterion(manifest, claim, first).1);
            let lead_criterion = Some(lead_criterion).filter(|it| Some(it) != first.as_ref());
            Some(context! { sign, verdict, measured, criterion, lead, lead_criterion })
        }
        _ => None,
    };

    context! {
        is_revised => claim.is_revised(),
        revisions => revisions.collect::<Value>(),
        reclassified => claim.reclassified.as_ref().map(|reason| escape_markdown(reason.trim())),
        detached => claim.detached.as_ref().map(|reason| escape_markdown(reason.trim())),
        withdrawn => claim.withdrawn.as_ref().map(|reason| escape_markdown(reason.trim())),
        is_misread => claim.misread.is_some(),
        misread => misread.collect::<Value>(),
        successor,
        second,
        earlier_failures => earlier_failures.map(earlier_failure).collect::<Value>(),
    }
}

/// Escapes a sentence and removes its full stop, so that a template can continue it.
fn as_clause(sentence: &str) -> String {
    escape_markdown(sentence.trim().trim_end_matches('.'))
}

/// Returns the confidence level of one of `parts` intervals at one of `looks` looks, as a percentage.
fn confidence_level(looks: u32, parts: usize) -> String {
    let error = 5.0 / f64::from(looks) / parts as f64;
    format!("{}\u{a0}%", significant(100.0 - error, 4))
}

/// Returns whether every undecided part of a claim has used the last of several declared looks.
fn is_out_of_looks(manifest: &Manifest, claim: &Claim, finding: &Finding, size: Size) -> bool {
    if finding.verdict != Verdict::Inconclusive || manifest.looks_of(claim) == 1 {
        return false;
    }

    let mut undecided = finding
        .parts
        .iter()
        .filter(|part| part.state == PartState::Undecided);
    undecided.all(|part| {
        let test = claim.test(&part.test);
        let spec = test.and_then(|test| manifest.experiment(&test.experiment));
        spec.is_some_and(|spec| part.n >= spec.most_replicates(size) as usize)
    })
}

/// Returns the name of a test that no control makes fail, with the manifest's reason.
fn uncontrolled(finding: &Finding, test: &Tested<'_>) -> Option<(String, String)> {
    let Controlled::Not { reason } = test.controlled else {
        return None;
    };
    if reason.is_none() && !finding.needs_control(test.test) {
        return None;
    }
    let reason = reason.unwrap_or_default().trim_end_matches('.');
    Some((escape_markdown(test.test), escape_markdown(reason)))
}

/// Describes the result under a control.
fn control_result(declared: &Control, control: &Finding, size: Size) -> String {
    match (control.verdict, &declared.finding) {
        (Verdict::NotReproduced, _) => "The claim fails, as expected.".to_owned(),
        _ if !declared.is_judged_at(size) => "Not judged at this size.".to_owned(),
        (Verdict::Reproduced, Some(finding)) => {
            let finding = escape_markdown(finding.trim_end_matches('.'));
            format!("The claim holds here too. {finding}.")
        }
        (Verdict::Reproduced, None) => {
            "**The claim holds here too, so the test is weak evidence.**".to_owned()
        }
        (Verdict::Inconclusive, _) => "**Inconclusive.**".to_owned(),
        (Verdict::Untested, _) => {
            let reason = escape_markdown(control.cause.trim_end_matches('.'));
            format!("Not measured: {reason}.")
        }
    }
}

/// Returns the remarks on a claim's page.
fn remarks(
    claim: &Claim,
    finding: &JudgedClaim,
    tests: &[Tested<'_>],
    size: Size,
    other_seeds: Option<&String>,
) -> Vec<String> {
    let mut remarks = notes(claim, finding, size, other_seeds);
    if finding.verdict == Verdict::Untested {
        return remarks;
    }
    remarks.extend(control_remarks(claim, finding, size));

    let without = tests
        .iter()
        .filter_map(|test| uncontrolled(finding, test))
        .count();
    let all = tests.len();
    if without > 0 && (!claim.controls.is_empty() || !claim.uncontrolled.is_empty()) {
        remarks.push(match all {
            1 => "No control makes it fail.".to_owned(),
            _ => format!("No control makes {without} of its {all} tests fail."),
        });
    }

    if tests.iter().any(|test| test.idle == Idle::Met) {
        remarks.push("A method that does nothing would also pass some of its tests.".to_owned());
    }
    if finding.is_as_at_quick {
        remarks.push("The numbers are the same as at size quick.".to_owned());
    }
    remarks
}

/// Says under which controls a claim fails, and under which it is inconclusive.
fn control_remarks(claim: &Claim, finding: &Finding, size: Size) -> Vec<String> {
    let mut expected = Vec::new();
    let mut unexpected = Vec::new();
    let mut inconclusive = Vec::new();
    for declared in claim
        .controls
        .iter()
        .filter(|control| control.is_judged_at(size))
    {
        let Some(control) = finding.control(&declared.name) else {
            continue;
        };
        let name = format!("“{}”", escape_markdown(&declared.name));
        match control.verdict {
            // The control is not the cause if the claim fails without it.
            Verdict::NotReproduced if finding.verdict == Verdict::NotReproduced => {}
            Verdict::NotReproduced if declared.finding.is_some() => unexpected.push(name),
            Verdict::NotReproduced if finding.verdict == Verdict::Reproduced => expected.push(name),
            Verdict::Inconclusive => inconclusive.push(name),
            _ => {}
        }
    }

    let sentences = [
        ("As expected, the claim fails under {}.", expected),
        (
            "It fails under {}, although the manifest records that it holds there.",
            unexpected,
        ),
        (
            "It should fail under {}, but that result is inconclusive.",
            inconclusive,
        ),
    ];
    sentences
        .into_iter()
        .filter(|(_, names)| !names.is_empty())
        .map(|(sentence, names)| sentence.replace("{}", &names.join(", ")))
        .collect()
}

/// Counts a claim's verdicts under other seeds, and describes them in a sentence.
fn other_seeds(
    manifest: &Manifest,
    finding: &JudgedClaim,
    seeds: Option<&JudgedSeeds>,
) -> Option<(String, Tally)> {
    let seeds = seeds?;
    let tally = Tally::of_claim(manifest, seeds, &finding.claim)?;
    let sentence = format!("Under {}: {}.", seeds.description(), tally.signs());
    Some((sentence, tally))
}

/// Returns the caveats that tables show beside a claim.
fn notes(
    claim: &Claim,
    finding: &JudgedClaim,
    size: Size,
    other_seeds: Option<&String>,
) -> Vec<String> {
    let mut notes = Vec::new();
    if finding.verdict == Verdict::Untested {
        return notes;
    }

    if !finding.notes.is_empty() {
        notes.push(format!("Note: {}.", escape_outside_code(&finding.note())));
    }
    if is_recalled(claim) {
        notes.push("Recalled; not checked against the paper.".to_owned());
    }
    notes.extend(other_seeds.cloned());

    let judged = claim
        .controls
        .iter()
        .filter(|control| control.is_judged_at(size));
    notes.extend(judged.filter_map(|declared| {
        let control = finding.control(&declared.name)?;
        let survives = control.verdict == Verdict::Reproduced;
        survives.then(|| match &declared.finding {
            Some(finding) => format!("{}.", escape_markdown(finding.trim_end_matches('.'))),
            None => format!(
                "It also holds under the control “{}”, so the test is weak evidence.",
                escape_markdown(&declared.name)
            ),
        })
    }));
    notes
}

/// Returns whether a claim of the paper was only recalled.
fn is_recalled(claim: &Claim) -> bool {
    matches!(claim.kind, Kind::Headline | Kind::Secondary)
        && claim.basis.contains(&Basis::Recalled)
        && !claim.basis.iter().copied().any(text::is_read)
}

/// Describes the measurement with which a claim's page leads and its criterion, in Markdown.
pub fn seen(manifest: &Manifest, claim: &Claim, finding: &Finding) -> String {
    let (measured, criterion) = lead_and_criterion(manifest, claim, finding);
    let part = match finding.deciding(claim) {
        Some(part) if finding.cause.is_empty() => part,
        _ => return format!("This was {measured}."),
    };

    let mut sentences = vec![format!("Measured: {measured}. Criterion: {criterion}.")];
    let all = finding.parts.len();
    if part.state != PartState::Met && all > 1 {
        let same = finding
            .parts
            .iter()
            .filter(|other| other.state == part.state)
            .count();
        let state = match (part.state, same) {
            (PartState::Undecided, 1) => "is inconclusive",
            (PartState::Undecided, _) => "are inconclusive",
            _ => "failed",
        };
        sentences.push(format!("{same} of {all} measurements {state}."));
        if part.state == PartState::Undecided && part.margin < 0.0 {
            let test = claim.test(&part.test);
            let looks = test.map_or(1, |test| manifest.looks(&test.experiment));
            sentences.push(format!(
                "This {} confidence interval lies outside the criterion. But a claim with {all} \
                 measurements fails only if a wider {} interval does, and that one still overlaps it.",
                confidence_level(looks, 1),
                confidence_level(looks, all)
            ));
        }
    }

    if let (PartState::Undecided, Some(needed)) = (part.state, finding.needed(claim)) {
        sentences.push(format!("About {needed} runs would decide it."));
    }
    sentences.join(" ")
}
