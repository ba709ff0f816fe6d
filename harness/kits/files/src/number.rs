//! The parser of every number in a user's table or log.
//!
//! A number is read whole or not at all. Its value can depend on the decimal sign, so a reader first collects the
//! [`Evidence`] of its numbers, and then reads them all with one sign.

mod errors;
mod signs;

use std::borrow::Cow;

use unicode_normalization::UnicodeNormalization as _;

pub(crate) use self::errors::parse_error;
pub use self::errors::{range_error, unsupported_notation};
pub(crate) use self::signs::DecimalSigns;
use crate::options::DecimalSign;

/// The largest magnitude in a table of features, so that sums of squares stay finite.
const MAX_MAGNITUDE: f64 = 1e100;

/// The minus sign, and the en dash that word processors substitute for it.
const MINUS_SIGNS: [char; 2] = ['−', '–'];
/// The characters that group thousands and are never a decimal sign: spaces and apostrophes.
pub const GROUP_MARKS: [char; 6] = [' ', '\u{a0}', '\u{2009}', '\u{202f}', '\'', '’'];
pub(crate) const CURRENCIES: [char; 5] = ['$', '€', '£', '¥', '₹'];

/// What a number shows about the decimal sign.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Evidence {
    /// It has neither a point nor a comma.
    Nothing,
    /// It is a number only with this decimal sign, as `0,5` and `1.234,5` are with a comma.
    Needs(DecimalSign),
    /// It has this sign once, and that could also group thousands, as in `1,234`.
    Ambiguous(DecimalSign),
}

/// Returns what a text shows about the decimal sign; `None` if it is no number with either.
pub fn evidence(text: &str) -> Option<Evidence> {
    match DecimalSign::ALL.map(|sign| plain(text, sign).is_some()) {
        [true, true] => {
            let text = to_ascii(text);
            let mut signs = DecimalSign::ALL.into_iter();
            let sign = signs.find(|sign| text.contains(sign.symbol()));
            Some(sign.map_or(Evidence::Nothing, Evidence::Ambiguous))
        }
        [true, false] => Some(Evidence::Needs(DecimalSign::Point)),
        [false, true] => Some(Evidence::Needs(DecimalSign::Comma)),
        [false, false] => None,
    }
}

/// Parses a number that has this decimal sign. The other sign, spaces or apostrophes may group its thousands.
pub fn value(text: &str, decimal: DecimalSign) -> Option<f64> {
    if decimal == DecimalSign::Point
        && let Ok(value) = text.parse()
    {
        return Some(value);
    }
    plain(text, decimal)?.parse().ok()
}

/// Rewrites the number that [`value`] reads in ASCII, with a decimal point and without groups.
pub fn plain(text: &str, decimal: DecimalSign) -> Option<String> {
    let text = to_ascii(text);
    let is_mark = |c: char| c == decimal.other().symbol() || GROUP_MARKS.contains(&c);
    let (integer, fraction) = text.split_once(decimal.symbol()).unwrap_or((&text, ""));
    let mark = integer.chars().find(|c| is_mark(*c));
    if mark.is_some_and(|mark| !is_grouped(integer, mark)) || fraction.contains(is_mark) {
        return None;
    }

    let kept = text.chars().filter(|c| !is_mark(*c));
    let plain: String = kept.map(|c| if c == ',' { '.' } else { c }).collect();
    plain.parse::<f64>().is_ok().then_some(plain)
}

/// Returns true for 1.234 and 1.234.567, but not for 0.123 or 12.3.
fn is_grouped(integer: &str, mark: char) -> bool {
    let mut groups = integer.trim_start_matches(['-', '+']).split(mark);
    let is_digits = |group: &str| group.bytes().all(|byte| byte.is_ascii_digit());
    let first = groups.next().unwrap_or_default();
    (1..=3).contains(&first.len())
        && !first.starts_with('0')
        && is_digits(first)
        && groups.all(|group| group.len() == 3 && is_digits(group))
}

/// Converts minus signs and full-width digits. Normalising other characters would turn `10²` into 102.
fn to_ascii(text: &str) -> Cow<'_, str> {
    let convert = |c: char| match c {
        '＋'..='９' => c.nfkc().next().unwrap_or(c),
        _ if MINUS_SIGNS.contains(&c) => '-',
        _ => c,
    };
    if text.is_ascii() {
        Cow::Borrowed(text)
    } else {
        text.chars().map(convert).collect()
    }
}

/// Parses a cell of a table of features, in which a point or a comma is the decimal sign.
pub(crate) fn number(cell: &str) -> Option<f64> {
    with_own_sign(cell).map(|(value, _)| value)
}

/// Like [`number`], but also returns that sign. An integer counts as having a point.
fn with_own_sign(cell: &str) -> Option<(f64, DecimalSign)> {
    let (value, sign) = if let Ok(value) = cell.parse() {
        (value, DecimalSign::Point)
    } else if cell.starts_with(char::is_alphabetic) {
        return None;
    } else {
        let cell = to_ascii(cell);
        let sign = match (cell.contains('.'), cell.contains(',')) {
            (true, true) => return None,
            (false, true) => DecimalSign::Comma,
            (_, false) => DecimalSign::Point,
        };
        (value(&cell, sign)?, sign)
    };
    is_in_range(value).then_some((value, sign))
}

/// Parses an amount such as `$19,000.50`, in which the sign `thousands` groups the digits.
pub(crate) fn amount(cell: &str, thousands: DecimalSign) -> Option<f64> {
    value(cell.replacen(CURRENCIES, "", 1).trim(), thousands.other())
        .filter(|value| is_in_range(*value))
}

/// Returns whether a table of features may hold a value.
pub fn is_in_range(value: f64) -> bool {
    value.abs() <= MAX_MAGNITUDE
}

/// Returns whether the values are 0, 1, 2 … or 1, 2, 3 …
pub(crate) fn are_row_numbers<'a>(values: impl Iterator<Item = &'a f64> + Clone) -> bool {
    values
        .clone()
        .zip(0..)
        .all(|(value, row)| equals(*value, row))
        || values.zip(1..).all(|(value, row)| equals(*value, row))
}

/// Returns whether a number equals an integer.
pub(crate) fn equals(value: f64, expected: usize) -> bool {
    value.partial_cmp(&(expected as f64)) == Some(std::cmp::Ordering::Equal)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_has_a_value_for_each_decimal_sign_that_fits() {
        for (text, expected) in [
            ("−12", [Some(-12.0), Some(-12.0)]),
            ("0.125", [Some(0.125), None]),
            ("0,125", [None, Some(0.125)]),
            ("1,125", [Some(1125.0), Some(1.125)]),
            ("1.125,5", [None, Some(1125.5)]),
            ("1,125,000", [Some(1_125_000.0), None]),
            ("1’125.5", [Some(1125.5), None]),
            ("12,34.5", [None, None]),
            ("1m 29s", [None, None]),
        ] {
            assert_eq!(
                DecimalSign::ALL.map(|it| value(text, it)),
                expected,
                "{text}"
            );
            assert_eq!(evidence(text).is_some(), expected != [None, None], "{text}");
        }
        assert_eq!(
            evidence("1,125"),
            Some(Evidence::Ambiguous(DecimalSign::Comma))
        );
    }

    #[test]
    fn malformed_numbers_are_refused() {
        for cell in [
            "",
            "x",
            "inf",
            "nan",
            "1e101",
            "1,234.5",
            "1.234,5",
            "1,2,3",
            "(1)",
            "1 2",
            "1–2",
            "−−1",
            "012 345",
            "1 234.5 6",
            "5'11",
        ] {
            assert_eq!(number(cell), None, "{cell}");
        }
        assert_eq!(number("-1,5e+1"), Some(-15.0));
    }
}
