//! What the command prints on standard output.

use std::borrow::Cow;
use std::env;
use std::io::{self, IsTerminal as _, Write as _};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, OnceLock, PoisonError};
use std::time::Duration;

use anyhow::{Context as _, Result};
use console::{Alignment, measure_text_width, pad_str};
use indicatif::{HumanDuration, MultiProgress};
use serde_json::Value;

/// The progress bars on the terminal, if any are drawn.
static BARS: Mutex<Option<MultiProgress>> = Mutex::new(None);

/// Sees to it that `CLICOLOR_FORCE=0` forces no colours, which the library takes for yes.
pub(crate) fn respect_unforced_colours() {
    if env::var_os("CLICOLOR_FORCE").is_some_and(|value| value == "0")
        && !io::stdout().is_terminal()
    {
        anstream::ColorChoice::Never.write_global();
    }
}

/// Prints a line; a closed pipe is not an error.
pub(crate) fn line(text: &str) -> Result<()> {
    let mut out = anstream::stdout().lock();
    match writeln!(out, "{}", harmless(&called(text))).and_then(|()| out.flush()) {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        other => other.context("cannot write what is printed"),
    }
}

/// Prints a document for other programs.
pub(crate) fn json(value: &Value) -> Result<()> {
    line(&format!("{value:#}"))
}

/// Whether the program is installed, and so is not started through cargo.
static IS_INSTALLED: AtomicBool = AtomicBool::new(false);

/// Prints `reproduce` instead of `cargo reproduce` from now on.
pub(crate) fn omit_cargo() {
    IS_INSTALLED.store(true, Ordering::Relaxed);
}

/// Adapts the commands in a message to how the user starts the program.
fn called(text: &str) -> Cow<'_, str> {
    if IS_INSTALLED.load(Ordering::Relaxed) {
        text.replace("cargo reproduce", "reproduce").into()
    } else {
        text.into()
    }
}

/// What every line on standard error begins with; nothing as a rule.
static BEGINNING: OnceLock<String> = OnceLock::new();

/// Says whose lines on standard error these are, where those of several processes run together.
pub(crate) fn begin_lines_with(text: String) {
    // A process is one thing for as long as it lives.
    drop(BEGINNING.set(text));
}

/// Prints a line on standard error, whatever the mode, between the bars if any are drawn.
pub(crate) fn error_line(text: &str) {
    let write = || {
        // There is nowhere left to say that standard error is gone.
        let beginning = BEGINNING.get().map_or("", String::as_str);
        let text = harmless(&called(text));
        drop(writeln!(anstream::stderr().lock(), "{beginning}{text}"));
    };
    match &*BARS.lock().unwrap_or_else(PoisonError::into_inner) {
        Some(bars) => bars.suspend(write),
        None => write(),
    }
}

/// Says which bars are drawn from now on.
pub(crate) fn draw(bars: &MultiProgress) {
    *BARS.lock().unwrap_or_else(PoisonError::into_inner) = Some(bars.clone());
}

/// Text in which a terminal obeys nothing but our colours: words come from files, archives and names too.
fn harmless(text: &str) -> String {
    let obeyed = |c: char| c.is_control() && !matches!(c, '\n' | '\t');
    let text = text.replace(obeyed, "\u{fffd}");
    // The end of a colour, and those that there are.
    [0, 2, 31, 32, 33].iter().fold(text, |text, code| {
        text.replace(&format!("\u{fffd}[{code}m"), &format!("\u{1b}[{code}m"))
    })
}

/// A colour of text, by its number in the escape sequence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Colour {
    Dim = 2,
    Red = 31,
    Green = 32,
    Yellow = 33,
}

/// Text in a colour, as far as the terminal has any and the user wants it.
pub(crate) fn paint(colour: Colour, text: &str) -> String {
    format!("\u{1b}[{}m{text}\u{1b}[0m", colour as u8)
}

/// How many columns the terminal has; `None` where the text goes elsewhere and is not broken.
pub(crate) fn width() -> Option<usize> {
    let term = console::Term::stdout();
    let size = term.is_term().then(|| term.size_checked()).flatten();
    size.map(|(_, columns)| usize::from(columns))
}

/// Lines of at most so many characters, broken between words; all begin as far in as the first.
fn broken(text: &str, room: usize) -> Vec<String> {
    let words = text.trim_start_matches(' ');
    let indent = &text[..text.len() - words.len()];
    let mut lines: Vec<String> = Vec::new();
    for word in words.split(' ') {
        match lines.last_mut() {
            Some(line) if measure_text_width(line) + 1 + measure_text_width(word) <= room => {
                line.push(' ');
                line.push_str(word);
            }
            _ => lines.push(format!("{indent}{word}")),
        }
    }
    lines
}

/// The least room in which no word is broken, nor anything that has a colour.
fn least_room(text: &str) -> usize {
    if text.contains('\u{1b}') {
        return measure_text_width(text);
    }
    let lines = broken(text, 0);
    let widths = lines.iter().map(|line| measure_text_width(line));
    widths.max().unwrap_or(0)
}

/// Text broken between words where the terminal ends.
pub(crate) fn wrapped(text: &str) -> String {
    width().map_or_else(|| text.to_owned(), |width| broken(text, width).join("\n"))
}

/// Rows of text as columns, each as wide as its widest entry; where the terminal is narrower, the
/// widest are broken between words.
pub(crate) fn columns(rows: &[Vec<String>]) -> String {
    laid_out(rows, width().unwrap_or(usize::MAX))
}

fn laid_out(rows: &[Vec<String>], width: usize) -> String {
    /// Spaces between two columns.
    const GAP: usize = 2;
    // The room that each column takes, and the least that it can do with.
    let mut columns: Vec<(usize, usize)> = Vec::new();
    for row in rows {
        columns.resize(columns.len().max(row.len()), (0, 0));
        for ((room, least), text) in columns.iter_mut().zip(row) {
            *room = measure_text_width(text).max(*room);
            *least = least_room(text).max(*least);
        }
    }
    let all: usize = columns.iter().map(|(room, _)| room + GAP).sum();
    for _ in width.saturating_add(GAP)..all {
        let narrower = columns.iter_mut().filter(|(room, least)| room > least);
        let Some((room, _)) = narrower.max_by_key(|(room, _)| *room) else {
            break;
        };
        *room -= 1;
    }
    let mut text = String::new();
    for row in rows {
        let broken = |(text, (room, _)): (&String, &(usize, usize))| broken(text, *room);
        let entries: Vec<_> = row.iter().zip(&columns).map(broken).collect();
        for line in 0..entries.iter().map(Vec::len).max().unwrap_or(1) {
            let parts = entries.iter().zip(&columns).map(|(entry, (room, _))| {
                let part = entry.get(line).map_or("", String::as_str);
                pad_str(part, room + GAP, Alignment::Left, None)
            });
            text.push_str(parts.collect::<String>().trim_end());
            text.push('\n');
        }
    }
    text
}

/// A duration as people say it.
pub(crate) fn time(duration: Duration) -> String {
    if duration < Duration::from_secs(1) {
        "a second".to_owned()
    } else {
        HumanDuration(duration).to_string()
    }
}

/// Four significant digits, for people.
pub(crate) fn number(value: f64) -> String {
    with_digits(value, 4)
}

/// At least four significant digits, and as many as tell the number from a bound.
pub(crate) fn number_beside(value: f64, bounds: [f64; 2]) -> String {
    let is_told_apart = |text: &String| {
        let shown: f64 = text.parse().unwrap_or(value);
        let is_same = |bound: &f64| shown.partial_cmp(bound) == value.partial_cmp(bound);
        bounds.iter().all(is_same)
    };
    // Seventeen digits are exact.
    let mut texts = (4..17)
        .map(|digits| with_digits(value, digits))
        .filter(is_told_apart);
    texts.next().unwrap_or_else(|| with_digits(value, 17))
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
        assert_eq!(number_beside(0.500_04, [unbounded, 0.5]), "0.50004");
        assert_eq!(number_beside(0.5, [unbounded, 0.5]), "0.5000");
        assert_eq!(number_beside(0.612_345, [unbounded, 0.5]), "0.6123");
        assert_eq!(number_beside(99_999.96, [unbounded, 1e5]), "99999.96");
        let next = 1.0 + f64::EPSILON;
        assert_eq!(number_beside(next, [1.0, 2.0]), "1.0000000000000002");
        assert_eq!(number_beside(f64::NAN, [0.0, 1.0]), "NaN");
        assert_eq!(number_beside(1.000_04e-9, [1e-9, 1.0]), "1.00004e-9");
    }

    #[test]
    fn a_terminal_obeys_nothing_that_is_printed() {
        assert_eq!(harmless("a\u{1b}[2Jb\r\n\tc"), "a\u{fffd}[2Jb\u{fffd}\n\tc");
    }

    #[test]
    fn columns_line_up() {
        let rows = [
            vec!["a".into(), "long".into(), "x".into()],
            vec!["bcd".into(), "é".into()],
        ];
        assert_eq!(laid_out(&rows, usize::MAX), "a    long  x\nbcd  é\n");
    }

    #[test]
    fn the_widest_column_is_broken_between_words() {
        let row = |texts: [&str; 3]| texts.map(str::to_owned).to_vec();
        let rows = [
            row(["  C1", "one two three four", "[1.25,2.5]"]),
            row(["  C2", "five", "6"]),
        ];
        assert_eq!(
            laid_out(&rows, 26),
            "  C1  one two   [1.25,2.5]\n      three\n      four\n  C2  five      6\n"
        );
    }

    #[test]
    fn the_last_column_is_broken_between_words() {
        let rows = [vec![
            paint(Colour::Red, "C1"),
            "one two three four five six".into(),
        ]];
        let text = laid_out(&rows, 28);
        assert_eq!(
            harmless(&text),
            "\u{1b}[31mC1\u{1b}[0m  one two three four five\n    six\n"
        );
    }
}
