//! Fills in the text of a paper's page, and leaves out the passages whose numbers were not measured.

use harness_core::manifest::{Block, Prose, Sentence};

use super::experiment::front_caption;
use super::front_figures;
use super::statements::phrases;
use super::words::{fill_in_numbers, split_sentences};
use crate::results::{Results, TypedResults, file_stem};
use crate::templates::escape_markdown;

impl TypedResults<'_> {
    /// Returns `found` of the manifest as plain text. If this run lacks its numbers, it has the full-size report's, and
    /// says so. Returns `None` if the key is absent, or if neither has them.
    pub fn found(&self) -> Option<String> {
        let explanation = &self.manifest.annotations().explanation;
        let found = Sentence::parse(&explanation.found).filter(|text| !text.0.is_empty())?;
        fill_in_numbers(self, &found).or_else(|| {
            let quoted = explanation.full_size.as_ref()?.found.as_deref()?;
            Some(at_full_size(quoted))
        })
    }

    /// Returns the text of the page with the numbers of these results.
    pub(super) fn prose(&self) -> Prose {
        let annotations = self.manifest.annotations();
        let explanation = &annotations.explanation;
        let result = [&explanation.result, &explanation.found]
            .into_iter()
            .find(|text| !text.is_empty())
            .and_then(|text| Sentence::parse(text));
        let result = result.iter().flat_map(split_sentences);

        let mut filler = Filler {
            results: self,
            has_gaps: false,
        };
        let limits = explanation.limits();
        let statements = annotations.statements.iter();
        let figures = front_figures(self.manifest).into_iter();
        let captions = figures.filter_map(|(experiment, figure)| {
            let caption = front_caption(self, experiment, figure)?;
            Some((file_stem(&experiment.name, &figure.id), caption))
        });

        Prose {
            found: Sentence::parse(&explanation.found)
                .and_then(|text| fill_in_numbers(self, &text)),
            result: result
                .map(|sentence| fill_in_numbers(self, &sentence))
                .collect(),
            measured: statements
                .map(|statement| phrases(self, statement, false))
                .collect(),
            why: filler.markdown(&explanation.why),
            discussion: filler.markdown(&explanation.discussion),
            try_it: filler.markdown(&explanation.try_it),
            limits: limits
                .iter()
                .filter_map(|limit| filler.passage(limit))
                .collect(),
            has_gaps: filler.has_gaps,
            captions: captions.collect(),
        }
    }
}

/// Marks a sentence whose numbers are those of the full-size report.
pub(super) fn at_full_size(sentence: &str) -> String {
    format!(
        "{} (in the full-size run).",
        sentence.trim_end().trim_end_matches('.')
    )
}

/// Separates `<` from a letter, because GitHub takes the pair for the start of a tag even in a formula.
pub(super) fn spaced_latex(latex: &str) -> String {
    let mut text = String::new();
    for c in latex.chars() {
        if c.is_ascii_alphabetic() && text.ends_with('<') {
            text.push(' ');
        }
        text.push(c);
    }
    text
}

/// Fills in passages, and notes whether it had to leave one out.
struct Filler<'a> {
    results: &'a Results<'a>,
    has_gaps: bool,
}

impl Filler<'_> {
    fn passage(&mut self, passage: &Sentence) -> Option<String> {
        let filled = fill_in_numbers(self.results, passage);
        self.has_gaps |= filled.is_none();
        filled.as_deref().map(escape_markdown)
    }

    fn markdown(&mut self, text: &str) -> String {
        let blocks = Block::split(text).into_iter();
        without_gaps(blocks.map(|block| self.block(block)).collect())
    }

    /// Returns `None` if nothing is left of a block, or only the head of its table.
    fn block(&mut self, block: Block) -> Option<String> {
        let passages = match block {
            Block::Fenced(text) if text.starts_with("```math") => return Some(spaced_latex(&text)),
            Block::Fenced(text) => return Some(text),
            Block::Passages(passages) => passages,
        };
        let parsed = passages
            .iter()
            .filter_map(|passage| Sentence::parse(passage));
        let kept: Vec<String> = parsed
            .filter_map(|passage| self.passage(&passage))
            .collect();

        let last = kept.last()?;
        let is_bare = last.ends_with(':') || last.chars().all(|c| "|:- ".contains(c));
        (kept.len() == passages.len() || !is_bare).then(|| kept.join("\n"))
    }
}

/// Joins the blocks that are left, without the lines that introduce a missing one and the headings of empty sections.
fn without_gaps(blocks: Vec<Option<String>>) -> String {
    let level = |block: &str| block.len() - block.trim_start_matches('#').len();
    let mut kept: Vec<String> = Vec::new();
    let mut is_next_missing = false;
    for block in blocks.into_iter().rev() {
        let block = block.filter(|block| match level(block) {
            0 => !(is_next_missing && block.ends_with(':')),
            own => kept
                .last()
                .is_some_and(|next| !(1..=own).contains(&level(next))),
        });
        is_next_missing = block.is_none();
        kept.extend(block);
    }
    kept.reverse();
    kept.join("\n\n")
}

#[cfg(test)]
mod tests {
    use super::{spaced_latex, without_gaps};

    #[test]
    fn nothing_announces_a_missing_passage() {
        let blocks = [
            "## A",
            "These failed:",
            "",
            "## B",
            "### C",
            "Text:",
            "- kept",
            "## D",
            "",
        ];
        let blocks = blocks.map(|block| (!block.is_empty()).then(|| block.to_owned()));
        assert_eq!(
            without_gaps(blocks.to_vec()),
            "## B\n\n### C\n\nText:\n\n- kept"
        );
    }

    #[test]
    fn no_letter_follows_a_less_than_sign() {
        assert_eq!(
            spaced_latex(r"\sum_{t<T} 1<2 a<\pi"),
            r"\sum_{t< T} 1<2 a<\pi"
        );
    }
}
