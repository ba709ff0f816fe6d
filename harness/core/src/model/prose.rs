//! The Markdown of a paper's page, split into the passages that appear or vanish with their numbers.

use pulldown_cmark::{CodeBlockKind, Event, Tag, TagEnd};

use crate::axes::Axes;
use crate::markdown::{Tags, masked, parser};

/// An outermost part of a Markdown text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Block {
    /// Code or a formula, with its fences. Its braces are no references.
    Fenced(String),
    /// A heading, with its level.
    Heading(usize, String),
    /// The head of a table, and then each row.
    Table(Vec<String>),
    /// The items of a list, or any other block as a whole.
    Passages(Vec<String>),
}

impl Block {
    /// Splits a Markdown text.
    pub fn split(text: &str) -> Vec<Self> {
        let text = text.trim();
        let line_start = |offset: usize| {
            let first = text.len() - text[offset..].trim_start().len();
            text[..first].rfind('\n').map_or(0, |end| end + 1)
        };
        // The definitions of links have no events.
        let definitions = |gap: &str| {
            (!gap.trim().is_empty()).then(|| Self::Passages(vec![gap.trim().to_owned()]))
        };

        let mut blocks = Vec::new();
        let mut cuts = Vec::new();
        let mut depth = 0;
        let mut done = 0;
        let mut is_fenced = false;
        for (event, range) in parser(&masked(text, Tags::Text)).into_offset_iter() {
            match &event {
                Event::Start(tag) => {
                    match (depth, tag) {
                        (0, _) => {
                            is_fenced = matches!(tag, Tag::CodeBlock(CodeBlockKind::Fenced(_)));
                        }
                        (1, Tag::Item | Tag::TableRow) => cuts.push(line_start(range.start)),
                        _ => {}
                    }
                    depth += 1;
                }
                Event::End(_) => depth -= 1,
                _ => {}
            }
            if depth > 0 {
                continue;
            }

            let start = line_start(range.start).max(done);
            blocks.extend(definitions(&text[done..start]));
            done = text[..range.end].trim_end().len().max(start);
            let mut passages = Vec::new();
            let mut from = start;
            for cut in cuts.drain(..).filter(|cut| *cut > start) {
                passages.push(text[from..cut - 1].to_owned());
                from = cut;
            }
            passages.push(text[from..done].to_owned());

            blocks.push(match event {
                Event::End(TagEnd::CodeBlock) if is_fenced => Self::Fenced(passages.concat()),
                Event::End(TagEnd::Heading(level)) => {
                    Self::Heading(level as usize, passages.concat())
                }
                Event::End(TagEnd::Table) => Self::Table(passages),
                _ => Self::Passages(passages),
            });
        }
        blocks.extend(definitions(&text[done..]));
        blocks
    }

    /// Returns the passages of a Markdown text that may have references.
    pub fn passages(text: &str) -> impl Iterator<Item = String> + use<> {
        Self::split(text).into_iter().flat_map(|block| match block {
            Self::Fenced(_) => Vec::new(),
            Self::Heading(_, heading) => vec![heading],
            Self::Table(passages) | Self::Passages(passages) => passages,
        })
    }
}

/// The recorded run from which a reference takes its number, instead of the page's own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OtherRun {
    /// The confirmation: `{C1.slope[run=second]}`.
    Second,
    /// A held-out problem, by its name up to any comma: `{C1.slope[held-out=Wine]}`.
    HeldOut(String),
}

impl OtherRun {
    /// Splits the run from the other values in a reference's brackets. `each` are the test's own axes, which take precedence.
    pub fn of(group: &Axes, each: &[String]) -> Option<(Self, Axes)> {
        let value = |key: &str| {
            let value = group
                .get(key)
                .filter(|_| !each.iter().any(|axis| axis == key));
            value.map(ToString::to_string)
        };
        let (run, key) = match value("held-out") {
            Some(name) => (Self::HeldOut(name), "held-out"),
            None if value("run")? == "second" => (Self::Second, "run"),
            None => return None,
        };
        Some((run, group.without(&[key.to_owned()])))
    }

    /// Returns the name by which a reference calls a held-out problem. Commas separate the values in its brackets.
    pub fn short_name(problem: &str) -> &str {
        problem.split(',').next().unwrap_or(problem)
    }
}

#[cfg(test)]
mod tests {
    use super::Block;

    #[test]
    fn blocks_are_those_of_the_parser() {
        let fenced = "````sh\n```\n\n## No heading\n````";
        let item = "1. a\n   - b\n\n   ~~~\n   - c\n   ~~~\n";
        let text = format!(
            "#1 is\n{fenced}\nTitle\n---\n{item}\n2. d\n\n[e]: f\n\n| g |\n|-|\n| h |\n<div>"
        );
        let own = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect();
        let expected = [
            Block::Passages(own(&["#1 is"])),
            Block::Fenced(fenced.to_owned()),
            Block::Heading(2, "Title\n---".to_owned()),
            Block::Passages(own(&[item, "2. d"])),
            Block::Passages(own(&["[e]: f"])),
            Block::Table(own(&["| g |\n|-|", "| h |", "<div>"])),
        ];
        assert_eq!(Block::split(&text), expected);
    }
}
