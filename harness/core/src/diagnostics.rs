//! Diagnostics for a text file, each shown with its source line and the allowed values.

use std::collections::BTreeSet;
use std::fmt;

/// The maximum length of a source excerpt, in characters.
const EXCERPT: usize = 96;

/// A byte range in a text.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Span {
    pub(crate) start: usize,
    pub(crate) end: usize,
}

impl From<std::ops::Range<usize>> for Span {
    fn from(range: std::ops::Range<usize>) -> Self {
        Self {
            start: range.start,
            end: range.end,
        }
    }
}

/// The error for a manifest that has a plug-in's table, but is read without that plug-in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MissingPlugin {
    /// The table's key.
    pub table: &'static str,
}

impl fmt::Display for MissingPlugin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "[{}] needs a plug-in that this program lacks",
            self.table
        )
    }
}

impl std::error::Error for MissingPlugin {}

/// A problem at a span, before its line and column are resolved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    span: Span,
    message: String,
    label: String,
    notes: Vec<String>,
    related: Vec<(String, Span)>,
    /// The table that contains a misspelt key.
    misspelt_in: Option<Span>,
    missing_plugin: Option<MissingPlugin>,
}

impl Problem {
    /// Creates the problem of a table that no plug-in reads.
    pub(crate) fn missing_plugin(span: Span, error: MissingPlugin) -> Self {
        Self {
            missing_plugin: Some(error),
            ..Self::new(span, error.to_string())
        }
        .note("use the full program, or add the plug-in to those that read the manifest")
    }

    pub(crate) fn new(span: Span, message: impl Into<String>) -> Self {
        Self {
            span,
            message: message.into(),
            label: String::new(),
            notes: Vec::new(),
            related: Vec::new(),
            misspelt_in: None,
            missing_plugin: None,
        }
    }

    pub(crate) const fn span(&self) -> Span {
        self.span
    }

    /// Marks this key as possibly misspelt, which suppresses other problems about the table as a whole, such as the
    /// missing key.
    pub(crate) fn misspelt_in(mut self, table: Span) -> Self {
        self.misspelt_in = (!self.label.is_empty()).then_some(table);
        self
    }

    /// Adds a related span, which is shown by its line number.
    pub(crate) fn related(mut self, what: impl Into<String>, span: Span) -> Self {
        self.related.push((what.into(), span));
        self
    }

    /// Sets the text beside the carets.
    pub(crate) fn label(mut self, label: impl Into<String>) -> Self {
        self.label = label.into();
        self
    }

    /// Shifts the problem into a text that starts at offset `begin` and has this length.
    fn within(mut self, begin: usize, length: usize) -> Self {
        let shift = |span: Span| Span {
            start: span.start.saturating_sub(begin),
            end: span.end.saturating_sub(begin),
        };
        let is_in_file = |span: &Span| (begin..=begin + length).contains(&span.start);

        self.related.retain(|(_, span)| is_in_file(span));
        for (_, span) in &mut self.related {
            *span = shift(*span);
        }
        self.span = shift(self.span);
        self
    }

    /// Adds a note below the excerpt.
    #[must_use]
    pub fn note(mut self, note: impl Into<String>) -> Self {
        self.notes.push(note.into());
        self
    }

    /// Creates a problem for an unknown name, which suggests the closest allowed name and lists all of them.
    pub fn unknown<'a>(
        span: Span,
        what: &str,
        given: &str,
        allowed: impl IntoIterator<Item = &'a str>,
    ) -> Self {
        Self::new(span, format!("unknown {what} `{given}`")).suggest(given, allowed)
    }

    /// Suggests the closest allowed name and lists all of them.
    pub(crate) fn suggest<'a>(
        self,
        given: &str,
        allowed: impl IntoIterator<Item = &'a str>,
    ) -> Self {
        let mut names: Vec<&str> = Vec::new();
        for name in allowed {
            if !names.contains(&name) {
                names.push(name);
            }
        }

        let problem = match nearest(given, names.iter().copied()) {
            Some(name) => self.label(format!("did you mean `{name}`?")),
            None => self,
        };
        problem.note(format!("allowed: {}", list(&names)))
    }
}

/// Returns the allowed name that a misspelt one most likely means.
pub fn nearest<'a>(given: &str, allowed: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let given = given.to_lowercase();
    let distance = |name: &str| strsim::damerau_levenshtein(&given, &name.to_lowercase());
    let (edits, name) = allowed
        .into_iter()
        .map(|name| (distance(name), name))
        .min_by_key(|(edits, _)| *edits)?;

    let longest = given.chars().count().max(name.chars().count());
    (edits <= (longest / 3).max(1) && edits < longest).then_some(name)
}

/// Joins the first `shown` items for a message, and counts the rest.
pub fn listed(mut items: impl Iterator<Item = String>, shown: usize, separator: &str) -> String {
    let text = items
        .by_ref()
        .take(shown)
        .collect::<Vec<_>>()
        .join(separator);
    match items.count() {
        0 => text,
        more => format!("{text}{separator}and {more} more"),
    }
}

/// Joins the distinct phrases with semicolons, and only counts those after the first `shown` if there are several.
pub fn first_few(phrases: impl IntoIterator<Item = String>, shown: usize) -> String {
    let mut seen = BTreeSet::new();
    let mut distinct = Vec::from_iter(phrases);
    distinct.retain(|phrase| seen.insert(phrase.clone()));
    let shown = shown + usize::from(distinct.len() == shown + 1);
    listed(distinct.into_iter(), shown, "; ")
}

/// Returns a phrase such as "2 revised" for each count that is not zero.
pub fn nonzero_counts<'a>(counts: impl IntoIterator<Item = (usize, &'a str)>) -> Vec<String> {
    let nonzero = counts.into_iter().filter(|(count, _)| *count > 0);
    nonzero.map(|(count, it)| format!("{count} {it}")).collect()
}

/// Joins names for a message, truncating long lists.
pub(crate) fn list<T: fmt::Display>(names: &[T]) -> String {
    list_of(names, 24)
}

/// Joins the first `count` names for a message, and counts the rest.
pub fn list_of<T: fmt::Display>(names: &[T], count: usize) -> String {
    if names.is_empty() {
        return "nothing".to_owned();
    }

    let shown: Vec<String> = names.iter().take(count).map(T::to_string).collect();
    match names.len() - shown.len() {
        0 => shown.join(", "),
        rest => format!("{} and {rest} more", shown.join(", ")),
    }
}

/// Says how to add entries to the list `key` in `place`, which has the `present` ones. Pasting it repeats no key.
pub fn how_to_add<'a>(
    key: &str,
    place: &str,
    present: impl IntoIterator<Item = &'a str>,
    added: &[&'a str],
) -> String {
    let entries: Vec<&str> = present.into_iter().chain(added.iter().copied()).collect();
    match entries.as_slice() {
        _ if entries.len() > added.len() => {
            format!("replace `{key}` in {place} by `{key} = {entries:?}`")
        }
        [entry] => format!("add `{key} = {entry:?}` to {place}"),
        _ => format!("add `{key} = {entries:?}` to {place}"),
    }
}

/// One problem with its position in a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostic {
    /// The file name, as given by the caller.
    pub file: String,
    /// The line number, from 1.
    pub line: usize,
    /// The column in characters, from 1.
    pub column: usize,
    /// The description of the problem.
    pub message: String,
    /// The suggested fix; may be empty.
    pub label: String,
    /// Notes on what is allowed, and why.
    pub notes: Vec<String>,
    missing_plugin: Option<MissingPlugin>,
    excerpt: String,
    indent: usize,
    width: usize,
}

impl Diagnostic {
    /// Converts a problem's byte span into a line, a column and an excerpt of its first line. Lines
    /// and columns start at 1, and columns count characters.
    fn new(file: &str, text: &str, problem: Problem) -> Self {
        let start = text.floor_char_boundary(problem.span.start);
        let end = text.floor_char_boundary(problem.span.end.max(start));
        let line_start = text[..start].rfind('\n').map_or(0, |offset| offset + 1);
        let line_end = text[start..]
            .find('\n')
            .map_or(text.len(), |offset| start + offset);

        let line: Vec<char> = text[line_start..line_end]
            .trim_end_matches('\r')
            .chars()
            .map(|c| if c.is_control() { ' ' } else { c })
            .collect();
        let column = text[line_start..start].chars().count();
        let width = text[start..end.min(line_end)].chars().count();

        // A long line is cropped around the span.
        let first = if line.len() > EXCERPT {
            column.saturating_sub(EXCERPT / 3)
        } else {
            0
        };
        let last = line.len().min(first + EXCERPT);
        let before = if first > 0 { "…" } else { "" };
        let after = if last < line.len() { "…" } else { "" };
        let shown: String = line.get(first..last).unwrap_or_default().iter().collect();

        let mut notes = problem.notes;
        for (what, span) in problem.related {
            notes.push(format!("{what}: line {}", line_number(text, span.start)));
        }

        Self {
            file: file.to_owned(),
            line: line_number(text, line_start),
            column: column + 1,
            message: problem.message,
            label: problem.label,
            notes,
            missing_plugin: problem.missing_plugin,
            excerpt: format!("{before}{shown}{after}").trim_end().to_owned(),
            indent: column - first.min(column) + before.chars().count(),
            width: width.min(last.saturating_sub(column)).max(1),
        }
    }

    /// Resolves a problem against the file in which its span starts.
    fn locate(files: &[(&str, &str)], problem: Problem) -> Self {
        let mut source = ("", "");
        let mut begin = 0;
        let mut next_begin = 0;
        for &(file, text) in files {
            if next_begin > problem.span.start {
                break;
            }
            source = (file, text);
            begin = next_begin;
            next_begin += text.len() + 1;
        }

        let (file, text) = source;
        Self::new(file, text, problem.within(begin, text.len()))
    }
}

/// Returns the line that contains a byte offset, counted from 1.
pub(crate) fn line_number(text: &str, offset: usize) -> usize {
    text.bytes()
        .take(offset)
        .filter(|byte| *byte == b'\n')
        .count()
        + 1
}

impl fmt::Display for Diagnostic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let number = self.line.to_string();
        let margin = " ".repeat(number.len());
        writeln!(f, "error: {}", self.message)?;
        writeln!(f, "{margin}--> {}:{}:{}", self.file, self.line, self.column)?;
        writeln!(f, "{margin} |")?;
        writeln!(f, "{}", format!("{number} | {}", self.excerpt).trim_end())?;

        let carets = format!("{}{}", " ".repeat(self.indent), "^".repeat(self.width));
        write!(f, "{margin} | {carets}")?;
        if !self.label.is_empty() {
            write!(f, " {}", self.label)?;
        }

        for note in &self.notes {
            write!(f, "\n{margin} = {note}")?;
        }
        Ok(())
    }
}

/// All problems of a file, ordered by position. Never empty when returned as an error.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostics(pub Vec<Diagnostic>);

impl Diagnostics {
    /// Returns the plug-in without which the manifest could not be read. It is then the only problem.
    pub fn missing_plugin(&self) -> Option<MissingPlugin> {
        self.0.iter().find_map(|it| it.missing_plugin)
    }

    /// Resolves problems against files given by name and text. Offsets continue from one file to the next, with one
    /// byte between files.
    pub(crate) fn new(files: &[(&str, &str)], mut problems: Vec<Problem>) -> Self {
        let tables: Vec<Span> = problems
            .iter()
            .filter_map(|problem| problem.misspelt_in)
            .collect();
        problems.retain(|problem| !tables.contains(&problem.span));
        problems.sort_by(|a, b| (a.span, &a.message).cmp(&(b.span, &b.message)));
        problems.dedup();

        Self(
            problems
                .into_iter()
                .map(|problem| Diagnostic::locate(files, problem))
                .collect(),
        )
    }
}

impl fmt::Display for Diagnostics {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, diagnostic) in self.0.iter().enumerate() {
            let gap = if index > 0 { "\n\n" } else { "" };
            write!(f, "{gap}{diagnostic}")?;
        }
        Ok(())
    }
}

impl std::error::Error for Diagnostics {}

#[cfg(test)]
mod tests {
    use super::*;

    fn show(text: &str, span: std::ops::Range<usize>) -> String {
        let problem = Problem::new(span.into(), "wrong").label("here").note("why");
        Diagnostics::new(&[("a.toml", text)], vec![problem]).to_string()
    }

    #[test]
    fn carets_align_with_the_span() {
        let text = "a = 1\nné = \"ö\"\r\n";
        let start = text.find("\"ö").expect("it is there");
        assert_eq!(
            show(text, start..start + 4),
            "error: wrong\n --> a.toml:2:6\n  |\n2 | né = \"ö\"\n  |      ^^^ here\n  = why"
        );
    }

    #[test]
    fn long_lines_are_cut_around_the_span() {
        let text = format!("{}X{}", "a".repeat(500), "b".repeat(500));
        let shown = show(&text, 500..501);
        let lines: Vec<&str> = shown.lines().collect();
        let caret = lines[4].chars().position(|c| c == '^');
        let x = lines[3].chars().position(|c| c == 'X');
        // Both lines have a prefix of the same width.
        assert_eq!(caret, x);
        assert!(lines[3].chars().count() < 110);
    }

    #[test]
    fn any_span_can_be_shown() {
        let text = "ä\n";
        for start in 0..6 {
            for end in 0..6 {
                assert!(show(text, start..end).contains("error: wrong"));
            }
        }
    }

    #[test]
    fn the_nearest_name_must_be_near() {
        assert_eq!(
            nearest("stepsize", ["step-size", "steps"]),
            Some("step-size")
        );
        assert_eq!(nearest("momentum", ["step-size", "steps"]), None);
        assert_eq!(nearest("a", ["b"]), None);
    }
}
