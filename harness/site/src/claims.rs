//! The page that lists all claims, with the data that its search and filters use.

use std::collections::BTreeSet;

use anyhow::Result;
use harness_core::Size;
use harness_core::claims::{Basis, Claim, Kind, Verdict};
use harness_report::{
    IndexEntry, OtherSeeds, Results, SecondRun, claim_terms, kind_word,
    seen as describe_measurement, statement, symbol, verdict_word,
};
use minijinja::Environment;
use minijinja::value::Serde;
use serde::Serialize;

use crate::markdown::{self, Page};
use crate::{Paper, marks};

const WORST_FIRST: [Verdict; 4] = [
    Verdict::NotReproduced,
    Verdict::Inconclusive,
    Verdict::Untested,
    Verdict::Reproduced,
];

/// The template data of the list and its filters.
#[derive(Serialize)]
struct ListView<'a> {
    rows: Vec<&'a ClaimRow<'a>>,
    sizes: Vec<FilterOption>,
    slugs: BTreeSet<&'a str>,
    verdicts: [&'static str; 4],
    kinds: [FilterOption; 4],
    bases: Vec<FilterOption>,
}

/// A claim with its verdict in each run.
#[derive(Debug, Serialize)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "the template shows each mark"
)]
pub(crate) struct ClaimRow<'a> {
    paper: &'a str,
    title: &'a str,
    id: &'a str,
    /// The folder of the paper's largest report.
    report: String,
    says: String,
    /// Its words in the search index.
    pub(crate) terms: String,
    is_revised: bool,
    is_withdrawn: bool,
    is_misread: bool,
    has_misread_test: bool,
    /// The claim that superseded it.
    successor: Option<&'a str>,
    kind: &'static str,
    kind_word: &'static str,
    basis: Vec<&'static str>,
    verdicts: Vec<RunVerdict>,
    /// Whether the sizes disagree. A smaller size that does not test the claim has no opinion.
    differs: bool,
    /// Whether it is withdrawn or superseded, its worst verdict and its kind, for sorting.
    #[serde(skip)]
    rank: (bool, Option<usize>, Kind),
}

/// A verdict in one run: the report of a size, or the second run at full size.
#[derive(Debug, Serialize)]
struct RunVerdict {
    size: &'static str,
    size_word: &'static str,
    is_second_run: bool,
    /// Whether this size leaves the claim to a larger one. Its verdict then counts only if the reader selects the size.
    is_deferred: bool,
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

/// Renders the list of claims. The page links to each claim in its paper's largest report.
pub(crate) fn page(templates: &Environment<'_>, papers: &[Paper<'_>]) -> Result<Page> {
    let mut rows: Vec<&ClaimRow<'_>> = papers.iter().flat_map(|paper| &paper.claims).collect();
    rows.sort_by_key(|row| row.rank);
    let links = rows
        .iter()
        .map(|row| format!("{}/claims/{}.md", row.report, row.id))
        .collect();

    let kinds = Kind::ALL.map(|kind| FilterOption {
        value: kind.name(),
        word: kind_word(kind),
    });
    let view = ListView {
        sizes: size_options(&rows),
        slugs: rows.iter().map(|row| row.paper).collect(),
        verdicts: WORST_FIRST.map(Verdict::name),
        kinds,
        bases: basis_options(&rows),
        rows,
    };
    Ok(Page {
        title: "All claims".to_owned(),
        html: templates.get_template("claims.html")?.render(Serde(view))?,
        links,
    })
}

/// Lists the sizes at which some claim has a verdict.
fn size_options(rows: &[&ClaimRow<'_>]) -> Vec<FilterOption> {
    let verdicts = || rows.iter().flat_map(|row| &row.verdicts);
    Size::ALL
        .into_iter()
        .filter(|size| verdicts().any(|verdict| verdict.size == size.name()))
        .map(|size| FilterOption {
            value: size.name(),
            word: size.word(),
        })
        .collect()
}

/// Lists the sources on which some claim rests.
fn basis_options(rows: &[&ClaimRow<'_>]) -> Vec<FilterOption> {
    Basis::ALL
        .into_iter()
        .filter(|basis| rows.iter().any(|row| row.basis.contains(&basis.name())))
        .map(|basis| FilterOption {
            value: basis.name(),
            word: basis_word(basis),
        })
        .collect()
}

impl<'a> ClaimRow<'a> {
    /// Returns `None` if the paper has no report.
    pub(crate) fn new(paper: &IndexEntry<'a>, claim: &'a Claim) -> Option<Self> {
        let manifest = paper.manifest;
        let (&largest, largest_results) = paper.results.last_key_value()?;
        let mut verdicts: Vec<RunVerdict> = paper
            .results
            .values()
            .map(|results| RunVerdict::of_report(results, claim, largest))
            .collect();
        let differs = counted(&verdicts).len() > 1;

        let second = largest_results.differing_second_run(claim);
        verdicts.extend(second.map(|run| RunVerdict::of_second_run(claim, &run)));
        let counted = counted(&verdicts);
        let worst = WORST_FIRST
            .iter()
            .position(|verdict| counted.contains(verdict.name()));

        let is_withdrawn = claim.withdrawn.is_some();
        let successor = claim
            .superseded_by
            .as_ref()
            .and_then(|id| manifest.claim(id));

        Some(Self {
            rank: (is_withdrawn || successor.is_some(), worst, claim.kind),
            report: format!("reports/{largest}/{}", manifest.paper.slug),
            is_withdrawn,
            is_misread: claim.misread.is_some(),
            has_misread_test: !claim.misread_tests.is_empty(),
            successor: successor.map(|other| &*other.id),
            paper: &manifest.paper.slug,
            title: &manifest.paper.title,
            id: &claim.id,
            says: markdown::line(&statement(claim)),
            terms: claim_terms(manifest, claim),
            is_revised: claim.is_revised(),
            kind: claim.kind.name(),
            kind_word: kind_word(claim.kind),
            basis: claim.basis.iter().map(|basis| basis.name()).collect(),
            differs,
            verdicts,
        })
    }
}

/// Returns the distinct verdicts of the runs that do not leave a claim to a larger size.
fn counted(runs: &[RunVerdict]) -> BTreeSet<&'static str> {
    let runs = runs.iter().filter(|run| !run.is_deferred);
    runs.map(|run| run.verdict).collect()
}

impl RunVerdict {
    /// Creates a verdict of a first run. `seen` is the deciding measurement in Markdown.
    fn new(size: Size, claim: &Claim, verdict: Verdict, seen: &str) -> Self {
        Self {
            size: size.name(),
            size_word: size.word(),
            is_second_run: false,
            is_deferred: false,
            verdict: verdict.name(),
            word: verdict_word(claim.kind, verdict),
            mark: marks::icon(symbol(claim.kind, verdict)),
            flips: None,
            seen: match verdict {
                Verdict::Reproduced => String::new(),
                _ => markdown::line(seen),
            },
        }
    }

    fn of_report(results: &Results<'_>, claim: &Claim, largest: Size) -> Self {
        let (size, finding) = (results.size, results.finding(&claim.id));
        let verdict = finding.map_or(Verdict::Untested, |finding| finding.verdict);
        let seen = finding.map(|finding| describe_measurement(results.manifest, claim, finding));
        let seeds = finding
            .and_then(|finding| finding.under_other_seeds)
            .filter(|seeds| seeds.size == size && seeds.is_fragile());
        Self {
            is_deferred: verdict == Verdict::Untested && size != largest,
            flips: seeds.map(|OtherSeeds { flips, seeds, .. }| format!("{flips} of {seeds}")),
            ..Self::new(size, claim, verdict, &seen.unwrap_or_default())
        }
    }

    fn of_second_run(claim: &Claim, run: &SecondRun) -> Self {
        Self {
            is_second_run: true,
            ..Self::new(Size::Paper, claim, run.verdict, &run.seen)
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
