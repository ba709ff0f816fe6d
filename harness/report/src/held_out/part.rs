//! Turns the stored numbers of a test into a [`Part`], so that pages format them as they do their own results.

use harness_core::claims::{Part, PartState};
use harness_core::manifest::{Claim, HeldOutChange, HeldOutRun, HeldOutTest, Manifest, Test};
use harness_formats::axes_text::decode;

use crate::page::text;

/// Returns the claim and the test that the manifest declares under a recorded test's name.
pub(super) fn declaration<'m>(
    manifest: &'m Manifest,
    test: &HeldOutTest,
) -> Option<(&'m Claim, &'m Test)> {
    let claim = manifest.claim(&test.name.claim)?;
    Some((claim, claim.test(&test.name.test)?))
}

/// Joins a test's recorded numbers with the estimand and the criterion that judged them.
pub(crate) fn recorded_part(test: &Test, recorded: &HeldOutTest) -> Part {
    let criterion = test.criterion;
    let [estimate, low, high] = recorded.estimate;
    let [mut smallest, mut largest] = recorded.range;
    if recorded.has_worst {
        let has_lower_limit_only = criterion.low.is_finite() && !criterion.high.is_finite();
        let is_two_sided = criterion.low.is_finite() && criterion.high.is_finite();
        let is_low = has_lower_limit_only || is_two_sided && low == f64::NEG_INFINITY;
        let worst = if is_low {
            f64::NEG_INFINITY
        } else {
            f64::INFINITY
        };
        (smallest, largest) = (smallest.min(worst), largest.max(worst));
    }

    let mut refuted_or_open = [PartState::Missed, PartState::Undecided].into_iter();
    let state = refuted_or_open.find(|state| state.name() == recorded.state);
    Part {
        test: test.name.clone(),
        group: decode(&recorded.group).unwrap_or_default(),
        estimand: test.estimand,
        criterion,
        n: recorded.replicates,
        estimate,
        low,
        high,
        coverage: f64::NAN,
        smallest,
        largest,
        margin: f64::NAN,
        state: state.unwrap_or(PartState::Met),
        needed: None,
    }
}

/// Describes a test's estimate and its criterion in plain text.
///
/// A table has the estimand and the limits only in words. If the manifest no longer has them, those words are used.
pub(crate) fn measured_and_criterion(
    manifest: &Manifest,
    run: &HeldOutRun,
    recorded: &HeldOutTest,
) -> (String, String) {
    if let Some((claim, test)) = declaration(manifest, recorded) {
        let part = recorded_part(test, recorded);
        let criterion = text::criterion(&part);
        if !run.changed.contains(&HeldOutChange::Definition) || criterion == recorded.criterion {
            let measured = text::measured_or_bound(manifest, claim, &part, str::to_owned);
            return (measured, criterion);
        }
    }
    (recorded.measured.clone(), recorded.criterion.clone())
}
