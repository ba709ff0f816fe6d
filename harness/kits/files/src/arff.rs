//! The header of Weka's ARFF format. The rows below it are read as comma-separated values.

use crate::options::Separator;
use crate::rows::{Quotes, Rows, is_comment};
use crate::text::lines;

/// The header and the data section of an ARFF text.
pub(crate) struct Arff<'a> {
    /// The names of the attributes.
    pub(crate) names: Vec<String>,
    /// The indices of the nominal attributes.
    pub(crate) nominal: Vec<usize>,
    pub(crate) rows: Rows<'a>,
}

/// Returns whether a text starts with an ARFF header.
pub(crate) fn is_arff(text: &str) -> bool {
    let first = content(text).next();
    first.is_some_and(|(_, line)| strip_keyword(line, "@relation").is_some())
}

/// Splits an ARFF text.
///
/// # Errors
/// Sparse or relational ARFF, or an incomplete header.
pub(crate) fn split(text: &str) -> Result<Arff<'_>, String> {
    let mut names = Vec::new();
    let mut nominal = Vec::new();
    let mut content = content(text);
    while let Some((number, line)) = content.next() {
        if let Some(attribute) = strip_keyword(line, "@attribute") {
            let (name, kind) = split_attribute(attribute);
            if kind.trim().eq_ignore_ascii_case("relational") {
                return Err(unsupported(number, "relational"));
            }
            if kind.contains('}') {
                nominal.push(names.len());
            }
            names.push(name.to_owned());
        } else if strip_keyword(line, "@data").is_some() && !names.is_empty() {
            let Some((first_line, first)) = content.next() else {
                break;
            };
            if first.starts_with('{') {
                return Err(unsupported(first_line, "sparse"));
            }

            // Weka also accepts blanks between values.
            let separator = if names.len() > 1 && !first.contains(',') {
                Separator::Spaces
            } else {
                Separator::Comma
            };
            let rows = Rows {
                text: &text[first.as_ptr().addr() - text.as_ptr().addr()..],
                first_line,
                separator,
                quotes: Quotes::Both,
            };
            return Ok(Arff {
                names,
                nominal,
                rows,
            });
        }
    }
    Err("this ARFF file needs `@attribute` lines, then `@data`, then rows".to_owned())
}

/// Splits the declaration of an attribute into its name, which may be quoted, and its type.
fn split_attribute(attribute: &str) -> (&str, &str) {
    let parts = match attribute.chars().next() {
        Some(quote @ ('\'' | '"')) => attribute[1..].split_once(quote),
        _ => attribute.split_once([' ', '\t', '{']),
    };
    parts.unwrap_or((attribute, ""))
}

fn unsupported(line: usize, kind: &str) -> String {
    format!(
        "line {line}: {kind} ARFF is not supported; convert it with \
         `java weka.core.converters.CSVSaver -i FILE -o mine.csv`"
    )
}

/// Returns the numbered lines that are neither blank nor comments.
fn content(text: &str) -> impl Iterator<Item = (usize, &str)> {
    lines(text)
        .map(|(number, line)| (number, line.trim()))
        .filter(|(_, line)| !line.is_empty() && !is_comment(line))
}

/// Returns the rest of a line that starts with a keyword, in any case.
fn strip_keyword<'a>(line: &'a str, keyword: &str) -> Option<&'a str> {
    let (start, rest) = line.split_at_checked(keyword.len())?;
    start.eq_ignore_ascii_case(keyword).then(|| rest.trim())
}
