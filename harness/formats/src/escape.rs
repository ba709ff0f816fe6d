//! Escapes text for XML and Markdown.

use harness_core::markdown::{self, Span, Tags, escape_bars, is_escaped};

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
    one_line(text, markdown::protect_cell)
}

/// Like [`cell`], for a line outside a table, where code and formulas would show the escapes.
pub fn line(text: &str) -> String {
    one_line(text, |span, source| match span {
        Span::Code | Span::Formula => source.to_owned(),
        _ => escape_bars(source),
    })
}

fn one_line(text: &str, bars: fn(Span, &str) -> String) -> String {
    let join = |text: &str| text.split_ascii_whitespace().collect::<Vec<_>>().join(" ");
    let mut line = join(text);
    // The code of a block may have become text.
    if text.contains('\n')
        && markdown::spans(text)
            .iter()
            .any(|(span, _)| span.is_block())
    {
        line = escape_markdown(&join(&markdown::rewrite(text, markdown::inline)));
    }
    if line.contains('|') {
        markdown::rewrite(&line, bars)
    } else {
        line
    }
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

/// Escapes a user's Markdown outside code, formulas and addresses, so that `a<b` starts no tag, `2*a*b` is not emphasis,
/// and a lone backtick or an open fence does not reach into the next text. A percent sign stays on the line of its number.
pub fn escape_markdown(text: &str) -> String {
    // The text may continue a line of the page, so neither indentation nor a single line is a block of code.
    let (indentation, text) = text.split_at(text.len() - text.trim_start().len());
    let is_line = !text.trim_end().contains('\n');

    let text = markdown::protect_rows(&markdown::fence_formulas(text));
    let text = markdown::escape_dollars(&text, Tags::Text);
    let mut escaped = markdown::rewrite(&text, |span, source| {
        if span == Span::Text || span.is_block() && is_line {
            escape_words(source)
        } else {
            markdown::portable(span, source)
        }
    });
    if !is_line && let Some(fence) = markdown::open_fence(&escaped) {
        escaped = format!("{escaped}\n{fence}");
    }
    escaped.insert_str(0, indentation);

    // The page's own words must not share a line with a formula's fence.
    let spans = markdown::spans(&escaped);
    let fences = || spans.iter().filter(|(span, _)| *span == Span::FormulaBlock);
    if fences().any(|(_, range)| range.end == escaped.len()) && !escaped.ends_with('\n') {
        escaped.push('\n');
    }
    if fences().any(|(_, range)| range.start == 0) {
        escaped.insert(0, '\n');
    }
    escaped
}

fn escape_words(text: &str) -> String {
    let mut result = String::new();
    for (offset, c) in text.char_indices() {
        let before = &text[..offset];
        let after = &text[offset + c.len_utf8()..];
        match c {
            '<' | '`' if is_escaped(before) => result.push(c),
            '<' if after.starts_with(|c: char| c.is_ascii_alphabetic() || "/!?".contains(c)) => {
                result.push_str("&lt;");
            }
            '`' => result.push_str("\\`"),
            '*' if before
                .trim_end_matches('*')
                .ends_with(char::is_alphanumeric)
                && after
                    .trim_start_matches('*')
                    .starts_with(char::is_alphanumeric) =>
            {
                result.push_str("\\*");
            }
            ' ' if before.ends_with(|c: char| c.is_ascii_digit()) && after.starts_with('%') => {
                result.push('\u{a0}');
            }
            _ => result.push(c),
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
    fn markdown_keeps_its_words_and_its_markup() {
        for (text, expected) in [
            ("`floor' t<T and >0", r"\`floor' t&lt;T and >0"),
            ("`a\n\n<b> `c`", "\\`a\n\n&lt;b> `c`"),
            (r"\`<b>\` \<c>", r"\`&lt;b>\` \<c>"),
            (
                "<https://a.org/b*c> <a@b.org> Vec<a::b>",
                "<https://a.org/b*c> <a@b.org> Vec&lt;a::b>",
            ),
            ("[a<b](<c d>) $5, not $10", "[a&lt;b](<c d>) $5, not $10"),
            ("`a' $b^*$", r"\`a' $`b^*`$"),
            ("a|b\n-|-\n| `c|d` | e|f |", "a|b\n-|-\n| `c\\|d` | e\\|f |"),
            ("$$\na\n+ b\n$$", "\n```math\na\n+ b\n```\n"),
            ("2**3 and 2**4, **so**", r"2\*\*3 and 2\*\*4, **so**"),
            ("$a<b c>d$", "$`a< b c>d`$"),
            (
                "a|b\n-|-\n$\\|c\\|$|$$|d|$$",
                "a|b\n-|-\n$`\\Vert{}c\\Vert{}`$|$`\\displaystyle \\vert{}d\\vert{}`$",
            ),
            ("a\n~~~\n<b>\n~~~\n<c>", "a\n~~~\n<b>\n~~~\n&lt;c>"),
            ("````\n<b>\n```", "````\n<b>\n```\n````"),
            ("    `a<b` <c>", "    `a<b` &lt;c>"),
        ] {
            assert_eq!(escape_markdown(text), expected);
            assert_eq!(escape_markdown(expected), expected);
        }
    }

    #[test]
    fn code_and_formulas_survive_on_one_line() {
        assert_eq!(
            cell(r"`a|b` $|x| \|y\|$"),
            r"`a\|b` $\vert{}x\vert{} \Vert{}y\Vert{}$"
        );
        assert_eq!(line("`a|b`\n$|x|$ |y|"), r"`a|b` $|x|$ \|y\|");
        assert_eq!(cell(&escape_markdown("a\n\n    <b>")), "a &lt;b>");
        assert_eq!(
            cell(&escape_markdown("a\n$$\nb % c\n+ |d|\n$$")),
            r"a $`\displaystyle b + \vert{}d\vert{}`$"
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
