//! Checks that a claim has enough replicates to be refutable.

use std::collections::BTreeMap;

use super::grids::{same_axes, size_list};
use crate::claims::irrefutable_tests;
use crate::diagnostics::Problem;
use crate::manifest::paper::Draft;
use crate::model::{Claim, Manifest, Model};
use crate::size::Size;

/// Reports tests that no data could refute, at every size but `smoke`. The manifest must be otherwise valid.
pub(in crate::manifest) fn refutable(draft: &Draft<'_>, manifest: &Model<'_>) {
    for (item, claim) in draft.claims.iter().zip(&manifest.claims) {
        // With too few runs, a one-line claim is inconclusive. A table that was not read has no runs at all.
        if item.node.has("test") || draft.experiments.iter().any(|e| !e.replicates_valid) {
            continue;
        }
        let mut found: BTreeMap<(String, usize), Vec<Size>> = BTreeMap::new();
        let mut last: Option<(Size, Vec<(String, usize)>)> = None;
        for size in Size::ALL.into_iter().filter(|size| *size != Size::Smoke) {
            let same = last
                .take()
                .filter(|(other, _)| is_same_design(manifest, claim, *other, size));
            let messages = same.map_or_else(
                || irrefutable_tests(manifest, claim, size),
                |(_, messages)| messages,
            );
            for message in &messages {
                found.entry(message.clone()).or_default().push(size);
            }
            last = Some((size, messages));
        }
        for ((message, index), sizes) in found {
            let location = item.tests[index].locate("estimand");
            let problem = Problem::new(location.span, message);
            location.push(problem.label(format!("at {}", size_list(&sizes))));
        }
    }
}

/// Returns whether a claim's experiments have the same grids and replicates at two sizes.
fn is_same_design(manifest: &Manifest, claim: &Claim, one: Size, other: Size) -> bool {
    claim.tests.iter().all(|test| {
        manifest.experiment(&test.experiment).is_some_and(|spec| {
            same_axes(spec, one, other) && spec.replicates.at(one) == spec.replicates.at(other)
        })
    })
}
