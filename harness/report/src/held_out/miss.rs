//! Describes the size of a failure, and the origin of the limit that it missed.

use harness_core::claims::Kind;
use harness_core::manifest::{
    Claim, Comparison, HeldOutChange, HeldOutRun, HeldOutTest, Manifest, Test,
};

use super::part::{declaration, measured_and_criterion};
use crate::number::significant;

/// Describes the tests that a run has missed.
pub(super) fn describe(manifest: &Manifest, run: &HeldOutRun) -> String {
    let mut sizes = Vec::new();
    let mut notes: Vec<String> = Vec::new();
    for missed in run.tests.iter().filter(|test| test.is_missed()) {
        // The manifest has the limits of a run only while it has that run's definition.
        let declared = declaration(manifest, missed)
            .filter(|_| !run.changed.contains(&HeldOutChange::Definition));
        let gap = declared.and_then(|(_, test)| Gap::new(test, missed));

        let by = gap.map(|gap| format!(" by {}", significant(gap.size(), 2)));
        let (measured, criterion) = measured_and_criterion(manifest, run, missed);
        sizes.push(format!(
            "{} ({}) missed its criterion{}: we measured {measured}, against “{criterion}”.",
            missed.name.claim,
            missed.name.test,
            by.unwrap_or_default(),
        ));

        let direction = gap.filter(|gap| gap.has_claimed_direction());
        let direction = direction.map(|_| {
            "The effect has the claimed direction, but is smaller than the limit requires."
                .to_owned()
        });
        let origin = declared.and_then(|(claim, _)| origin(claim, gap));
        for note in direction.into_iter().chain(origin) {
            if !notes.contains(&note) {
                notes.push(note);
            }
        }
    }
    [sizes, notes].concat().join(" ")
}

/// Says whose limit a claim has missed; `None` if the manifest does not tell.
fn origin(claim: &Claim, gap: Option<Gap>) -> Option<String> {
    if claim.kind == Kind::Finding {
        Some("The claim and its limit are ours, not the paper's.".to_owned())
    } else if gap.is_some_and(|gap| gap.no_effect == Some(gap.limit)) {
        Some("The limit asks only for the claimed direction, with no margin of ours.".to_owned())
    } else {
        let reason = claim.tolerance.trim();
        (!reason.is_empty()).then(|| format!("We chose the limit of {}: “{reason}”", claim.id))
    }
}

/// An estimate, and the limit that it has missed.
#[derive(Clone, Copy)]
struct Gap {
    estimate: f64,
    limit: f64,
    /// The value of a comparison whose two sides are equal.
    no_effect: Option<f64>,
}

impl Gap {
    /// Returns `None` unless the estimate is finite, and in the units of the criterion.
    fn new(test: &Test, missed: &HeldOutTest) -> Option<Self> {
        let estimate = missed.estimate[0];
        let criterion = test.criterion;
        if test.estimand.is_proportion() || !estimate.is_finite() || criterion.holds(estimate) {
            return None;
        }

        let no_effect = test.statistic.comparison().map(|it| match it {
            Comparison::Ratio => 1.0,
            Comparison::Difference => 0.0,
        });
        Some(Self {
            estimate,
            limit: estimate.max(criterion.low).min(criterion.high),
            no_effect,
        })
    }

    fn size(self) -> f64 {
        (self.estimate - self.limit).abs()
    }

    /// Returns whether the estimate lies between no effect and the limit.
    fn has_claimed_direction(self) -> bool {
        self.no_effect
            .is_some_and(|none| (self.estimate - none) * (self.limit - self.estimate) > 0.0)
    }
}
