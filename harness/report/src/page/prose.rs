//! Fills in the text of a paper's page, and leaves out the passages whose numbers were not measured.

use harness_core::claims::Verdict;
use harness_core::manifest::{Block, Placement, Quantity, Sentence};

use super::words::fill_in_numbers;
use crate::results::Results;
use crate::templates::escape_markdown;

/// The heading of the section that `against-baseline` opens.
const COMPARISON_HEADING: &str = "## Against other methods";

/// The Markdown of a paper's page, with the numbers of its report.
pub(super) struct Prose {
    /// The sentences of `result` that have their numbers.
    pub(super) result: String,
    pub(super) why: Vec<Part>,
    /// The part of `discussion` before its first section.
    remarks: Vec<Part>,
    sections: Vec<Part>,
    pub(super) trust: Option<String>,
    pub(super) limits: Vec<String>,
    pub(super) try_it: String,
    /// Whether a passage was left out, apart from the sentences of `result`.
    pub(super) has_gaps: bool,
}

/// A part of `why` or `discussion`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Part {
    Text(String),
    Placed(Placement),
}

impl Prose {
    /// Returns the one of the page's `figures` that follows the box, and the parts under "What we found". These
    /// include the table and the other figures, unless the text places them.
    pub(super) fn layout<'a>(
        &self,
        figures: &[&'a Placement],
    ) -> (Option<&'a Placement>, Vec<Part>) {
        let is_free = |placement: &&Placement| {
            let mut parts = self.why.iter().chain(&self.remarks).chain(&self.sections);
            !parts.any(|part| matches!(part, Part::Placed(placed) if placed == *placement))
        };
        let place = |placement: &Placement| Part::Placed(placement.clone());

        let table = Some(&Placement::Table).filter(is_free);
        let mut parts = Vec::from_iter(table.map(place));
        parts.extend_from_slice(&self.remarks);
        parts.extend(figures.iter().copied().skip(1).filter(is_free).map(place));
        parts.extend_from_slice(&self.sections);
        (figures.first().copied().filter(is_free), parts)
    }
}

impl Results<'_> {
    /// Returns `found` of the manifest as plain text; `None` if the key is absent, or if this run lacks its numbers.
    /// Beside a full-size report, which the words describe, only the sentences with this run's numbers remain.
    pub fn found(&self) -> Option<String> {
        let found = &self.manifest.paper.explanation.found;
        if !self.has_full_size() {
            return self.filled_in(found);
        }
        let sentences = Sentence::parse(found)?.sentences().into_iter();
        let measured = sentences.filter(|sentence| sentence.quantities().next().is_some());
        let own: String = measured
            .filter_map(|sentence| fill_in_numbers(self, &sentence))
            .collect();
        (!own.is_empty()).then(|| own.trim_end().to_owned())
    }

    /// Returns `against-baseline` as plain text; `None` if the key is absent, or if this run lacks its numbers.
    /// Its words do not follow the run, so a warning precedes them if a claim that they quote did not pass.
    pub fn against_baseline(&self) -> Option<String> {
        let text = &self.manifest.paper.explanation.against_baseline;
        let filled = self.filled_in(text)?;
        let sentence = Sentence::parse(text)?.resolved(self.manifest);
        let quotes = |verdict: Verdict| {
            sentence.quantities().any(|quantity| {
                matches!(quantity, Quantity::Estimate { claim, .. }
                    if self.finding(claim).is_some_and(|finding| finding.verdict == verdict))
            })
        };
        Some(if quotes(Verdict::NotReproduced) {
            format!("⚠️ A test of this comparison failed. {filled}")
        } else if quotes(Verdict::Inconclusive) {
            format!("⚠️ A test of this comparison was inconclusive. {filled}")
        } else {
            filled
        })
    }

    fn filled_in(&self, text: &str) -> Option<String> {
        let sentence = Sentence::parse(text).filter(|text| !text.0.is_empty())?;
        fill_in_numbers(self, &sentence)
    }

    /// Returns the text of the page with the numbers of these results.
    pub(super) fn prose(&self) -> Prose {
        let explanation = &self.manifest.paper.explanation;
        let result = [&explanation.result, &explanation.found]
            .into_iter()
            .find(|text| !text.is_empty())
            .and_then(|text| Sentence::parse(text));
        let result: Vec<String> = result
            .iter()
            .flat_map(Sentence::sentences)
            .filter_map(|sentence| fill_in_numbers(self, &sentence))
            .map(|text| escape_markdown(text.trim()))
            .collect();

        let against_baseline = self.against_baseline();
        let mut filler = Filler {
            results: self,
            has_gaps: against_baseline.is_none() && !explanation.against_baseline.is_empty(),
        };
        let limits = &explanation.limits;
        let mut discussion = filler.placed_blocks(&explanation.discussion);
        if let Some(text) = against_baseline {
            insert_comparison(&mut discussion, text);
        }
        let first_section = discussion
            .iter()
            .position(|block| block.level == 2 && block.text.is_some());
        let (remarks, sections) = discussion.split_at(first_section.unwrap_or(discussion.len()));
        Prose {
            result: result.join(" "),
            why: parts(&filler.placed_blocks(&explanation.why)),
            remarks: parts(remarks),
            sections: parts(sections),
            trust: filler.line(&explanation.trust),
            limits: limits
                .iter()
                .filter_map(|limit| filler.passage(limit))
                .collect(),
            try_it: join(&filler.blocks(&explanation.try_it)),
            has_gaps: filler.has_gaps,
        }
    }
}

/// Fills in passages, and notes whether it had to leave one out.
struct Filler<'a> {
    results: &'a Results<'a>,
    has_gaps: bool,
}

impl Filler<'_> {
    fn fill(&mut self, passage: &Sentence) -> Option<String> {
        let filled = fill_in_numbers(self.results, passage);
        self.has_gaps |= filled.is_none();
        filled
    }

    fn passage(&mut self, passage: &Sentence) -> Option<String> {
        self.fill(passage).as_deref().map(escape_markdown)
    }

    fn line(&mut self, text: &str) -> Option<String> {
        self.passage(&Sentence::parse(text).filter(|text| !text.0.is_empty())?)
    }

    fn blocks(&mut self, text: &str) -> Vec<Filled> {
        let blocks = Block::split(text).into_iter();
        without_announcements(blocks.map(|block| self.block(block)).collect())
    }

    /// Like [`Self::blocks`], for a text that may place the table and the figures.
    fn placed_blocks(&mut self, text: &str) -> Vec<Filled> {
        let mut blocks = Vec::new();
        for (piece, placement) in Placement::split(text) {
            blocks.extend(
                Block::split(piece)
                    .into_iter()
                    .map(|block| self.block(block)),
            );
            blocks.extend(placement.map(|placement| Filled {
                level: 0,
                text: Some(String::new()),
                placement: Some(placement),
            }));
        }
        without_announcements(blocks)
    }

    fn block(&mut self, block: Block) -> Filled {
        let mut fill = |passage: &String| self.fill(&Sentence::parse(passage)?);
        let (level, kept): (_, Vec<String>) = match block {
            Block::Fenced(text) => (0, vec![text]),
            Block::Heading(level, text) => (level, Vec::from_iter(fill(&text))),
            Block::Passages(passages) => (0, passages.iter().filter_map(fill).collect()),
            Block::Table(rows) => {
                let rows: Vec<Option<String>> = rows.iter().map(fill).collect();
                let is_bare =
                    rows[0].is_none() || rows.len() > 1 && rows[1..].iter().all(Option::is_none);
                (0, rows.into_iter().flatten().filter(|_| !is_bare).collect())
            }
        };
        let text = (!kept.is_empty()).then(|| kept.join("\n").trim_end().to_owned());
        Filled {
            level,
            text,
            placement: None,
        }
    }
}

/// A block with its numbers.
struct Filled {
    /// The level of a heading; otherwise 0.
    level: usize,
    /// `None` if it is left out.
    text: Option<String>,
    /// The table or figure that the block places instead of having a text.
    placement: Option<Placement>,
}

/// Puts the comparison with other methods first in its section, which is appended if the text lacks it.
fn insert_comparison(blocks: &mut Vec<Filled>, text: String) {
    let block = |level, text| Filled {
        level,
        text: Some(text),
        placement: None,
    };
    let is_heading = |block: &Filled| block.text.as_deref() == Some(COMPARISON_HEADING);
    match blocks.iter().position(is_heading) {
        Some(index) => blocks.insert(index + 1, block(0, text)),
        None => blocks.extend([block(2, COMPARISON_HEADING.to_owned()), block(0, text)]),
    }
}

/// Leaves out the lines that introduce a missing block, and the headings of sections that have lost everything.
fn without_announcements(mut blocks: Vec<Filled>) -> Vec<Filled> {
    for index in (1..blocks.len()).rev() {
        let (before, rest) = blocks.split_at_mut(index);
        let Filled { level, text, .. } = &mut before[index - 1];
        let mut section = rest
            .iter()
            .take_while(|next| !(1..=*level).contains(&next.level));
        text.take_if(|text| {
            rest[0].text.is_none()
                && if *level == 0 {
                    text.ends_with(':')
                } else {
                    section.all(|next| next.text.is_none())
                }
        });
    }
    blocks
}

/// Joins the blocks that are left, and escapes them.
fn join(blocks: &[Filled]) -> String {
    let texts = blocks.iter().filter_map(|block| block.text.as_deref());
    let text = escape_markdown(&texts.collect::<Vec<_>>().join("\n\n"));
    text.trim_matches('\n').to_owned()
}

/// Joins the blocks between the placements.
fn parts(blocks: &[Filled]) -> Vec<Part> {
    let runs = blocks.chunk_by(|one, next| one.placement.is_none() && next.placement.is_none());
    let parts = runs.map(|run| match &run[0].placement {
        Some(placement) => Part::Placed(placement.clone()),
        None => Part::Text(join(run)),
    });
    parts
        .filter(|part| *part != Part::Text(String::new()))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::{Filled, join, without_announcements};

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
            "## E",
        ];
        let blocks = blocks.map(|block| Filled {
            level: block.matches('#').count(),
            text: (!block.is_empty()).then(|| block.to_owned()),
            placement: None,
        });
        assert_eq!(
            join(&without_announcements(blocks.into())),
            "## B\n\n### C\n\nText:\n\n- kept\n\n## E"
        );
    }
}
