//! Reads metrics and errors from the lines that a script printed.

mod form;
mod kind;
mod lines;
mod matches;
mod mentions;
mod number;
mod pattern;
mod shapes;
mod traceback;
mod unit;

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};

use harness_study_core::Study;
use kit_files::DecimalSign;
use regex::Regex;

pub(crate) use self::form::Gap;
pub(crate) use self::kind::Split;
pub(crate) use self::lines::{Lines, Permanence};
use self::matches::{Found, Matches};
use self::mentions::Scanner;
use self::pattern::{LinePattern, Match};
use self::shapes::Shapes;
use super::output::Output;

/// The characters between a name and its number.
const SEPARATORS: &str = r#"[ \t'":=|│]+"#;
/// The number of lines that an error shows.
const TAIL_LINES: usize = 12;
/// The size of the end of a log that is searched for a traceback.
const MAX_ENDING_BYTES: usize = 1 << 20;
/// The number of characters at which a message cuts a line.
const MAX_LINE_LENGTH: usize = 400;

/// A study's patterns.
#[derive(Debug)]
pub(super) struct Patterns {
    all: Vec<LinePattern>,
    /// Whether the user wrote them. Otherwise each is a name with a number after it.
    is_given: bool,
    /// The study's `step`.
    step: Option<String>,
    /// The decimal sign that the study declares.
    decimal: Option<DecimalSign>,
    metrics: Vec<String>,
    /// The axes whose values are printed, not passed.
    labels: Vec<String>,
    /// The digest and the output of the latest log. Several cells may share a run, and a repeated run often prints the
    /// same bytes.
    latest: Mutex<Option<(blake3::Hash, Arc<Output>)>>,
}

/// The matches of one pattern so far.
struct Search<'a> {
    pattern: &'a LinePattern,
    known: Shapes<Vec<Match>>,
    /// The numbers of each of its groups.
    numbers: Vec<Matches<'a>>,
}

/// A line that is being read.
struct Line<'a> {
    text: &'a str,
    first_row: usize,
    /// The number of its rows. Each further match of a pattern is a further row.
    rows: usize,
    /// The offset of its first metric.
    metric: Option<usize>,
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
        let all: Result<_, _> = if is_given {
            let patterns = study.patterns.iter();
            patterns
                .map(|pattern| LinePattern::new(pattern, labels))
                .collect()
        } else {
            metrics
                .iter()
                .map(|name| LinePattern::of_name(name))
                .collect()
        };

        Ok(Self {
            all: all.map_err(|error| format!("`pattern`: {error}"))?,
            is_given,
            step: study.step.clone(),
            decimal: crate::declared_sign(study),
            metrics,
            labels: labels.to_vec(),
            latest: Mutex::default(),
        })
    }

    /// Reads a log.
    ///
    /// # Errors
    /// It is unclear which number a name means.
    pub(super) fn read(&self, log: &[u8]) -> Result<Arc<Output>, String> {
        let latest = || self.latest.lock().unwrap_or_else(PoisonError::into_inner);
        let digest = blake3::hash(log);
        if let Some((known, output)) = &*latest()
            && *known == digest
        {
            return Ok(Arc::clone(output));
        }

        *latest() = None;
        let text = lines::plain_text(log);
        let mut output = self.parse(&text)?;
        output.lines.text = text;

        let output = Arc::new(output);
        *latest() = Some((digest, Arc::clone(&output)));
        Ok(output)
    }

    /// Returns whether a log has a traceback after which the run did not go on. If the log does not hold the metrics,
    /// a step or a longer text also shows that it did.
    pub(super) fn ends_in_traceback(&self, log: &[u8], has_metrics: bool) -> bool {
        let text = lines::plain_text(&log[log.len().saturating_sub(MAX_ENDING_BYTES)..]);
        let Some(rest) = traceback::text_after_last(&text) else {
            return false;
        };
        self.parse(rest).is_ok_and(|output| {
            let has_value = self.metrics.iter().any(|it| !output.values(it).is_empty());
            let is_quiet = output.counters.is_empty() && lines::ranges(rest).count() <= TAIL_LINES;
            !has_value && (has_metrics || is_quiet)
        })
    }

    /// Finds the metrics, labels and counters of a log in one pass.
    fn parse(&self, text: &str) -> Result<Output, String> {
        let mut output = Output::default();
        let mut scanner = Scanner::new(self.step.as_deref());
        let mut searches = Vec::new();
        for pattern in &self.all {
            searches.push(Search {
                pattern,
                known: Shapes::default(),
                numbers: pattern.names.iter().map(|_| Matches::default()).collect(),
            });
        }

        for range in lines::ranges(text) {
            let mut line = Line {
                text: &text[range.clone()],
                first_row: output.lines.rows.len(),
                rows: 0,
                metric: None,
            };
            for search in &mut searches {
                self.read_line(&mut line, search, &mut output)?;
            }
            let has_counter = scanner.read_line(line.text, line.first_row, line.metric);
            output
                .lines
                .rows
                .resize(line.first_row + line.rows.max(has_counter.into()), range);
        }

        for search in &searches {
            for (name, matches) in search.pattern.names.iter().zip(&search.numbers) {
                matches.check_kinds(name)?;
                matches.parse_into(name, self.decimal, &mut output)?;
            }
        }
        for metric in &self.metrics {
            let groups = searches
                .iter()
                .flat_map(|it| it.pattern.names.iter().zip(&it.numbers));
            let groups = groups.filter(|(name, _)| *name == metric);
            let mut values: Vec<_> = groups.flat_map(|(_, matches)| matches.readable()).collect();
            values.sort_by_key(|found| found.row);
            let is_shared = !self.labels.is_empty();
            output
                .gaps
                .extend(form::gaps(text, metric, &values, is_shared));
        }
        scanner.finish(&mut output);
        output.sort();
        Ok(output)
    }

    /// Adds the labels that a pattern finds in a line to `output`, and the numbers to its `search`.
    fn read_line<'a>(
        &self,
        line: &mut Line<'a>,
        search: &mut Search<'a>,
        output: &mut Output,
    ) -> Result<(), String> {
        let names = &search.pattern.names;
        let all = search.pattern.matches(line.text, &mut search.known);
        line.rows = line.rows.max(all.len());

        for (row, Match { whole, groups }) in (line.first_row..).zip(all.iter()) {
            for ((name, group), matches) in names.iter().zip(groups).zip(&mut search.numbers) {
                let Some(group) = group else { continue };
                if self.labels.contains(name) {
                    let label = line.text[group.clone()].trim_matches([' ', ',', ';', '|']);
                    output.push_label(name, row, label);
                    continue;
                }

                let found = Found {
                    row,
                    line: line.text,
                    number: group.clone(),
                    is_open: whole.end == group.end,
                };
                if row > line.first_row && !names.iter().any(|name| self.labels.contains(name)) {
                    return Err(found.second_in_line(matches.last(), name));
                }
                if self.metrics.contains(name) {
                    line.metric = Some(group.start.min(line.metric.unwrap_or(usize::MAX)));
                    matches.add_metric(name, found, whole.clone(), self.is_given)?;
                } else {
                    matches.add(found);
                }
            }
        }
        Ok(())
    }
}

/// Returns the words of a log that have a number after them.
pub(super) fn names(log: &[u8]) -> BTreeSet<String> {
    let number = number::expression(true);
    let regex = Regex::new(&format!(
        r"(?:^|[^\w/.-])(\p{{L}}[\w/.@-]*){SEPARATORS}{number}"
    ));

    let text = lines::plain_text(log);
    let mut known = Shapes::<Vec<_>>::default();
    let mut names = BTreeSet::new();
    for line in lines::ranges(&text).map(|range| &text[range]) {
        let ranges = known.get_or_insert_with(line, [], || {
            let matches = regex.iter().flat_map(|regex| regex.captures_iter(line));
            matches
                .filter_map(|groups| Some(groups.get(1)?.range()))
                .collect()
        });
        names.extend(ranges.iter().map(|range| &line[range.clone()]));
    }
    names.into_iter().map(str::to_owned).collect()
}

/// Returns a line as a message quotes it.
pub(super) fn shortened(line: &str) -> String {
    line.trim()
        .chars()
        .filter(|c| *c == '\t' || !c.is_control())
        .take(MAX_LINE_LENGTH)
        .collect()
}

/// Returns the last lines, indented for a message. The report that `torchrun` adds would hide the script's error.
pub(super) fn tail(log: &[u8]) -> String {
    let text = lines::plain_text(log);
    let lines: Vec<&str> = lines::ranges(&text).map(|range| &text[range]).collect();
    let is_launcher = |line: &&str| {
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
        .flat_map(|line| line.chars().take(MAX_LINE_LENGTH).chain(['\n']))
        .collect()
}

#[cfg(test)]
mod tests;
