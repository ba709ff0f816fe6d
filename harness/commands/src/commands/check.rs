//! `reproduce check`: validates a project and finds stale reports.

use std::path::Path;

use anyhow::Result;
use harness_core::manifest::Extends;
use harness_project::text::count;
use serde_json::json;

use super::new::template_documents;
use crate::args::CheckArguments;
use crate::exit::Status;
use crate::output;
use crate::session::Session;

/// Validates the named papers and files for `run --with`, or all papers.
pub(crate) fn check(session: &Session, arguments: &CheckArguments) -> Result<Status> {
    let (files, papers): (Vec<String>, Vec<String>) = arguments
        .papers
        .iter()
        .cloned()
        .partition(|name| is_file(name));

    if !files.is_empty() {
        check_files(session, &files)?;
        if papers.is_empty() {
            return Ok(Status::Success);
        }
    }
    check_papers(session, &papers, arguments)
}

/// Returns whether an argument names a file for `run --with`, rather than a paper.
pub(crate) fn is_file(name: &str) -> bool {
    Path::new(name).extension() == Some("toml".as_ref())
}

/// Checks the papers and prints a summary. Only problems affect the status; warnings do not.
fn check_papers(session: &Session, slugs: &[String], arguments: &CheckArguments) -> Result<Status> {
    let project = session.project()?;
    if arguments.fix {
        project.refresh(slugs)?;
    }

    let mut checked = if arguments.strict {
        project.check_strictly(slugs)?
    } else {
        project.check(slugs)?
    };
    for paper in project.load(slugs)? {
        checked
            .warnings
            .extend(template_documents(project, paper.paper.slug));
    }
    for message in checked.warnings.iter().chain(&checked.problems) {
        output::error_line(message);
    }

    let value = json!({
        "schema": 1, "papers": checked.papers, "claims": checked.claims, "cells": checked.cells,
        "benchmarks": checked.benchmarks, "problems": checked.problems, "warnings": checked.warnings,
        "without_stability": checked.without_stability,
    });

    let mut counts = Vec::new();
    if checked.papers > 0 || checked.benchmarks == 0 {
        counts.push(count(checked.papers, "paper"));
    }
    if checked.benchmarks > 0 {
        counts.push(count(checked.benchmarks, "benchmark"));
    }
    counts.extend([count(checked.claims, "claim"), count(checked.cells, "cell")]);
    let mut summary = count(checked.problems.len(), "problem");
    if !checked.warnings.is_empty() {
        summary = format!("{summary}, {}", count(checked.warnings.len(), "warning"));
    }
    let mut text = format!("{} at size quick: {summary}", counts.join(", "));
    if !checked.without_stability.is_empty() {
        let program = project.call();
        let papers = checked.without_stability.join(" ");
        text =
            format!("verdicts not tested with other seeds: `{program} stability {papers}`\n{text}");
    }
    session.print_result(&value, &text)?;
    Ok(Status::success_if(checked.problems.is_empty()))
}

fn check_files(session: &Session, paths: &[String]) -> Result<()> {
    let project = session.project()?;
    let mut files = Vec::new();
    let mut lines = Vec::new();
    for path in paths {
        let checked = project.check_extension(path)?;
        let Extends {
            paper,
            experiments,
            claims,
            ..
        } = checked.extends;
        files.push(json!({
            "file": path, "paper": paper, "experiments": experiments, "claims": claims,
            "cells": checked.cells,
        }));

        let [experiments, claims] = [experiments, claims].map(|names| match names.len() {
            0 => "none".to_owned(),
            _ => Vec::from_iter(names).join(", "),
        });
        lines.push(format!(
            "{path} is valid for {paper}; experiments: {experiments}; claims: {claims}"
        ));
    }
    session.print_result(&json!({ "schema": 1, "files": files }), &lines.join("\n"))
}
