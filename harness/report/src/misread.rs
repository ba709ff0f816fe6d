//! The results of the claims and tests that ask something that the paper does not say.

use harness_core::claims::{Claim, Finding, Verdict};
use harness_core::model::Misreading;

/// A misread claim or test, with the result that it has as it was written.
pub(crate) struct Misread<'a> {
    /// The name of the test; `None` for a whole claim.
    pub(crate) test: Option<&'a str>,
    pub(crate) mark: &'a Misreading,
    pub(crate) verdict: Verdict,
}

/// Returns the claim itself if it is misread, and otherwise its misread tests.
pub(crate) fn misread<'a>(claim: &'a Claim, finding: &Finding) -> Vec<Misread<'a>> {
    let whole = claim.misread.iter().map(|mark| Misread {
        test: None,
        mark,
        verdict: finding.verdict,
    });
    let tests = claim.tests.iter().filter_map(|test| {
        Some(Misread {
            test: Some(&test.name),
            mark: claim.misread_tests.get(&test.name)?,
            verdict: finding.verdict_of_test(test),
        })
    });
    whole.chain(tests).collect()
}
