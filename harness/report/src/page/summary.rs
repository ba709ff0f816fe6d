//! The template data of the short page of a paper with statements.

use harness_core::Size;
use harness_core::claims::{Claim, Holds, Kind, Verdict};
use harness_core::manifest::Prose;
use minijinja::{Value, context};

use super::example::{link_sources, unlink_manual};
use super::failures::{cause, failed_self_tests};
use super::prose::at_full_size;
use super::statements::{StatementRow, join_phrases};
use super::text::symbol;
use super::trust::trust;
use super::{Origin, front_figures};
use crate::command::Command;
use crate::results::{TypedResults, file_stem};
use crate::templates::escape_markdown;

/// Returns the template data of the page; every text is Markdown.
///
/// The box, the table and the figures show these results, and take what they lack from the full-size report. The other
/// text was written about the full-size results, so it quotes only those, if there is a current report.
pub(super) fn summary_view(results: &TypedResults<'_>, origin: &Origin) -> Value {
    let annotations = results.manifest.annotations();
    let explanation = &annotations.explanation;
    let own = results.prose();
    let full = explanation.full_size.as_ref();
    let text = full.unwrap_or(&own);

    let statements = results.statements();
    let unconfirmed = unconfirmed_failures(results, &statements);
    let has_passed =
        |claim: &&Claim| annotations.second_run.get(&claim.id) == Some(&Verdict::Reproduced);
    let is_contradicted = unconfirmed.iter().any(has_passed);
    let result = box_result(&own, full).filter(|_| !is_contradicted);
    let conclusion = results.conclusion();
    // The manifest's own words can describe only the failures that its author knew.
    let is_described = !explanation.result.is_empty() && result.is_some() && unconfirmed.is_empty();

    let is_committed = origin.method.starts_with("../../../docs");
    let program = Command::parse(&origin.command).program();
    let localise = |text: &str| {
        let text = text.replace("just reproduce ", &format!("{program} "));
        if is_committed && program == "cargo reproduce" {
            text
        } else {
            unlink_manual(&text)
        }
    };
    let linked = link_sources(&text.try_it, &explanation.algorithm).filter(|_| is_committed);
    let discussion = localise(&format!("\n{}", text.discussion));
    let (remarks, sections) =
        discussion.split_at(discussion.find("\n## ").unwrap_or(discussion.len()));

    let rows = statements.iter().enumerate();
    let has_full_size = origin.also == Some(Size::Paper);
    context! {
        result,
        failures => (!is_described).then(|| escape_markdown(&conclusion.failures())),
        is_contradicted,
        is_scope_first => conclusion.answer == Holds::NotTestedAsPublished,
        figures => figures_view(results, &own, full.filter(|_| has_full_size), &unconfirmed),
        method_heading => escape_markdown(&explanation.method_heading),
        why => localise(&text.why),
        rows => rows.map(|(index, row)| row_view(results, index, row, &own, full)).collect::<Value>(),
        has_discussion => !explanation.discussion.is_empty(),
        has_prose => explanation.has_prose(),
        quotes_full_size => full.is_some(),
        is_full_size_stale => annotations.is_full_size_stale,
        has_gaps => text.has_gaps,
        remarks => remarks.trim(),
        sections => sections.trim(),
        trust => trust(results, &text.limits).iter().map(|item| localise(item)).collect::<Value>(),
        try_it => localise(linked.as_ref().unwrap_or(&text.try_it)),
        links_source => linked.is_some(),
    }
}

/// Returns the claims that made a statement fail in this run, unless the manifest or the second run records that failure.
fn unconfirmed_failures<'a>(results: &TypedResults<'a>, rows: &[StatementRow]) -> Vec<&'a Claim> {
    let annotations = results.manifest.annotations();
    let failed = rows.iter().map(|row| &row.judged).filter(|judged| {
        let has_failed = judged.verdict == Verdict::NotReproduced || judged.has_failed_substitute;
        has_failed && judged.at_full_size.is_none()
    });
    let second = |id: &str| annotations.second_run.get(id).copied();
    let ids: Vec<&str> = failed
        .flat_map(|judged| {
            let lineages = annotations.lineages(&judged.statement);
            let mut ids: Vec<&str> = lineages
                .iter()
                .filter_map(|it| it.last().copied())
                .collect();
            // In a row that is known to fail, only a test that had passed is news.
            if ids
                .iter()
                .any(|id| second(id) == Some(Verdict::NotReproduced))
            {
                ids.retain(|id| second(id) == Some(Verdict::Reproduced));
            }
            ids
        })
        .filter(|id| !annotations.withdrawn.contains_key(*id))
        .filter(|id| !annotations.reclassified.contains_key(*id))
        .collect();

    let claims = results.judged().filter(|(claim, finding)| {
        finding.verdict == Verdict::NotReproduced && ids.contains(&claim.id.as_str())
    });
    claims.map(|(claim, _)| claim).collect()
}

/// Joins the sentences of the box's finding; `None` if none has its numbers.
fn box_result(own: &Prose, full: Option<&Prose>) -> Option<String> {
    let sentences = own
        .result
        .iter()
        .enumerate()
        .filter_map(|(index, sentence)| {
            let quoted = || full?.result.get(index)?.as_deref().map(at_full_size);
            sentence.clone().or_else(quoted)
        });
    let sentences: Vec<String> = sentences.map(|text| escape_markdown(text.trim())).collect();
    (!sentences.is_empty()).then(|| sentences.join(" "))
}

/// Returns the template data of the figures that have data, in this report or else in the full-size one.
fn figures_view(
    results: &TypedResults<'_>,
    own: &Prose,
    full: Option<&Prose>,
    unconfirmed: &[&Claim],
) -> Value {
    let failed = [failed_self_tests(results).as_slice(), unconfirmed].concat();
    let figures = front_figures(results.manifest).into_iter();
    let views = figures.filter_map(|(experiment, figure)| {
        let stem = file_stem(&experiment.name, &figure.id);
        let is_own = own.captions.contains_key(&stem);
        let caption = if is_own { own } else { full? }.captions.get(&stem)?;

        let is_drawn = |name: &String| *name == experiment.name || figure.with.contains(name);
        let mut tests = failed.iter().flat_map(|claim| &claim.tests);
        Some(context! {
            title => escape_markdown(figure.title.trim().trim_end_matches('.')),
            plain_title => &figure.title,
            has_failed => is_own && tests.any(|test| is_drawn(&test.experiment)),
            stem,
            is_own,
            caption,
        })
    });
    views.collect()
}

/// Returns the template data of the statement with this index. Only a failed test is given with its criterion.
fn row_view(
    results: &TypedResults<'_>,
    index: usize,
    row: &StatementRow,
    own: &Prose,
    full: Option<&Prose>,
) -> Value {
    let judged = &row.judged;
    let statement = &judged.statement;
    let phrases = &own.measured[index];
    let mut measured: Vec<String> = phrases.iter().flatten().cloned().collect();
    measured.extend(cause(results, judged, !measured.is_empty()).phrase);

    let at_full_size = full.and_then(|full| full.measured.get(index));
    let pairs = phrases.iter().zip(at_full_size.into_iter().flatten());
    let missing = pairs.filter(|(own, _)| own.is_none());
    let quoted: Vec<String> = missing.filter_map(|(_, full)| full.clone()).collect();
    if measured.is_empty() && quoted.is_empty() {
        // This is the reason why there are no numbers.
        measured.push(row.measured.clone());
    }

    let has_prose = results.manifest.annotations().explanation.has_prose();
    context! {
        says => escape_markdown(statement.says.trim_end_matches('.')),
        is_central => statement.is_central,
        // A manifest that was written for this page has the published number in `says`.
        published => (!has_prose).then(|| escape_markdown(&statement.published)),
        measured => escape_markdown(&join_phrases(&measured)),
        quoted => escape_markdown(&join_phrases(&quoted)),
        sign => symbol(Kind::Headline, judged.verdict),
        result => (judged.verdict != Verdict::Reproduced).then(|| judged.result()),
        has_failed_substitute => judged.has_failed_substitute,
        is_partial => judged.is_partial && judged.at_full_size.is_none(),
        is_quoted => judged.at_full_size.is_some(),
    }
}
