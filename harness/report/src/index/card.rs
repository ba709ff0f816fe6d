//! The phrases that summarise one paper, on the site's cards and in the lists of papers.

use harness_core::claims::{Conclusion, Holds, Kind};
use harness_core::diagnostics::nonzero_counts;
use harness_core::manifest::Manifest;

use super::IndexEntry;
use crate::page::typeset;
use crate::results::{Results, file_stem};
use crate::templates::escape_markdown;

/// A summary of one paper for a list.
#[derive(Clone, Debug)]
pub struct Card {
    /// Its short name.
    pub slug: String,
    /// Its title, in Markdown.
    pub title: String,
    /// Its result in one sentence, in Markdown.
    pub says: String,
    /// The count of statements, or else of main claims, such as `5 of 6 (2 revised)`; empty if it has none.
    pub headline: String,
    /// Its largest report, relative to the repository.
    pub report: String,
    /// The figure that shows the answer, relative to that report.
    pub figure: Option<String>,
    /// Whether its report was written without its full text.
    pub is_unread: bool,
}

/// Returns a card for each paper that has a report.
pub fn cards(entries: &[IndexEntry<'_>]) -> Vec<Card> {
    entries.iter().filter_map(card).collect()
}

fn card(entry: &IndexEntry<'_>) -> Option<Card> {
    let (size, results) = entry.results.last_key_value()?;
    let paper = &entry.manifest.paper;
    Some(Card {
        slug: paper.slug.clone(),
        title: escape_markdown(&paper.title),
        says: typeset(&summary_sentence(entry.manifest)),
        headline: reproduced_count(results.conclusion()),
        report: format!("reports/{size}/{}", paper.slug),
        figure: lead_figure(entry.manifest),
        is_unread: super::counts::is_unread(entry.manifest),
    })
}

/// Returns the path of the figure that shows a paper's answer, relative to its report.
fn lead_figure(manifest: &Manifest) -> Option<String> {
    let (experiment, id) = manifest.paper.lead.as_ref()?;
    Some(format!("figures/{}.svg", file_stem(experiment, id)))
}

/// Returns the sign of a paper's answer, the answer in one or two sentences, and what we measured in Markdown.
pub fn card_result(entry: &IndexEntry<'_>) -> [String; 3] {
    let Some(results) = entry.results.values().next_back() else {
        return Default::default();
    };
    [
        results.answer_sign().to_owned(),
        results.with_main_result(&results.headline()),
        measured_markdown(results),
    ]
}

impl Results<'_> {
    /// Returns what we measured as plain text, for lists of papers; may be empty. Without `found`, that is one
    /// published number beside ours, and the scope of an answer other than a yes.
    pub fn we_measured(&self) -> String {
        if let Some(found) = self.found() {
            return found;
        }

        let numbers = match self.published_and_measured() {
            Some([published, ours]) if published.is_empty() => format!("{ours}."),
            Some([published, ours]) => format!("{ours} (published: {published})."),
            None => String::new(),
        };
        let conclusion = self.conclusion();
        if conclusion.answer >= Holds::YesInTheseTests {
            return numbers;
        }
        format!("{numbers} {}", conclusion.scope).trim().to_owned()
    }
}

pub(super) fn measured_markdown(results: &Results<'_>) -> String {
    typeset(&escape_markdown(&results.we_measured()))
}

/// Counts the statements, or else the main claims, as in `5 of 6 (2 revised; 1 failed and reclassified)`; empty if
/// there are neither.
///
/// Revised claims were changed after their results were seen. Reclassified claims are not among the total.
pub(super) fn reproduced_count(conclusion: Conclusion) -> String {
    if let Some(counts) = conclusion.statement_counts() {
        return counts;
    }
    let Conclusion {
        main, reclassified, ..
    } = conclusion;
    let total = main.total();
    if total == 0 {
        return String::new();
    }

    let mut caveats = Vec::new();
    let count = if main.untested.len() == total {
        format!("{total} untested")
    } else {
        caveats.push((main.untested.len(), "untested"));
        caveats.push((main.revised.len(), "revised"));
        format!("{} of {total}", main.reproduced.len())
    };
    caveats.push((reclassified.len(), "failed and reclassified"));

    let caveats = nonzero_counts(caveats);
    if caveats.is_empty() {
        count
    } else {
        format!("{count} ({})", caveats.join("; "))
    }
}

/// Returns the paper's result in one sentence: `says`, or else its first main claim, or else its first claim.
pub(super) fn summary_sentence(manifest: &Manifest) -> String {
    let first = manifest
        .claims
        .iter()
        .find(|claim| claim.kind == Kind::Headline)
        .or(manifest.claims.first());
    match (manifest.paper.says.as_str(), first) {
        ("", Some(claim)) => crate::page::statement(claim),
        (given, _) => escape_markdown(given),
    }
}
