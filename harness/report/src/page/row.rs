//! A statement's row on a paper's page: its result, its numbers with their thresholds, and the links to its tests.

use harness_core::claims::{JudgedStatement, Kind, PartState, Verdict};
use harness_core::manifest::{Quantity, Sentence};
use minijinja::{Value, context};

use super::failures::{cause, deciding_test};
use super::statements::{StatementRow, join_phrases};
use super::text::symbol;
use super::words::{fill_in_intervals, shared_criterion};
use crate::results::Results;
use crate::templates::escape_markdown;

/// The number of tests that a row links if it quotes none.
const MAX_LINKS: usize = 3;

/// Returns the template data of a statement.
pub(super) fn row_view(results: &Results<'_>, row: &StatementRow) -> Value {
    let judged = &row.judged;
    let statement = &judged.statement;
    let has_prose = results.manifest.paper.explanation.has_prose();

    let numbers = describe(results, row, deciding_state(judged));
    let mut text = match label(judged) {
        None => numbers,
        Some(label) if numbers.is_empty() => label.to_owned(),
        Some(label) if numbers.starts_with(char::is_uppercase) => format!("{label}. {numbers}"),
        Some(label) => format!("{label}: {numbers}"),
    };
    if !text.is_empty() && !text.ends_with(['.', '?', '!']) {
        text.push('.');
    }

    context! {
        says => escape_markdown(statement.says.trim_end_matches('.')),
        is_central => statement.is_central,
        // A manifest that was written for this page has the published number in `says`.
        published => (!has_prose).then(|| escape_markdown(&statement.published)),
        sign => symbol(Kind::Headline, judged.verdict),
        measured => text,
        tests => test_links(results, row),
    }
}

/// Returns the words that precede a row's numbers; `None` if it simply held.
const fn label(judged: &JudgedStatement) -> Option<&'static str> {
    Some(match judged.verdict {
        Verdict::Reproduced if judged.is_partial => "Held as far as tested",
        Verdict::Reproduced => return None,
        Verdict::NotReproduced => "Failed",
        Verdict::Inconclusive => "Inconclusive",
        Verdict::Untested if judged.has_failed_substitute => {
            "Not tested, and our substitute failed"
        }
        Verdict::Untested => "Not tested",
    })
}

/// Returns the state of the tests whose thresholds explain a row's result.
const fn deciding_state(judged: &JudgedStatement) -> Option<PartState> {
    match judged.verdict {
        Verdict::Reproduced => Some(PartState::Met),
        Verdict::Inconclusive => Some(PartState::Undecided),
        Verdict::Untested if !judged.has_failed_substitute => None,
        Verdict::NotReproduced | Verdict::Untested => Some(PartState::Missed),
    }
}

/// Returns this run's numbers of a statement in Markdown, those of a failure first, or the reason why it has none.
/// The numbers of tests in this `state` are followed by their thresholds.
pub(super) fn describe(
    results: &Results<'_>,
    row: &StatementRow,
    state: Option<PartState>,
) -> String {
    let judged = &row.judged;
    let statement = &judged.statement;
    let tests = results.tests_of(statement);

    let mut measured = if statement.measured.is_empty() {
        deciding_tests(results, &statement.claims)
    } else {
        let mut previous = None;
        let phrases = statement.measured.iter().map(|phrase| {
            with_thresholds(results, phrase, |sentence| {
                let criterion = shared_criterion(results, sentence, &tests, state?)?;
                // Consecutive sentences with the same threshold name it once.
                let is_new = previous.replace(criterion.clone()).as_ref() != Some(&criterion);
                is_new.then_some(criterion)
            })
        });
        let phrases: Vec<_> = phrases.collect();
        let cause = cause(results, judged, phrases.iter().any(Option::is_some));
        let phrases = cause.failure_first(results, statement, phrases);
        cause.test.into_iter().chain(phrases).collect()
    };
    if measured.is_empty() && judged.at_full_size.is_none() {
        measured.push(row.measured.clone());
    }
    escape_markdown(&join_phrases(&measured))
}

/// Fills in a phrase, and adds the threshold of each sentence that has one; `None` if a number was not measured.
fn with_thresholds(
    results: &Results<'_>,
    phrase: &Sentence,
    mut threshold: impl FnMut(&Sentence) -> Option<String>,
) -> Option<String> {
    let sentences = phrase.resolved(results.manifest).sentences();
    let filled = sentences.iter().map(|one| fill_in_intervals(results, one));
    let filled: Vec<String> = filled.collect::<Option<_>>()?;

    let mut texts = Vec::new();
    for (index, (sentence, text)) in sentences.iter().zip(&filled).enumerate() {
        let (text, bare) = (text.trim(), text.trim().trim_end_matches('.'));
        texts.push(match threshold(sentence) {
            Some(criterion) => format!("{bare}. The test {criterion}."),
            None if index + 1 == filled.len() => bare.to_owned(),
            None => text.to_owned(),
        });
    }
    Some(texts.join(" "))
}

/// Describes the test that decides each of these claims, the failed ones first.
fn deciding_tests(results: &Results<'_>, ids: &[String]) -> Vec<String> {
    let tested = results
        .judged()
        .filter(|(claim, finding)| ids.contains(&claim.id) && finding.verdict != Verdict::Untested);
    let mut tested: Vec<_> = tested.collect();
    tested.sort_by_key(|(_, finding)| finding.verdict != Verdict::NotReproduced);
    let tests = tested.into_iter();
    tests
        .filter_map(|(claim, finding)| deciding_test(results.manifest, claim, finding))
        .collect()
}

/// Links the tests that explain why a statement did not hold and those that it quotes, or else the first that ran.
pub(super) fn test_links(results: &Results<'_>, row: &StatementRow) -> String {
    let statement = &row.judged.statement;
    let tests = results.tests_of(statement);
    let mut ids: Vec<&str> = row.causes.iter().map(String::as_str).collect();
    if row.judged.verdict == Verdict::Inconclusive {
        ids.extend(tests.iter().copied().filter(|id| {
            let first = results.finding(id).map(|finding| finding.verdict);
            let mut verdicts = first.into_iter().chain(results.evidence.second_verdict(id));
            verdicts
                .any(|verdict| matches!(verdict, Verdict::Inconclusive | Verdict::NotReproduced))
        }));
    }

    let phrases = &statement.measured;
    for quantity in phrases.iter().flat_map(Sentence::quantities) {
        if let Quantity::Estimate { claim, .. } = quantity
            && tests.contains(&claim.as_str())
        {
            ids.push(claim);
        }
    }
    if ids.is_empty() {
        let has_run = |id: &&str| results.finding(id).is_some_and(|it| !it.parts.is_empty());
        ids.extend(tests.iter().copied().filter(has_run).take(MAX_LINKS));
    }

    let mut links = Vec::new();
    for (index, id) in ids.iter().enumerate() {
        if !ids[..index].contains(id) {
            links.push(format!("[{}](claims/{id}.md)", links.len() + 1));
        }
    }
    match links.len() {
        0 => String::new(),
        1 => format!("[Test](claims/{}.md)", ids[0]),
        _ => format!("Tests: {}", links.join(", ")),
    }
}
