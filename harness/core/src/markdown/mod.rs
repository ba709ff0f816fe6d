//! Finds the code, formulas and links in Markdown, with the parser that renders the site.

mod formula;
mod sentences;
mod table;

use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, Event, LinkType, Options, Parser, Tag, TagEnd};

pub(crate) use self::formula::refused_macros;
pub use self::formula::{fence_formulas, inline, portable, portable_latex};
pub(crate) use self::sentences::sentence_ends;
pub use self::table::{escape_bars, protect_cell, protect_rows};

/// Returns a parser for GitHub's dialect.
pub fn parser(text: &str) -> Parser<'_> {
    let options = Options::ENABLE_TABLES
        | Options::ENABLE_STRIKETHROUGH
        | Options::ENABLE_FOOTNOTES
        | Options::ENABLE_GFM
        | Options::ENABLE_MATH;
    Parser::new_ext(text, options)
}

/// The meaning of something that looks like an HTML tag.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tags {
    /// It is text, as in a manifest.
    Text,
    /// It is HTML, as on a finished page.
    Html,
}

/// The character that stands for each byte of a formula while the Markdown around it is parsed.
const MASK: char = '\u{1}';

/// Hides the content of each formula from the parser, and replaces each `<` and `$` that it would mistake for markup
/// by `%`. All offsets stay the same.
pub(crate) fn masked(text: &str, tags: Tags) -> String {
    let mut text = text.to_owned();
    // Each mask changes how the rest is parsed.
    while (text.contains('$') || tags == Tags::Text && text.contains('<'))
        && let Some(range) = next_to_mask(&text, tags)
    {
        let mask = match range.len() {
            1 => "%".to_owned(),
            length => format!("${}$", MASK.to_string().repeat(length - 2)),
        };
        text.replace_range(range, &mask);
    }
    text
}

/// Returns the range of the first formula, or of the first character that is mistaken for markup.
fn next_to_mask(text: &str, tags: Tags) -> Option<Range<usize>> {
    let mut literal_end = 0;
    parser(text).into_offset_iter().find_map(|(event, range)| {
        let first = text[range.clone()].find(['<', '$']);
        let mistake = first.map(|index| range.start + index..range.start + index + 1);
        match event {
            Event::InlineMath(latex) if latex.starts_with(MASK) => None,
            Event::InlineMath(_) | Event::DisplayMath(_) => {
                formula::starting_at(text, range.start).or(mistake)
            }
            // The parser misses a formula in which it finds a list or the end of a cell.
            Event::Text(_) if range.start >= literal_end => text[range.clone()]
                .match_indices('$')
                .find_map(|(index, _)| formula::starting_at(text, range.start + index)),
            Event::Start(Tag::HtmlBlock) | Event::InlineHtml(_) if tags == Tags::Text => mistake,
            Event::Start(Tag::CodeBlock(_)) => {
                literal_end = range.end;
                None
            }
            Event::Start(Tag::Link {
                link_type: LinkType::Autolink,
                dest_url,
                ..
            }) => {
                literal_end = range.end;
                // `Vec<std::string>` has the syntax of a link.
                let is_address = dest_url.contains("://") || dest_url.starts_with("mailto:");
                if is_address || tags == Tags::Html {
                    None
                } else {
                    mistake
                }
            }
            _ => None,
        }
    })
}

/// Escapes the dollar signs that only seem to open a formula, as in `$5-$10`.
pub fn escape_dollars(text: &str, tags: Tags) -> String {
    if !text.contains('$') {
        return text.to_owned();
    }
    let masked = masked(text, tags);
    let dollars = text.match_indices('$').map(|(offset, _)| offset);
    let mistaken = dollars.filter(|offset| masked[*offset..].starts_with('%'));
    replace(text, mistaken.map(|offset| (offset..offset, "\\")))
}

/// The kind of a part of an author's text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Span {
    /// Words and their markup.
    Text,
    /// A code span, with its backticks.
    Code,
    /// A formula, with its dollar signs.
    Formula,
    /// A fenced or indented block of code.
    CodeBlock,
    /// A fenced formula.
    FormulaBlock,
    /// The destination and title of a link or image.
    Address,
}

impl Span {
    /// Returns whether it has lines of its own.
    pub const fn is_block(self) -> bool {
        matches!(self, Self::CodeBlock | Self::FormulaBlock)
    }
}

/// Partitions an author's text into consecutive spans.
pub fn spans(text: &str) -> Vec<(Span, Range<usize>)> {
    // Most texts are short phrases, which need no parser.
    if !text.contains(['`', '$', '<', '\n']) && !text.contains("](") {
        return vec![(Span::Text, 0..text.len())];
    }

    let masked = masked(text, Tags::Text);
    let events = parser(&masked).into_offset_iter();
    let definitions = events.reference_definitions().iter();
    let mut found: Vec<_> = definitions
        .filter(|(_, link)| link.dest.contains("://") && link.title.is_none())
        .map(|(_, link)| (Span::Address, link.span.clone()))
        .collect();

    let mut previous_end = 0;
    for (event, range) in events {
        let is_start = matches!(event, Event::Start(_));
        let end = if is_start { range.start } else { range.end };
        found.extend(match event {
            Event::Code(_) => Some((Span::Code, range)),
            Event::InlineMath(_) => Some((Span::Formula, range)),
            Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(info))) if &*info == "math" => {
                Some((Span::FormulaBlock, range))
            }
            Event::Start(Tag::CodeBlock(_)) => Some((Span::CodeBlock, range)),
            Event::End(TagEnd::Link) if text[range.start..].starts_with('<') => {
                Some((Span::Address, range))
            }
            Event::End(TagEnd::Link | TagEnd::Image) => Some((Span::Address, previous_end..end)),
            _ => None,
        });
        previous_end = end;
    }
    found.sort_by_key(|(_, range)| range.start);

    let mut all = Vec::new();
    let mut done = 0;
    for (span, range) in found {
        if range.start >= done {
            all.extend([(Span::Text, done..range.start), (span, range.clone())]);
            done = range.end;
        }
    }
    all.push((Span::Text, done..text.len()));
    all
}

/// Returns the fence that would close a block which the text leaves open.
pub fn open_fence(text: &str) -> Option<&str> {
    let continued = format!("{text}\n\n.");
    let Some((Event::End(TagEnd::CodeBlock), range)) = parser(&continued).into_offset_iter().last()
    else {
        return None;
    };
    let block = text.get(range.start..)?.trim_start();
    let mark = block.chars().next()?;
    Some(&block[..block.len() - block.trim_start_matches(mark).len()])
}

/// Replaces each span of an author's text.
pub fn rewrite(text: &str, new: impl Fn(Span, &str) -> String) -> String {
    let spans = spans(text).into_iter();
    spans.map(|(span, range)| new(span, &text[range])).collect()
}

/// Replaces ranges of a text, which must not overlap.
pub fn replace(
    text: &str,
    edits: impl IntoIterator<Item = (Range<usize>, impl AsRef<str>)>,
) -> String {
    let mut edits = Vec::from_iter(edits);
    edits.sort_by_key(|(range, _)| (range.start, range.end));
    let mut result = String::with_capacity(text.len());
    let mut done = 0;
    for (range, new) in edits {
        result.extend([&text[done..range.start], new.as_ref()]);
        done = range.end;
    }
    result + &text[done..]
}

/// Returns whether a backslash escapes the character that follows this text.
pub fn is_escaped(before: &str) -> bool {
    (before.len() - before.trim_end_matches('\\').len()) % 2 == 1
}

/// Returns the offset of the brace that closes the leading one.
pub(crate) fn closing_brace(text: &str) -> Option<usize> {
    let mut depth = 0_u32;
    for (offset, c) in text.char_indices() {
        match c {
            '{' => depth += 1,
            '}' => depth = depth.checked_sub(1)?,
            _ => {}
        }
        if depth == 0 {
            return Some(offset);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spans_are_those_that_the_author_meant() {
        for (text, expected) in [
            ("``c`d`` `a' t<T b>", &["``c`d``"][..]),
            ("a<b `c` d>e", &["`c`"]),
            ("<div>\n`a`", &["`a`"]),
            ("$5, not $10; $5-$10; US$5 or `${a}`", &["`${a}`"]),
            (
                r"$a$, $`b`$, $$c$$, 2$\times$",
                &["$a$", "$`b`$", "$$c$$", r"$\times$"],
            ),
            (
                "10$^{-3}$, 10$^3$, CO$_2$, $n$th, $k$NN, $(n+1)$th, $2$x",
                &["$^{-3}$", "$^3$", "$_2$", "$n$", "$k$", "$(n+1)$", "$2$"],
            ),
            (
                "$HOME/$USER $A/$B $HOME$USER US$5-US$10 $5k-US$9 5$-10$",
                &[],
            ),
            ("<https://a.org> Vec<std::string>", &["<https://a.org>"]),
            ("[*a* `b`](<c d> 'e')", &["`b`", "](<c d> 'e')"]),
            (
                "[a]\n\n[a]: <https://a.org>",
                &["]", "[a]: <https://a.org>"],
            ),
            ("a\n~~~\n`b`\n~~~\nc", &["~~~\n`b`\n~~~"]),
        ] {
            let found = spans(text)
                .into_iter()
                .filter(|(span, _)| *span != Span::Text);
            let found: Vec<&str> = found.map(|(_, range)| &text[range]).collect();
            assert_eq!(found, expected, "{text}");
            assert_eq!(rewrite(text, |_, source| source.to_owned()), text);
        }
    }

    #[test]
    fn a_bar_in_the_code_or_formula_of_a_header_ends_no_cell() {
        let table = "| $|x|$ | `a|b` |\n|---|:-:|\n| 1 | `c|d` |\n";
        let protected = "| $\\vert{}x\\vert{}$ | `a\\|b` |\n|---|:-:|\n| 1 | `c\\|d` |\n";
        assert_eq!(protect_rows(table), protected);
        assert_eq!(protect_rows(protected), protected);
        let code = format!("~~~\n{table}~~~");
        for other in [code.as_str(), "A heading with `a|b`\n---"] {
            assert_eq!(protect_rows(other), other);
        }
    }

    #[test]
    fn only_dollar_signs_that_would_pair_are_escaped() {
        let text = escape_dollars("$5-$10 <br> $x$\n\n$5, not $10", Tags::Html);
        assert_eq!(text, "\\$5-$10 <br> $x$\n\n$5, not $10");
    }
}
