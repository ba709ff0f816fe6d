//! The measurements that a paper's statements quote. A reader who follows a statement's link expects to find them first.

use harness_core::claims::{Claim, Finding, Part, PartState, Verdict};
use harness_core::grid;
use harness_core::manifest::{Manifest, Quantity};

/// Returns the parts of a claim whose estimates the statements quote, in the order of their sentences.
pub(crate) fn quoted_parts<'f>(
    manifest: &Manifest,
    claim: &Claim,
    finding: &'f Finding,
) -> Vec<&'f Part> {
    let mut parts = Vec::new();
    for phrase in manifest.statements.iter().flat_map(|it| &it.measured) {
        for quantity in phrase.resolved(manifest).quantities() {
            if let Quantity::Estimate {
                claim: id,
                test,
                group,
            } = quantity
                && *id == claim.id
            {
                let is_quoted = |part: &&Part| part.test == *test && grid::has(&part.group, group);
                parts.extend(finding.parts.iter().find(is_quoted));
            }
        }
    }
    parts
}

/// Returns the part with which a claim's page leads: a quoted one if the claim holds, and otherwise the deciding one.
pub(crate) fn lead_part<'f>(
    manifest: &Manifest,
    claim: &Claim,
    finding: &'f Finding,
) -> Option<&'f Part> {
    let deciding = manifest.shown_part(claim, finding)?;
    let quoted = quoted_parts(manifest, claim, finding).into_iter();
    let met =
        quoted.filter(|it| finding.verdict == Verdict::Reproduced && it.state == PartState::Met);
    let nearest = met.min_by_key(|it| (!std::ptr::eq(*it, deciding), it.test != deciding.test));
    nearest.or(Some(deciding))
}
