//! Escapes text for XML and Markdown.

/// Escapes text for XML. Control characters become spaces.
pub fn xml(text: &str) -> String {
    text.chars()
        .map(|c| if c.is_control() { ' ' } else { c })
        .collect::<String>()
        .replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
        .replace('"', "&quot;")
}

/// Escapes text so that it cannot end an HTML comment.
pub fn comment(text: &str) -> String {
    text.replace("-->", "--&gt;").replace("--!>", "--!&gt;")
}

/// Prepares Markdown for a table cell: one line, with `|` escaped.
pub fn cell(text: &str) -> String {
    let words: Vec<&str> = text.split_ascii_whitespace().collect();
    let mut line = String::new();
    let mut escaped = false;
    for c in words.join(" ").chars() {
        if c == '|' && !escaped {
            line.push('\\');
        }
        escaped = c == '\\' && !escaped;
        line.push(c);
    }
    line
}

/// Returns GitHub's anchor for a heading.
pub fn anchor(heading: &str) -> String {
    heading
        .to_lowercase()
        .chars()
        .map(|c| if c == ' ' { '-' } else { c })
        .filter(|c| c.is_alphanumeric() || matches!(c, '-' | '_'))
        .collect()
}

/// Formats Markdown as a block quotation.
pub fn quote(text: &str) -> String {
    let lines = text
        .trim()
        .lines()
        .map(|line| format!("> {line}").trim_end().to_owned());
    lines.collect::<Vec<_>>().join("\n")
}

/// Escapes a user's Markdown outside code spans, so that `a<b` starts no tag and `2*a*b` is not emphasis.
/// A percent sign stays on the line of its number.
pub fn escape_markdown(text: &str) -> String {
    let mut result = String::new();
    // The number of backticks that opened the current code span, and the length of the current run.
    let mut span = 0;
    let mut run = 0;
    let mut characters = text.chars().peekable();
    let mut last = ' ';
    while let Some(c) = characters.next() {
        let next = characters.peek();
        let is_product =
            c == '*' && last.is_alphanumeric() && next.is_some_and(|next| next.is_alphanumeric());
        let is_unit = c == ' ' && last.is_ascii_digit() && next == Some(&'%');
        let is_tag = c == '<'
            && next
                .is_some_and(|next| next.is_ascii_alphabetic() || matches!(next, '/' | '!' | '?'));
        last = c;

        if span > 0 {
            result.push(c);
        } else if is_tag {
            result.push_str("&lt;");
        } else if is_product {
            result.push_str("\\*");
        } else if is_unit {
            result.push('\u{a0}');
        } else {
            result.push(c);
        }

        // A run of backticks opens a span, or closes one that a run of the same length opened.
        run = if c == '`' { run + 1 } else { 0 };
        if run > 0 && next != Some(&'`') {
            span = match span {
                0 => run,
                span if span == run => 0,
                span => span,
            };
        }
    }
    result
}

/// Formats any text as a Markdown code span.
pub fn code(text: &str) -> String {
    let runs = text.split(|c| c != '`').map(str::len);
    match runs.max().unwrap_or_default() {
        0 => format!("`{text}`"),
        longest => {
            let fence = "`".repeat(longest + 1);
            format!("{fence} {text} {fence}")
        }
    }
}

/// Escapes text so that Markdown shows it literally.
pub fn escape_literal(text: &str) -> String {
    let mut result = String::new();
    for (offset, c) in text.char_indices() {
        let before = &text[..offset];
        let after = &text[offset + c.len_utf8()..];
        let is_markup = match c {
            '(' => before.ends_with(']'),
            // An underscore inside a word starts no emphasis.
            '_' => {
                !(before.ends_with(char::is_alphanumeric)
                    && after.starts_with(char::is_alphanumeric))
            }
            '&' => !after.starts_with(' ') && after.contains(';'),
            _ => matches!(c, '\\' | '`' | '*' | '<' | '$' | '~'),
        };
        if is_markup {
            result.push('\\');
        }
        result.push(c);
    }
    result
}

/// Like [`escape_literal`], for text that may stand between the brackets of a link.
#[doc(hidden)]
pub fn escape_link_text(text: &str) -> String {
    escape_literal(text).replace('[', r"\[").replace(']', r"\]")
}

/// Like [`escape_literal`], but keeps code spans. It suits names, and sentences that contain them.
pub fn escape_outside_code(text: &str) -> String {
    let pieces: Vec<&str> = text.split('`').collect();
    // Unpaired or doubled backticks are part of a name.
    if pieces.len().is_multiple_of(2) || text.contains("``") {
        return escape_literal(text);
    }

    let escaped = pieces
        .iter()
        .enumerate()
        .map(|(index, piece)| match index % 2 {
            0 => escape_literal(piece).replace(" %", "\u{a0}%"),
            _ => (*piece).to_owned(),
        });
    escaped.collect::<Vec<_>>().join("`")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bars_and_line_ends_stay_inside_a_cell() {
        assert_eq!(cell("|x| ≤ 1\nfor all"), r"\|x\| ≤ 1 for all");
        assert_eq!(cell(r"\|x|"), r"\|x\|");
    }

    #[test]
    fn anchors_are_those_of_github() {
        assert_eq!(anchor("C1.2 (a)_b"), "c12-a_b");
    }

    #[test]
    fn a_percent_sign_stays_with_its_number() {
        assert_eq!(
            cell(&escape_markdown("5 % of `7 % 2`")),
            "5\u{a0}% of `7 % 2`"
        );
    }

    #[test]
    fn less_than_is_not_a_tag() {
        assert_eq!(
            escape_markdown("a<b, `a<b`, 1<2, a < b"),
            "a&lt;b, `a<b`, 1<2, a < b"
        );
        assert_eq!(escape_markdown("``a`<b``<c"), "``a`<b``&lt;c");
        assert_eq!(
            escape_markdown("0.2*a*b, *so*, `a*b`"),
            "0.2\\*a\\*b, *so*, `a*b`"
        );
    }

    #[test]
    fn any_text_is_shown_as_it_is() {
        assert_eq!(code("a<b"), "`a<b`");
        assert_eq!(code("a``b`"), "``` a``b` ```");
        assert_eq!(escape_literal(r"*a` <b>\"), r"\*a\` \<b>\\");
        assert_eq!(escape_literal("[1](2), [3]"), r"[1]\(2), [3]");
        assert_eq!(
            escape_literal("$x$ _t_ a_b ~s~ &lt; R&D"),
            r"\$x\$ \_t\_ a_b \~s\~ \&lt; R&D"
        );
        assert_eq!(escape_outside_code("_t_ has `_a_`"), r"\_t\_ has `_a_`");
        assert_eq!(escape_outside_code("a`<b"), r"a\`\<b");
        assert_eq!(comment("a-->b--!>"), "a--&gt;b--!&gt;");
    }
}
