//! The papers' cards on the start page, with the words that its search uses.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::Result;
use harness_core::Size;
use harness_core::manifest::Manifest;
use harness_report::{
    IndexEntry, card_result, claim_terms, name_terms, paper_terms, passages, topics,
};
use minijinja::Environment;
use minijinja::value::Serde;
use serde::Serialize;

use crate::claims::ClaimRow;
use crate::{html, links, markdown, marks};

/// The table of all papers.
pub(crate) const OVERVIEW: &str = "reports/README.md";
/// The table of main claims, with the list of what did not hold.
pub(crate) const CLAIMS_TABLE: &str = "reports/claims.md";

/// What the lists of papers and claims show of one paper or race. It takes far less memory than the paper's results.
#[derive(Debug)]
pub struct Paper<'a> {
    manifest: &'a Manifest,
    /// `None` for a race, and for a paper without a report.
    card: Option<Card>,
    pub(crate) claims: Vec<ClaimRow<'a>>,
}

impl<'a> Paper<'a> {
    /// Summarises a paper whose reports are below `root`.
    pub fn new(root: &Path, entry: &IndexEntry<'a>) -> Self {
        let claims = entry.manifest.claims.iter();
        Self {
            manifest: entry.manifest,
            card: Card::new(root, entry),
            claims: claims
                .filter_map(|claim| ClaimRow::new(entry, claim))
                .collect(),
        }
    }
}

/// A paper on the start page. Its texts are HTML.
#[derive(Debug, Serialize)]
struct Card {
    slug: String,
    title: String,
    is_unread: bool,
    /// The answer with its sign.
    holds: String,
    says: String,
    /// What we measured; may be empty.
    measured: String,
    headline: String,
    report: String,
    /// The figure that shows the answer.
    image: String,
    /// The indexed words of its names, of its whole summary, and of each claim.
    name_terms: String,
    terms: String,
    claim_terms: Vec<String>,
    /// The source and the text of each indexed passage, which a search shows if the card lacks a word.
    passages: Vec<(String, String)>,
}

impl Card {
    fn new(root: &Path, entry: &IndexEntry<'_>) -> Option<Self> {
        let manifest = entry.manifest;
        let largest = entry.results.values().next_back();
        let largest = largest.filter(|_| !manifest.has_leaderboard())?;
        let card = harness_report::cards(std::slice::from_ref(entry)).pop()?;
        let [sign, answer, measured] = card_result(entry);
        let image = card.figure.as_ref().and_then(|figure| {
            let path = format!("{}/{figure}", card.report);
            let svg = fs::read_to_string(root.join(&path)).ok()?;
            // The sentence below the image serves as its description.
            Some(html::image("", &path, &svg, None, ""))
        });
        let claims = manifest.claims.iter();

        Some(Self {
            slug: card.slug,
            title: markdown::line(&card.title),
            holds: format!("{} {answer}", marks::icon(&sign)),
            measured: markdown::line(&measured),
            says: markdown::line(&card.says),
            headline: card.headline,
            is_unread: card.is_unread,
            report: card.report,
            image: image.unwrap_or_default(),
            name_terms: name_terms(manifest),
            terms: paper_terms(manifest),
            claim_terms: claims.map(|claim| claim_terms(manifest, claim)).collect(),
            passages: passages(largest)
                .into_iter()
                .map(|passage| (passage.source, markdown::line(&passage.text)))
                .collect(),
        })
    }
}

/// The template data of the cards.
#[derive(Serialize)]
struct CardsView<'a> {
    /// The heading and the cards of each topic.
    groups: Vec<(String, Vec<&'a Card>)>,
    /// The name and page of each race that has a report.
    races: Vec<(String, String)>,
    /// The indexed words of each claim that belongs to no card.
    other_claims: Vec<&'a str>,
    has_claims_table: bool,
    has_overview: bool,
    /// The number of papers that have a report, but that the program was built without.
    omitted: usize,
}

/// Renders the search box and the cards as HTML.
pub(crate) fn cards(
    templates: &Environment<'_>,
    root: &Path,
    papers: &[Paper<'_>],
) -> Result<String> {
    let without_card = papers.iter().filter(|paper| paper.card.is_none());
    let other_claims = without_card.flat_map(|paper| &paper.claims);
    let view = CardsView {
        other_claims: other_claims.map(|claim| claim.terms.as_str()).collect(),
        groups: groups(papers),
        races: races(root)
            .into_iter()
            .map(|(name, page)| (name, links::html(&page)))
            .collect(),
        has_claims_table: root.join(CLAIMS_TABLE).is_file(),
        has_overview: root.join(OVERVIEW).is_file(),
        omitted: omitted(root, papers),
    };
    Ok(templates.get_template("papers.html")?.render(Serde(view))?)
}

/// Returns the cards of the papers that have reports, grouped by topic.
fn groups<'a>(papers: &'a [Paper<'_>]) -> Vec<(String, Vec<&'a Card>)> {
    let papers = papers.iter().filter(|it| !it.manifest.has_leaderboard());
    let papers: Vec<&Paper<'_>> = papers.collect();
    let manifests: Vec<&Manifest> = papers.iter().map(|paper| paper.manifest).collect();
    let mut groups = Vec::new();
    for (heading, indices) in topics(&manifests) {
        let cards = indices
            .iter()
            .filter_map(|&index| papers[index].card.as_ref());
        let cards: Vec<&Card> = cards.collect();
        if !cards.is_empty() {
            groups.push((heading, cards));
        }
    }
    groups
}

/// Counts the folders under `papers/` that have a report and are missing from `listed`.
fn omitted(root: &Path, listed: &[Paper<'_>]) -> usize {
    let folders = fs::read_dir(root.join("papers")).into_iter().flatten();
    folders
        .flatten()
        .map(|folder| folder.file_name())
        .filter(|slug| root.join("reports/quick").join(slug).is_dir())
        .filter(|slug| {
            listed
                .iter()
                .all(|paper| *slug != *paper.manifest.paper.slug)
        })
        .count()
}

/// Returns the races that have a leaderboard, each with the page of its largest report.
pub(crate) fn races(root: &Path) -> BTreeMap<String, String> {
    let mut races = BTreeMap::new();
    for size in [Size::Quick, Size::Paper] {
        let reports = fs::read_dir(root.join("reports").join(size.name()));
        for report in reports.into_iter().flatten().flatten() {
            let folder = report.path();
            if folder.join("README.md").is_file()
                && folder.join("tables/leaderboard-runs.csv").is_file()
            {
                let name = report.file_name().to_string_lossy().into_owned();
                let page = format!("reports/{size}/{name}/README.md");
                races.insert(name, page);
            }
        }
    }
    races
}
