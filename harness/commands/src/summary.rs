//! The summary that is printed after a run.

mod failures;
mod papers;

use std::path::Path;

use anyhow::Result;
use harness_core::Size;
use harness_core::claims::{Claim, Counts, Finding, Kind, Verdict};
use harness_project::text::count;
use harness_project::{PaperRun, Project, RunOutcome, RunRequest};
use harness_report::{Results, SweepTable, citation};
use serde_json::{Value, json};

use self::papers::{Detail, many_papers, table_of_answers};
use crate::output;
use crate::session::Session;
use crate::session::plugin::SummaryParts;
use crate::statements;
use crate::verdicts::Shown;

/// A run without statements and with at most this many claims prints all of them.
const FEW_CLAIMS: usize = 5;

/// Introduces the claims of a run with `--data`.
const ON_YOUR_DATA: &str =
    "These claims are worded for the built-in data, and were judged on yours:";

/// Introduces the claims of a run with `--set` or `--case`.
const ON_YOUR_SETTINGS: &str =
    "These claims are worded for the default settings, and were judged on yours:";

/// A run with at most this many papers prints numbers and the path of the report for each.
const FEW_PAPERS: usize = 5;

fn run_as_json(outcome: &RunOutcome) -> Value {
    let summary = &outcome.summary;
    let cells = json!({
        "cached": summary.cached, "ran": summary.ran,
        "failed": summary.failed, "skipped": summary.skipped,
    });
    let papers: Vec<Value> = outcome
        .papers
        .iter()
        .map(|paper| paper_as_json(paper, &outcome.folder))
        .collect();

    json!({
        "schema": 1, "size": outcome.size.name(), "reports": outcome.folder.display().to_string(),
        "tables": outcome.tables.as_ref().map(|folder| folder.display().to_string()),
        "cells": cells, "papers": papers,
    })
}

fn paper_as_json(paper: &PaperRun, reports: &Path) -> Value {
    let results = paper.results();
    let warnings = results.warnings();
    let claims = paper.claims.iter().map(|finding| {
        let committed = if paper.has_commit {
            paper.committed.get(&finding.claim)
        } else {
            None
        };
        json!({
            "id": finding.claim, "verdict": finding.verdict.name(), "reason": finding.reason(),
            "committed": committed, "warnings": warnings.get(&finding.claim).unwrap_or(&Vec::new()),
        })
    });
    let mut value =
        json!({ "paper": paper.manifest.paper.slug, "claims": claims.collect::<Vec<_>>() });
    value["warnings"] = warnings.into_values().flatten().collect();
    let reservations = results.reservations();
    let reservations = reservations
        .iter()
        .map(|(kind, name)| json!({ "kind": kind, "name": name }));
    value["reservations"] = reservations.collect();

    if !paper.manifest.curves.is_empty() {
        value["figures"] = results.figures_as_json();
    }

    // An incomplete run is reported under `scratch`.
    if !paper.folder.starts_with(reports) {
        value["report"] = json!(paper.folder.display().to_string());
    }
    if !paper.tables.is_empty() {
        value["table"] = paper.tables.iter().flat_map(SweepTable::json).collect();
    }
    if !paper.answer.is_empty() {
        value["answer"] = json!(paper.answer);
    }
    value
}

/// Formats the outcome of a run as text or JSON; empty in quiet mode.
pub(crate) fn summary(session: &Session, outcome: &RunOutcome) -> Result<String> {
    let project = session.project()?;
    let size = outcome.size;
    let papers = outcome.papers.as_slice();
    if session.json {
        return Ok(serde_json::to_string_pretty(&run_as_json(outcome))?);
    }
    if session.quiet {
        return Ok(String::new());
    }
    let request = &outcome.request;
    if size == Size::Smoke && !session.verbose && !has_own_results(outcome) {
        return Ok(smoke_summary(project, outcome));
    }

    let mut shown = Shown::default();
    let mut lines = Vec::new();
    // Any other summary lists the failed claims with their sentences.
    let has_statements = |paper: &PaperRun| !paper.manifest.statements.is_empty();
    if has_answer(request) && papers.iter().any(has_statements) {
        for paper in by_rank(papers) {
            let prefix = match papers {
                [_] => String::new(),
                _ => format!("{}: ", paper.paper.slug),
            };
            lines.extend(failures::lines(paper, &prefix, &mut shown));
        }
    }

    let mut parts = SummaryParts::default();
    if let [paper] = papers
        && let Some(plugin) = session.plugin(project, &paper.manifest)
    {
        parts = plugin.summarise(project, request, paper);
    }

    let detail = Detail::of(papers, session.verbose);
    lines.extend(match papers {
        [paper] => match parts.replacement.take() {
            Some(text) => vec![text],
            None => one_paper(project, request, paper, &parts, session.verbose, &mut shown),
        },
        _ => many_papers(project, request, papers, detail, &mut shown),
    });

    lines.extend(crate::tuning::lines(papers));
    lines.extend(crate::suspect::warnings(papers));
    lines.extend(crate::changes::edits(papers));
    lines.extend(crate::shipped::notes(project, papers));
    if size == Size::Smoke {
        lines.push(
            "Size smoke only checks that the code runs; its verdicts are not meaningful."
                .to_owned(),
        );
    }
    lines.extend(report_paths(project, outcome, &parts, session.verbose));
    lines.extend(crate::looks::advice(project, outcome));
    if size != Size::Smoke {
        let advice = |paper| crate::timing::advice(project, request, paper);
        lines.extend(papers.iter().filter_map(advice));
    }
    lines.extend(crate::changes::differences(project, outcome, &shown));
    if detail != Detail::Short {
        lines.extend(table_of_answers(project, request, papers));
    }
    lines.extend(crate::changes::lines(project, outcome));
    Ok(lines.join("\n"))
}

/// Says where the Parquet tables are, unless they could not be written.
pub fn tables_line(outcome: &RunOutcome) -> Option<String> {
    let folder = outcome.tables.as_ref()?;
    let folder = match outcome.papers.as_slice() {
        [paper] => folder.join(paper.paper.slug),
        _ => folder.clone(),
    };
    Some(format!("Parquet tables: {}", folder.display()))
}

/// Says where the tables and the reports are.
fn report_paths(
    project: &Project,
    outcome: &RunOutcome,
    parts: &SummaryParts,
    verbose: bool,
) -> Vec<String> {
    let mut lines = Vec::from_iter(tables_line(outcome));
    if let [paper] = outcome.papers.as_slice() {
        let slug = paper.paper.slug;
        lines.extend_from_slice(&parts.paths);
        lines.push(format!(
            "Report: {}",
            paper.folder.join("README.md").display()
        ));
        if paper.is_own && project.is_release() {
            lines.push(format!("`reproduce open {slug}` shows it in a browser."));
        }
        return lines;
    }

    // An incomplete run is reported elsewhere.
    let is_in_folder = |paper: &PaperRun| paper.folder == outcome.folder.join(paper.paper.slug);
    if !verbose && outcome.papers.iter().all(is_in_folder) {
        let page = outcome.folder.join("<paper>/README.md");
        lines.push(format!("Reports: {}", page.display()));
        return lines;
    }

    lines.push(format!("Reports: {}", outcome.folder.display()));
    if outcome.papers.len() <= FEW_PAPERS {
        for paper in by_rank(&outcome.papers) {
            lines.push(format!("  {}", paper.folder.join("README.md").display()));
        }
    }
    lines
}

/// Returns whether the user asked for one claim, a sweep or an on-request experiment, or brought a script, a table or a method.
fn has_own_results(outcome: &RunOutcome) -> bool {
    let request = &outcome.request;
    let has_requested_table = outcome.papers.iter().any(|paper| {
        paper
            .tables
            .iter()
            .any(|table| request.is_sweep() || paper.manifest.is_on_request(&table.experiment))
    });
    request.claim.is_some()
        || request.time.is_some()
        || has_requested_table
        || !request.data.is_empty()
        || request.with.is_some()
        || matches!(&outcome.papers[..], [paper] if paper.manifest.has_own_summary())
}

/// Returns the short summary of a run at size smoke, whose verdicts mean nothing.
fn smoke_summary(project: &Project, outcome: &RunOutcome) -> String {
    let summary = &outcome.summary;
    let cells = count(summary.cached + summary.ran, "cell");
    let line = match (summary.failed, outcome.is_success) {
        (0, true) if outcome.papers.len() == 1 && outcome.request.is_variant() => {
            let paths = report_paths(project, outcome, &SummaryParts::default(), false).join("\n");
            return format!("Size smoke: {cells} ran without errors.\n{paths}");
        }
        (0, true) => {
            format!("Size smoke: {cells} ran without errors. For verdicts, use --size quick.")
        }
        (0, false) => format!("Size smoke: {cells} ran, with the errors above."),
        (failed, _) => format!("Size smoke: {} failed.", count(failed, "cell")),
    };
    output::wrapped(&line)
}

/// Returns the core papers by rank, then the others.
fn by_rank(papers: &[PaperRun]) -> Vec<&PaperRun> {
    let mut papers: Vec<&PaperRun> = papers.iter().collect();
    papers.sort_by_cached_key(|paper| paper.manifest.paper.featured.unwrap_or(u32::MAX));
    papers
}

/// Returns whether a run answers "Does it hold?". A sweep, a part of a paper or a smoke test does not.
fn has_answer(request: &RunRequest) -> bool {
    request.has_all_claims() && request.size != Size::Smoke
}

/// Returns the committed full size's answer, if a quick run gives another one.
fn full_size_answer(project: &Project, paper: &PaperRun) -> Option<&'static str> {
    if paper.size != Size::Quick || !paper.is_own {
        return None;
    }
    let full = project.full_size_answer(paper.paper.slug)?;
    (full != paper.conclusion().answer).then(|| full.name())
}

/// Returns the full-size report's answer in the words of the README, unless this is no quick run of the paper's own grid or
/// contradicts that report.
fn full_size_verdict(paper: &PaperRun, results: &Results<'_>) -> Option<String> {
    let full = results
        .full_size()
        .filter(|_| paper.is_own && results.has_full_size())?;
    let answer = format!("{} {}", full.sign, results.with_main_result(&full.answer));
    (full.answer == results.headline()).then_some(answer)
}

/// Formats a paper's tables and verdicts. A ranking comes last, because it is what a timed run asks for.
fn one_paper(
    project: &Project,
    request: &RunRequest,
    paper: &PaperRun,
    parts: &SummaryParts,
    verbose: bool,
    shown: &mut Shown,
) -> Vec<String> {
    let mut tables = crate::sweep::lines(paper, verbose);
    if tables.is_empty() {
        tables.push(output::wrapped(&citation(&paper.manifest)) + "\n");
    }
    let mut verdicts = verdict_lines(project, request, paper, parts, verbose, shown);
    if !crate::sweep::has_ranking(paper) {
        return [tables, verdicts].concat();
    }
    if !verdicts.is_empty() {
        verdicts.push(String::new());
    }
    [verdicts, tables].concat()
}

/// Formats the answer with its statements, or else with the main claims that failed or are open and their counts.
fn verdict_lines(
    project: &Project,
    request: &RunRequest,
    paper: &PaperRun,
    parts: &SummaryParts,
    verbose: bool,
    shown: &mut Shown,
) -> Vec<String> {
    let answers = paper.answer.iter();
    let mut lines: Vec<String> = answers.map(|text| output::wrapped(text) + "\n").collect();

    let results = paper.results();
    lines.extend_from_slice(&parts.results);
    let is_answered = has_answer(request) && !paper.claims.is_empty();
    if is_answered {
        lines.extend(answer_lines(project, paper, &results, verbose));
    }
    lines.extend(figure_lines(request, &results));
    if is_answered {
        // The statements replace the list of claims.
        let statements = results.statements();
        if !statements.is_empty() && !verbose && !paper.manifest.has_own_summary() {
            shown.add_statements(paper, &statements);
            lines.extend(claims_to_repair(paper, shown));
            lines.extend(
                results
                    .discrepancies()
                    .iter()
                    .map(|text| output::wrapped(text)),
            );
            lines.extend(advice(project, request, paper, |claim| {
                request.until_decided || leaves_statement_open(paper, claim)
            }));
            return lines;
        }
    }

    lines.extend(claim_lines(
        project, request, paper, &results, parts, verbose, shown,
    ));
    lines
}

/// Formats the results of the repeated figures, unless the run has only the cells of one claim, or single ones.
fn figure_lines(request: &RunRequest, results: &Results<'_>) -> Vec<String> {
    if request.size == Size::Smoke || request.claim.is_some() || request.cell.is_some() {
        return Vec::new();
    }
    let texts = results
        .describe_figures()
        .into_iter()
        .chain(results.explain_figures());
    texts.map(|text| output::wrapped(&text) + "\n").collect()
}

/// Formats the answer to "Does it hold?", and the table of statements.
fn answer_lines(
    project: &Project,
    paper: &PaperRun,
    results: &Results<'_>,
    verbose: bool,
) -> Vec<String> {
    let statements = results.statements();
    // If an edit has changed verdicts, one screen must show what broke, so the background is left out.
    let is_brief =
        paper.is_own && !verbose && !statements.is_empty() && !paper.changed_verdicts().is_empty();

    if let Some(answer) = full_size_verdict(paper, results) {
        let answer = format!(
            "Does it hold? The full-size report answers: {answer} {} {}",
            results.track_record(),
            results.conclusion().scope
        );
        return vec![
            output::wrapped(&format!("{}.", results.count_tests())) + "\n",
            statements::table(&statements, &[], is_brief),
            output::wrapped(&output::one_line(&answer)) + "\n",
        ];
    }

    let mut answer = format!(
        "Does it hold? {}",
        results.answer_above_statements(!is_brief)
    );
    if let Some(reference) = &paper.reference {
        answer = format!("{answer} The committed answer is: {}.", reference.answer);
    }
    let mut lines = vec![output::wrapped(&answer) + "\n"];

    if !statements.is_empty() {
        let committed = paper
            .reference
            .as_ref()
            .map_or(&[][..], |reference| &reference.statements);
        lines.push(statements::table(&statements, committed, is_brief));
    }
    if let Some(full) = full_size_answer(project, paper) {
        lines.push(output::wrapped(&format!("At size full, the answer is: {full}.")) + "\n");
    }
    lines
}

/// Formats the claims that deserve attention, the counts of all, and the notes on them.
fn claim_lines(
    project: &Project,
    request: &RunRequest,
    paper: &PaperRun,
    results: &Results<'_>,
    parts: &SummaryParts,
    verbose: bool,
    shown: &mut Shown,
) -> Vec<String> {
    // A sweep is no retest, so a claim that does not apply to it is only counted.
    let hides_untested = request.is_sweep() && !paper.tables.is_empty() && !verbose;
    let is_hidden = |verdict| hides_untested && verdict == Verdict::Untested;
    if !paper.claims.is_empty() && paper.claims.iter().all(|claim| is_hidden(claim.verdict)) {
        return vec![format!(
            "No claim applies to these settings ({} untested).",
            paper.claims.len()
        )];
    }

    let conclusion = paper.conclusion();
    let shows_all = verbose || paper.claims.len() <= FEW_CLAIMS;
    let has_statements = has_answer(request) && !results.statements().is_empty();
    let deciding_kind = match conclusion.main.total() {
        0 => Kind::Secondary,
        _ => Kind::Headline,
    };
    let rows = shown.rows(paper, |claim, finding| {
        // Only a claim's row names the remedy for a withheld verdict.
        let explains_answer = finding.raised.is_some()
            || (!has_statements
                && claim.kind == deciding_kind
                && finding.verdict != Verdict::Reproduced);
        !is_hidden(finding.verdict)
            && (shows_all || explains_answer || is_failed_self_test(claim, finding))
    });

    let mut lines = Vec::new();
    if !rows.is_empty() {
        if !paper.replaced.is_empty() {
            lines.push(output::wrapped(ON_YOUR_DATA));
        } else if paper.manifest.has_other_settings {
            lines.push(output::wrapped(ON_YOUR_SETTINGS));
        }
        lines.push(output::columns(&rows));
    }

    lines.extend(totals(
        &conclusion.main,
        &conclusion.other,
        format_counts_with_ids(&conclusion.other),
    ));
    lines.extend(
        results
            .caveats()
            .iter()
            .map(|caveat| output::wrapped(caveat)),
    );
    lines.extend_from_slice(&parts.notes);
    lines.extend(advice(project, request, paper, |_| true));
    lines
}

fn is_failed_self_test(claim: &Claim, finding: &Finding) -> bool {
    claim.kind == Kind::SelfTest && finding.verdict == Verdict::NotReproduced
}

/// Formats the claims that read a failed cell, whose verdict is withheld, or whose published curve did not match. Only
/// their rows name the cause and the remedy.
fn claims_to_repair(paper: &PaperRun, shown: &mut Shown) -> Option<String> {
    let rows = shown.rows(paper, |claim, finding| {
        let is_unmatched =
            claim.matches().next().is_some() && finding.verdict != Verdict::Reproduced;
        finding.has_failed
            || finding.raised.is_some()
            || is_unmatched && !paper.results().has_full_size()
    });
    (!rows.is_empty()).then(|| output::columns(&rows))
}

/// Returns whether a claim belongs to a statement that this run left inconclusive.
fn leaves_statement_open(paper: &PaperRun, claim: &Claim) -> bool {
    paper
        .conclusion()
        .statements
        .iter()
        .filter(|judged| judged.verdict == Verdict::Inconclusive && judged.at_full_size.is_none())
        .flat_map(|judged| &judged.statement.claims)
        .any(|id| paper.manifest.lineage(id).contains(&&*claim.id))
}

/// Says how to decide the selected claims that are inconclusive.
fn advice(
    project: &Project,
    request: &RunRequest,
    paper: &PaperRun,
    is_selected: impl Fn(&Claim) -> bool,
) -> Option<String> {
    if request.size == Size::Smoke {
        return None;
    }

    let manifest = &paper.manifest;
    let mut inconclusive: Vec<_> = manifest
        .claims
        .iter()
        .filter(|claim| manifest.is_undecided(claim, &paper.claims) && is_selected(claim))
        .filter(|claim| !crate::timing::is_timed(paper, claim))
        .collect();
    inconclusive.sort_by_key(|claim| claim.kind != Kind::Headline);
    let ids: Vec<&str> = inconclusive.iter().map(|claim| claim.id.as_str()).collect();
    let (first, others) = ids.split_first()?;
    if request.until_decided {
        return Some(format!(
            "Still inconclusive after the last look: {}",
            ids.join(", ")
        ));
    }

    let others = match others {
        [] => String::new(),
        ids => format!(" (likewise {})", ids.join(", ")),
    };
    let command = project.command_to_decide(request, paper.paper.slug, first);
    Some(format!(
        "More replicates may decide {first}{others}:\n  {command}{}",
        crate::remedies::options()
    ))
}

/// Formats the counts of main and other claims, leaving out an empty group.
fn totals(main: &Counts, other: &Counts, other_text: String) -> Option<String> {
    let other_name = if main.total() == 0 {
        "Claims"
    } else {
        "Other claims"
    };
    let groups = [
        ("Main claims", main, main.to_string()),
        (other_name, other, other_text),
    ];

    let rows: Vec<_> = groups
        .into_iter()
        .filter(|(_, counts, _)| counts.total() > 0)
        .map(|(name, _, text)| vec![name.to_owned(), text])
        .collect();
    (!rows.is_empty()).then(|| output::columns(&rows).trim_end().to_owned())
}

/// Formats counts as in `6 of 7 reproduced, 1 inconclusive (C4)`.
fn format_counts_with_ids(counts: &Counts) -> String {
    let mut parts = vec![format!(
        "{} of {} reproduced",
        counts.reproduced.len(),
        counts.total()
    )];
    for (verdict, ids) in counts.by_verdict() {
        if verdict != Verdict::Reproduced && !ids.is_empty() {
            parts.push(format!(
                "{} {} ({})",
                ids.len(),
                verdict.name(),
                ids.join(", ")
            ));
        }
    }
    parts.join(", ")
}
