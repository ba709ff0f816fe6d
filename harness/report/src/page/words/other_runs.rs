//! Looks up the estimates of recorded runs: the confirmation, and held-out problems.

use harness_core::axes::Axes;
use harness_core::claims::{Part, Test};
use harness_core::manifest::OtherRun;

use super::references::only_part;
use crate::held_out::{Entry, recorded_part};
use crate::results::Results;

/// Returns a test's part in a recorded run; `None` unless that run is current.
pub(super) fn other_part(
    results: &Results<'_>,
    run: &OtherRun,
    claim: &str,
    test: &Test,
    group: &Axes,
) -> Option<Part> {
    match run {
        OtherRun::Second => {
            results.evidence.second_verdict(claim)?;
            only_part(results.evidence.second_finding(claim)?, &test.name, group)
        }
        OtherRun::HeldOut(name) => {
            let summary = results.held_out()?;
            let entries = summary.entries.iter();
            let named = entries.filter(|entry| OtherRun::short_name(&entry.name) == name);
            let mut tests = named
                .filter_map(Entry::current_run)
                .flat_map(|run| &run.tests);
            let recorded = tests.find(|one| one.name.is(claim, &test.name))?;
            Some(recorded_part(test, recorded))
        }
    }
}
