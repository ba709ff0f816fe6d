//! Counts over all papers, for the index and the README's limits.

use harness_core::claims::{Holds, Verdict};
use harness_core::manifest::{HeldOut, Setting};

use super::card::after_failures;
use crate::held_out::Summary;
use crate::results::TypedResults;

/// Returns list items that count the statements by setting, the revised main claims and the held-out problems.
pub(super) fn limits(papers: &[TypedResults<'_>]) -> String {
    let conclusions: Vec<_> = papers.iter().map(TypedResults::conclusion).collect();
    let statements = conclusions
        .iter()
        .flat_map(|conclusion| &conclusion.statements);
    let tested = statements
        .clone()
        .filter(|judged| judged.verdict != Verdict::Untested);
    let as_published = tested
        .clone()
        .filter(|judged| judged.statement.setting == Some(Setting::Authors))
        .count();
    let (total, tested) = (statements.count(), tested.count());

    let main = conclusions.iter().map(|conclusion| &conclusion.main);
    let revised: usize = main.clone().map(|counts| counts.revised.len()).sum();
    let claims: usize = main.map(harness_core::claims::Counts::total).sum();
    let setting = match as_published {
        0 => "none".to_owned(),
        count => format!("only {count}"),
    };
    let mut items = vec![
        format!(
            "We tested {tested} of the papers' {total} main results, but {setting} exactly in the authors' own setting."
        ),
        format!(
            "We defined {claims} tests of the main results, and changed {revised} after seeing their first results."
        ),
    ];

    let held_out = papers.iter().filter_map(TypedResults::held_out);
    let entries: Vec<_> = held_out.flat_map(|summary| summary.entries).collect();
    if !entries.is_empty() {
        let mut all = Summary::new(HeldOut::default(), None);
        all.entries = entries;
        items.push(format!(
            "We also tried {} new problems with the finished tests: {}.",
            all.entries.len(),
            all.counts()
        ));
    }
    format!("- {}", items.join("\n- "))
}

/// Counts the papers with this answer in which a failed test no longer counts.
pub(super) fn after_a_failure(papers: &[TypedResults<'_>], answer: Holds) -> usize {
    let has_failure = |results: &&TypedResults<'_>| {
        results.conclusion().answer == answer && !after_failures(results).is_empty()
    };
    papers.iter().filter(has_failure).count()
}

/// Says in how many papers a second run gave the same results, and names the others; empty if none had one.
pub(super) fn confirmations(papers: &[TypedResults<'_>]) -> String {
    let (mut same, mut changed, mut incomplete) = (0, Vec::new(), Vec::new());
    for results in papers {
        let statements = results.conclusion().statements;
        let tested = statements
            .iter()
            .filter(|judged| judged.verdict != Verdict::Untested);
        let runs: Vec<_> = tested.map(|judged| judged.runs).collect();
        let slug = results.manifest.paper.slug.as_str();
        if runs.iter().flatten().any(|[first, second]| first != second) {
            changed.push(slug);
        } else if runs.contains(&None) {
            incomplete.push(slug);
        } else if !runs.is_empty() {
            same += 1;
        }
    }
    if same + changed.len() == 0 {
        return String::new();
    }

    let noun = if same == 1 { "paper" } else { "papers" };
    let mut sentences = vec![format!(
        "With the tests frozen, a second run on new seeds gave the same results for {same} {noun}."
    )];
    for (slugs, start) in [
        (
            changed,
            "It changed a result, which we call inconclusive, for",
        ),
        (incomplete, "It is missing or incomplete for"),
    ] {
        if !slugs.is_empty() {
            sentences.push(format!("{start} {}.", slugs.join(", ")));
        }
    }
    sentences.join(" ")
}
