//! Finds where a printed number begins and ends.

use std::sync::LazyLock;

use kit_files::DecimalSign;
use kit_files::number::{Evidence, evidence, plain, value};
use regex::Regex;

use super::unit::is_duration;

/// A call that libraries print around a number, as in `tensor(0.5)`.
const WRAPPER: &str =
    r"(?:(?:[a-z]+\.)?(?:[tT]ensor|(?:Device)?[aA]rray|float[0-9]*|int[0-9]+)\()?";
/// Further groups of digits, or the digits after a decimal comma.
const GROUPS: &str = "(?:[,_\u{a0}\u{202f}][0-9]+)*";

/// Returns a regular expression with one group, for [`parse`]. Unless `is_grouped`, a comma ends the number. Julia
/// prints single precision as `2.5f-3` and `NaN32`.
pub(super) fn expression(is_grouped: bool) -> String {
    let groups = if is_grouped { GROUPS } else { "" };
    let digits =
        format!(r"(?:[0-9]+{groups}\.?[0-9]*|\.[0-9]+)(?:[eEf][-+−]?[0-9]+|[kKM](?-u:\b))?");
    let bare = format!(r"[-+−]?(?:{digits}|(?:(?i:nan|inf(?:inity)?)[0-9]*|None|null)(?-u:\b))");
    format!(r"{WRAPPER}(\[+ *{bare} *\]|{bare})")
}

/// Returns whether a number goes on in a way that [`expression`] does not cover, as in `1.249,5`, `1 249`,
/// `1:30`, `1m 29s` or `2×10^-3`.
pub(super) fn continues(number: &str, rest: &str) -> bool {
    let is_digit = |c: char| c.is_ascii_digit();
    let separated = rest.strip_prefix([
        '.',
        ',',
        ':',
        '\'',
        '’',
        '\u{2009}',
        char::REPLACEMENT_CHARACTER,
    ]);
    let product = rest.trim_start().strip_prefix(['×', 'x', '*']);
    separated.is_some_and(|rest| rest.starts_with(is_digit))
        || product.is_some_and(|rest| rest.trim_start().starts_with("10"))
        || has_attached_digits(rest)
        || is_grouped_by_space(number, rest)
        || is_duration(rest)
}

/// Returns whether the word that is attached to a number has digits, as in `1.5D-03`, `3//4` or `0x1p3`. A unit has
/// none. `1.#INF` is no number either.
fn has_attached_digits(rest: &str) -> bool {
    let is_end = |c: char| c.is_whitespace() || c.is_control() || ",;:=|│()[]<>'\"±%/".contains(c);
    let rest = rest.strip_prefix("//").unwrap_or(rest);
    let (word, after) = rest.split_at(rest.find(is_end).unwrap_or(rest.len()));

    // The word may be a spread or the next name. A library's message, with its time, may also interrupt a progress bar.
    let time = after.strip_prefix(' ').and_then(|time| time.get(..3));
    let is_other = word.starts_with("+-")
        || after.starts_with([':', '='])
        || time.is_some_and(|time| time.starts_with(char::is_numeric) && time.ends_with(':'));
    word.starts_with('#') || word.contains(char::is_numeric) && !is_other
}

/// Returns whether a text starts with a finite number.
pub(super) fn starts_finite(text: &str) -> bool {
    static START: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(&format!("^{}", expression(false))).expect("the expression is valid")
    });
    let number = START.captures(text).and_then(|groups| groups.get(1));
    number
        .and_then(|it| parse(it.as_str(), DecimalSign::Point))
        .is_some_and(f64::is_finite)
}

/// Returns whether a short integer has a space and a group of three digits after it.
fn is_grouped_by_space(number: &str, rest: &str) -> bool {
    let is_digit = |c: char| c.is_ascii_digit();
    let digits = number.trim_start_matches(['-', '+']);
    rest.strip_prefix(' ').is_some_and(|next| {
        let after = next.trim_start_matches(is_digit);
        next.len() - after.len() == 3 && !after.starts_with(['%', '/', ':'])
    }) && digits.len() <= 3
        && !digits.starts_with('0')
        && digits.chars().all(is_digit)
}

/// Removes the brackets, calls and underscores of Python from a number, and returns it with the exponent that a
/// suffix such as `k` stands for.
fn unwrapped(text: &str) -> (String, &'static str) {
    let inner = text.rsplit('(').next().unwrap_or(text);
    let bare = inner
        .trim_matches(['[', ']', ')', ',', ' ', '%'])
        .replace('_', "");
    let word = bare.trim_end_matches(char::is_numeric);
    if word.parse::<f64>().is_ok_and(|value| !value.is_finite()) {
        return (word.to_owned(), "");
    }

    let bare = bare.replace('f', "e");
    for (suffix, exponent) in [('k', "e3"), ('K', "e3"), ('M', "e6")] {
        if let Some(digits) = bare.strip_suffix(suffix) {
            return (digits.to_owned(), exponent);
        }
    }
    (bare, "")
}

/// Returns what a printed number shows about the decimal sign. In a log, a point never groups thousands.
pub(super) fn shown_sign(text: &str) -> Option<Evidence> {
    if text.contains('.') {
        Some(Evidence::Needs(DecimalSign::Point))
    } else if text.contains(',') {
        evidence(&unwrapped(text).0)
    } else {
        None
    }
}

/// Parses a printed number that has this decimal sign.
pub(super) fn parse(text: &str, decimal: DecimalSign) -> Option<f64> {
    value(text, decimal).or_else(|| {
        let (digits, exponent) = unwrapped(text);
        (plain(&digits, decimal)? + exponent).parse().ok()
    })
}

/// Splits a text into the finite number at its start, such as `1,000`, `2.5k` or `tensor(3)`, and the rest.
pub(super) fn split_count(text: &str) -> Option<(f64, &str)> {
    const WRAPPERS: [&str; 5] = ["tensor(", "array(", "Array(", "np.int64(", "np.int32("];
    const MARKS: [&str; 8] = [",", "_", ".", "\u{a0}", "\u{202f}", "e", "e+", "e-"];

    fn skip_digits(text: &str) -> Option<&str> {
        let count = text.bytes().take_while(u8::is_ascii_digit).count();
        (count > 0).then(|| &text[count..])
    }

    let text = WRAPPERS
        .iter()
        .find_map(|call| text.strip_prefix(call))
        .unwrap_or(text);
    let mut rest = skip_digits(text.strip_prefix('-').unwrap_or(text))?;
    while let Some(after) = MARKS
        .iter()
        .find_map(|mark| skip_digits(rest.strip_prefix(mark)?))
    {
        rest = after;
    }
    if let Some(after) = rest.strip_prefix(['k', 'K', 'M'])
        && !after.starts_with(char::is_alphanumeric)
    {
        rest = after;
    }

    let value = parse(&text[..text.len() - rest.len()], DecimalSign::Point)?;
    value.is_finite().then_some((value, rest))
}
