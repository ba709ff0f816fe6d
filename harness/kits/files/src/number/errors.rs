//! Explains why a cell is not read as a number.

use harness_cell::user_file::excerpt;

use super::{MAX_MAGNITUDE, MINUS_SIGNS, amount, is_in_range, number, value};
use crate::missing::is_missing;
use crate::options::DecimalSign;

/// Explains why a cell is not a number.
pub(crate) fn parse_error(cell: &str) -> String {
    let shown = excerpt(cell);
    if is_missing(cell) {
        "the value is missing".to_owned()
    } else if value(cell, DecimalSign::Point).is_some_and(|value| !is_in_range(value)) {
        range_error(&shown)
    } else if let Some(notation) = unsupported_notation(cell) {
        format!("`{shown}` {notation}")
    } else {
        format!("`{shown}` is not a number")
    }
}

/// Explains why a table may not hold a number.
pub fn range_error(number: &str) -> String {
    format!("`{number}` is not between -{MAX_MAGNITUDE:e} and {MAX_MAGNITUDE:e}")
}

/// Names the notation of a number that is not read, and says how to write it instead.
pub fn unsupported_notation(cell: &str) -> Option<String> {
    if let Some(rest) = cell.strip_prefix('(')
        && let Some(digits) = rest.strip_suffix(')')
        && is_formatted_number(digits)
    {
        return Some(format!(
            "is in parentheses; write a negative number as `-{digits}`"
        ));
    }
    if let Some(digits) = number_before(cell, &['-']).or_else(|| number_before(cell, &MINUS_SIGNS))
    {
        return Some(format!(
            "has a trailing minus sign; write it as `-{digits}`"
        ));
    }
    if let Some(digits) = number_before(cell, &['%']) {
        return Some(format!("has a percent sign; write it as `{digits}`"));
    }

    let compact = cell.replace(' ', "");
    let powers = ["×10^", "x10^", "*10^", "D", "d"];
    let (mantissa, exponent) = powers
        .into_iter()
        .find_map(|power| compact.split_once(power))?;
    let plain = format!("{mantissa}e{exponent}");
    // `3D5` is more likely a code than Fortran's exponent.
    (cell.contains(['.', ',', '^']) && number(&plain).is_some())
        .then(|| format!("has an exponent without `e`; write it as `{plain}`"))
}

/// Returns whether a text is a number, if either sign may group thousands.
fn is_formatted_number(text: &str) -> bool {
    DecimalSign::ALL
        .into_iter()
        .any(|sign| amount(text, sign).is_some())
}

/// Returns the number in a cell that consists of a number and one of these marks.
fn number_before<'a>(cell: &'a str, marks: &[char]) -> Option<&'a str> {
    let digits = cell.strip_suffix(marks)?.trim();
    is_formatted_number(digits).then_some(digits)
}
