//! Finds the matches of one of a study's patterns in a line.

use std::borrow::Cow;
use std::ops::Range;

use harness_study_core::Study;
use memchr::memmem::Finder;
use regex::Regex;

use super::shapes::Shapes;
use super::{SEPARATORS, number};

/// The ranges of a match in its line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Match {
    pub(super) whole: Range<usize>,
    pub(super) groups: Vec<Option<Range<usize>>>,
}

/// A compiled pattern.
#[derive(Debug)]
pub(super) struct LinePattern {
    regex: Regex,
    /// The names of its groups.
    pub(super) names: Vec<String>,
    /// Words that every match contains.
    required: Vec<Finder<'static>>,
    /// The literal texts in which it tells digits apart, such as `top1`; `None` if they are not known.
    numerals: Option<Vec<String>>,
}

impl LinePattern {
    /// Compiles the pattern of a name with a number after it.
    pub(super) fn of_name(name: &str) -> Result<Self, regex::Error> {
        let label = regex::escape(name);
        let number = number::expression(true);
        let regex = Regex::new(&format!(
            "(?:^|[^A-Za-z0-9_/.-]){label}{SEPARATORS}{number}"
        ))?;
        Ok(Self::with_words(regex, vec![name.to_owned()], &[name]))
    }

    /// Compiles a user's pattern, in which the placeholders `labels` are text.
    pub(super) fn new(pattern: &str, labels: &[String]) -> Result<Self, regex::Error> {
        let (regex, names) = compile(pattern, labels)?;
        if is_regex(pattern) {
            let numerals = numerals_of_regex(pattern, &names);
            return Ok(Self {
                regex,
                names,
                required: Vec::new(),
                numerals,
            });
        }

        let literal = Study::fill(pattern, |_| Some(" ".to_owned())).replace(['*', '^'], " ");
        let words: Vec<&str> = literal.split_whitespace().collect();
        Ok(Self::with_words(regex, names, &words))
    }

    fn with_words(regex: Regex, names: Vec<String>, words: &[&str]) -> Self {
        let numerals = words
            .iter()
            .filter(|word| word.contains(|c: char| c.is_ascii_digit()));
        Self {
            regex,
            names,
            required: words
                .iter()
                .map(|word| Finder::new(word).into_owned())
                .collect(),
            numerals: Some(numerals.map(|&word| word.to_owned()).collect()),
        }
    }

    /// Returns the matches in a line. `known` holds those of this pattern in earlier lines.
    pub(super) fn matches<'a>(
        &self,
        line: &str,
        known: &'a mut Shapes<Vec<Match>>,
    ) -> Cow<'a, [Match]> {
        let bytes = line.as_bytes();
        if !self.required.iter().all(|word| word.find(bytes).is_some()) {
            return Cow::Borrowed(&[]);
        }
        let Some(numerals) = &self.numerals else {
            return self.search(line).into();
        };

        let offsets = numerals.iter().map(String::as_bytes).flat_map(|numeral| {
            memchr::memchr_iter(numeral[0], bytes)
                .filter(move |start| bytes[*start..].starts_with(numeral))
                .chain([usize::MAX])
        });
        known
            .get_or_insert_with(line, offsets, || self.search(line))
            .into()
    }

    pub(super) fn search(&self, line: &str) -> Vec<Match> {
        let matches = self.regex.captures_iter(line).map(|groups| Match {
            whole: groups.get_match().range(),
            groups: groups
                .iter()
                .skip(1)
                .map(|group| Some(group?.range()))
                .collect(),
        });
        matches.collect()
    }
}

fn is_regex(pattern: &str) -> bool {
    pattern.contains("(?P<") || pattern.contains("(?<")
}

/// Returns the words with digits in a regular expression; `None` unless they are all plainly literal.
fn numerals_of_regex(pattern: &str, names: &[String]) -> Option<Vec<String>> {
    let unnamed = names.iter().fold(pattern.to_owned(), |text, name| {
        text.replace(&format!("<{name}>"), "<>")
    });
    let is_word = |c: char| c.is_ascii_alphanumeric() || "_@".contains(c);
    let is_digit = |c: char| c.is_ascii_digit();
    // Flags may change what a literal matches.
    let has_flags = pattern
        .split("(?")
        .skip(1)
        .any(|rest| !rest.starts_with(['P', '<', ':']));

    let mut numerals = Vec::new();
    let mut depth = 0_usize;
    let mut rest = unnamed.as_str();
    while let Some(first) = rest.chars().next() {
        let mut length = first.len_utf8();
        match first {
            '\\' if rest[1..].starts_with(['x', 'u', 'U']) => return None,
            '\\' => length += rest[1..].chars().next()?.len_utf8(),
            '[' if rest.starts_with("[]") || rest.starts_with("[^]") => return None,
            '[' => depth += 1,
            ']' => depth = depth.saturating_sub(1),
            '{' if depth == 0 => length = rest.find('}')?,
            '0' if depth > 0 && rest.starts_with("0-9") => length = 3,
            '0'..='9' if depth > 0 => return None,
            _ if depth == 0 && is_word(first) => {
                length = rest.find(|c| !is_word(c)).unwrap_or(rest.len());
                let (word, after) = rest.split_at(length);
                if word.contains(is_digit) {
                    if has_flags || after.starts_with(['?', '*', '+', '{']) {
                        return None;
                    }
                    numerals.push(word.to_owned());
                }
            }
            _ => {}
        }
        rest = &rest[length..];
    }
    Some(numerals)
}

/// Compiles a line with placeholders, or a regular expression with named groups.
pub(super) fn compile(
    pattern: &str,
    labels: &[String],
) -> Result<(Regex, Vec<String>), regex::Error> {
    if is_regex(pattern) {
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
