//! Helpers for messages and command lines.

use std::time::Duration;

use indicatif::HumanDuration;

/// Formats an approximate duration.
#[doc(hidden)]
pub fn approximate_time(duration: Duration) -> String {
    if duration < Duration::from_secs(1) {
        "a second".to_owned()
    } else {
        HumanDuration(duration).to_string()
    }
}

/// Formats a count with its noun: `1 cell`, `2 cells`.
pub fn count(number: usize, thing: &str) -> String {
    let plural = if number == 1 { "" } else { "s" };
    format!("{number} {thing}{plural}")
}

/// Splits at commas. A comma after a backslash is part of the value.
pub(crate) fn split(values: &str) -> Vec<String> {
    const HIDDEN: &str = "\u{0}";
    let values = values.replace("\\,", HIDDEN);
    let parts = values.split(',');
    parts.map(|part| part.replace(HIDDEN, ",")).collect()
}

/// Quotes a word for a POSIX shell, if necessary.
pub fn quoted(word: &str) -> String {
    let plain = |c: char| c.is_alphanumeric() || "-_./:=,+@%".contains(c);
    if !word.is_empty() && word.chars().all(plain) {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_comma_can_be_part_of_a_value() {
        assert_eq!(split("1,2"), ["1", "2"]);
        assert_eq!(split(r"file:a\,b.csv,uniform"), ["file:a,b.csv", "uniform"]);
        assert_eq!(split(r"a\b"), [r"a\b"]);
    }

    #[test]
    fn words_are_quoted_where_a_shell_needs_it() {
        assert_eq!(quoted("a.b=1,2"), "a.b=1,2");
        assert_eq!(quoted("a.b=file:x y"), "'a.b=file:x y'");
        assert_eq!(quoted("it's"), r"'it'\''s'");
    }
}
