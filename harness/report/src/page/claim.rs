//! What pages say of one claim.

use std::collections::BTreeSet;

use harness_core::claims::{
    Basis, Claim, Control, Controlled, Finding, Idle, Kind, Part, PartState, Tested, Verdict,
};
use harness_core::manifest::Manifest;
use harness_core::size::Size;
use minijinja::{Value, context};

use super::text;
use super::words::words;
use crate::figure::worst_parts;
use crate::results::JudgedClaim;
use crate::stability::OtherSeeds;
use crate::templates::{literal, prose};

/// So many parts stand in the table of a claim's page.
const WORST: usize = 6;

/// A claim as the templates see it; every text is Markdown.
pub(crate) fn claim_view(
    manifest: &Manifest,
    claim: &Claim,
    finding: &JudgedClaim,
    size: Size,
) -> Value {
    let verdict = finding.verdict;
    let tests = finding.tests(claim, size);
    let all = worst_parts(claim, finding);
    let parts = all.iter().take(WORST).map(|part| {
        context! {
            name => text::part_name(manifest, part, literal),
            measured => text::measured(part),
            criterion => text::criterion(part),
            state => text::state(part),
        }
    });
    let controls = claim.controls.iter().filter_map(|declared| {
        let control = finding.control(&declared.name)?;
        let part = finding.deciding_under(claim, control).map(|part| {
            // The part's own values of the axes that the control sets were not run.
            let replaced: Vec<String> = declared.set.names().map(str::to_owned).collect();
            let part = Part {
                group: part.group.without(&replaced),
                ..part.clone()
            };
            let name = text::part_name(manifest, &part, literal);
            format!("{name}: {}", text::measured(&part))
        });
        Some(context! {
            name => prose(&declared.name),
            sets => text::axes(manifest, &declared.set, literal),
            because => prose(declared.because.trim().trim_end_matches('.')),
            state => became(declared, control, size),
            measured => part,
        })
    });
    // Those that concern every claim stand on the paper's page.
    let deviations = manifest
        .deviations
        .iter()
        .filter(|deviation| deviation.claims.contains(&claim.id))
        .map(|deviation| &deviation.id);
    let experiments: BTreeSet<&str> = claim.tests.iter().map(|test| &*test.experiment).collect();
    let (measured, asked) = words(manifest, claim, finding);
    context! {
        id => &claim.id,
        kind => claim.kind.name(),
        kind_word => match claim.kind {
            Kind::Headline => "Main claim of the paper",
            Kind::Secondary => "Lesser claim of the paper",
            Kind::Finding => "Seen here, not in the paper",
            Kind::SelfTest => "Test of the implementation, no result of the paper",
        },
        says => prose(&claim.says),
        source => prose(&claim.source),
        basis => text::basis(&claim.basis),
        sign => text::symbol(claim.kind, verdict),
        verdict => text::verdict_word(claim.kind, verdict),
        // What its page says besides the numbers, and what of it belongs in a table of claims.
        remarks => remarks(claim, finding, &tests, size),
        notes => notes(claim, finding, size),
        measured,
        asked,
        seen => seen(manifest, claim, finding),
        // Whether that belongs beside the verdict: it is not a plain *reproduced*.
        is_notable => verdict != Verdict::Reproduced || finding.is_fragile(),
        is_fragile => finding.is_fragile(),
        deviations => deviations.collect::<Value>(),
        sheet => prose(&claim.sheet),
        tolerance => prose(&claim.tolerance),
        uncontrolled => tests.iter().filter_map(uncontrolled).collect::<Value>(),
        controls => controls.collect::<Value>(),
        parts => parts.collect::<Value>(),
        part_count => all.len(),
        experiments => experiments.into_iter().collect::<Value>(),
    }
}

/// A test that no control makes fail, with the reason if the manifest gives one.
fn uncontrolled(test: &Tested<'_>) -> Option<(String, String)> {
    let Controlled::Not { reason } = test.controlled else {
        return None;
    };
    let reason = reason.unwrap_or_default().trim_end_matches('.');
    Some((prose(test.test), prose(reason)))
}

/// What became of a claim under a control, in sentences.
fn became(declared: &Control, control: &Finding, size: Size) -> String {
    match (control.verdict, &declared.finding) {
        (Verdict::NotReproduced, _) => "The claim fails, as it must.".to_owned(),
        _ if !declared.is_judged_at(size) => "Not judged at this size.".to_owned(),
        (Verdict::Reproduced, Some(finding)) => {
            let finding = prose(finding.trim_end_matches('.'));
            format!("The claim holds here too. {finding}.")
        }
        (Verdict::Reproduced, None) => {
            "**The claim holds here too, so it says little.**".to_owned()
        }
        (Verdict::Inconclusive, _) => "**Undecided.**".to_owned(),
        (Verdict::Untested, _) => {
            let reason = prose(control.reason.trim_end_matches('.'));
            format!("Not measured: {reason}.")
        }
    }
}

/// What a claim's page says of its verdict besides the numbers, in sentences.
fn remarks(claim: &Claim, finding: &JudgedClaim, tests: &[Tested<'_>], size: Size) -> Vec<String> {
    let mut remarks = notes(claim, finding, size);
    if finding.verdict == Verdict::Untested {
        return remarks;
    }
    let (mut expected, mut new, mut open) = (Vec::new(), Vec::new(), Vec::new());
    for declared in claim.controls.iter().filter(|own| own.is_judged_at(size)) {
        let state = finding
            .control(&declared.name)
            .map(|control| control.verdict);
        let name = format!("“{}”", prose(&declared.name));
        match (state, &declared.finding) {
            (Some(Verdict::NotReproduced), Some(_)) => new.push(name),
            (Some(Verdict::NotReproduced), None) if finding.verdict == Verdict::Reproduced => {
                expected.push(name);
            }
            (Some(Verdict::Inconclusive), _) => open.push(name),
            _ => {}
        }
    }
    for (text, names) in [
        ("As it must, it fails under {}.", expected),
        (
            "It now fails under {}, though the manifest records that it does not.",
            new,
        ),
        (
            "Whether it fails under {}, as it must, is not settled.",
            open,
        ),
    ] {
        if !names.is_empty() {
            remarks.push(text.replace("{}", &names.join(", ")));
        }
    }
    let (without, all) = (tests.iter().filter_map(uncontrolled).count(), tests.len());
    if without > 0 {
        remarks.push(match all {
            1 => "No control was found under which it fails.".to_owned(),
            _ => format!("For {without} of its {all} tests no control was found that fails."),
        });
    }
    if tests.iter().any(|test| test.idle == Idle::Met) {
        remarks.push("A method that does nothing would meet some of it as well.".to_owned());
    }
    if finding.is_as_at_quick {
        remarks.push("The numbers are the same as at size quick.".to_owned());
    }
    remarks
}

/// What a reader of a table of claims must know besides the verdict, in sentences.
fn notes(claim: &Claim, finding: &JudgedClaim, size: Size) -> Vec<String> {
    let mut notes = Vec::new();
    if finding.verdict == Verdict::Untested {
        return notes;
    }
    if is_recalled(claim) {
        notes.push("Recalled, not read.".to_owned());
    }
    if let Some(seeds) = finding.under_other_seeds.filter(OtherSeeds::is_fragile) {
        let place = if seeds.size == size {
            String::new()
        } else {
            format!(" at size {}", seeds.size.word())
        };
        let (flips, seeds) = (seeds.flips, seeds.seeds);
        notes.push(format!(
            "Fragile: {flips} of {seeds} other seeds give another verdict{place}."
        ));
    }
    let judged = claim.controls.iter().filter(|own| own.is_judged_at(size));
    notes.extend(judged.filter_map(|declared| {
        let control = finding.control(&declared.name)?;
        let survives = control.verdict == Verdict::Reproduced;
        survives.then(|| match &declared.finding {
            Some(finding) => format!("{}.", prose(finding.trim_end_matches('.'))),
            None => format!(
                "It holds under “{}” as well, so it says little.",
                prose(&declared.name)
            ),
        })
    }));
    notes
}

/// Whether a claim of the paper rests on memory alone.
fn is_recalled(claim: &Claim) -> bool {
    matches!(claim.kind, Kind::Headline | Kind::Secondary)
        && claim.basis.contains(&Basis::Recalled)
        && !claim.basis.iter().copied().any(text::is_read)
}

/// What was measured where the claim is decided and what was asked, in sentences of Markdown.
pub fn seen(manifest: &Manifest, claim: &Claim, finding: &Finding) -> String {
    let (measured, asked) = words(manifest, claim, finding);
    let judged = Some(finding).filter(|finding| finding.reason.is_empty());
    let Some(part) = judged.and_then(|finding| finding.deciding(claim)) else {
        return format!("This was {measured}.");
    };
    let mut sentences = vec![format!("Measured: {measured}. Asked: {asked}.")];
    let all = finding.parts.len();
    if part.state != PartState::Met && all > 1 {
        let parts = finding.parts.iter();
        let same = parts.filter(|other| other.state == part.state).count();
        let state = match part.state {
            PartState::Undecided => "were inconclusive",
            _ => "missed that",
        };
        sentences.push(format!("{same} of {all} measurements {state}."));
    }
    if let (PartState::Undecided, Some(needed)) = (part.state, part.needed) {
        sentences.push(format!("About {needed} runs would settle it."));
    }
    sentences.join(" ")
}
