//! The items of the section "How far to trust this" on a paper's page.

use harness_core::claims::{Basis, Conclusion, JudgedStatement, MainTests, Verdict};
use harness_core::manifest::Statement;

use super::paper::sources;
use super::text::{self, list};
use crate::held_out::{Entry, Summary};
use crate::reservations::{
    changed_failures, has_successor, set_aside_confirmations, set_aside_failures,
};
use crate::results::Results;
use crate::templates::{escape_literal, escape_markdown};

/// The number of reasons that may follow a judgement.
const MAX_REASONS: usize = 5;

/// Returns the items in Markdown: the sources, the manifest's `limits`, the changes to the tests, and their repetition.
/// After a judgement, only the first `limits` find a place.
pub(super) fn trust(results: &Results<'_>, limits: &[String]) -> Vec<String> {
    let conclusion = results.conclusion();
    let discrepancies = results.discrepancies().into_iter();
    let discrepancies = discrepancies.map(|text| escape_markdown(&text));
    let sources = paragraph(describe_sources(results).into_iter().chain(discrepancies));

    let changes = [
        revisions(results),
        loosenings(results, &conclusion),
        demotions(results, &conclusion),
        repetitions(results),
    ];
    let changes = paragraph(changes.into_iter().flatten());
    let second_run = second_run(&conclusion, changes.is_some());
    let history = match held_out(results, &conclusion) {
        Some(problems) => [changes, paragraph(second_run.into_iter().chain([problems]))],
        None => [paragraph(changes.into_iter().chain(second_run)), None],
    };
    let history: Vec<String> = history.into_iter().flatten().collect();

    let room = if results.manifest.paper.explanation.trust.is_empty() {
        limits.len()
    } else {
        MAX_REASONS - usize::from(sources.is_some()) - history.len()
    };
    let limits = limits.iter().take(room).cloned();
    sources.into_iter().chain(limits).chain(history).collect()
}

fn paragraph(sentences: impl Iterator<Item = String>) -> Option<String> {
    sentences.reduce(|text, next| format!("{text} {next}"))
}

fn describe_sources(results: &Results<'_>) -> Option<String> {
    let basis = &results.manifest.paper.basis;
    let sources = sources(results.manifest);
    let read = sources.iter().filter(|source| text::is_read(**source));
    let read: Vec<String> = read
        .map(|source| match source {
            Basis::ThirdPartyCode => text::basis(&[*source]),
            _ => format!("the {}", text::basis(&[*source])),
        })
        .collect();

    let mut sentences = match (read.is_empty(), basis.contains(&Basis::FullText)) {
        (true, _) if basis.is_empty() && sources.is_empty() => return None,
        (true, _) => "We read nothing of the paper itself.".to_owned(),
        (false, true) => format!("We read {}.", list(&read)),
        (false, false) => format!("We read {}, but not the full text.", list(&read)),
    };
    if sources.contains(&Basis::Recalled) {
        sentences.push_str(
            " Some details rest on a language model’s memory of the paper, which may be wrong.",
        );
    }
    Some(sentences)
}

fn revisions(results: &Results<'_>) -> Option<String> {
    let main = MainTests::new(results.manifest, &results.evidence).all();
    let subject = match (main.revised, main.total) {
        (0, _) => return None,
        (_, 1) => "our main test after seeing how it".to_owned(),
        (n, total) if n == total => format!("each of our {n} main tests after seeing how it"),
        (n, total) => format!("{n} of our {total} main tests after seeing how they"),
    };
    Some(format!(
        "We changed {subject} came out, which can make a pass easier."
    ))
}

fn loosenings(results: &Results<'_>, conclusion: &Conclusion) -> Option<String> {
    let ids = changed_failures(results, conclusion);
    let links = list(ids.iter().map(|id| format!("[{id}](claims/{id}.md)")));
    let changed = match ids.len() {
        0 => return None,
        1 => format!("test {links} after it"),
        _ => format!("tests {links} after they"),
    };
    Some(format!("We changed the {changed} had failed."))
}

fn demotions(results: &Results<'_>, conclusion: &Conclusion) -> Option<String> {
    let mut failed = set_aside_failures(results, conclusion);
    // A reclassified claim can still make its row fail.
    let rows = conclusion.statements.iter();
    for row in rows.filter(|row| row.verdict == Verdict::NotReproduced) {
        failed
            .retain(|id| !row.statement.claims.contains(id) || conclusion.superseded.contains(id));
    }
    let replaced = failed.iter().filter(|id| has_successor(results, id));
    let verb = match replaced.count() {
        0 => "removed",
        count if count == failed.len() => "replaced",
        _ => "replaced or removed",
    };
    match failed.len() {
        0 => None,
        1 => Some(format!("We {verb} one test that had failed.")),
        count => Some(format!("We {verb} {count} tests that had failed.")),
    }
}

fn repetitions(results: &Results<'_>) -> Option<String> {
    let ids = list(set_aside_confirmations(results));
    (!ids.is_empty()).then(|| format!("We set aside an inconclusive run of {ids} on new seeds."))
}

fn second_run(conclusion: &Conclusion, has_changes: bool) -> Option<String> {
    rows(conclusion, |judged| judged.runs.is_some())?;
    let start = if has_changes {
        "After the last change, we"
    } else {
        "We"
    };
    let outcome = match rows(conclusion, |judged| judged.disagreement().is_some()) {
        Some(rows) => format!(". The two runs disagreed on {rows}, which we call inconclusive"),
        None => ", and no outcome in the table changed".to_owned(),
    };
    let mut sentences = format!("{start} repeated the tests on new seeds{outcome}.");

    let is_open =
        |judged: &JudgedStatement| judged.runs.is_none() && judged.verdict != Verdict::Untested;
    if let Some(rows) = rows(conclusion, is_open) {
        sentences.extend([" That run did not cover ", &rows, "."]);
    }
    Some(sentences)
}

/// Links a count of held-out problems, as in `6 new problems`.
fn new_problems(count: usize) -> String {
    let plural = if count == 1 { "" } else { "s" };
    format!("{count} [new problem{plural}](evidence.md#held-out-problems)")
}

fn held_out(results: &Results<'_>, conclusion: &Conclusion) -> Option<String> {
    let mut summary = results.held_out()?;
    let declared = summary.entries.len();
    if declared == 0 {
        return Some("We did not try the finished tests on any new problem.".to_owned());
    }

    summary.entries.retain(|entry| !entry.runs.is_empty());
    let count = declared - summary.entries.len();
    let verb = if count == 1 { "has" } else { "have" };
    let problems = new_problems(count);
    let pending = (count > 0).then(|| format!("We declared {problems} that {verb} not run yet."));
    let tested =
        (!summary.entries.is_empty()).then(|| tested_problems(results, conclusion, &summary));
    paragraph(tested.into_iter().chain(pending))
}

/// Says which results ran on these held-out problems, and with what outcome.
fn tested_problems(results: &Results<'_>, conclusion: &Conclusion, summary: &Summary) -> String {
    let problems = summary
        .entries
        .iter()
        .filter_map(|entry| entry.declared.as_ref());
    // A claim that decides several rows vouches for only one of them, preferably the central one.
    let statement_of = |claim: &str| {
        let statements = results.manifest.statements.iter();
        statements
            .filter(|statement| statement.lineages().concat().contains(&claim))
            .min_by_key(|statement| !statement.is_central)
    };
    let mut tested: Vec<&Statement> = Vec::new();
    let mut has_others = false;
    for problem in problems {
        let before = tested.len();
        tested.extend(
            problem
                .tests
                .iter()
                .filter_map(|test| statement_of(&test.claim)),
        );
        has_others |= tested.len() == before;
    }

    let is_tested = |judged: &JudgedStatement| tested.iter().any(|one| **one == judged.statement);
    let mut subject = match rows(conclusion, is_tested) {
        Some(rows) if has_others => format!("{rows} or results outside the table"),
        Some(rows) => rows,
        None => "other results".to_owned(),
    };
    if summary.has_stand_ins {
        subject.insert_str(0, "our substitutes for ");
    }
    let has_passed = |it: &Entry| it.outcome() == Some(Verdict::Reproduced) && !it.is_corrected();
    let outcome = match &summary.entries[..] {
        all @ [_, _, ..] if all.iter().all(has_passed) => ", and all passed".to_owned(),
        _ => format!(": {}", summary.counts()),
    };
    let problems = new_problems(summary.entries.len());
    let mut sentences = format!("We also tested {subject} on {problems}{outcome}.");

    for (has_passed, start) in [
        (false, " The test failed on "),
        (true, " Before the correction, the test failed on "),
    ] {
        let failed = summary
            .entries
            .iter()
            .filter(|entry| entry.failure().is_some() && entry.is_corrected() == has_passed);
        let names = list(failed.map(|entry| format!("“{}”", escape_literal(&entry.name))));
        if !names.is_empty() {
            sentences.extend([start, &names, "."]);
        }
    }
    sentences
}

/// Names some rows of the table, as in `the table’s first and third results`; `None` if there are none.
fn rows(conclusion: &Conclusion, is_named: impl Fn(&JudgedStatement) -> bool) -> Option<String> {
    const ORDINALS: [&str; 5] = ["first", "second", "third", "fourth", "fifth"];

    let all = conclusion.statements.iter().enumerate();
    let named: Vec<_> = all.filter(|(_, judged)| is_named(judged)).collect();
    let ordinals = list(named.iter().map(|(index, _)| match ORDINALS.get(*index) {
        Some(name) => (*name).to_owned(),
        None => format!("{}th", index + 1),
    }));
    Some(match named[..] {
        [] => return None,
        [(_, only)] if only.statement.is_central => "the main result".to_owned(),
        _ if named.len() == conclusion.statements.len() => "every result".to_owned(),
        [_] => format!("the table’s {ordinals} result"),
        _ => format!("the table’s {ordinals} results"),
    })
}
