//! Describes one part of a claim as plain text, for the rows of statements and the terminal.

use harness_core::claims::{Estimand, Part, Test};
use harness_core::manifest::Manifest;

use super::{
    MeasuredNumber, describe_bound, format_criterion, format_criterion_like, format_estimate,
    format_number, format_of, unit, with_number,
};
use crate::page::text;

const NOT_FINITE: &str = "no finite value, as when a run diverges or misses its target";

/// Returns what was measured and the criterion: in the test's own phrase, or else with its name and unit.
pub(in crate::page) fn estimate_and_criterion(
    manifest: &Manifest,
    test: &Test,
    part: &Part,
) -> (String, String) {
    let gave = |value: &str| format!("the test “{}” gave {value}", test.name);
    // The other estimands are about single runs, which a phrase does not say.
    let is_one_number = matches!(
        part.estimand,
        Estimand::Mean | Estimand::Median | Estimand::Deterministic
    );
    let phrase = test.measured.as_ref().filter(|_| is_one_number);

    if let Some(bound) = describe_bound(manifest, test, part) {
        return match phrase {
            Some(phrase) => (bound, format_criterion_like(phrase, &part.criterion)),
            None => (gave(&bound), text::criterion(part)),
        };
    }

    let Some(phrase) = phrase else {
        let value = match unit(manifest, test) {
            _ if !part.estimate.is_finite() => NOT_FINITE.to_owned(),
            _ if !is_one_number => text::measured(part),
            Some(unit) => format!("{} {unit}", text::value(part)),
            None => text::value(part),
        };
        return (gave(&value), text::criterion(part));
    };

    let value = match MeasuredNumber::of(part) {
        Some(number) if format_number(format_of(phrase), number).is_some() => {
            let estimate = with_number(phrase, |format| format_estimate(manifest, part, format));
            return (estimate, format_criterion_like(phrase, &part.criterion));
        }
        Some(_) => text::value(part),
        None => NOT_FINITE.to_owned(),
    };
    // The phrase cannot hold this value, so the criterion names the quantity.
    let criterion = with_number(phrase, |format| format_criterion(format, &part.criterion));
    (gave(&value), criterion)
}
