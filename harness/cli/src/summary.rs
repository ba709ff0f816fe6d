//! The summary that is printed after a run.

use std::mem::take;

use std::path::Path;

use anyhow::Result;
use harness_core::Size;
use harness_core::claims::{Claim, Counts, Finding, Kind, Verdict};
use harness_project::race::Leaderboard;
use harness_project::text::count;
use harness_project::{PaperRun, Project, RunOutcome, RunRequest};
use harness_report::{SweepTable, citation};
use serde_json::{Value, json};

use crate::output;
use crate::race::leaderboard::leaderboard_text;
use crate::session::Session;
use crate::statements;
use crate::verdicts::rows;

/// A run without statements and with at most this many claims prints all of them.
const FEW_CLAIMS: usize = 5;

/// Introduces the claims of a run with `--data`.
const ON_YOUR_DATA: &str =
    "These claims are worded for the built-in data, and were judged on yours:";

/// A run with at most this many papers prints numbers and the path of the report for each.
const FEW_PAPERS: usize = 5;

fn as_json(paper: &PaperRun, reports: &Path) -> Value {
    let claims = paper.claims.iter().map(|finding| {
        json!({
            "id": finding.claim, "verdict": finding.verdict.name(), "reason": finding.reason,
            "committed": paper.committed.get(&finding.claim).filter(|_| paper.has_commit),
        })
    });
    let mut value =
        json!({ "paper": paper.manifest.paper.slug, "claims": claims.collect::<Vec<_>>() });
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
    let (size, folder, summary) = (outcome.size, &outcome.folder, &outcome.summary);
    let papers = outcome.papers.as_slice();
    if session.json {
        let cells = json!({
            "cached": summary.cached, "ran": summary.ran,
            "failed": summary.failed, "skipped": summary.skipped,
        });
        let value = json!({
            "schema": 1, "size": size.name(), "reports": folder.display().to_string(),
            "cells": cells, "papers": papers.iter().map(|paper| as_json(paper, folder)).collect::<Vec<_>>(),
        });
        return Ok(serde_json::to_string_pretty(&value)?);
    }
    if session.quiet {
        return Ok(String::new());
    }
    let request = &outcome.request;
    if size == Size::Smoke && !session.verbose && !has_own_results(outcome) {
        return Ok(output::wrapped(&smoke_line(outcome)));
    }
    let mut lines = match papers {
        [paper] => match Leaderboard::of(&paper.results().typed(&paper.model())) {
            Some(board) if request.claim.is_none() && request.cell.is_none() => {
                vec![leaderboard_text(&paper.results(), &board)]
            }
            _ => one_paper(project, request, paper, session.verbose),
        },
        _ => many_papers(project, request, papers, session.verbose),
    };
    lines.extend(crate::suspect::warnings(papers));
    lines.extend(crate::shipped::notes(project, papers));
    if size == Size::Smoke {
        lines.push(
            "Size smoke only checks that the code runs; its verdicts are not meaningful."
                .to_owned(),
        );
    }
    match papers {
        [_, _, ..] if papers.len() <= FEW_PAPERS => {
            lines.push(format!("Reports: {}", folder.display()));
            let pages = by_rank(papers)
                .into_iter()
                .map(|paper| paper.folder.join("README.md"));
            lines.extend(pages.map(|page| format!("  {}", page.display())));
        }
        [paper] => {
            let runs = project.runs_table(request, paper.paper.slug);
            lines.extend(runs.map(|file| format!("Every run: {}", file.display())));
            lines.push(format!(
                "Report: {}",
                paper.folder.join("README.md").display()
            ));
            if paper.is_own && project.is_release() {
                lines.push(format!(
                    "`reproduce open {}` shows it in a browser.",
                    paper.paper.slug
                ));
            }
        }
        _ => lines.push(format!("Reports: {}", folder.display())),
    }
    lines.extend(crate::changes::lines(project, outcome));
    Ok(lines.join("\n"))
}

/// Returns whether the user asked for one claim, a sweep or an on-request experiment, or brought a script, a table or a method.
fn has_own_results(outcome: &RunOutcome) -> bool {
    let request = &outcome.request;
    let is_study = |paper: &PaperRun| paper.model().study().is_some();
    let has_table = |paper: &PaperRun| {
        let mut names = paper.tables.iter().map(|table| &table.experiment);
        names.any(|name| request.is_sweep() || paper.manifest.is_on_request(name))
    };
    request.claim.is_some()
        || outcome.papers.iter().any(has_table)
        || !request.data.is_empty()
        || request.with.is_some()
        || matches!(&outcome.papers[..], [paper] if is_study(paper))
}

/// Returns the only line of a run at size smoke, whose verdicts mean nothing.
fn smoke_line(outcome: &RunOutcome) -> String {
    let summary = &outcome.summary;
    let cells = count(summary.cached + summary.ran, "cell");
    let next = match &outcome.papers[..] {
        [paper] if outcome.request.is_variant() => {
            format!("Report: {}", paper.folder.join("README.md").display())
        }
        _ => "For verdicts, use --size quick.".to_owned(),
    };
    match (summary.failed, outcome.is_success) {
        (0, true) => format!("Size smoke: {cells} ran without errors. {next}"),
        (0, false) => format!("Size smoke: {cells} ran, with the errors above."),
        (failed, _) => format!("Size smoke: {} failed.", count(failed, "cell")),
    }
}

/// Returns the core papers by rank, then the others.
fn by_rank(papers: &[PaperRun]) -> Vec<&PaperRun> {
    let mut papers: Vec<&PaperRun> = papers.iter().collect();
    papers.sort_by_cached_key(|paper| paper.model().annotations().featured.unwrap_or(u32::MAX));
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
    let full = project.full_size_answer(&project.load_one(paper.paper.slug).ok()?.manifest)?;
    (full != paper.conclusion().answer).then(|| full.name())
}

/// Formats the answer with its statements, or else with the main claims that failed or are open and their counts.
fn one_paper(
    project: &Project,
    request: &RunRequest,
    paper: &PaperRun,
    verbose: bool,
) -> Vec<String> {
    let mut lines = crate::sweep::lines(paper, verbose);
    if lines.is_empty() {
        lines.push(output::wrapped(&citation(&paper.manifest)) + "\n");
    }
    lines.extend(paper.answer.iter().map(|text| output::wrapped(text) + "\n"));
    let (model, results) = (paper.model(), paper.results());
    let results = results.typed(&model);
    lines.extend(crate::study::lines(&results));
    let mut statements = Vec::new();
    if has_answer(request) && !paper.claims.is_empty() {
        let mut answer = format!("Does it hold? {}", results.answer());
        let reference = paper.reference.as_ref();
        answer.extend(reference.map(|it| format!(" The committed answer is: {}.", it.answer)));
        lines.push(output::wrapped(&answer) + "\n");
        let committed = reference.map_or(&[][..], |it| &it.statements);
        statements = results.statements();
        lines.extend((!statements.is_empty()).then(|| statements::table(&statements, committed)));
        if let Some(full) = full_size_answer(project, paper) {
            let text = format!("At size full, the answer is: {full}.");
            lines.push(output::wrapped(&text) + "\n");
        }
    }
    if !statements.is_empty() && !verbose && model.study().is_none() {
        lines.extend(broken_claims(paper));
        let discrepancies = results.discrepancies();
        lines.extend(discrepancies.iter().map(|text| output::wrapped(text)));
        lines.extend(advice(project, request, paper, |claim| {
            request.until_decided || leaves_statement_open(paper, claim)
        }));
        return lines;
    }
    let conclusion = paper.conclusion();
    let shows_all = verbose || paper.claims.len() <= FEW_CLAIMS;
    let deciding_kind = match conclusion.main.total() {
        0 => Kind::Secondary,
        _ => Kind::Headline,
    };
    // A sweep is no retest, so a claim that does not apply to it is only counted.
    let is_left_out = |verdict| {
        verdict == Verdict::Untested && request.is_sweep() && !paper.tables.is_empty() && !verbose
    };
    if !paper.claims.is_empty() && paper.claims.iter().all(|it| is_left_out(it.verdict)) {
        let count = paper.claims.len();
        lines.push(format!(
            "No claim applies to these settings ({count} untested)."
        ));
        return lines;
    }
    let rows = rows(paper, |claim, finding| {
        let verdict = finding.verdict;
        if is_left_out(verdict) {
            return false;
        }
        shows_all
            || statements.is_empty()
                && claim.kind == deciding_kind
                && verdict != Verdict::Reproduced
            || is_failed_self_test(claim, finding)
    });
    if !rows.is_empty() && !paper.replaced.is_empty() {
        lines.push(output::wrapped(ON_YOUR_DATA));
    }
    lines.extend((!rows.is_empty()).then(|| output::columns(&rows)));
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
    lines.extend(crate::study::notes(paper, &results));
    lines.extend(advice(project, request, paper, |_| true));
    lines
}

fn is_failed_self_test(claim: &Claim, finding: &Finding) -> bool {
    claim.kind == Kind::SelfTest && finding.verdict == Verdict::NotReproduced
}

/// Formats the claims that show a broken run: those that read a failed cell, and failed tests of the implementation.
fn broken_claims(paper: &PaperRun) -> Option<String> {
    let rows = rows(paper, |claim, finding| {
        finding.has_failed || is_failed_self_test(claim, finding)
    });
    (!rows.is_empty()).then(|| output::columns(&rows))
}

/// Returns whether a claim belongs to a statement that this run left inconclusive.
fn leaves_statement_open(paper: &PaperRun, claim: &Claim) -> bool {
    let (model, statements) = (paper.model(), paper.conclusion().statements);
    statements
        .iter()
        .filter(|it| it.verdict == Verdict::Inconclusive && it.at_full_size.is_none())
        .flat_map(|it| &it.statement.claims)
        .any(|id| model.annotations().lineage(id).contains(&&*claim.id))
}

/// Says how to decide the selected claims that are inconclusive.
fn advice(
    project: &Project,
    request: &RunRequest,
    paper: &PaperRun,
    is_selected: impl Fn(&Claim) -> bool,
) -> Option<String> {
    let model = paper.model();
    let claims = model.claims.iter();
    let mut inconclusive: Vec<_> = claims
        .filter(|claim| model.is_undecided(claim, &paper.claims) && is_selected(claim))
        .collect();
    inconclusive.sort_by_key(|claim| claim.kind != Kind::Headline);
    let ids: Vec<&str> = inconclusive.iter().map(|claim| claim.id.as_str()).collect();
    let (first, others) = ids.split_first().filter(|_| request.size != Size::Smoke)?;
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
        "More replicates may decide {first}{others}:\n  {command}"
    ))
}

/// Formats one row per paper, or one paragraph if they are few, and the counts over all papers.
fn many_papers(
    project: &Project,
    request: &RunRequest,
    papers: &[PaperRun],
    verbose: bool,
) -> Vec<String> {
    let mut lines = Vec::new();
    for paper in by_rank(papers) {
        let answers = paper.answer.iter();
        let slug = paper.paper.slug;
        lines.extend(answers.map(|text| output::wrapped(&format!("{slug}: {text}")) + "\n"));
        lines.extend(crate::sweep::lines(paper, verbose));
    }
    let has_statements = has_answer(request)
        && papers
            .iter()
            .any(|paper| !paper.conclusion().statements.is_empty());
    let has_briefs = has_statements && papers.len() <= FEW_PAPERS;
    let counted = if has_statements {
        "Evidence"
    } else if !request.data.is_empty() {
        "Claims on your data"
    } else {
        "Main claims"
    };
    let mut table = vec![
        ["Paper", "Does it hold?", counted]
            .map(str::to_owned)
            .to_vec(),
    ];
    let (mut main, mut other) = (Counts::default(), Counts::default());
    for paper in by_rank(papers) {
        let (slug, mut conclusion) = (paper.paper.slug, paper.conclusion());
        if !request.data.is_empty() {
            // Few main claims read a dataset, so all claims are counted together.
            add(&mut conclusion.main, take(&mut conclusion.other));
            if conclusion.main.total() == 0 {
                continue;
            }
        }
        if verbose {
            lines.push(format!(
                "{slug}\n{}",
                output::columns(&rows(paper, |_, _| true))
            ));
        }
        let mut answer = conclusion.headline();
        if let Some(full) = full_size_answer(project, paper) {
            answer = format!("{answer} (full: {full})");
        }
        answer.extend(
            paper
                .reference
                .iter()
                .map(|it| format!(" (committed: {})", it.answer)),
        );
        if has_briefs {
            lines.push(statements::brief(paper, &answer));
            if !verbose {
                lines.extend(broken_claims(paper));
            }
        } else {
            let counts = conclusion.statement_counts().filter(|_| has_statements);
            let counts = counts.unwrap_or_else(|| format_counts_with_ids(&conclusion.main));
            table.push(vec![slug.to_owned(), answer, counts]);
        }
        add(&mut main, conclusion.main);
        add(&mut other, conclusion.other);
    }
    if !has_answer(request) {
        table.iter_mut().for_each(|row| drop(row.remove(1)));
    }
    lines.extend((table.len() > 1).then(|| output::columns(&table)));
    lines.extend(has_briefs.then(|| output::wrapped(statements::LEGEND) + "\n"));
    let has_totals = request.data.is_empty() && (verbose || !has_statements);
    lines.extend(totals(&main, &other, other.to_string()).filter(|_| has_totals));
    lines
}

fn add(total: &mut Counts, counts: Counts) {
    total.reproduced.extend(counts.reproduced);
    total.not_reproduced.extend(counts.not_reproduced);
    total.inconclusive.extend(counts.inconclusive);
    total.untested.extend(counts.untested);
    total.revised.extend(counts.revised);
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
    let groups = groups
        .into_iter()
        .filter(|(_, counts, _)| counts.total() > 0);
    let rows: Vec<_> = groups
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
