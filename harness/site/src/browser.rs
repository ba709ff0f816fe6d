//! The papers and claims on the start page, with the data that search and filters use.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::Result;
use harness_core::Size;
use harness_core::claims::{Basis, Claim, Kind, Verdict};
use harness_core::manifest::Manifest;
use harness_report::{
    IndexEntry, JudgedClaim, OtherSeeds, SEARCH_REPLACEMENTS, cards, claim_terms, kind_word,
    paper_terms, seen as describe_measurement, statement, symbol, topics, verdict_word,
};
use minijinja::Environment;
use minijinja::value::Serde;
use serde::Serialize;

use crate::front::CardView;
use crate::{links, markdown, marks};

/// The table of all papers, to which the list links.
pub(crate) const OVERVIEW: &str = "reports/README.md";

const WORST_FIRST: [Verdict; 4] = [
    Verdict::NotReproduced,
    Verdict::Inconclusive,
    Verdict::Untested,
    Verdict::Reproduced,
];

/// The template data of the lists and their filters.
#[derive(Serialize)]
struct BrowserView<'a> {
    groups: Vec<TopicGroup>,
    /// The name and page of each race that has a report.
    races: Vec<(String, String)>,
    has_claims_page: bool,
    has_overview: bool,
    /// The number of papers that have a report, but that the program was built without.
    omitted: usize,
    /// The normalisation rules of the search, as `from=to` separated by spaces.
    replacements: String,
    rows: Vec<ClaimRow<'a>>,
    sizes: Vec<FilterOption>,
    slugs: BTreeSet<&'a str>,
    verdicts: [&'static str; 4],
    kinds: [FilterOption; 4],
    bases: Vec<FilterOption>,
}

/// The papers of one topic.
#[derive(Serialize)]
struct TopicGroup {
    heading: String,
    cards: Vec<CardView>,
}

/// A claim with its verdict at each size.
#[derive(Serialize)]
struct ClaimRow<'a> {
    paper: &'a str,
    title: &'a str,
    id: &'a str,
    says: String,
    /// Its words in the search index.
    terms: String,
    is_revised: bool,
    kind: &'static str,
    kind_word: &'static str,
    basis: Vec<&'static str>,
    verdicts: Vec<SizeVerdict>,
    /// Whether the sizes disagree.
    differs: bool,
    /// Its worst verdict, and its kind, for sorting.
    #[serde(skip)]
    rank: (Option<usize>, Kind),
}

/// A verdict at one size.
#[derive(Serialize)]
struct SizeVerdict {
    size: &'static str,
    size_word: &'static str,
    verdict: &'static str,
    /// The verdict in a word that fits the kind of claim, and its sign as HTML.
    word: &'static str,
    mark: String,
    /// How many other seeds give another verdict at this size, if more than 1 of 20 do.
    flips: Option<String>,
    /// The deciding measurement, as HTML; empty if the claim was reproduced.
    seen: String,
}

#[derive(Serialize)]
struct FilterOption {
    value: &'static str,
    word: &'static str,
}

/// Renders the papers with the filters, and the claims, as HTML. [`CLAIMS`](crate::front::CLAIMS) separates the two.
pub(crate) fn list(
    templates: &Environment<'_>,
    root: &Path,
    papers: &[IndexEntry<'_>],
) -> Result<String> {
    let mut rows = Vec::new();
    for paper in papers.iter().filter(|paper| !paper.results.is_empty()) {
        for claim in &paper.manifest.claims {
            rows.push(ClaimRow::new(paper, claim));
        }
    }
    // Failed claims come first, and main claims before others.
    rows.sort_by_key(|row| row.rank);

    let kinds = Kind::ALL.map(|kind| FilterOption {
        value: kind.name(),
        word: kind_word(kind),
    });
    let rules = SEARCH_REPLACEMENTS
        .iter()
        .map(|(from, to)| format!("{from}={to}"));
    let view = BrowserView {
        groups: groups(root, papers),
        omitted: omitted(root, papers),
        races: races(root)
            .into_iter()
            .map(|(name, page)| (name, links::html(&page)))
            .collect(),
        has_claims_page: root.join("reports/claims.md").is_file(),
        has_overview: root.join(OVERVIEW).is_file(),
        replacements: rules.collect::<Vec<_>>().join(" "),
        sizes: size_options(papers),
        slugs: rows.iter().map(|row| row.paper).collect(),
        verdicts: WORST_FIRST.map(Verdict::name),
        kinds,
        bases: basis_options(&rows),
        rows,
    };
    Ok(templates.get_template("claims.html")?.render(Serde(view))?)
}

/// Lists the sizes at which some paper has a report.
fn size_options(papers: &[IndexEntry<'_>]) -> Vec<FilterOption> {
    let sizes: BTreeSet<Size> = papers
        .iter()
        .flat_map(|paper| paper.results.keys().copied())
        .collect();
    sizes
        .into_iter()
        .map(|size| FilterOption {
            value: size.name(),
            word: size.word(),
        })
        .collect()
}

/// Lists the sources on which some claim rests.
fn basis_options(rows: &[ClaimRow<'_>]) -> Vec<FilterOption> {
    Basis::ALL
        .into_iter()
        .filter(|basis| rows.iter().any(|row| row.basis.contains(&basis.name())))
        .map(|basis| FilterOption {
            value: basis.name(),
            word: basis_word(basis),
        })
        .collect()
}

/// Counts the folders under `papers/` that have a report and are missing from `listed`.
fn omitted(root: &Path, listed: &[IndexEntry<'_>]) -> usize {
    let folders = std::fs::read_dir(root.join("papers")).into_iter().flatten();
    folders
        .flatten()
        .map(|folder| folder.file_name())
        .filter(|slug| root.join("reports/quick").join(slug).is_dir())
        .filter(|slug| {
            listed
                .iter()
                .all(|entry| *slug != *entry.manifest.paper.slug)
        })
        .count()
}

/// Returns the papers that have reports, grouped by topic.
fn groups(root: &Path, papers: &[IndexEntry<'_>]) -> Vec<TopicGroup> {
    topics(papers)
        .into_iter()
        .map(|(heading, indices)| TopicGroup {
            heading,
            cards: indices
                .into_iter()
                .filter_map(|index| card_view(root, &papers[index]))
                .collect(),
        })
        .filter(|group| !group.cards.is_empty())
        .collect()
}

/// Returns `None` if the paper has no report.
fn card_view(root: &Path, paper: &IndexEntry<'_>) -> Option<CardView> {
    let card = cards(std::slice::from_ref(paper)).pop()?;
    Some(CardView::new(
        root,
        paper,
        &card,
        paper_terms(paper.manifest),
    ))
}

/// Returns the races that have a leaderboard, each with the page of its largest report.
pub(crate) fn races(root: &Path) -> BTreeMap<String, String> {
    let mut races = BTreeMap::new();
    for size in [Size::Quick, Size::Paper] {
        let reports = std::fs::read_dir(root.join("reports").join(size.name()));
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

impl<'a> ClaimRow<'a> {
    fn new(paper: &IndexEntry<'a>, claim: &'a Claim) -> Self {
        let manifest = paper.manifest;
        let verdicts: Vec<SizeVerdict> = paper
            .results
            .iter()
            .map(|(size, results)| {
                SizeVerdict::new(manifest, claim, *size, results.finding(&claim.id))
            })
            .collect();
        let worst = WORST_FIRST
            .iter()
            .position(|verdict| verdicts.iter().any(|entry| entry.verdict == verdict.name()));

        Self {
            rank: (worst, claim.kind),
            paper: &manifest.paper.slug,
            title: &manifest.paper.title,
            id: &claim.id,
            says: markdown::line(&statement(manifest, claim)),
            terms: claim_terms(manifest, claim),
            is_revised: manifest.annotations().is_revised(&claim.id),
            kind: claim.kind.name(),
            kind_word: kind_word(claim.kind),
            basis: claim.basis.iter().map(|basis| basis.name()).collect(),
            differs: verdicts
                .iter()
                .any(|entry| entry.verdict != verdicts[0].verdict),
            verdicts,
        }
    }
}

impl SizeVerdict {
    fn new(manifest: &Manifest, claim: &Claim, size: Size, finding: Option<&JudgedClaim>) -> Self {
        let verdict = finding.map_or(Verdict::Untested, |finding| finding.verdict);
        let seeds = finding
            .and_then(|finding| finding.under_other_seeds)
            .filter(|seeds| seeds.size == size && seeds.is_fragile());
        Self {
            size: size.name(),
            size_word: size.word(),
            verdict: verdict.name(),
            word: verdict_word(claim.kind, verdict),
            mark: marks::icon(symbol(claim.kind, verdict)),
            flips: seeds.map(|OtherSeeds { flips, seeds, .. }| format!("{flips} of {seeds}")),
            seen: match finding {
                Some(finding) if verdict != Verdict::Reproduced => {
                    markdown::line(&describe_measurement(manifest, claim, finding))
                }
                _ => String::new(),
            },
        }
    }
}

const fn basis_word(basis: Basis) -> &'static str {
    match basis {
        Basis::FullText => "the full text",
        Basis::Abstract => "the abstract",
        Basis::AuthorsCode => "the authors’ code",
        Basis::ThirdPartyCode => "third-party code",
        Basis::Derived => "our derivation",
        Basis::Recalled => "a language model’s memory of the paper",
    }
}
