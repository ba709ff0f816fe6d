//! Reads a report's answers to the paper's question about the user's table.
//!
//! `conclusion.json` holds them. In reports up to version 0.13.0, only the page does.

use std::fs;
use std::path::Path;

use serde_json::Value;

/// Returns the answers of the report in a folder as paragraphs of plain text; none if it has none.
pub(super) fn read(folder: &Path, conclusion: &Value) -> Vec<String> {
    if let Some(answers) = conclusion["table_answers"].as_array() {
        let texts = answers.iter().filter_map(Value::as_str);
        return texts.map(str::to_owned).collect();
    }

    let page = fs::read_to_string(folder.join("README.md")).unwrap_or_default();
    page.lines().filter_map(parse).collect()
}

/// Parses a line of the form `> **QUESTION? VERDICT.** DETAILS`.
fn parse(line: &str) -> Option<String> {
    let (headline, details) = line.strip_prefix("> **")?.split_once("** ")?;
    let is_answer = headline.contains("? ") && headline.ends_with('.');
    is_answer.then(|| unescape(&format!("{headline} {details}")))
}

/// Removes the page's Markdown escapes, and keeps its code spans.
fn unescape(markdown: &str) -> String {
    let mut text = String::new();
    let mut is_code = false;
    let mut characters = markdown.chars();
    while let Some(character) = characters.next() {
        match character {
            '\\' if !is_code => text.extend(characters.next()),
            '\u{a0}' => text.push(' '),
            '`' => {
                is_code = !is_code;
                text.push(character);
            }
            _ => text.push(character),
        }
    }
    text.replace("&lt;", "<")
}

#[cfg(test)]
mod tests {
    use super::parse;

    #[test]
    fn an_answer_loses_its_markup() {
        let line = "> **Is a&lt;b? No.** \\|x\\| \\< 5\u{a0}% in `a\\b`.";
        assert_eq!(
            parse(line).as_deref(),
            Some(r"Is a<b? No. |x| < 5 % in `a\b`.")
        );
    }

    #[test]
    fn other_quotations_are_not_answers() {
        for line in [
            "> **Does it hold?** Yes.",
            "> **2 cells failed.** The claims that read them are untested.",
            "> **This is not the paper's own experiment**, but a variant of it.",
        ] {
            assert_eq!(parse(line), None, "{line}");
        }
    }
}
