//! Numbers as people print them.

use crate::columns::number;

/// A call that libraries print around a number, as in `tensor(0.5)`.
const WRAPPER: &str =
    r"(?:(?:[a-z]+\.)?(?:[tT]ensor|(?:Device)?[aA]rray|float[0-9]*|int[0-9]+)\()?";
/// Further groups of digits, or the digits after a decimal comma.
const GROUPS: &str = "(?:[,_\u{a0}\u{202f}][0-9]+)*";

/// Returns a regular expression with one group, for [`parse`]. Unless `is_grouped`, a comma ends the number.
pub(super) fn expression(is_grouped: bool) -> String {
    let groups = if is_grouped { GROUPS } else { "" };
    let digits =
        format!(r"(?:[0-9]+{groups}\.?[0-9]*|\.[0-9]+)(?:[eE][-+−]?[0-9]+|[kKM](?-u:\b))?");
    let bare = format!(r"[-+−]?(?:{digits}|(?:(?i:nan|inf(?:inity)?)|None|null)(?-u:\b))");
    format!(r"{WRAPPER}(\[+ *{bare} *\]|{bare})")
}

/// Returns whether a number goes on in a way that [`expression`] does not cover, as in `1.249,5`, `1:30` or
/// `2×10^-3`.
pub(super) fn continues(rest: &str) -> bool {
    let is_digit = |c: char| c.is_ascii_digit();
    let separated = rest.strip_prefix(['.', ',', ':', '\'']);
    let product = rest.trim_start().strip_prefix(['×', 'x', '*']);
    separated.is_some_and(|rest| rest.starts_with(is_digit))
        || product.is_some_and(|rest| rest.trim_start().starts_with("10"))
        || ["D-", "D+"].iter().any(|mark| rest.starts_with(mark))
}

/// Returns whether a number has a comma that cannot separate thousands, as in `0,25`.
pub(super) fn has_decimal_comma(text: &str) -> bool {
    let mut groups = text.split(',');
    let digits = |group: &str| group.bytes().take_while(u8::is_ascii_digit).count();
    let first = groups.next().unwrap_or_default();
    let first = first.trim_start_matches(|c: char| !c.is_ascii_digit());
    groups.any(|group| digits(group) != 3 || first.len() > 3 || first.starts_with('0'))
}

/// Parses a printed number, whose commas are decimal signs or else separate thousands.
pub(super) fn parse(text: &str, is_comma_decimal: bool) -> Option<f64> {
    text.parse().ok().or_else(|| {
        let plain = text
            .replace(['[', ']', ' ', '_', '\u{a0}', '\u{202f}'], "")
            .replace('−', "-")
            .replace(',', if is_comma_decimal { "." } else { "" })
            .replace(['k', 'K'], "e3")
            .replace('M', "e6");
        plain.parse().ok().or_else(|| number(text))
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

    let value = parse(&text[..text.len() - rest.len()], false)?;
    value.is_finite().then_some((value, rest))
}
