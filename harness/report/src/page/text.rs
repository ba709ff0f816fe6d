//! Verdicts, measurements and criteria in words.

use harness_core::axes::Axes;
use harness_core::claims::{Basis, Claim, Estimand, Kind, Part, PartState, Verdict};
use harness_core::manifest::{Format, Manifest};

use super::words::{describe_bound, format_criterion};
use crate::figure::value_label;
use crate::number::{decimal_place_for, place_apart, rounded, significant};
use crate::templates::{escape_literal, escape_markdown};

/// The default number of significant digits.
const DIGITS: i32 = 3;

/// Returns the sign of a verdict. Findings and self-tests that hold have their own signs, because they are
/// not results of the paper.
pub const fn symbol(kind: Kind, verdict: Verdict) -> &'static str {
    match (verdict, kind) {
        (Verdict::Reproduced, Kind::Headline | Kind::Secondary) => "✅",
        (Verdict::Reproduced, Kind::Finding) => "🔎",
        (Verdict::Reproduced, Kind::SelfTest) => "🔧",
        (Verdict::NotReproduced, _) => "❌",
        (Verdict::Inconclusive, _) => "❔",
        (Verdict::Untested, _) => "➖",
    }
}

/// Returns the name of a verdict for this kind of claim.
pub const fn verdict_word(kind: Kind, verdict: Verdict) -> &'static str {
    match (verdict, kind) {
        (Verdict::Reproduced, Kind::Finding) => "confirmed",
        (Verdict::NotReproduced, Kind::Finding) => "not confirmed",
        (Verdict::Reproduced, Kind::SelfTest) => "passed",
        (Verdict::NotReproduced, Kind::SelfTest) => "failed",
        (other, _) => other.name(),
    }
}

/// Returns the name of a kind of claim.
pub const fn kind_word(kind: Kind) -> &'static str {
    match kind {
        Kind::Headline => "main claim",
        Kind::Secondary => "secondary claim",
        Kind::Finding => "additional finding",
        Kind::SelfTest => "test of the implementation",
    }
}

/// Returns whether a basis is a source that was read.
pub(super) fn is_read(basis: Basis) -> bool {
    !matches!(basis, Basis::Derived | Basis::Recalled)
}

/// Lists the sources of a statement.
pub(crate) fn basis(basis: &[Basis]) -> String {
    let words: Vec<&str> = basis
        .iter()
        .map(|basis| match basis {
            Basis::FullText => "full text",
            Basis::Abstract => "abstract",
            Basis::AuthorsCode => "authors’ code",
            Basis::ThirdPartyCode => "third-party code",
            Basis::Derived => "our derivation",
            Basis::Recalled => "a language model’s memory of the paper",
        })
        .collect();
    words.join(", ")
}

fn percent(fraction: f64) -> String {
    format!("{} %", significant(100.0 * fraction, DIGITS))
}

/// Describes a part's estimand and criterion.
pub(crate) fn criterion(part: &Part) -> String {
    let region = format_criterion(&Format::Plain, &part.criterion);
    match part.estimand {
        Estimand::Mean => format!("mean {region}"),
        Estimand::Median => format!("median {region}"),
        Estimand::Share { at_least } => {
            format!("{region}, in at least {} of runs", percent(at_least))
        }
        Estimand::ViolationsAtMost { p } => {
            format!("{region}, except in at most {} of runs", percent(p))
        }
        Estimand::Surely => format!("{region}, in every run"),
        Estimand::Deterministic => region,
    }
}

/// Formats a proportion as a count of runs with its interval, as in `9 of 10 meet it [55 %, 100 %]`.
fn proportion(part: &Part, predicate: &str) -> String {
    let count = libm::round(part.estimate * part.n as f64);
    let [low, high] = [part.low, part.high].map(percent);
    format!("{count} of {} {predicate} [{low}, {high}]", part.n)
}

/// Returns the number that stands for a part. The estimate of a test on every run is the run nearest to a limit, but
/// a limit of 0 only fixes the sign, so the worst run that passed is the one furthest from it.
pub(super) fn quoted_estimate(part: &Part) -> f64 {
    let is_every_run = part.estimand == Estimand::Surely && part.state == PartState::Met;
    match [part.criterion.low, part.criterion.high] {
        [0.0, high] if is_every_run && high.is_finite() => part.largest,
        [low, 0.0] if is_every_run && low.is_finite() => part.smallest,
        _ => part.estimate,
    }
}

/// Like [`measured`], but gives the bound of a claim's part whose runs did not all reach a target.
pub(crate) fn measured_or_bound(
    manifest: &Manifest,
    claim: &Claim,
    part: &Part,
    escape: Escape,
) -> String {
    let test = claim.test(&part.test);
    match test.and_then(|test| describe_bound(manifest, test, part)) {
        Some(bound) => format!("{}, n = {}", escape(&bound), part.n),
        None => measured(part),
    }
}

/// Formats the estimate with its interval and the number of replicates.
pub(crate) fn measured(part: &Part) -> String {
    let n = part.n;
    if n == 0 || part.estimate.is_nan() {
        return "–".to_owned();
    }

    // Whether all replicates have the same bits.
    let is_same = n > 1 && part.smallest.to_bits() == part.largest.to_bits();
    match part.estimand {
        Estimand::Share { .. } => proportion(part, "meet it"),
        Estimand::ViolationsAtMost { .. } => proportion(part, "violate it"),
        // "∞" alone would read as the best result where large numbers are good.
        _ if part.estimate.is_infinite() => {
            let meaning = "∞ stands for a run that diverged or reached no finite number";
            format!("{} over n = {n} ({meaning})", range(part))
        }
        Estimand::Deterministic => value(part),
        Estimand::Surely => {
            let worst = significant(quoted_estimate(part), 4);
            match range(part) {
                range if range.contains('…') => format!("worst {worst} ({range}), n = {n}"),
                _ => format!("{worst}, n = {n}"),
            }
        }
        Estimand::Mean | Estimand::Median if is_same => {
            format!("{}, the same in all {n}", value(part))
        }
        Estimand::Mean | Estimand::Median => format!("{}, n = {n}", value(part)),
    }
}

/// Formats the estimate with its interval, if it has one.
pub(super) fn value(part: &Part) -> String {
    let limits = [part.criterion.low, part.criterion.high];
    let mut decimal_place = decimal_place_for(part.estimate, part.low, part.high, limits);
    // An interval that seems to touch an open limit would not decide.
    if part.criterion.open && part.state != PartState::Undecided {
        decimal_place = place_apart(decimal_place, [part.low, part.high], limits);
    }

    let estimate = rounded(part.estimate, decimal_place);
    if part.low.total_cmp(&part.high).is_eq() {
        return estimate;
    }
    format!(
        "{estimate} [{}, {}]",
        rounded(part.low, decimal_place),
        rounded(part.high, decimal_place)
    )
}

/// Formats the range over replicates.
pub(crate) fn range(part: &Part) -> String {
    if part.smallest.is_nan() {
        return "–".to_owned();
    }

    let limits = [f64::NAN; 2];
    let decimal_place = decimal_place_for(part.estimate, part.smallest, part.largest, limits);
    let [smallest, largest] =
        [part.smallest, part.largest].map(|value| rounded(value, decimal_place));
    if smallest == largest {
        smallest
    } else {
        format!("{smallest} … {largest}")
    }
}

/// Describes the state of a part, with the estimated replicates that would decide it.
pub(crate) fn state(part: &Part, is_over_rounds: bool) -> String {
    let word = part.state.name();
    match (part.state, part.needed) {
        (PartState::Undecided, Some(needed)) => {
            let unit = if is_over_rounds {
                "rounds"
            } else {
                "replicates"
            };
            format!("{word}; about {needed} {unit} would decide it")
        }
        _ => word.to_owned(),
    }
}

/// A function that escapes a user's text for a page or a figure.
pub(crate) type Escape = fn(&str) -> String;

/// Formats axis values with their display names.
pub(crate) fn axes(manifest: &Manifest, axes: &Axes, escape: Escape) -> String {
    let values = axes
        .iter()
        .map(|(name, value)| escape(&value_label(manifest, name, value)));
    values.collect::<Vec<_>>().join(", ")
}

/// Returns a claim's statement as Markdown. The names in a one-line claim stay text.
pub fn statement(claim: &Claim) -> String {
    if claim.has_literal_statement() {
        escape_literal(claim.says.trim())
    } else {
        escape_markdown(claim.says.trim())
    }
}

/// Names a part by its test and group.
pub(crate) fn part_name(manifest: &Manifest, claim: &Claim, part: &Part, escape: Escape) -> String {
    let test = if manifest.quotes_columns() {
        escape(&part.test)
    } else {
        escape_markdown(&part.test)
    };
    if part.group.is_empty() {
        return test;
    }
    let group = claim.shown_group(&part.test, &part.group);
    format!("{test}, {}", axes(manifest, &group, escape))
}

/// Joins words as in `a, b and c`.
pub fn list(words: impl IntoIterator<Item = impl ToString>) -> String {
    let words: Vec<String> = words.into_iter().map(|word| word.to_string()).collect();
    match words.as_slice() {
        [rest @ .., last] if !rest.is_empty() => format!("{} and {last}", rest.join(", ")),
        _ => words.concat(),
    }
}

/// Capitalises the first letter, unless it is a symbol such as α.
pub(crate) fn capitalised(text: &str) -> String {
    let mut letters = text.chars();
    let first = letters.next().map(|letter| letter.to_ascii_uppercase());
    first.into_iter().chain(letters).collect()
}

#[cfg(test)]
mod tests {
    use harness_core::claims::Criterion;

    use super::*;

    fn part(estimand: Estimand, criterion: (f64, f64), interval: (f64, f64, f64)) -> Part {
        let (estimate, low, high) = interval;
        Part {
            test: "slope".into(),
            group: Axes::new(),
            estimand,
            criterion: Criterion {
                low: criterion.0,
                high: criterion.1,
                open: false,
            },
            n: 10,
            estimate,
            low,
            high,
            coverage: 0.978_515_625,
            smallest: low,
            largest: high,
            margin: 0.05,
            state: PartState::Met,
            needed: None,
        }
    }

    #[test]
    fn the_worst_run_is_the_furthest_from_a_limit_of_zero() {
        for (criterion, runs, worst) in [
            ((0.0, 1.0), (0.3, 0.3, 0.4), "worst 0.4 "),
            ((-1.0, 0.0), (-0.3, -0.4, -0.3), "worst −0.4 "),
            ((0.2, 1.0), (0.3, 0.3, 0.4), "worst 0.3 "),
            ((0.0, f64::INFINITY), (0.3, 0.3, 0.4), "worst 0.3 "),
        ] {
            let text = measured(&part(Estimand::Surely, criterion, runs));
            assert!(text.starts_with(worst), "{text}");
        }
    }

    #[test]
    fn intervals_in_words() {
        let mean = part(
            Estimand::Mean,
            (-1.05, -0.95),
            (-0.998_2, -1.001_3, -0.995_1),
        );
        assert_eq!(measured(&mean), "−0.9982 [−1.0013, −0.9951], n = 10");
        assert_eq!(criterion(&mean), "mean between −1.05 and −0.95");
        let half = Estimand::Share { at_least: 0.5 };
        let fraction = part(half, (f64::NEG_INFINITY, 0.1), (0.9, 0.554_984, 0.997_471));
        assert_eq!(measured(&fraction), "9 of 10 meet it [55.5 %, 99.7 %]");
        assert_eq!(
            criterion(&fraction),
            "at most 0.1, in at least 50 % of runs"
        );
        let exact = part(
            Estimand::Deterministic,
            (0.5545, 0.5546),
            (0.554_518, 0.554_518, 0.554_518),
        );
        assert_eq!(measured(&exact), "0.554518");
    }
}
