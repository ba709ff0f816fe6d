//! Counts over all papers, for the index and the README's limits.

use std::collections::BTreeMap;

use harness_core::claims::{Basis, Holds, MainTests, Revised, Verdict};
use harness_core::manifest::{Manifest, Setting};
use minijinja::{Value, context};

use super::BeforeReading;
use crate::held_out::Summary;
use crate::page::{is_matched, sources};
use crate::published::{count_agreements, noun};
use crate::results::Results;

/// Returns the counts of sources, statements, main claims, published numbers, second runs and held-out problems.
pub(super) fn counts(papers: &[&Results<'_>], before_reading: &BeforeReading) -> Value {
    let conclusions: Vec<_> = papers.iter().map(|results| results.conclusion()).collect();
    let statements = conclusions
        .iter()
        .flat_map(|conclusion| &conclusion.statements);
    let tested = statements
        .clone()
        .filter(|judged| judged.verdict != Verdict::Untested);
    let as_published = tested
        .clone()
        .map(|judged| &judged.statement)
        .filter(|one| one.setting == Some(Setting::Authors) || !one.authors_claims.is_empty());
    let with_own_tests = as_published.clone().filter(|one| {
        let is_own = |id: &String| !one.authors_claims.contains(id);
        one.setting != Some(Setting::Authors) && one.claims.iter().any(is_own)
    });

    let resting_on = |basis: Basis| {
        let all = papers.iter().map(|results| sources(results.manifest));
        all.filter(|sources| sources.contains(&basis)).count()
    };
    let mut matches = Vec::new();
    for results in papers {
        let rows = results.manifest.published.iter();
        matches.extend(rows.filter_map(|row| is_matched(results, row)));
    }

    let figures: Vec<_> = papers
        .iter()
        .flat_map(|results| results.repeated_figures())
        .collect();

    context! {
        figures => figures.len(),
        figure_noun => noun(&figures),
        figure_results => count_agreements(&figures),
        papers => papers.len(),
        full_texts => resting_on(Basis::FullText),
        read_later => before_reading.counts(papers),
        recalled => resting_on(Basis::Recalled),
        results => statements.count(),
        tested => tested.count(),
        with_own_tests => with_own_tests.count(),
        as_published => as_published.count(),
        compared => matches.len(),
        matched => matches.iter().filter(|is_matched| **is_matched).count(),
        ..context! { ..main_tests(papers), ..second_runs(papers), ..problems(papers) }
    }
}

/// Returns whether we have read the paper itself.
pub(super) fn has_full_text(manifest: &Manifest) -> bool {
    manifest.paper.basis.contains(&Basis::FullText)
}

/// Returns whether a paper names its sources, and its own text is not among them.
pub(crate) fn is_unread(manifest: &Manifest) -> bool {
    let paper = &manifest.paper;
    !(paper.is_benchmark || paper.basis.is_empty() || has_full_text(manifest))
}

/// Names an answer, with its reservations.
pub(super) fn answer_name(answer: Holds, is_plain: bool) -> String {
    let reserved = if is_plain { "" } else { ", with reservations" };
    format!("{}{reserved}", answer.name())
}

/// Counts the revised main claims: in all, in the authors' experiments, and among our own and the retired ones.
fn main_tests(papers: &[&Results<'_>]) -> Value {
    let (mut authors, mut own) = (Revised::default(), Revised::default());
    for results in papers {
        let counts = MainTests::new(results.manifest, &results.evidence);
        authors = authors + counts.authors;
        own = own + counts.own;
    }

    let view = |Revised { revised, total }| context! { revised, total };
    context! { main_tests => view(authors + own), authors_tests => view(authors), own_tests => view(own) }
}

/// Counts the papers whose second run gave the same results, and names the others.
fn second_runs(papers: &[&Results<'_>]) -> Value {
    let (mut changed, mut incomplete) = (Vec::new(), Vec::new());
    let mut same = 0_usize;
    for results in papers {
        let statements = results.conclusion().statements;
        let tested = statements
            .iter()
            .filter(|judged| judged.verdict != Verdict::Untested);
        let runs: Vec<_> = tested.map(|judged| judged.runs).collect();
        let slug = results.manifest.paper.slug.clone();
        if runs.iter().flatten().any(|[first, second]| first != second) {
            changed.push(slug);
        } else if runs.contains(&None) {
            incomplete.push(slug);
        } else if !runs.is_empty() {
            same += 1;
        }
    }
    context! { same, changed, incomplete }
}

/// Counts the held-out problems that have run.
fn problems(papers: &[&Results<'_>]) -> Value {
    let held_out = papers.iter().filter_map(|results| results.held_out());
    let mut all = Summary::new(&[], &[], None);
    all.entries = held_out.flat_map(|summary| summary.entries).collect();
    all.entries.retain(|entry| !entry.runs.is_empty());
    context! {
        problems => all.entries.len(),
        failed => all.entries.iter().filter(|one| one.has_failed()).count(),
        outcomes => all.counts(),
    }
}

/// Returns the index's legend: each answer, the best first, with its number of papers. The answers other than a Yes
/// are listed even if no paper has them.
pub(super) fn legend(papers: &[&Results<'_>]) -> Value {
    let always = [
        Holds::Undecided,
        Holds::Partly,
        Holds::No,
        Holds::NotTestedAsPublished,
    ];
    let mut counts = BTreeMap::from(always.map(|answer| ((answer, true), 0_usize)));
    for results in papers {
        let is_plain = results.reservations().is_empty();
        *counts
            .entry((results.conclusion().answer, is_plain))
            .or_default() += 1;
    }

    let rows = counts.into_iter().rev().map(|((answer, is_plain), count)| {
        let (sign, meaning) = match answer {
            _ if !is_plain => (
                "☑️",
                "The final tests passed, but an earlier test or a new problem failed.",
            ),
            Holds::Yes => (
                "✅",
                "Every result held in the paper's own experiments or constructions.",
            ),
            Holds::YesOnSmallerProblems | Holds::YesInTheseTests => {
                ("✅", "Every result that we tested held.")
            }
            Holds::Undecided => ("❔", "A result is inconclusive, or most were not tested."),
            Holds::Partly => ("⚠️", "A result failed, but not the main one."),
            Holds::No => ("❌", "The main result failed."),
            Holds::NotTestedAsPublished => ("➖", "We could not test the main result."),
            Holds::NotTested => ("➖", "No main claim was tested."),
        };
        context! { answer => format!("{sign} {}", answer_name(answer, is_plain)), count, meaning }
    });
    rows.collect()
}
