//! What a run says of its claims: failures first, then counts, then what has moved.

use std::collections::BTreeMap;

use anyhow::Result;
use harness_core::Size;
use harness_core::claims::{Criterion, Estimand, Finding, Part, Verdict};
use harness_core::manifest::Manifest;
use harness_project::{PaperRun, Project, RunOutcome};
use harness_report::JudgedClaim;
use serde_json::{Value, json};

use crate::output::{self, Colour};
use crate::session::Session;

/// Names the report that a run's verdicts are compared with.
pub(crate) const fn compared_with(project: &Project) -> &'static str {
    if project.is_release() {
        "the release"
    } else {
        "the committed report"
    }
}

fn is_judged(paper: &PaperRun) -> bool {
    let mut findings = paper.claims.iter();
    findings.any(|finding| finding.verdict != Verdict::Untested)
}

/// Groups the changed verdicts, as in `reproduced → inconclusive: C2, C4`.
pub(crate) fn changes(paper: &PaperRun) -> String {
    let mut groups: BTreeMap<(&str, &str), Vec<&str>> = BTreeMap::new();
    for (claim, before, now) in paper.changed_verdicts() {
        groups.entry((before, now)).or_default().push(claim);
    }
    let groups = groups
        .iter()
        .map(|((before, now), ids)| format!("{before} → {now}: {}", ids.join(", ")));
    groups.collect::<Vec<_>>().join("; ")
}

fn as_json(paper: &PaperRun) -> Value {
    let claims = paper.claims.iter().map(|finding| {
        json!({
            "id": finding.claim, "verdict": finding.verdict.name(), "reason": finding.reason,
            "committed": paper.committed.get(&finding.claim),
        })
    });
    json!({ "paper": paper.manifest.paper.slug, "claims": claims.collect::<Vec<_>>() })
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
            "cells": cells, "papers": papers.iter().map(as_json).collect::<Vec<_>>(),
        });
        return Ok(serde_json::to_string_pretty(&value)?);
    }
    if session.quiet {
        return Ok(String::new());
    }
    let mut lines = Vec::new();
    for paper in papers {
        let rows = rows(paper, papers.len() == 1);
        if !rows.is_empty() {
            let slug = &paper.manifest.paper.slug;
            lines.push(format!("{slug}\n{}", output::columns(&rows)));
        }
    }
    let before = compared_with(project);
    let findings = papers.iter().flat_map(|paper| &paper.claims);
    lines.push(output::wrapped(&totals(findings)));
    for paper in papers.iter().filter(|paper| !paper.committed.is_empty()) {
        let slug = &paper.manifest.paper.slug;
        let moves = changes(paper);
        if !moves.is_empty() {
            let text = format!("{slug} against {before}: {moves}");
            lines.push(output::paint(Colour::Yellow, &output::wrapped(&text)));
        } else if papers.len() == 1 && is_judged(paper) {
            lines.push(format!("verdicts as in {before}"));
        }
    }
    if size == Size::Smoke {
        let text = "size smoke only shows that everything runs: its verdicts mean nothing";
        lines.push(text.to_owned());
    }
    lines.push(match papers {
        [paper] if paper.is_own && project.is_release() => format!(
            "report: {}; `reproduce open {}` shows it in a browser",
            paper.folder.join("README.md").display(),
            paper.manifest.paper.slug
        ),
        [paper] => format!("report: {}", paper.folder.join("README.md").display()),
        _ => format!("reports in {}", folder.display()),
    });
    Ok(lines.join("\n"))
}

/// A row for each claim, the worst first; those that hold only if asked for, in one line each.
fn rows(paper: &PaperRun, with_reproduced: bool) -> Vec<Vec<String>> {
    let rank = |finding: &&JudgedClaim| match finding.verdict {
        Verdict::NotReproduced => 0,
        Verdict::Inconclusive => 1,
        Verdict::Untested => 2,
        Verdict::Reproduced => 3,
    };
    let mut findings: Vec<&JudgedClaim> = paper
        .claims
        .iter()
        .filter(|finding| with_reproduced || finding.verdict != Verdict::Reproduced)
        .collect();
    findings.sort_by_key(rank);
    let ids = findings.iter().map(|finding| finding.claim.chars().count());
    // Two spaces before and after the id and after the verdict.
    let taken = ids.max().unwrap_or(0) + "not reproduced".len() + 6;
    let rows = findings.into_iter().map(|finding| {
        let (colour, verdict) = (colour(finding.verdict), finding.verdict.name());
        let mut text = said(&paper.manifest, finding);
        if let (Verdict::Reproduced, Some(width)) = (finding.verdict, output::width()) {
            text = shortened(&text, width.saturating_sub(taken).max(24));
        }
        vec![
            format!("  {}", finding.claim),
            output::paint(colour, verdict),
            text,
        ]
    });
    rows.collect()
}

pub(crate) const fn colour(verdict: Verdict) -> Colour {
    match verdict {
        Verdict::Reproduced => Colour::Green,
        Verdict::NotReproduced => Colour::Red,
        Verdict::Inconclusive => Colour::Yellow,
        Verdict::Untested => Colour::Dim,
    }
}

/// What decided, or why nothing did, and the claim's sentence.
fn said(manifest: &Manifest, finding: &Finding) -> String {
    let claim = manifest
        .claims
        .iter()
        .find(|claim| claim.id == finding.claim);
    let Some(claim) = claim else {
        return finding.reason.clone();
    };
    let deciding = finding
        .deciding(claim)
        .filter(|_| finding.reason.is_empty());
    let Some(part) = deciding else {
        return format!("{} Untested: {}", claim.says, finding.reason);
    };
    let asked = match finding.verdict {
        Verdict::Reproduced => String::new(),
        _ => format!(", asked {}", asked(part)),
    };
    format!("{} Seen: {}{asked}", claim.says, measured(part))
}

fn measured(part: &Part) -> String {
    let space = if part.group.is_empty() { "" } else { " " };
    let bounds = match part.estimand {
        Estimand::Share { at_least: share } | Estimand::ViolationsAtMost { p: share } => [share; 2],
        _ => [part.criterion.low, part.criterion.high],
    };
    let number = |value| output::number_beside(value, bounds);
    let estimate = number(part.estimate);
    let interval = if part.low.total_cmp(&part.high).is_eq() {
        String::new()
    } else {
        format!(" [{}, {}]", number(part.low), number(part.high))
    };
    format!("{}{space}{}: {estimate}{interval}", part.test, part.group)
}

/// What the number had to be.
fn asked(part: &Part) -> String {
    let Criterion { low, high, open } = part.criterion;
    match part.estimand {
        Estimand::Share { at_least } => return format!("of a share of {at_least} of the runs"),
        Estimand::ViolationsAtMost { p } => return format!("a share of at most {p} to miss"),
        _ => {}
    }
    match (low.is_finite(), high.is_finite(), open) {
        (true, true, _) => format!("{low} to {high}"),
        (true, false, true) => format!("above {low}"),
        (true, false, false) => format!("at least {low}"),
        (_, _, true) => format!("below {high}"),
        (_, _, false) => format!("at most {high}"),
    }
}

fn shortened(text: &str, limit: usize) -> String {
    if text.chars().count() <= limit {
        return text.to_owned();
    }
    let start: String = text.chars().take(limit - 1).collect();
    format!("{}…", start.trim_end())
}

/// `12 claims: 7 reproduced, 1 not reproduced, …`; verdicts that nothing got are left out.
fn totals<'a>(findings: impl Iterator<Item = &'a JudgedClaim>) -> String {
    let mut counts = [0_usize; 4];
    for finding in findings {
        counts[finding.verdict as usize] += 1;
    }
    let words = [
        Verdict::Reproduced,
        Verdict::NotReproduced,
        Verdict::Inconclusive,
        Verdict::Untested,
    ]
    .iter()
    .map(|word| (counts[*word as usize], word.name()))
    .filter(|(count, _)| *count > 0);
    let parts: Vec<String> = words
        .map(|(count, name)| format!("{count} {name}"))
        .collect();
    let all: usize = counts.iter().sum();
    let claims = if all == 1 { "claim" } else { "claims" };
    format!("{all} {claims}: {}", parts.join(", "))
}
