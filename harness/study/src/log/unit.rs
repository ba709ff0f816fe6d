//! Recognises the unit after a printed number. Units are only compared, and never converted.

use crate::names::is_in;

/// The units of time, each with its other spellings. A plural `s` may follow those.
const TIMES: [(&str, &str); 7] = [
    ("ns", "nsec nanosecond"),
    ("µs", "us μs usec microsecond"),
    ("ms", "msec millisecond"),
    ("s", "sec second"),
    ("min", "m min minute"),
    ("h", "hr hour"),
    ("d", "day"),
];
/// The other units, which may follow one of the `PREFIXES`.
const SYMBOLS: &str = "B iB b bit bits byte bytes bps W Wh J Hz m g FLOP FLOPs FLOPS flop flops ops \
    % ‰ percent thousand million billion";
const PREFIXES: &str = "n µ μ u m c k K M G T P kilo mega giga tera";

/// Splits a text, after at most one space, into the word at its start and the rest.
fn split_word(text: &str) -> (&str, &str) {
    let text = text
        .strip_prefix([' ', '\u{a0}', '\u{202f}'])
        .unwrap_or(text);
    let rest = text.trim_start_matches(|c: char| c.is_alphabetic() || "%‰/_".contains(c));
    text.split_at(text.len() - rest.len())
}

/// Returns the usual symbol of a unit of time.
fn time(word: &str) -> Option<&'static str> {
    let singular = word.strip_suffix('s').unwrap_or(word);
    let (symbol, _) = TIMES.into_iter().find(|(symbol, others)| {
        word == *symbol || is_in(others, word) || is_in(others, singular) && singular != "m"
    })?;
    Some(symbol)
}

/// Returns whether the text after a number continues a duration, as in `1m 29s` or `1 day, 0:01:29`.
pub(super) fn is_duration(rest: &str) -> bool {
    let (word, after) = split_word(rest);
    if word.is_empty() || after.starts_with([':', '=']) && after[1..].starts_with(' ') {
        return false;
    }
    let next = after.trim_start_matches([',', ' ', ':']);
    let after_digits = next.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.');
    let rank = |word| {
        TIMES
            .iter()
            .position(|(symbol, _)| Some(*symbol) == time(word))
    };
    after_digits.len() < next.len()
        && rank(word).is_some_and(|first| {
            word.starts_with('d') && after_digits.starts_with(':')
                || rank(split_word(after_digits).0).is_some_and(|second| second < first)
        })
}

/// Returns the unit at the start of the text after a number. Other words are remarks, or the names of further values.
pub(super) fn unit(rest: &str) -> Option<&str> {
    let (word, after) = split_word(rest);
    // A library's message, such as `I0000 00:00:01`, may interrupt a progress bar.
    if word.is_empty() || after.starts_with(|c: char| c.is_ascii_digit() || ":=".contains(c)) {
        return None;
    }

    // `loss 0.3 min 0.1` and `loss 0.3 tokens/s 500` name a further value.
    let has_value = after.trim_start().starts_with(|c: char| c.is_ascii_digit());
    if has_value && (word == "min" || word.contains('/') || is_in(PREFIXES, word)) {
        return None;
    }
    if let Some(symbol) = time(word) {
        return Some(symbol);
    }

    let has_prefix = |prefix| {
        word.strip_prefix(prefix)
            .is_some_and(|rest| rest.is_empty() || is_in(SYMBOLS, rest))
    };
    let is_rate = word
        .split_once('/')
        .is_some_and(|(amount, per)| time(amount).or(time(per)).is_some());
    let is_attached = rest.starts_with(word) && word.chars().count() <= 2 && word != "/";
    (is_in(SYMBOLS, word) || PREFIXES.split(' ').any(has_prefix) || is_rate || is_attached)
        .then_some(word)
}

/// Returns the denominator at the start of the text after a count, such as the `/50` of `45/50`.
pub(super) fn denominator(rest: &str) -> Option<&str> {
    let after = rest
        .strip_prefix('/')?
        .trim_start_matches(|c: char| c.is_ascii_digit());
    Some(&rest[..rest.len() - after.len()]).filter(|text| text.len() > 1)
}
