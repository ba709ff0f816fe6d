//! Counts over all papers, for the index and the README's limits.

use harness_core::claims::{Holds, Verdict};
use harness_core::manifest::Setting;

use crate::results::TypedResults;

/// Returns sentences that count the statements by setting, and the main claims that were revised.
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
    format!(
        "Of {total} statements, {as_published} ran in the authors' own setting, {} ran in ours, and {} were not \
         tested.\nWe revised {revised} of {claims} main claims after seeing their first results.",
        tested - as_published,
        total - tested,
    )
}

/// Counts the papers with a positive answer in which a claim that failed no longer decides a statement.
pub(super) fn after_a_failure(papers: &[TypedResults<'_>], answer: Holds) -> usize {
    let has_failure = |results: &&TypedResults<'_>| {
        let conclusion = results.conclusion();
        let set_aside = [
            conclusion.superseded,
            conclusion.withdrawn,
            conclusion.detached,
        ]
        .concat();
        let mut findings = set_aside.iter().filter_map(|id| results.finding(id));
        conclusion.answer == answer
            && answer >= Holds::YesInTheseTests
            && findings.any(|finding| finding.verdict == Verdict::NotReproduced)
    };
    papers.iter().filter(has_failure).count()
}
