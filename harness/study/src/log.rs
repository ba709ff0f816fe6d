//! Reads metrics and errors from the lines that a script printed.

mod kind;
mod matches;
mod number;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use harness_core::manifest::Study;
use regex::Regex;

pub(crate) use self::kind::Split;
use self::matches::{Found, Matches};
use super::counters::step_names;
use super::output::Output;

/// The characters between a name and its number.
const SEPARATORS: &str = r#"[ \t'":=|│]+"#;
/// The same for a step, as in `Epoch [3/10]`.
pub(super) const STEP_SEPARATORS: &str = r#"[ \t'":=|│\[#]+"#;
/// The number of lines that an error shows.
const TAIL_LINES: usize = 12;
/// The number of characters at which a message cuts a line.
const MAX_LINE_LENGTH: usize = 400;

/// A name that steps may have, and the number after it.
static COUNTER: LazyLock<Option<Regex>> = LazyLock::new(|| {
    let names: Vec<String> = step_names()
        .map(|name| name.replace('-', "[-_/]"))
        .collect();
    let names = names.join("|");
    let number = number::expression(true);
    Regex::new(&format!(
        "(?:^|[^A-Za-z0-9_/.-])(?:train/)?((?i-u:{names})){STEP_SEPARATORS}{number}"
    ))
    .ok()
});

/// A counter without a name, as in `[10/100]`.
static PROGRESS: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r"\[ *([0-9]+) */ *[0-9]+\]").ok());

/// A study's patterns.
#[derive(Debug)]
pub(super) struct Patterns {
    /// Each pattern with the names of its groups.
    all: Vec<(Regex, Vec<String>)>,
    /// Whether the user wrote them. Otherwise each is a name with a number after it.
    is_given: bool,
    /// Whether the study names its `step`.
    has_step: bool,
    metrics: Vec<String>,
    /// The axes whose values are printed, not passed.
    labels: Vec<String>,
}

impl Patterns {
    /// Compiles a study's patterns, in which the placeholders `labels` are text.
    pub(super) fn new(study: &Study, labels: &[String]) -> Result<Self, String> {
        let metrics: Vec<String> = study
            .metrics
            .iter()
            .map(|metric| metric.column.clone())
            .collect();

        let is_given = !study.patterns.is_empty();
        let mut all: Vec<Result<_, regex::Error>> = if is_given {
            let patterns = study.patterns.iter();
            patterns.map(|pattern| compile(pattern, labels)).collect()
        } else {
            metrics
                .iter()
                .map(|name| compile_name(name, SEPARATORS))
                .collect()
        };
        if let Some(step) = &study.step
            && !all.iter().flatten().any(|(_, names)| names.contains(step))
        {
            all.push(compile_name(step, STEP_SEPARATORS));
        }

        let all: Result<_, _> = all.into_iter().collect();
        Ok(Self {
            all: all.map_err(|error| format!("`pattern`: {error}"))?,
            is_given,
            has_step: study.step.is_some(),
            metrics,
            labels: labels.to_vec(),
        })
    }

    /// Reads a log.
    ///
    /// # Errors
    /// It is unclear which number a name means.
    pub(super) fn read(&self, log: &[u8]) -> Result<Output, String> {
        let lines = lines(log);
        let mut output = Output::default();
        let mut numbers = BTreeMap::new();
        for line in &lines {
            self.read_line(line, &mut output, &mut numbers)?;
        }

        for ((name, _), matches) in &numbers {
            matches.check_kinds(name)?;
            matches.parse_into(name, &mut output)?;
        }
        output.sort();
        Ok(output)
    }

    /// Adds a line's labels and counters to `output`, and its other numbers to `numbers`, by their name and the index of
    /// their pattern. Each further match of a pattern is a further row.
    fn read_line<'a>(
        &'a self,
        line: &'a str,
        output: &mut Output,
        numbers: &mut BTreeMap<(&'a str, usize), Matches<'a>>,
    ) -> Result<(), String> {
        let first_row = output.lines.len();
        if !self.has_step {
            read_counters(line, output);
        }

        for (index, (regex, names)) in self.all.iter().enumerate() {
            for (row, groups) in (first_row..).zip(regex.captures_iter(line)) {
                if row == output.lines.len() {
                    output.lines.push(shortened(line));
                }

                for (name, group) in names.iter().zip(groups.iter().skip(1)) {
                    let Some(group) = group else { continue };
                    if self.labels.contains(name) {
                        let label = group.as_str().trim_matches([' ', ',', ';', '|']);
                        output.push_label(name, row, label);
                        continue;
                    }

                    let matches = numbers.entry((name.as_str(), index)).or_default();
                    let found = Found {
                        row,
                        line,
                        number: group.range(),
                    };
                    if row > first_row && !names.iter().any(|name| self.labels.contains(name)) {
                        return Err(found.second_in_line(matches.last(), name));
                    }
                    if self.metrics.contains(name) {
                        matches.add_metric(
                            name,
                            found,
                            groups.get_match().range(),
                            self.is_given,
                        )?;
                    } else {
                        matches.add(found);
                    }
                }
            }
        }
        Ok(())
    }
}

/// Adds the counters of a line, such as `Epoch 3/10`, in a new row.
fn read_counters(line: &str, output: &mut Output) {
    let row = output.lines.len();
    if let Some(groups) = PROGRESS.as_ref().and_then(|regex| regex.captures(line))
        && let Some(value) = number::parse(&groups[1], false)
    {
        output.lines.push(shortened(line));
        output.push_counter("[n/total]", row, value);
    }

    for groups in COUNTER.iter().flat_map(|regex| regex.captures_iter(line)) {
        // `time per step: 12 ms` is a rate.
        if line[..groups.get_match().start()].ends_with(" per") {
            continue;
        }

        if row == output.lines.len() {
            output.lines.push(shortened(line));
        }
        if let Some(value) = number::parse(&groups[2], false) {
            output.push_counter(&groups[1], row, value);
        }
    }
}

/// Compiles the pattern of a name with a number after it.
fn compile_name(name: &str, separators: &str) -> Result<(Regex, Vec<String>), regex::Error> {
    let label = regex::escape(name);
    let number = number::expression(true);
    let regex = Regex::new(&format!(
        "(?:^|[^A-Za-z0-9_/.-]){label}{separators}{number}"
    ))?;
    Ok((regex, vec![name.to_owned()]))
}

/// Compiles a line with placeholders, or a regular expression with named groups.
fn compile(pattern: &str, labels: &[String]) -> Result<(Regex, Vec<String>), regex::Error> {
    if pattern.contains("(?P<") || pattern.contains("(?<") {
        let regex = Regex::new(pattern)?;
        let names = regex
            .capture_names()
            .skip(1)
            .map(|name| name.unwrap_or_default().to_owned())
            .collect();
        return Ok((regex, names));
    }

    let (start, pattern) = match pattern.strip_prefix('^') {
        Some(rest) => (r"^\s*", rest),
        // `loss` must not match the end of `val_loss`.
        None if pattern.starts_with(|c: char| c.is_ascii_alphabetic()) => (r"(?-u:\b)", pattern),
        None => ("", pattern),
    };

    let mut names = Vec::new();
    // Control characters survive escaping, so U+0001 stands for each label and U+0000 for each number.
    let marked = Study::fill(pattern, |name| {
        names.push(name.to_owned());
        let is_label = labels.iter().any(|label| label == name);
        Some(if is_label { "\u{1}" } else { "\0" }.to_owned())
    });
    if marked == "\u{1}" {
        // A heading that holds only the label.
        return Ok((Regex::new(r"^\s*([^:=]+?)\s*$")?, names));
    }

    let words: Vec<String> = marked.split_whitespace().map(regex::escape).collect();
    let number = number::expression(!marked.contains("\0,\0") && !marked.contains("\0,*"));
    let end = if marked.ends_with('\u{1}') {
        r"\s*$"
    } else {
        ""
    };
    let body = words
        .join(r"\s+")
        .replace(r"\*", ".*?")
        .replace('\u{1}', r"(\S.*?)")
        .replace('\0', &format!(r"\s*{number}"));
    Ok((Regex::new(&format!("{start}{body}{end}"))?, names))
}

/// Returns the words of a log that have a number after them.
pub(super) fn names(log: &[u8]) -> BTreeSet<String> {
    let number = number::expression(true);
    let regex = Regex::new(&format!(
        r"(?:^|[^\w/.-])(\p{{L}}[\w/.@-]*){SEPARATORS}{number}"
    ));

    let mut names = BTreeSet::new();
    for line in lines(log) {
        let matches = regex.iter().flat_map(|regex| regex.captures_iter(&line));
        names.extend(matches.map(|groups| groups[1].to_owned()));
    }
    names
}

/// Returns the lines without colour codes. Each state of a progress bar is a line.
pub(super) fn lines(log: &[u8]) -> Vec<String> {
    String::from_utf8_lossy(log)
        .split(['\n', '\r'])
        .map(without_colours)
        .filter(|line| !line.trim().is_empty())
        .collect()
}

fn without_colours(line: &str) -> String {
    let mut parts = line.split("\u{1b}[");
    let first = parts.next().into_iter();
    let rest = parts.map(|part| {
        part.split_once(char::is_alphabetic)
            .map_or("", |(_, text)| text)
    });
    first.chain(rest).collect()
}

fn shortened(line: &str) -> String {
    line.trim()
        .chars()
        .filter(|c| *c == '\t' || !c.is_control())
        .take(MAX_LINE_LENGTH)
        .collect()
}

/// Returns the last lines, indented for a message. The report that `torchrun` adds would hide the script's error.
pub(super) fn tail(log: &[u8]) -> String {
    let lines = lines(log);
    let is_launcher = |line: &String| {
        line.contains("elastic")
            && (line.contains("failed (exitcode") || line.contains("closing signal"))
    };
    let end = lines
        .iter()
        .position(is_launcher)
        .filter(|end| *end > 0)
        .unwrap_or(lines.len());

    lines[end.saturating_sub(TAIL_LINES)..end]
        .iter()
        .flat_map(|line| "\n    ".chars().chain(line.chars().take(MAX_LINE_LENGTH)))
        .collect()
}

#[cfg(test)]
mod tests;
