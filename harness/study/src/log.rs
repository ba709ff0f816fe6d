//! Reads metrics and errors from the lines that a script printed.

use harness_core::manifest::Study;
use regex::Regex;

use super::output::Output;

const NUMBER: &str = r"(?:tensor\(|np\.float[0-9]+\()?([-+]?(?:(?:[0-9]+\.?[0-9]*|\.[0-9]+)(?:[eE][-+]?[0-9]+)?|(?i:nan|inf(?:inity)?)(?-u:\b)))";
/// The number of lines that an error shows, and their maximum length.
const TAIL: (usize, usize) = (12, 400);

/// A study's patterns, each with the names of its groups.
#[derive(Debug)]
pub(super) struct Patterns(Vec<(Regex, Vec<String>)>);

impl Patterns {
    /// Compiles the patterns. Without any, each name is looked for with a number after it.
    pub(super) fn new<'a>(
        patterns: &[String],
        names: impl Iterator<Item = &'a String>,
    ) -> Result<Self, String> {
        let labelled = names.filter(|_| patterns.is_empty()).map(|name| {
            let label = regex::escape(name);
            let regex = Regex::new(&format!(
                r#"(?:^|[^A-Za-z0-9_/.-]){label}[ \t'":=|│]+{NUMBER}"#
            ))?;
            Ok((regex, vec![name.clone()]))
        });
        let all: Result<_, regex::Error> = patterns
            .iter()
            .map(|pattern| compile(pattern))
            .chain(labelled)
            .collect();
        all.map(Self).map_err(|error| format!("`pattern`: {error}"))
    }

    pub(super) fn read(&self, log: &[u8]) -> Result<Output, String> {
        let mut output = Output::default();
        for (row, line) in lines(log).iter().enumerate() {
            for (regex, names) in &self.0 {
                let mut matches = regex.captures_iter(line);
                let Some(groups) = matches.next() else {
                    continue;
                };
                if matches.next().is_some() {
                    let name = names.first().map_or("", String::as_str);
                    return Err(format!(
                        "`{name}` matches twice in the line `{line}`; give a `pattern` with more of its words"
                    ));
                }
                for (name, group) in names.iter().zip(groups.iter().skip(1)) {
                    if let Some(value) = group.and_then(|group| group.as_str().parse().ok()) {
                        output.push(name, row, value);
                    }
                }
            }
        }
        Ok(output)
    }
}

/// Compiles a line with placeholders, or a regular expression with named groups.
fn compile(pattern: &str) -> Result<(Regex, Vec<String>), regex::Error> {
    if pattern.contains("(?P<") || pattern.contains("(?<") {
        let regex = Regex::new(pattern)?;
        let names = regex
            .capture_names()
            .skip(1)
            .map(|name| name.unwrap_or_default().to_owned())
            .collect();
        return Ok((regex, names));
    }
    let mut names = Vec::new();
    let marked = Study::fill(pattern, |name| {
        names.push(name.to_owned());
        Some("\0".to_owned())
    });
    let words: Vec<String> = marked.split_whitespace().map(regex::escape).collect();
    let body = words
        .join(r"\s+")
        .replace(r"\*", ".*?")
        .replace('\0', &format!(r"\s*{NUMBER}"));
    // `loss` must not match the end of `val_loss`.
    let boundary = if pattern.starts_with(|c: char| c.is_ascii_alphabetic()) {
        r"(?-u:\b)"
    } else {
        ""
    };
    Ok((Regex::new(&format!("{boundary}{body}"))?, names))
}

/// Returns the lines without colour codes. Each state of a progress bar is a line.
fn lines(log: &[u8]) -> Vec<String> {
    let plain = |line: &str| {
        let mut parts = line.split("\u{1b}[");
        let first = parts.next().into_iter();
        let rest = parts.map(|part| {
            part.split_once(char::is_alphabetic)
                .map_or("", |(_, text)| text)
        });
        first.chain(rest).collect::<String>()
    };
    let text = String::from_utf8_lossy(log);
    text.split(['\n', '\r'])
        .map(plain)
        .filter(|line| !line.trim().is_empty())
        .collect()
}

/// Returns the last lines, indented for a message.
pub(super) fn tail(log: &[u8]) -> String {
    let lines = lines(log);
    let last = lines[lines.len().saturating_sub(TAIL.0)..].iter();
    last.flat_map(|line| "\n    ".chars().chain(line.chars().take(TAIL.1)))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn loss(patterns: &[&str], log: &str) -> Result<Vec<(u64, f64)>, String> {
        let patterns: Vec<String> = patterns.iter().map(|&pattern| pattern.to_owned()).collect();
        let output = Patterns::new(&patterns, ["loss".to_owned()].iter())?.read(log.as_bytes())?;
        Ok(output.curve("loss", None).unwrap_or_default())
    }

    #[test]
    fn a_name_is_found_in_the_usual_styles() {
        let log = "loss: 4.\r\u{1b}[1mloss\u{1b}[0m=3e0, val_loss=9\n{'loss': tensor(2.)}\n│ loss │ -.5 │\nloss info";
        assert_eq!(
            loss(&[], log).unwrap(),
            [(1, 4.0), (2, 3.0), (3, 2.0), (4, -0.5)]
        );
        assert!(
            loss(&[], "train loss 1, val loss 2")
                .unwrap_err()
                .contains("twice")
        );
    }

    #[test]
    fn a_step_applies_to_the_following_lines() {
        let log = "Epoch 0\nTest (a):  loss 12.5\nEpoch 7\nTest (b): loss 2";
        for pattern in ["Test (*): loss {loss}", r"(a|b)\): +loss (?P<loss>\S+)"] {
            assert_eq!(
                loss(&["Epoch {epoch}", pattern], log).unwrap(),
                [(0, 12.5), (7, 2.0)]
            );
        }
    }
}
