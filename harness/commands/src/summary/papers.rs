//! The summary of a run of several papers.

use std::mem::take;

use harness_core::claims::{Conclusion, Counts};
use harness_project::{PaperRun, Project, RunRequest};

use super::{
    FEW_PAPERS, by_rank, claims_to_repair, format_counts_with_ids, full_size_answer,
    full_size_verdict, has_answer, totals,
};
use crate::verdicts::Shown;
use crate::{output, statements};

/// How much is said about each of a few papers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Detail {
    /// The claim, our measurement and the answer, so that all fit on one screen.
    Short,
    /// A paragraph, in which a variant's numbers stand beside the committed ones.
    Paragraph,
    /// That paragraph, and every claim.
    Verbose,
}

impl Detail {
    pub(super) fn of(papers: &[PaperRun], verbose: bool) -> Self {
        if verbose {
            Self::Verbose
        } else if papers.iter().any(|paper| paper.reference.is_some()) {
            Self::Paragraph
        } else {
            Self::Short
        }
    }
}

/// Formats one row per paper, or one paragraph if they are few, and the counts over all papers.
pub(super) fn many_papers(
    project: &Project,
    request: &RunRequest,
    papers: &[PaperRun],
    detail: Detail,
    shown: &mut Shown,
) -> Vec<String> {
    let verbose = detail == Detail::Verbose;
    let papers = by_rank(papers);
    let mut lines = Vec::new();
    for paper in &papers {
        for text in &paper.answer {
            lines.push(output::wrapped(&format!("{}: {text}", paper.paper.slug)) + "\n");
        }
        lines.extend(crate::sweep::lines(paper, verbose));
    }

    let conclusions = conclusions(request, &papers);
    let has_statements = has_statements(request, &conclusions);
    let has_paragraphs = has_statements && papers.len() <= FEW_PAPERS;
    for (paper, _) in &conclusions {
        if verbose {
            let claims = output::columns(&shown.rows(paper, |_, _| true));
            lines.push(format!("{}\n{claims}", paper.paper.slug));
        }
        if has_paragraphs {
            let answer = short_answer(project, paper);
            let full = full_size_verdict(paper, &paper.results());
            lines.push(match detail {
                Detail::Short => statements::short(paper, &answer, full),
                _ => statements::brief(paper, &answer),
            });
            if !verbose {
                lines.extend(claims_to_repair(paper, shown));
            }
        }
    }
    if has_paragraphs && detail != Detail::Short {
        lines.push(output::wrapped(statements::LEGEND) + "\n");
    } else if !has_paragraphs && !conclusions.is_empty() {
        lines.push(table_of_papers(
            project,
            request,
            &conclusions,
            has_statements,
        ));
    }

    if request.data.is_empty() && (verbose || !has_statements) {
        let mut main = Counts::default();
        let mut other = Counts::default();
        for (_, conclusion) in conclusions {
            add(&mut main, conclusion.main);
            add(&mut other, conclusion.other);
        }
        lines.extend(totals(&main, &other, other.to_string()));
    }
    lines
}

/// Returns whether statements decide the answer of some paper in this run.
fn has_statements(request: &RunRequest, conclusions: &[(&PaperRun, Conclusion)]) -> bool {
    has_answer(request)
        && conclusions
            .iter()
            .any(|(_, conclusion)| !conclusion.statements.is_empty())
}

/// Repeats the answers of papers that each got a paragraph, since those no longer fit on one screen.
pub(super) fn table_of_answers(
    project: &Project,
    request: &RunRequest,
    papers: &[PaperRun],
) -> Option<String> {
    if !(2..=FEW_PAPERS).contains(&papers.len()) {
        return None;
    }
    let conclusions = conclusions(request, &by_rank(papers));
    if !has_statements(request, &conclusions) {
        return None;
    }

    let mut table = output::headed(&["Paper", "Does it hold?"]);
    for (paper, _) in &conclusions {
        let answer = short_answer(project, paper);
        table.push(vec![paper.paper.slug.to_owned(), answer]);
    }
    add_held_out(&mut table, &conclusions);
    Some(format!("\n{}", output::columns(&table)))
}

/// Adds a column with each paper's counts of held-out problems, if any has the key.
fn add_held_out(table: &mut [Vec<String>], conclusions: &[(&PaperRun, Conclusion)]) {
    let counts = conclusions.iter().map(|(paper, _)| {
        let summary = paper.results().held_out();
        summary.map(|summary| summary.counts())
    });
    let counts: Vec<Option<String>> = counts.collect();
    if counts.iter().any(Option::is_some) {
        let heading = Some("Held-out problems".to_owned());
        for (row, text) in table.iter_mut().zip([heading].into_iter().chain(counts)) {
            row.push(text.unwrap_or_default());
        }
    }
}

/// Pairs the papers with their conclusions. On a user's data, a paper without claims is left out.
fn conclusions<'a>(
    request: &RunRequest,
    papers: &[&'a PaperRun],
) -> Vec<(&'a PaperRun, Conclusion)> {
    let mut conclusions: Vec<_> = papers
        .iter()
        .map(|paper| (*paper, paper.conclusion()))
        .collect();
    if !request.data.is_empty() {
        // Few main claims read a dataset, so all claims are counted together.
        for (_, conclusion) in &mut conclusions {
            add(&mut conclusion.main, take(&mut conclusion.other));
        }
        conclusions.retain(|(_, conclusion)| conclusion.main.total() > 0);
    }
    conclusions
}

/// Returns a paper's answer in a few words, with the full size's or the committed one in parentheses.
fn short_answer(project: &Project, paper: &PaperRun) -> String {
    let mut answer = paper.results().headline();
    if let Some(full) = full_size_answer(project, paper) {
        answer = format!("{answer} (full: {full})");
    }
    if let Some(reference) = &paper.reference {
        answer = format!("{answer} (committed: {})", reference.answer);
    }
    answer
}

/// Formats one row for each paper, with its answer and its counts of statements or claims.
fn table_of_papers(
    project: &Project,
    request: &RunRequest,
    conclusions: &[(&PaperRun, Conclusion)],
    has_statements: bool,
) -> String {
    const ANSWER_COLUMN: usize = 1;
    let counts_heading = if has_statements {
        "Evidence"
    } else if !request.data.is_empty() {
        "Claims on your data"
    } else {
        "Main claims"
    };

    let mut table = output::headed(&["Paper", "Does it hold?", counts_heading]);
    for (paper, conclusion) in conclusions {
        let counts = match conclusion.statement_counts() {
            Some(counts) if has_statements => counts,
            _ => format_counts_with_ids(&conclusion.main),
        };
        table.push(vec![
            paper.paper.slug.to_owned(),
            short_answer(project, paper),
            counts,
        ]);
    }

    if !has_answer(request) {
        for row in &mut table {
            row.remove(ANSWER_COLUMN);
        }
    }
    add_held_out(&mut table, conclusions);
    output::columns(&table)
}

fn add(total: &mut Counts, counts: Counts) {
    total.reproduced.extend(counts.reproduced);
    total.not_reproduced.extend(counts.not_reproduced);
    total.inconclusive.extend(counts.inconclusive);
    total.untested.extend(counts.untested);
    total.revised.extend(counts.revised);
}
