//! Formats measurements and criteria for tables of claims and for the manifest's sentences.

mod bound;
mod close_numbers;
mod other_runs;
mod plain_text;
mod points;
mod references;

use std::ops::RangeInclusive;

use harness_core::claims::{
    Claim, Criterion, ENDED, Estimand, Finding, Part, PartState, Statistic, Test, Verdict,
};
use harness_core::manifest::{Format, Manifest, Piece, Sentence, Shown};

pub use self::bound::describe_bound;
pub(super) use self::plain_text::estimate_and_criterion;
pub(super) use self::references::{
    criteria_note, fill_in_intervals, first_number, shared_criterion,
};
pub(crate) use self::references::{fill_in_caption, fill_in_numbers};
use super::text;
use crate::figure::axes_label;
use crate::number::{magnitude, round_to_precision, rounded, significant, with_limits};
use crate::published::describe_tolerance;
use crate::templates::{escape_literal, escape_markdown, escape_outside_code};

/// The maximum number of digits of a measured number in a sentence.
const DIGITS: i32 = 3;
/// The maximum number of digits of a ratio in a sentence.
const FACTOR_DIGITS: i32 = 2;
/// The maximum number of digits of a limit from the manifest.
const WRITTEN_DIGITS: i32 = 6;
/// Relative distances from a bound below this are rounding error.
const ROUNDING: f64 = 1e-6;

/// Returns the deciding measurement and its criterion in Markdown, or the reason why the claim is
/// untested.
pub fn measured_and_criterion(
    manifest: &Manifest,
    claim: &Claim,
    finding: &Finding,
) -> (String, String) {
    measured_under_name(manifest, claim, finding, |name| name)
}

/// Like [`measured_and_criterion`], for the measurement with which a claim's page leads.
pub(super) fn lead_and_criterion(
    manifest: &Manifest,
    claim: &Claim,
    finding: &Finding,
) -> (String, String) {
    let part = crate::quoted::lead_part(manifest, claim, finding);
    describe_part(manifest, claim, finding, part, |name| name)
}

/// Like [`measured_and_criterion`], but shows only a part of the test's name, which may be empty.
pub(super) fn measured_under_name(
    manifest: &Manifest,
    claim: &Claim,
    finding: &Finding,
    shorten: impl Fn(&str) -> &str,
) -> (String, String) {
    let part = manifest.shown_part(claim, finding);
    describe_part(manifest, claim, finding, part, shorten)
}

fn describe_part(
    manifest: &Manifest,
    claim: &Claim,
    finding: &Finding,
    part: Option<&Part>,
    shorten: impl Fn(&str) -> &str,
) -> (String, String) {
    let escape = if manifest.quotes_columns() && claim.untested.is_none() {
        escape_outside_code
    } else {
        escape_markdown
    };

    let reason = escape(finding.cause.trim_end_matches('.'));
    let test = part.and_then(|part| claim.test(&part.test));
    let Some((part, test)) = part.zip(test) else {
        let state = if finding.verdict == Verdict::Inconclusive {
            "not decided"
        } else {
            "not tested"
        };
        return (format!("{state}: {reason}"), String::new());
    };

    let (mut measured, wanted) = format_part(manifest, test, part);
    let mut notes = Vec::new();
    // A `measured` phrase already names the quantity and the baseline.
    if test.measured.is_none() {
        let name = shorten(&test.name);
        if !name.is_empty() {
            measured = format!("{}: {measured}", escape(name));
        }
        if let Statistic::Compare { denominators, .. } = &test.statistic {
            notes.push(match denominators.as_slice() {
                [only] => format!("against {}", escape_literal(&axes_label(manifest, only))),
                _ => "against the best baseline".to_owned(),
            });
        }
    }

    if test.statistic.curve_match().is_some() && part.state != PartState::Undecided {
        notes.push("the largest difference".to_owned());
    }

    // Name the group if there are several.
    if !part.group.is_empty() && finding.parts.iter().filter(|p| p.test == part.test).count() > 1 {
        notes.push(text::axes(
            manifest,
            &test.shown_group(&part.group),
            escape_literal,
        ));
    }
    if !notes.is_empty() {
        measured.extend([" (", &notes.join("; "), ")"]);
    }
    if !reason.is_empty() {
        return (
            format!("not decided: {reason}. Measured: {measured}"),
            String::new(),
        );
    }
    (measured, wanted)
}

/// Formats a part's estimate and criterion.
fn format_part(manifest: &Manifest, test: &Test, part: &Part) -> (String, String) {
    let wanted = criterion_text(test, &part.criterion);
    if let Some(bound) = describe_bound(manifest, test, part) {
        return (escape_literal(&bound), wanted);
    }
    if part.n == 0 || part.estimate.is_nan() {
        return ("–".to_owned(), wanted);
    }

    match part.estimand {
        Estimand::Share { at_least } => format_proportion(test, part, part.estimate, at_least),
        Estimand::ViolationsAtMost { p } => {
            format_proportion(test, part, 1.0 - part.estimate, 1.0 - p)
        }
        Estimand::Surely => (
            measured(manifest, test, part),
            format!("{wanted}, in every run"),
        ),
        _ => (measured(manifest, test, part), wanted),
    }
}

/// Formats the observed and the required proportion of runs that meet a criterion.
fn format_proportion(test: &Test, part: &Part, observed: f64, required: f64) -> (String, String) {
    let limits = match &test.measured {
        Some(sentence) => escape_markdown(&with_number(sentence, |format| {
            format_criterion(format, &part.criterion)
        })),
        None => criterion_text(test, &part.criterion),
    };
    let count = libm::round(observed * part.n as f64);
    (
        format!("{limits} in {count} of {} runs", part.n),
        format!("in at least {} % of runs", significant(100.0 * required, 3)),
    )
}

/// Describes a part's estimate: in the test's own phrase, or else in words, or else as a number with its unit.
fn measured(manifest: &Manifest, test: &Test, part: &Part) -> String {
    if let Some(sentence) = &test.measured {
        // Without a suitable number, a phrase such as "needs {:more|fewer} calls" would be garbled.
        let number =
            MeasuredNumber::of(part).and_then(|number| format_number(format_of(sentence), number));
        let ends_in_number = matches!(&sentence.0[..], [Piece::Words(words), Piece::Number(_)] if words.ends_with(' '));
        let phrase = if number.is_some() || ends_in_number {
            with_number(sentence, |format| format_estimate(manifest, part, format))
        } else {
            format!(
                "{}: {}",
                test.name,
                format_estimate(manifest, part, &Format::Plain)
            )
        };
        return escape_markdown(&phrase);
    }

    if let Some(words) = in_words(&test.statistic, part) {
        return words;
    }

    let number = format_estimate(manifest, part, &Format::Plain);
    if let Some(curve_match) = test.statistic.curve_match() {
        let is_ratio = curve_match.tolerance.is_ratio();
        let relation = if is_ratio { "times" } else { "from" };
        return format!("{number} {relation} the published value");
    }
    match unit(manifest, test) {
        Some(unit) => format!("{number} {}", escape_markdown(unit)),
        None => number,
    }
}

/// Returns the unit of a test that reads one metric, if the manifest gives it.
fn unit<'a>(manifest: &'a Manifest, test: &Test) -> Option<&'a String> {
    match &test.statistic {
        Statistic::Value(reading) => manifest.units.get(&reading.metric),
        _ => None,
    }
}

/// Formats a part's estimate, with its confidence interval if it has one.
fn format_estimate(manifest: &Manifest, part: &Part, format: &Format) -> String {
    if matches!(part.estimand, Estimand::Mean | Estimand::Median) {
        let numbers = [part.estimate, part.low, part.high];
        let is_finite = numbers.iter().all(|x| x.is_finite());
        if manifest.has_own_summary() && is_finite && matches!(format, Format::Plain) {
            return with_limits(numbers, [part.criterion.low, part.criterion.high]);
        }
        if let Some(text) = with_interval(format, numbers) {
            return text;
        }
    }

    match MeasuredNumber::of(part) {
        Some(number) => format_number(format, number).unwrap_or_else(|| number.text(3)),
        None => "no finite value".to_owned(),
    }
}

/// Formats an estimate with its interval, such as `4.0× [3.3, 5.0] fewer`.
///
/// Returns `None` if the interval has no finite limit, or is too narrow to show in four digits.
fn with_interval(format: &Format, numbers: [f64; 3]) -> Option<String> {
    let [value, low, high] = numbers;
    let (scaled, unit, word) = match format {
        Format::Plain => (numbers, "", None),
        Format::Percent => (numbers.map(|x| 100.0 * x), " %", None),
        Format::Compared { .. } if value <= 0.0 => return None,
        Format::Compared { more, .. } if value >= 2.0 || value >= 1.0 && high > 3.0 => {
            (numbers, "×", Some(more))
        }
        Format::Compared { more, .. } if value >= 1.0 => {
            (numbers.map(|x| 100.0 * (x - 1.0)), " %", Some(more))
        }
        Format::Compared { less, .. } if value <= 0.5 && low > 0.0 => {
            ([value, high, low].map(f64::recip), "×", Some(less))
        }
        Format::Compared { less, .. } => (
            [value, high, low].map(|x| 100.0 * (1.0 - x)),
            " %",
            Some(less),
        ),
    };

    let [value, low, high] = scaled;
    let half_width = (high - low) / 2.0;
    let has_limit = low.is_finite() || high.is_finite();
    if !value.is_finite() || !has_limit || half_width.is_nan() || half_width <= 1e-3 * value.abs() {
        return None;
    }

    let texts = if half_width.is_infinite() || low > 0.0 && high > 10.0 * low {
        scaled.map(|x| significant(x, 2))
    } else {
        // One digit of the half width, and at least two of an estimate that is clear of zero. 0.6 never becomes 1.
        let estimate_place = if value.abs() > half_width {
            magnitude(value) - 1
        } else if magnitude(2.0 * value) == magnitude(half_width) {
            magnitude(value)
        } else if word.is_none() && value.is_normal() && magnitude(value) < magnitude(half_width) {
            // The estimate would be rounded to 0. A change of 0 % is shown as a tie below.
            magnitude(half_width) - 1
        } else {
            i32::MAX
        };
        scaled.map(|x| rounded(x, magnitude(half_width).min(estimate_place)))
    };
    let [value, low, high] = texts;
    if let Format::Compared { more, .. } = format
        && is_zero(&value)
    {
        // A factor of 1 reads as a tie, unlike 0 % more.
        let place = magnitude(numbers[2].min(2.0) - numbers[1].max(0.0)).min(-1) - 1;
        let [value, low, high] = numbers.map(|x| rounded(x, place));
        return Some(format!("{value}× [{low}, {high}] {more}"));
    }
    let word = word.map_or_else(String::new, |word| format!(" {word}"));
    Some(format!("{value}{unit} [{low}, {high}]{word}"))
}

/// Formats a test's criterion.
fn criterion_text(test: &Test, criterion: &Criterion) -> String {
    match (&test.measured, &test.statistic) {
        (Some(sentence), _) => escape_markdown(&format_criterion_like(sentence, criterion)),
        (None, Statistic::Trend { .. }) => "everywhere".to_owned(),
        (None, Statistic::Bound { upper, .. }) => {
            let side = if *upper { "above" } else { "below" };
            match criterion.high {
                slack if slack > ROUNDING => {
                    let slack = significant(100.0 * slack, 3);
                    format!("at most {slack} % {side} its bound")
                }
                _ => format!("not {side} its bound"),
            }
        }
        (None, Statistic::Match(curve_match)) => {
            format!(
                "within {} at every point",
                describe_tolerance(curve_match.tolerance)
            )
        }
        (None, statistic) if is_outcome(statistic) => "yes".to_owned(),
        (None, _) => format_criterion(&Format::Plain, criterion),
    }
}

fn is_outcome(statistic: &Statistic) -> bool {
    matches!(statistic, Statistic::Value(reading) if reading.metric.starts_with(ENDED))
}

/// Describes the statistics that are clearer in words than as numbers.
fn in_words(statistic: &Statistic, part: &Part) -> Option<String> {
    let is_met = part.state == PartState::Met;
    match statistic {
        Statistic::Trend { .. } if is_met => Some("everywhere".to_owned()),
        Statistic::Trend { .. } => Some("not everywhere".to_owned()),
        Statistic::Bound { .. } => distance_from_bound(statistic, part),
        statistic if is_outcome(statistic) => {
            Some(if is_met { "yes" } else { "not always" }.into())
        }
        _ => None,
    }
}

/// Describes the estimate of a bound's test, such as `73 % below its bound`.
pub(super) fn distance_from_bound(statistic: &Statistic, part: &Part) -> Option<String> {
    let Statistic::Bound { upper, .. } = statistic else {
        return None;
    };
    let side = if (part.estimate > 0.0) == *upper {
        "above"
    } else {
        "below"
    };
    match part.estimate.abs() {
        size if !size.is_finite() => None,
        size if size < ROUNDING => Some("at its bound".to_owned()),
        size => Some(format!(
            "{} % {side} its bound",
            significant(100.0 * size, 2)
        )),
    }
}

/// A measured number with the half width of its interval.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct MeasuredNumber {
    value: f64,
    half_width: f64,
}

impl MeasuredNumber {
    /// Returns `None` if the value is NaN or infinite.
    pub(super) fn new(value: f64, low: f64, high: f64) -> Option<Self> {
        let half_width = (high - low) / 2.0;
        value.is_finite().then_some(Self { value, half_width })
    }

    /// Returns the estimate of a part.
    pub(super) fn of(part: &Part) -> Option<Self> {
        Self::new(text::quoted_estimate(part), part.low, part.high)
    }

    /// Divides two numbers. Their relative half widths add.
    fn divided_by(self, other: Self) -> Option<Self> {
        let value = self.value / other.value;
        let half_width = value.abs()
            * ((self.half_width / self.value).abs() + (other.half_width / other.value).abs());
        value.is_finite().then_some(Self { value, half_width })
    }

    /// Rescales to `value`, keeping the relative half width.
    fn rescaled(self, value: f64) -> Self {
        let half_width = self.half_width * (value / self.value).abs();
        Self { value, half_width }
    }

    fn text(self, max_digits: i32) -> String {
        round_to_precision(self.value, self.half_width, max_digits)
    }
}

/// Formats a number; `None` for a ratio that is not positive.
pub(super) fn format_number(format: &Format, number: MeasuredNumber) -> Option<String> {
    let max_digits = match format {
        Format::Compared { .. } => FACTOR_DIGITS,
        Format::Plain | Format::Percent => DIGITS,
    };
    format_with(format, number, |number| number.text(max_digits))
}

/// Like [`format_number`], but `text` chooses the digits.
fn format_with(
    format: &Format,
    number: MeasuredNumber,
    text: impl Fn(MeasuredNumber) -> String,
) -> Option<String> {
    let MeasuredNumber { value, half_width } = number;
    match format {
        Format::Plain => Some(text(number)),
        Format::Percent => Some(format!("{} %", text(number.rescaled(100.0 * value)))),
        Format::Compared { .. } if value <= 0.0 => None,
        Format::Compared { more, less } => {
            let word = if value >= 1.0 { more } else { less };
            let factor = if value >= 1.0 { value } else { 1.0 / value };
            Some(if factor >= 2.0 {
                format!("{}× {word}", text(number.rescaled(factor)))
            } else {
                let value = 100.0 * (value - 1.0).abs();
                let half_width = 100.0 * half_width;
                match text(MeasuredNumber { value, half_width }) {
                    change if is_zero(&change) => format!("no {more}"),
                    change => format!("{change} % {word}"),
                }
            })
        }
    }
}

/// Returns whether a number has been rounded to 0.
fn is_zero(number: &str) -> bool {
    number.chars().all(|c| matches!(c, '0' | '.' | '−'))
}

/// Formats a limit of a criterion, which is exact.
fn format_limit(format: &Format, value: f64) -> String {
    let digits = match format {
        Format::Compared { .. } => 3,
        Format::Plain | Format::Percent => WRITTEN_DIGITS,
    };
    let limit = MeasuredNumber {
        value,
        half_width: 0.0,
    };
    format_with(format, limit, |number| significant(number.value, digits))
        .unwrap_or_else(|| significant(value, WRITTEN_DIGITS))
}

/// Formats a criterion like its estimate: `at most 10 % worse`.
pub(super) fn format_criterion(format: &Format, criterion: &Criterion) -> String {
    let Criterion { low, high, open } = *criterion;
    match (low.is_finite(), high.is_finite()) {
        (true, true) if low.total_cmp(&high).is_eq() => format_limit(format, low),
        (true, true) if matches!(format, Format::Compared { .. }) && low <= 1.0 && high >= 1.0 => {
            format!("{}× to {}×", significant(low, 3), significant(high, 3))
        }
        (true, true) => format!(
            "between {} and {}",
            format_limit(format, low),
            format_limit(format, high)
        ),
        (false, false) => "any number".to_owned(),
        (is_low, _) => {
            let value = if is_low { low } else { high };
            if let Format::Compared { more, less } = format
                && (value - 1.0).abs() < f64::EPSILON
            {
                return format!("not {}", if is_low { less } else { more });
            }

            // A ratio below 1 is printed inverted, which swaps "at least" and "at most".
            let is_inverted = matches!(format, Format::Compared { .. }) && value < 1.0;
            let word = match (is_low != is_inverted, open) {
                (true, false) => "at least",
                (true, true) => "over",
                (false, false) => "at most",
                (false, true) => "under",
            };
            format!("{word} {}", format_limit(format, value))
        }
    }
}

/// Formats a criterion as the words that follow "The test", such as `passes up to 1.3`.
fn format_passing_range(format: &Format, criterion: &Criterion) -> String {
    let [low, high] = [criterion.low, criterion.high].map(|limit| format_limit(format, limit));
    match [criterion.low, criterion.high].map(f64::is_finite) {
        _ if matches!(format, Format::Compared { .. }) => {
            format!("passes if this is {}", format_criterion(format, criterion))
        }
        [true, true] if low == high => format!("passes only at {low}"),
        [true, true] => format!("passes from {low} to {high}"),
        [true, false] if criterion.open => format!("requires more than {low}"),
        [true, false] => format!("requires at least {low}"),
        [false, _] if criterion.open => format!("requires less than {high}"),
        [false, _] => format!("passes up to {high}"),
    }
}

/// Formats a range like the first number of a sentence.
pub(super) fn describe_range(sentence: &Sentence, range: &RangeInclusive<f64>) -> String {
    let criterion = Criterion {
        low: *range.start(),
        high: *range.end(),
        open: false,
    };
    format_criterion_like(sentence, &criterion)
}

/// Formats a criterion like the first number of a sentence.
fn format_criterion_like(sentence: &Sentence, criterion: &Criterion) -> String {
    let text = format_criterion(format_of(sentence), criterion);
    match first_shown(sentence) {
        Some(shown) => points::criterion(sentence, shown, text),
        None => text,
    }
}

/// Replaces the only number of a sentence.
pub(super) fn with_number(sentence: &Sentence, number: impl Fn(&Format) -> String) -> String {
    let pieces = sentence.0.iter().map(|piece| match piece {
        Piece::Words(words) => words.clone(),
        Piece::Number(shown) => points::number(sentence, shown, number(&shown.format)),
    });
    pieces.collect()
}

/// Returns the format of a sentence's only number.
pub(super) fn format_of(sentence: &Sentence) -> &Format {
    first_shown(sentence).map_or(&Format::Plain, |shown| &shown.format)
}

fn first_shown(sentence: &Sentence) -> Option<&Shown> {
    sentence.0.iter().find_map(|piece| match piece {
        Piece::Number(shown) => Some(shown),
        Piece::Words(_) => None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn compared() -> Format {
        Format::Compared {
            more: "more".into(),
            less: "fewer".into(),
        }
    }

    fn shown(format: &Format, value: f64, half_width: f64) -> String {
        format_number(format, MeasuredNumber { value, half_width }).unwrap_or_default()
    }

    #[test]
    fn numbers_have_as_many_digits_as_their_interval_supports() {
        assert_eq!(shown(&Format::Plain, 0.392_92, 0.03), "0.39");
        assert_eq!(shown(&Format::Plain, 243.43, 6.8), "243");
        assert_eq!(shown(&Format::Percent, 0.966_57, 0.0028), "96.7 %");
        assert_eq!(shown(&Format::Plain, 1.0, 0.0), "1");
    }

    #[test]
    fn quotients_are_said_in_words() {
        assert_eq!(shown(&compared(), 1.0567, 0.0031), "5.7 % more");
        assert_eq!(shown(&compared(), 2.13, 0.3), "2.1× more");
        assert_eq!(shown(&compared(), 0.57, 0.02), "43 % fewer");
        assert_eq!(shown(&compared(), 0.001_614, 0.0001), "620× fewer");
        assert_eq!(shown(&compared(), -1.0, 0.1), "");
        for half_width in [0.0, 0.1] {
            assert_eq!(shown(&compared(), 1.0, half_width), "no more");
        }
    }

    #[test]
    fn an_estimate_is_one_number_with_its_interval() {
        for (format, numbers, text) in [
            (Format::Plain, [0.83, 0.781, 0.902], "0.83 [0.78, 0.90]"),
            (
                Format::Percent,
                [0.9666, 0.964, 0.9694],
                "96.7 % [96.4, 96.9]",
            ),
            (Format::Plain, [0.6, -0.8, 2.1], "0.6 [−0.8, 2.1]"),
            (Format::Plain, [-0.39, -2.88, 2.09], "−0.4 [−2.9, 2.1]"),
            (Format::Percent, [0.002, -0.02, 0.024], "0.2 % [−2.0, 2.4]"),
            (Format::Plain, [-0.054, -1.36, 1.24], "−0.1 [−1.4, 1.2]"),
            (Format::Plain, [0.0, -1.0, 1.0], "0 [−1, 1]"),
            (compared(), [0.83, 0.78, 0.9], "17 % [10, 22] fewer"),
            (compared(), [1.02, 0.97, 1.07], "2 % [−3, 7] more"),
            (compared(), [1.0, 0.91, 1.03], "1.00× [0.91, 1.03] more"),
            (compared(), [0.999, 0.89, 1.11], "1.00× [0.89, 1.11] more"),
            (compared(), [0.25, 0.2, 0.3], "4.0× [3.3, 5.0] fewer"),
            (compared(), [11.23, 9.0, 13.0], "11× [9, 13] more"),
            (compared(), [1.2, 0.0204, 68.0], "1.2× [0.02, 68] more"),
            (compared(), [0.5, -0.1, 1.1], "50 % [−10, 110] fewer"),
        ] {
            assert_eq!(with_interval(&format, numbers).as_deref(), Some(text));
        }
        assert_eq!(
            with_interval(&Format::Plain, [1.0, 0.0, f64::INFINITY]).as_deref(),
            Some("1 [0, ∞]")
        );
    }

    #[test]
    fn criteria_are_said_in_the_same_words() {
        let ends = |low, high, open| Criterion { low, high, open };
        let (no, infinity) = (f64::NEG_INFINITY, f64::INFINITY);
        for (criterion, plain, words) in [
            (ends(no, 1.1, false), "at most 1.1", "at most 10 % more"),
            (ends(no, 0.25, false), "at most 0.25", "at least 4× fewer"),
            (ends(2.0, infinity, true), "over 2", "over 2× more"),
            (
                ends(0.9, infinity, false),
                "at least 0.9",
                "at most 10 % fewer",
            ),
            (ends(no, 1.0, false), "at most 1", "not more"),
            (ends(1.0, 1.5, false), "between 1 and 1.5", "1× to 1.5×"),
            (ends(0.5, 1.5, false), "between 0.5 and 1.5", "0.5× to 1.5×"),
        ] {
            assert_eq!(format_criterion(&Format::Plain, &criterion), plain);
            assert_eq!(format_criterion(&compared(), &criterion), words);
        }
    }
}
