//! Terminal output: lines, colours, columns and numbers.

use std::borrow::Cow;
use std::env;
use std::io::{self, IsTerminal as _, Write as _};
use std::ops::Range;
use std::sync::{Mutex, OnceLock, PoisonError};

use anyhow::{Context as _, Result};
use console::{Alignment, Term, measure_text_width, pad_str};
use indicatif::MultiProgress;
use serde_json::Value;

use crate::{call, remedies};

/// The number of spaces between two columns.
const GAP: usize = 2;
/// The indentation of the columns that continue a row on another line.
const CONTINUATION: usize = 4;

/// The progress bars on the terminal, if any are drawn.
static BARS: Mutex<Option<MultiProgress>> = Mutex::new(None);

/// Stops `CLICOLOR_FORCE=0` from forcing colours; `anstream` treats any value as true.
pub(crate) fn respect_unforced_colours() {
    if env::var_os("CLICOLOR_FORCE").is_some_and(|value| value == "0")
        && !io::stdout().is_terminal()
    {
        anstream::ColorChoice::Never.write_global();
    }
}

/// Prints a line; a closed pipe is not an error.
pub(crate) fn line(text: &str) -> Result<()> {
    write_line(&with_options(text, remedies::options()))
}

fn write_line(text: &str) -> Result<()> {
    let mut out = anstream::stdout().lock();
    match writeln!(out, "{}", sanitise(&call::adapt(text))).and_then(|()| out.flush()) {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        other => other.context("cannot write to standard output"),
    }
}

/// Prints a JSON document.
pub(crate) fn json(value: &Value) -> Result<()> {
    let escaped = Value::from(remedies::options()).to_string();
    let options = &escaped[1..escaped.len() - 1];
    write_line(&with_options(&format!("{value:#}"), options))
}

fn with_options<'a>(text: &'a str, options: &str) -> Cow<'a, str> {
    remedies::complete(text, options, call::get())
}

/// The prefix of every line on standard error; usually unset.
static PREFIX: OnceLock<String> = OnceLock::new();

/// Sets that prefix, to tell apart processes that share a log.
pub(crate) fn set_line_prefix(text: String) {
    // The prefix is set once per process.
    drop(PREFIX.set(text));
}

/// Prints a line on standard error in every mode, above any progress bars.
pub(crate) fn error_line(text: &str) {
    let write = || {
        // A failure to write to standard error cannot be reported.
        let prefix = PREFIX.get().map_or("", String::as_str);
        let text = with_options(text, remedies::options());
        let text = fitted(&sanitise(&call::adapt(&text)), &Term::stderr());
        drop(writeln!(anstream::stderr().lock(), "{prefix}{text}"));
    };
    match &*BARS.lock().unwrap_or_else(PoisonError::into_inner) {
        Some(bars) => bars.suspend(write),
        None => write(),
    }
}

/// Registers the progress bars that [`error_line`] must not overwrite.
pub(crate) fn register_bars(bars: &MultiProgress) {
    *BARS.lock().unwrap_or_else(PoisonError::into_inner) = Some(bars.clone());
}

/// Replaces control characters other than our colours, since text may come from users' files.
fn sanitise(text: &str) -> String {
    let is_control = |c: char| c.is_control() && !matches!(c, '\n' | '\t');
    let text = text.replace(is_control, "\u{fffd}");
    // Restore the reset code and the codes of `Colour`.
    [0, 2, 31, 32, 33].iter().fold(text, |text, code| {
        text.replace(&format!("\u{fffd}[{code}m"), &format!("\u{1b}[{code}m"))
    })
}

/// A text colour, numbered by its ANSI code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Colour {
    Dim = 2,
    Red = 31,
    Green = 32,
    Yellow = 33,
}

/// Colours text. The codes are stripped on output if colours are disabled.
pub(crate) fn paint(colour: Colour, text: &str) -> String {
    format!("\u{1b}[{}m{text}\u{1b}[0m", colour as u8)
}

/// Returns the terminal's width, or `None` if standard output is not a terminal.
pub(crate) fn width() -> Option<usize> {
    width_of(&Term::stdout())
}

fn width_of(term: &Term) -> Option<usize> {
    if !term.is_term() {
        return None;
    }
    term.size_checked().map(|(_, columns)| usize::from(columns))
}

/// Wraps text at spaces, repeating its indentation on every line.
fn wrap(text: &str, max_width: usize) -> Vec<String> {
    let words = text.trim_start_matches(' ');
    let indent = &text[..text.len() - words.len()];
    let mut lines: Vec<String> = Vec::new();

    // An interval such as `[0.1, 0.2]` is one word.
    let mut previous = ' ';
    let is_break = |c: char| {
        let before = std::mem::replace(&mut previous, c);
        c == ' ' && !(before == ',' && words.ends_with(']') && words.matches(' ').count() <= 2)
    };

    for word in words.split(is_break) {
        match lines.last_mut() {
            Some(line) if measure_text_width(line) + 1 + measure_text_width(word) <= max_width => {
                line.push(' ');
                line.push_str(word);
            }
            _ => lines.push(format!("{indent}{word}")),
        }
    }
    lines
}

/// Returns the smallest width that splits no word and no coloured text.
fn min_width(text: &str) -> usize {
    if text.contains('\u{1b}') {
        return measure_text_width(text);
    }
    let lines = wrap(text, 0);
    let widths = lines.iter().map(|line| measure_text_width(line));
    widths.max().unwrap_or(0)
}

/// Wraps text to the terminal's width.
pub fn wrapped(text: &str) -> String {
    fitted(&call::adapt(text), &Term::stdout())
}

fn fitted(text: &str, term: &Term) -> String {
    width_of(term).map_or_else(|| text.to_owned(), |width| crate::wrap::fit(text, width))
}

/// Prints the help, the version or an error in the arguments, and returns the exit code.
pub(crate) fn usage(error: &clap::Error) -> u8 {
    let text = error.render().ansi().to_string();
    // As in clap, a closed pipe is not reported.
    drop(if error.use_stderr() {
        write!(anstream::stderr(), "{}", fitted(&text, &Term::stderr()))
    } else {
        write!(anstream::stdout(), "{}", fitted(&text, &Term::stdout()))
    });
    error.exit_code() as u8
}

/// Joins the lines of a multi-line manifest string.
pub(crate) fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Aligns rows in columns, wrapping the widest columns to fit the terminal.
pub fn columns(rows: &[Vec<String>]) -> String {
    layout(rows, width().unwrap_or(usize::MAX))
}

/// Aligns rows in columns, whatever the terminal's width.
pub(crate) fn unbroken_columns(rows: &[Vec<String>]) -> String {
    layout(rows, usize::MAX)
}

/// Like [`columns`], for a given width.
fn layout(rows: &[Vec<String>], width: usize) -> String {
    let widths = column_widths(rows, width);
    let bands = bands(&widths, width);

    let mut text = String::new();
    for row in rows {
        let entries: Vec<Vec<String>> = row
            .iter()
            .zip(&widths)
            .map(|(entry, width)| wrap(entry, *width))
            .collect();
        for band in &bands {
            let columns = entries.iter().zip(&widths).take(band.end).skip(band.start);
            let height = columns.clone().map(|(entry, _)| entry.len()).max();
            let is_first = band.start == 0;
            for line in 0..height.unwrap_or(usize::from(is_first)) {
                let parts = columns.clone().map(|(entry, width)| {
                    let part = entry.get(line).map_or("", String::as_str);
                    pad_str(part, width + GAP, Alignment::Left, None)
                });
                let indent = " ".repeat(if is_first { 0 } else { CONTINUATION });
                text.push_str((indent + &parts.collect::<String>()).trim_end());
                text.push('\n');
            }
        }
    }
    text
}

/// Splits the columns into groups that fit a line. The terminal would otherwise break a row inside a number.
fn bands(widths: &[usize], width: usize) -> Vec<Range<usize>> {
    let mut bands = Vec::new();
    let (mut start, mut used) = (0, 0);
    for (index, column) in widths.iter().enumerate() {
        // A column that fits on no line, such as one of long paths, gains nothing from a line of its own.
        if index > start && used + column > width && CONTINUATION + column <= width {
            bands.push(start..index);
            (start, used) = (index, CONTINUATION);
        }
        used += column + GAP;
    }
    bands.push(start..widths.len());
    bands
}

/// Returns the width of each column. The widest ones shrink until the table fits, as far as their words allow.
fn column_widths(rows: &[Vec<String>], width: usize) -> Vec<usize> {
    // Each column's current and minimum width.
    let mut columns: Vec<(usize, usize)> = Vec::new();
    for row in rows {
        columns.resize(columns.len().max(row.len()), (0, 0));
        for ((current, minimum), text) in columns.iter_mut().zip(row) {
            *current = measure_text_width(text).max(*current);
            *minimum = min_width(text).max(*minimum);
        }
    }

    let total: usize = columns.iter().map(|(current, _)| current + GAP).sum();
    // No gap follows the last column.
    let excess = total.saturating_sub(GAP).saturating_sub(width);
    for _ in 0..excess {
        let shrinkable = columns
            .iter_mut()
            .filter(|(current, minimum)| current > minimum);
        let Some((current, _)) = shrinkable.max_by_key(|(current, _)| *current) else {
            break;
        };
        *current -= 1;
    }
    columns.into_iter().map(|(current, _)| current).collect()
}

/// Formats a number with four significant digits.
pub(crate) fn number(value: f64) -> String {
    with_digits(value, 4)
}

/// Formats an estimate with its confidence interval, unless that is a point or the whole line.
pub(crate) fn estimate([value, low, high]: [f64; 3], number: impl Fn(f64) -> String) -> String {
    if low.total_cmp(&high).is_eq() || low.is_infinite() && high.is_infinite() {
        number(value)
    } else {
        format!("{} [{}, {}]", number(value), number(low), number(high))
    }
}

/// Formats a number with at least four significant digits, and enough to distinguish it from the bounds.
pub(crate) fn number_distinct_from(value: f64, bounds: [f64; 2]) -> String {
    let is_distinct = |text: &String| {
        let shown: f64 = text.parse().unwrap_or(value);
        bounds
            .iter()
            .all(|bound| shown.partial_cmp(bound) == value.partial_cmp(bound))
    };

    // Seventeen digits are exact.
    (4..17)
        .map(|digits| with_digits(value, digits))
        .find(is_distinct)
        .unwrap_or_else(|| with_digits(value, 17))
}

fn with_digits(value: f64, digits: i32) -> String {
    let magnitude = value.abs();
    if !value.is_finite() || magnitude < f64::MIN_POSITIVE {
        format!("{value}")
    } else if !(1e-3..1e5).contains(&magnitude) {
        format!("{value:.*e}", digits as usize - 1)
    } else {
        let decimals = digits - 1 - libm::floor(libm::log10(magnitude)) as i32;
        format!("{value:.*}", decimals.max(0) as usize)
    }
}

/// Returns each distinct message once, in order, with the claims that have it.
pub fn grouped<'a, T: PartialEq>(
    messages: impl Iterator<Item = (&'a str, T)>,
) -> Vec<(Vec<&'a str>, T)> {
    let mut groups: Vec<(Vec<&str>, T)> = Vec::new();
    for (claim, message) in messages {
        match groups.iter_mut().find(|group| group.1 == message) {
            Some(group) => group.0.push(claim),
            None => groups.push((vec![claim], message)),
        }
    }
    groups
}

/// Starts the rows for [`columns`] with these headings.
pub fn headed(headings: &[&str]) -> Vec<Vec<String>> {
    vec![headings.iter().map(|&text| text.to_owned()).collect()]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_have_four_digits() {
        assert_eq!(number(0.123_456), "0.1235");
        assert_eq!(number(-1.0), "-1.000");
        assert_eq!(number(1234.5), "1234");
        assert_eq!(number(0.0), "0");
        assert_eq!(number(1.5e-7), "1.500e-7");
        assert_eq!(number(f64::INFINITY), "inf");
    }

    #[test]
    fn numbers_differ_from_a_bound_as_far_as_they_do() {
        let unbounded = f64::NEG_INFINITY;
        assert_eq!(number_distinct_from(0.500_04, [unbounded, 0.5]), "0.50004");
        assert_eq!(number_distinct_from(0.5, [unbounded, 0.5]), "0.5000");
        assert_eq!(number_distinct_from(0.612_345, [unbounded, 0.5]), "0.6123");
        assert_eq!(
            number_distinct_from(99_999.96, [unbounded, 1e5]),
            "99999.96"
        );
        let next = 1.0 + f64::EPSILON;
        assert_eq!(number_distinct_from(next, [1.0, 2.0]), "1.0000000000000002");
        assert_eq!(number_distinct_from(f64::NAN, [0.0, 1.0]), "NaN");
        assert_eq!(number_distinct_from(1.000_04e-9, [1e-9, 1.0]), "1.00004e-9");
    }

    #[test]
    fn control_characters_are_sanitised() {
        assert_eq!(sanitise("a\u{1b}[2Jb\r\n\tc"), "a\u{fffd}[2Jb\u{fffd}\n\tc");
    }

    #[test]
    fn columns_line_up() {
        let rows = [
            vec!["a".into(), "long".into(), "x".into()],
            vec!["bcd".into(), "é".into()],
        ];
        assert_eq!(layout(&rows, usize::MAX), "a    long  x\nbcd  é\n");
    }

    #[test]
    fn the_widest_column_is_broken_between_words() {
        let row = |texts: [&str; 3]| texts.map(str::to_owned).to_vec();
        let rows = [
            row(["  C1", "one two three four", "[1.25,2.5]"]),
            row(["  C2", "five", "6"]),
        ];
        assert_eq!(
            layout(&rows, 26),
            "  C1  one two   [1.25,2.5]\n      three\n      four\n  C2  five      6\n"
        );
    }

    #[test]
    fn columns_that_cannot_shrink_continue_on_another_line() {
        let row = |texts: [&str; 3]| texts.map(str::to_owned).to_vec();
        let rows = [
            row(["learning_rate", "method", "loss"]),
            row(["0.1", "a_long_name", "0.1234"]),
        ];
        assert_eq!(
            layout(&rows, 28),
            "learning_rate  method\n    loss\n0.1            a_long_name\n    0.1234\n"
        );
    }

    #[test]
    fn the_last_column_is_broken_between_words() {
        let rows = [vec![
            paint(Colour::Red, "C1"),
            "one two three four five six".into(),
        ]];
        let text = layout(&rows, 28);
        assert_eq!(
            sanitise(&text),
            "\u{1b}[31mC1\u{1b}[0m  one two three four five\n    six\n"
        );
    }
}
