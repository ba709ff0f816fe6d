//! Converts passages of a page to plain text, which keeps only code spans and formulas such as ``$`x^2`$``.

use harness_core::markdown;
use pulldown_cmark::{CodeBlockKind, Event, Tag, TagEnd};

/// The signs of the pages, and the verdicts that they stand for.
const SIGNS: [(&str, &str); 8] = [
    ("✅", "reproduced"),
    ("❌", "not reproduced"),
    ("❔", "inconclusive"),
    ("➖", "untested"),
    ("🔎", "confirmed"),
    ("🔧", "passed"),
    ("☑️", "reproduced with reservations"),
    ("⚠️", "warning"),
];

/// A paragraph, or a table whose first row is its header.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Block {
    Paragraph(String),
    Table(Vec<Vec<String>>),
}

impl Block {
    /// Returns the paragraph, or each row of the table with the names of its columns.
    pub(crate) fn lines(&self) -> Vec<String> {
        let rows = match self {
            Self::Paragraph(text) => return vec![text.clone()],
            Self::Table(rows) => rows,
        };
        let lines = rows.iter().skip(1).map(|row| {
            let cells = rows[0].iter().zip(row).filter(|(_, cell)| !cell.is_empty());
            let cells =
                cells.map(|(name, cell)| format!("{name}: {}.", cell.trim_end_matches('.')));
            cells.collect::<Vec<_>>().join(" ")
        });
        lines.collect()
    }
}

/// Converts Markdown to one line.
pub(super) fn plain_text(text: &str) -> String {
    let lines: Vec<String> = blocks(text).iter().flat_map(Block::lines).collect();
    lines.join(" ")
}

/// Converts Markdown. Each item of a list is a paragraph, and headings are dropped.
pub(super) fn blocks(source: &str) -> Vec<Block> {
    let mut blocks = Vec::new();
    let mut rows: Vec<Vec<String>> = Vec::new();
    let mut text = String::new();
    let mut code_end = "";
    let mut follows_link = false;
    for event in markdown::parser(source) {
        let is_link_end = event == Event::End(TagEnd::Link);
        match event {
            Event::Text(words) if !code_end.is_empty() => text += &words,
            Event::Text(words) => match words.strip_prefix('†') {
                Some(rest) if follows_link => text.extend([" (revised)", rest]),
                _ => text += &words,
            },
            Event::Code(code) => text.extend(["`", &code, "`"]),
            Event::InlineMath(latex) | Event::DisplayMath(latex) => {
                text.extend(["$`", latex.trim_matches('`'), "`$"]);
            }
            Event::Start(Tag::CodeBlock(kind)) => {
                let is_formula = kind == CodeBlockKind::Fenced("math".into());
                text += if is_formula { " $`" } else { " `" };
                code_end = if is_formula { "`$" } else { "`" };
            }
            Event::SoftBreak | Event::HardBreak | Event::InlineHtml(_) => text.push(' '),
            Event::Start(Tag::TableHead | Tag::TableRow) => rows.push(Vec::new()),
            Event::End(TagEnd::TableCell) => {
                if let Some(row) = rows.last_mut() {
                    row.push(finish(&mut text));
                }
            }
            Event::End(TagEnd::Table) => blocks.push(Block::Table(std::mem::take(&mut rows))),
            Event::End(TagEnd::Heading(_)) => text.clear(),
            Event::Start(Tag::Item)
            | Event::End(TagEnd::Paragraph | TagEnd::Item | TagEnd::CodeBlock) => {
                text = text.trim_end().to_owned() + std::mem::take(&mut code_end);
                let paragraph = finish(&mut text);
                blocks.extend((!paragraph.is_empty()).then_some(Block::Paragraph(paragraph)));
            }
            _ => {}
        }
        follows_link = is_link_end;
    }
    blocks
}

/// Takes the text of a paragraph or a cell. A counted sign becomes its word, and so does one before a claim's id.
fn finish(text: &mut String) -> String {
    let mut finished = String::new();
    let taken = std::mem::take(text);
    let mut words = taken.split_whitespace().peekable();
    while let Some(word) = words.next() {
        let start = word.len() - word.trim_start_matches('(').len();
        let sign = SIGNS
            .iter()
            .find_map(|(sign, name)| Some((*name, word[start..].strip_prefix(sign)?)));
        let is_counted = finished.trim_end().ends_with(|c: char| c.is_ascii_digit());
        let is_before_id = words.peek().is_some_and(|next| is_id(next));
        match sign {
            None => finished.extend([word, " "]),
            Some((name, rest)) if is_counted => finished.extend([name, rest, " "]),
            Some((name, "")) if is_before_id => finished.extend([&word[..start], name, ": "]),
            // The words beside it say the same.
            Some((_, rest)) => finished.extend([&word[..start], rest]),
        }
    }
    finished.trim_end().to_owned()
}

/// Returns whether a word looks like the id of a claim, as `C12,` does.
fn is_id(word: &str) -> bool {
    word.starts_with(char::is_uppercase) && word.contains(|c: char| c.is_ascii_digit())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn markup_goes_and_its_meaning_stays() {
        let page = "## Heading\n\n> ☑️ **Yes.** See [C1](claims/C1.md)†, `a*b`\n> and $`x^2`$ &lt; 5\\*2.\n\n\
                    - Under 5 seeds: 4 ✅, 1 ❔.\n\n| Claims | Note |\n|-|-|\n| ❌&nbsp;[C2](x) | a<br>b |\n";
        let lines: Vec<String> = blocks(page).iter().flat_map(Block::lines).collect();
        assert_eq!(
            lines,
            [
                "Yes. See C1 (revised), `a*b` and $`x^2`$ < 5*2.",
                "Under 5 seeds: 4 reproduced, 1 inconclusive.",
                "Claims: not reproduced: C2. Note: a b."
            ]
        );
    }
}
