//! Parses the numbers in a table's cells.

use harness_cell::user_file::excerpt;
use unicode_normalization::UnicodeNormalization as _;

use crate::obstacles::Obstacles;
use crate::options::{DecimalSign, Options, Separator};

/// The largest magnitude that is accepted, so that sums of squares stay finite.
const MAX_MAGNITUDE: f64 = 1e100;

/// The minus sign, and the en dash that word processors substitute for it.
const MINUS_SIGNS: [char; 2] = ['−', '–'];
/// The characters that group thousands and are never a decimal sign: spaces and apostrophes.
const GROUP_MARKS: [char; 6] = [' ', '\u{a0}', '\u{2009}', '\u{202f}', '\'', '’'];

/// The markers that other programs write for a missing value.
const MISSING: [&str; 21] = [
    "", "?", "NA", "N/A", "n/a", "#N/A", "#NA", "<NA>", "NaN", "nan", "-nan", "-NaN", "NaT",
    "NULL", "null", "None", "NIL", "#DIV/0!", "#VALUE!", "#NUM!", "#REF!",
];

/// Returns whether a cell marks a missing value.
pub fn is_missing(cell: &str) -> bool {
    MISSING.contains(&cell)
}

/// Returns the marker of a missing value that could also be the name of a class, such as `None`.
pub(crate) fn word_marker(cell: &str) -> Option<&'static str> {
    if !cell.starts_with(|c: char| c.is_ascii_alphabetic()) {
        return None;
    }
    MISSING.into_iter().find(|marker| *marker == cell)
}

/// Explains why a missing value is not a label.
pub(crate) fn no_label(cell: &str) -> String {
    if cell.is_empty() {
        return "the row has no label".to_owned();
    }
    format!(
        "the row has no label, because `{cell}` counts as a missing value; rename it if it is a class"
    )
}

/// Returns whether a table may hold a value.
#[doc(hidden)]
pub fn is_in_range(value: f64) -> bool {
    value.abs() <= MAX_MAGNITUDE
}

/// Explains why a table may not hold a number.
#[doc(hidden)]
pub fn range_error(number: &str) -> String {
    format!("`{number}` is not between -{MAX_MAGNITUDE:e} and {MAX_MAGNITUDE:e}")
}

/// Rewrites a typeset number, such as `−2 464.5`, in ASCII and without groups. Returns `None` if there is
/// nothing to rewrite.
pub(crate) fn from_typeset(cell: &str) -> Option<String> {
    let has_full_width_digits = !cell.is_ascii() && cell.contains(|c| matches!(c, '０'..='９'));
    if has_full_width_digits {
        return Some(cell.chars().map(narrow).collect());
    }

    let unsigned = cell
        .trim_start_matches(['-', '+'])
        .trim_start_matches(MINUS_SIGNS);
    if !unsigned.starts_with(|c: char| c.is_ascii_digit() || c == '.') {
        return None;
    }

    let integer = unsigned.split(['.', ',']).next()?;
    let mark = integer.chars().find(|c| GROUP_MARKS.contains(c));
    match mark {
        Some(mark) if may_group_thousands(integer, mark) => {
            let marks = integer.matches(mark).count();
            Some(cell.replacen(mark, "", marks).replace(MINUS_SIGNS, "-"))
        }
        None if cell.contains(MINUS_SIGNS) => Some(cell.replace(MINUS_SIGNS, "-")),
        _ => None,
    }
}

/// Converts a full-width digit or sign to ASCII. Normalising other characters would turn `10²` into 102.
fn narrow(c: char) -> char {
    match c {
        '＋'..='９' => c.nfkc().next().unwrap_or(c),
        _ => c,
    }
}

/// Names the notation of a number that is not read, and says how to write it instead.
#[doc(hidden)]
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
    ungrouped(text, DecimalSign::Comma).is_some() || ungrouped(text, DecimalSign::Point).is_some()
}

/// Returns the number in a cell that consists of a number and one of these marks.
fn number_before<'a>(cell: &'a str, marks: &[char]) -> Option<&'a str> {
    let digits = cell.strip_suffix(marks)?.trim();
    is_formatted_number(digits).then_some(digits)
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

/// Parses a cell with either decimal sign.
pub(crate) fn number(cell: &str) -> Option<f64> {
    DecimalSigns::default().number(cell, 0)
}

/// Explains why a cell is not a number.
pub(crate) fn parse_error(cell: &str) -> String {
    let shown = excerpt(cell);
    if is_missing(cell) {
        "the value is missing".to_owned()
    } else if cell.replace(MINUS_SIGNS, "-").parse::<f64>().is_ok() {
        range_error(&shown)
    } else if let Some(notation) = unsupported_notation(cell) {
        format!("`{shown}` {notation}")
    } else {
        format!("`{shown}` is not a number")
    }
}

/// The decimal signs seen so far in one file.
#[derive(Debug, Default)]
pub(crate) struct DecimalSigns {
    point: SignEvidence,
    comma: SignEvidence,
    thousands: Option<DecimalSign>,
}

#[derive(Debug, Default)]
struct SignEvidence {
    /// The line and content of the first number with this sign.
    first: Option<(usize, String)>,
    /// Whether some number rules out a thousands separator, which 1.234 does not.
    is_certain: bool,
}

impl SignEvidence {
    fn observe(&mut self, cell: &str, sign: char, line: usize) {
        if !self.is_certain && cell.contains(sign) {
            self.is_certain = !may_group_thousands(cell, sign);
            self.first.get_or_insert_with(|| (line, cell.to_owned()));
        }
    }

    /// Quotes the first number with this sign, for messages.
    fn example(&self) -> Option<String> {
        let (line, cell) = self.first.as_ref()?;
        Some(format!("`{}` (line {line})", excerpt(cell)))
    }
}

/// Returns true for 1.234 and 1.234.567, but not for 0.123 or 12.3.
fn may_group_thousands(cell: &str, sign: char) -> bool {
    let mut groups = cell.trim_start_matches(['-', '+']).split(sign);
    let is_digits = |group: &str| group.bytes().all(|byte| byte.is_ascii_digit());
    let first = groups.next().unwrap_or_default();
    (1..=3).contains(&first.len())
        && !first.starts_with('0')
        && is_digits(first)
        && groups.all(|group| group.len() == 3 && is_digits(group))
}

/// Removes the currency sign and the groups of thousands from a number such as `$19,000.50`.
pub fn ungrouped(cell: &str, thousands: DecimalSign) -> Option<String> {
    let (group, decimal) = match thousands {
        DecimalSign::Point => ('.', ','),
        DecimalSign::Comma => (',', '.'),
    };

    let bare = cell
        .replacen(['$', '€', '£', '¥', '₹'], "", 1)
        .replace(MINUS_SIGNS, "-");
    let integer = bare.trim().split(decimal).next()?;
    let is_valid = !integer.contains(group) || may_group_thousands(integer, group);
    let plain = integer.replace(group, "") + &bare.trim()[integer.len()..];
    (is_valid && number(&plain).is_some()).then_some(plain)
}

impl DecimalSigns {
    pub(crate) fn new(thousands: Option<DecimalSign>) -> Self {
        Self {
            thousands,
            ..Self::default()
        }
    }

    /// Parses a cell and records its decimal sign.
    pub(crate) fn number(&mut self, cell: &str, line: usize) -> Option<f64> {
        let plain = self.thousands.and_then(|sign| ungrouped(cell, sign));
        let cell = plain.as_deref().unwrap_or(cell);
        let value: f64 = if let Ok(value) = cell.parse() {
            self.point.observe(cell, '.', line);
            value
        } else if let Some(plain) = from_typeset(cell) {
            return self.number(&plain, line);
        } else {
            if !cell.contains(',') || cell.contains('.') {
                return None;
            }
            let value = cell.replacen(',', ".", 1).parse().ok()?;
            self.comma.observe(cell, ',', line);
            value
        };
        is_in_range(value).then_some(value)
    }

    /// Returns the file's decimal sign. A sign that could group thousands is added to `obstacles`.
    ///
    /// # Errors
    /// The file has both signs, or contradicts the options.
    pub(crate) fn decide(
        &self,
        separator: Separator,
        options: &Options,
        obstacles: &mut Obstacles,
    ) -> Result<DecimalSign, String> {
        const REMEDY: &str = "remove thousands separators";

        let (sign, evidence, first) = match (self.point.example(), self.comma.example()) {
            (Some(point), Some(comma)) => {
                let option =
                    options.or_option("name them with `thousands=comma` or `thousands=point`");
                return Err(format!(
                    "{point} and {comma} have different decimal signs; {REMEDY}{option}"
                ));
            }
            (None, Some(first)) => (DecimalSign::Comma, &self.comma, first),
            (Some(first), None) => (DecimalSign::Point, &self.point, first),
            (None, None) => return Ok(DecimalSign::Point),
        };

        // Comma-separated files normally use a decimal point.
        let is_usual = sign == DecimalSign::Point && separator == Separator::Comma;
        let name = sign.name();
        match options.decimal {
            Some(given) if given != sign => {
                let given = given.name();
                return Err(format!(
                    "{first} has a {name}, but `decimal={given}` was passed; {REMEDY}"
                ));
            }
            None if !evidence.is_certain && !is_usual && self.thousands.is_none() => {
                let problem = format!(
                    "the {name} in {first} could be a decimal sign or group thousands; {REMEDY}{}",
                    options.or_option(&format!("pass `decimal={name}`"))
                );
                obstacles.add(problem, [format!("decimal={name}")]);
                obstacles.offer(["decimal", "thousands"].map(|role| format!("{role}={name}")));
            }
            _ => {}
        }
        Ok(sign)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn decided(cells: &[&str], options: &Options) -> Result<DecimalSign, String> {
        let mut signs = DecimalSigns::default();
        for (cell, line) in cells.iter().zip(1..) {
            signs.number(cell, line).expect("a number");
        }
        let mut obstacles = Obstacles::default();
        let sign = signs.decide(Separator::Semicolon, options, &mut obstacles)?;
        obstacles
            .is_empty()
            .then_some(sign)
            .ok_or(obstacles.to_string())
    }

    #[test]
    fn a_file_has_one_decimal_sign() {
        let plain = Options::default();
        assert_eq!(decided(&["1", "-2.5"], &plain), Ok(DecimalSign::Point));
        assert_eq!(decided(&["1,234", "0,5"], &plain), Ok(DecimalSign::Comma));
        let both = decided(&["1.234", "0,5"], &plain).expect_err("thousands");
        assert!(
            both.contains("`1.234` (line 1) and `0,5` (line 2)"),
            "{both}"
        );
        assert_eq!(decided(&["0,5", "1,234"], &plain), Ok(DecimalSign::Comma));
        for cells in [["12", "1.234"], ["-1,234", "12,500"]] {
            let either = decided(&cells, &plain).expect_err("thousands or a fraction");
            assert!(either.contains("group thousands"), "{either}");
        }
        let explicit = Options {
            decimal: Some(DecimalSign::Comma),
            ..Options::default()
        };
        assert_eq!(decided(&["1,234"], &explicit), Ok(DecimalSign::Comma));
        assert!(decided(&["1.234"], &explicit).is_err());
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
