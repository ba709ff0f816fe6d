//! Renders code blocks, whose lines wrap under their own indentation on a narrow screen. Diagrams and terminal
//! output scroll instead.

use std::fmt::Write as _;

use crate::html::escaped;

/// Returns a Markdown page that shows a source file.
pub(crate) fn source_page(path: &str, text: &str) -> String {
    // The fence must be longer than any in the file's own documentation.
    let runs = text.split(|c| c != '`').map(str::len);
    let fence = "`".repeat(runs.max().unwrap_or(0) + 3);
    format!("# `{path}`\n\n{fence}rust\n{}\n{fence}\n", text.trim_end())
}

/// Returns the HTML of a code block in this language.
pub(crate) fn block(language: &str, text: &str) -> String {
    // `tabindex` allows scrolling by keyboard.
    if depends_on_alignment(language, text) {
        let text = escaped(text);
        return format!("<pre class=\"aligned\" tabindex=\"0\"><code>{text}</code></pre>\n");
    }

    let class = if language == "sh" { "commands" } else { "code" };
    let mut html = format!("<pre class=\"{class}\"><code>");
    for line in text.lines() {
        let indent = line.len() - line.trim_start_matches(' ').len();
        // Writing to a string cannot fail.
        let _ = write!(html, "<span class=\"line\" style=\"--indent:{indent}\">");
        html.extend([&line_html(line, indent), "\n</span>"]);
    }
    html + "</code></pre>\n"
}

/// Returns whether wrapping would make a block unreadable: it is a diagram, a terminal session, or text in columns.
fn depends_on_alignment(language: &str, text: &str) -> bool {
    let is_output = |line: &str| {
        let before_comment = line.split("  # ").next().unwrap_or_default();
        line.starts_with("$ ") || before_comment.trim().contains("  ")
    };
    let is_plain = matches!(language, "" | "text" | "console");
    text.contains(|c| ('─'..='╿').contains(&c)) || is_plain && text.lines().any(is_output)
}

/// Escapes a line, and marks a comment at its end together with the spaces that align it.
fn line_html(line: &str, indent: usize) -> String {
    let Some(position) = line[indent..].find("  # ") else {
        return escaped(line);
    };
    let code = line[..indent + position].trim_end();
    let comment = &line[code.len()..];
    format!(
        "{}<span class=\"comment\">{}</span>",
        escaped(code),
        escaped(comment)
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::html::pieces;

    #[test]
    fn a_source_page_contains_the_fences_of_its_file() {
        let page = source_page("a.rs", "/*\n```\n*/\n");
        assert_eq!(page, "# `a.rs`\n\n``````rust\n/*\n```\n*/\n``````\n");
    }

    #[test]
    fn only_output_and_diagrams_scroll() {
        for (language, text, scrolls) in [
            ("text", "$ run\ndone", true),
            ("text", "method  loss\nsgd     0.1", true),
            ("rust", "a ──▶ b", true),
            ("text", "for x:\n    y ← 1    # one  two", false),
            ("toml", "a  = 1", false),
        ] {
            assert_eq!(block(language, text).contains("aligned"), scrolls, "{text}");
        }
    }

    #[test]
    fn a_block_keeps_its_text() {
        let text = "for x:\n\n    y ← 1    # one\n    # two\n";
        let html = block("text", text);
        let copied: String = pieces(&html).iter().map(|(text, _)| *text).collect();
        assert_eq!(copied, format!("{text}\n"));
        assert!(html.contains("--indent:4\">    y ← 1<span class=\"comment\">    # one<"));
        assert!(!block("", "<b> ──▶ c").contains("<b>") && !block("", "<b>").contains("<b>"));
    }
}
