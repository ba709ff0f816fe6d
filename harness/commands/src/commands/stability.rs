//! `reproduce stability`: evaluates every claim under other root seeds, or runs the held-out problems.

use anyhow::Result;
use harness_project::text::{approximate_time, count};
use harness_project::{RunPlan, Size, StabilityRequest};
use harness_report::held_out::{Entry, LOOKS};
use serde_json::json;

use crate::args::StabilityArguments;
use crate::exit::Status;
use crate::output;
use crate::session::Session;

/// Runs the other seeds and prints the claims whose verdicts they change.
pub(crate) fn stability(session: &Session, arguments: StabilityArguments) -> Result<Status> {
    let size = if arguments.confirm {
        Size::Paper
    } else {
        arguments.size
    };
    let mut request = StabilityRequest::new(arguments.seeds, size);
    request.papers = arguments.papers;
    request.jobs = arguments.jobs;
    if arguments.plan {
        return plan(session, &request, &arguments.rerun);
    }
    if arguments.held_out {
        return held_out(session, &request, &arguments.rerun);
    }

    let project = session.project()?;
    let entries = if arguments.confirm {
        project.confirm(&request)?
    } else {
        project.stability(&request)?
    };

    if session.json {
        let fragile: Vec<_> = entries
            .iter()
            .map(|entry| {
                json!({
                    "paper": entry.paper, "claim": entry.claim,
                    "verdict": entry.verdict.name(), "flipped": entry.flipped,
                })
            })
            .collect();
        output::line(&json!({ "schema": 1, "size": size.name(), "fragile": fragile }).to_string())?;
    } else if !session.quiet {
        if entries.is_empty() {
            output::line(&agreement(arguments.confirm, arguments.seeds))?;
        }
        for entry in &entries {
            output::line(&format!(
                "{}: {} is {}; other seeds give {}",
                entry.paper,
                entry.claim,
                entry.verdict.name(),
                entry.verdicts
            ))?;
        }
        let folder = if arguments.confirm {
            "confirmation"
        } else {
            size.name()
        };
        output::line(&format!("written: reports/stability/{folder}"))?;
    }
    Ok(Status::Success)
}

/// Says that no claim is fragile, which allows one changed verdict in twenty seeds.
fn agreement(is_confirmation: bool, seeds: u32) -> String {
    let other_seeds = count(seeds as usize, "other seed");
    if is_confirmation {
        "The confirmation gave the same verdicts as the full-size report.".to_owned()
    } else if seeds < 20 {
        format!("No verdict changed under {other_seeds}.")
    } else {
        format!("No verdict changed under more than 5 % of {other_seeds}.")
    }
}

/// Runs the held-out problems and prints each paper's counts. A problem that failed is a result, and no error.
fn held_out(session: &Session, request: &StabilityRequest, rerun: &[String]) -> Result<Status> {
    let outcome = session.project()?.held_out(request, rerun)?;
    if session.json {
        let papers = outcome.papers.iter().map(|(slug, summary)| {
            let entries = summary.entries.iter();
            let problems =
                entries.map(|entry| json!({ "name": entry.name, "result": entry.result(), "looks": entry.looks() }));
            json!({ "paper": slug, "problems": problems.collect::<Vec<_>>() })
        });
        let papers: Vec<_> = papers.collect();
        output::line(
            &json!({ "schema": 1, "papers": papers, "errors": outcome.errors }).to_string(),
        )?;
    } else if !session.quiet {
        for (slug, summary) in &outcome.papers {
            let sentences = summary.sentences(str::to_owned);
            output::line(&output::wrapped(&format!("{slug}: {sentences}")))?;
            for (_, miss) in outcome.misses.iter().filter(|(paper, _)| paper == slug) {
                output::line(&output::wrapped(&output::one_line(miss)))?;
            }
            if summary.entries.iter().any(Entry::is_current) {
                output::line(&format!("Numbers: reports/stability/held-out/{slug}.csv"))?;
            }
        }
    }

    for error in &outcome.errors {
        output::error_line(&format!("error: {error}"));
    }
    Ok(Status::success_if(outcome.errors.is_empty()))
}

/// Prints the cost of each held-out problem's next look, and of all its looks.
fn plan(session: &Session, request: &StabilityRequest, rerun: &[String]) -> Result<Status> {
    let plans = session.project()?.plan_held_out(request, rerun)?;
    if session.json {
        let cost = |plan: &RunPlan| {
            let seconds = (plan.estimate.unknown == 0).then_some(plan.estimate.cpu.as_secs_f64());
            json!({ "cells": plan.uncached(), "cpu_seconds": seconds })
        };
        let problems = plans.iter().map(|plan| {
            json!({
                "paper": plan.paper, "name": plan.name, "look": plan.look,
                "next": cost(&plan.next), "at_most": cost(&plan.at_most),
            })
        });
        output::json(&json!({ "schema": 1, "problems": problems.collect::<Vec<_>>() }))?;
        return Ok(Status::Success);
    }
    if plans.is_empty() {
        output::line("No held-out problem would run.")?;
        return Ok(Status::Success);
    }

    let mut rows = output::headed(&["paper", "problem", "next look", "to run", "with all looks"]);
    for plan in &plans {
        rows.push(vec![
            plan.paper.to_owned(),
            plan.name.clone(),
            format!("{} of {LOOKS}", plan.look),
            cost_text(&plan.next),
            cost_text(&plan.at_most),
        ]);
    }
    output::line(output::columns(&rows).trim_end())?;
    output::line("The times are CPU times, and may come from other settings.")?;
    Ok(Status::Success)
}

fn cost_text(plan: &RunPlan) -> String {
    let cells = count(plan.uncached(), "cell");
    if plan.estimate.unknown > 0 || plan.uncached() == 0 {
        return cells;
    }
    format!("{cells}, {}", approximate_time(plan.estimate.cpu))
}
