//! `reproduce update`: updates a paper's committed reports, other seeds and confirmation.

use std::fmt::Write as _;

use anyhow::Result;
use harness_project::text::approximate_time;
use harness_project::{PlannedRun, UpdatePlan, UpdateRequest, Updated, total_time, usage_error};
use serde_json::json;

use super::plan::cells_json;
use crate::args::UpdateArguments;
use crate::exit::Status;
use crate::output;
use crate::session::Session;

/// Runs the affected cells and prints each paper's answer.
pub(crate) fn update(session: &Session, arguments: &UpdateArguments) -> Result<Status> {
    let project = session.project()?;
    let papers = project.load(&arguments.papers)?;
    if papers.len() > 1 && !arguments.rerun.is_empty() {
        return usage_error("--rerun takes the experiments of one paper; name only that paper");
    }
    let requests = papers.iter().map(|paper| {
        let mut request = UpdateRequest::new(paper.paper.slug);
        request.rerun.clone_from(&arguments.rerun);
        request.jobs = arguments.jobs;
        request
    });
    let requests: Vec<UpdateRequest> = requests.collect();

    if arguments.plan {
        let plans = requests.iter().map(|request| project.plan_update(request));
        return print_plans(session, &plans.collect::<Result<Vec<_>>>()?);
    }
    let all = project.update_all(&requests)?;
    for updated in &all {
        print_result(session, updated)?;
    }
    Ok(Status::success_if(
        all.iter().all(|it| it.problems.is_empty()),
    ))
}

fn print_result(session: &Session, updated: &Updated) -> Result<()> {
    let Updated {
        paper, read, kept, ..
    } = updated;
    let value = json!({
        "schema": 1, "paper": paper, "read": read, "kept": kept, "problems": updated.problems,
    });

    let mut text = match read + kept {
        0 => format!("{paper} is up to date"),
        _ => format!("{paper}: {read} full-size cells read, {kept} kept from the committed report"),
    };
    write!(text, "\nDoes it hold? {}", updated.answer)?;
    for claim in &updated.unconfirmed {
        let (id, first, second) = (&claim.claim, claim.verdict.name(), &claim.verdicts);
        write!(text, "\n{id} is {first}, but {second} in the confirmation")?;
    }
    for problem in &updated.problems {
        write!(text, "\nproblem: {problem}")?;
    }
    session.print_result(&value, &text)
}

/// Prints a row for each run, and the time of all.
fn print_plans(session: &Session, plans: &[UpdatePlan]) -> Result<Status> {
    let runs = || {
        let plans = plans.iter();
        plans.flat_map(|plan| plan.runs.iter().map(move |run| (plan.paper, run)))
    };
    if session.json {
        let full_size = plans.iter().filter_map(|plan| plan.full_size.as_ref());
        let cells: Vec<_> = full_size.flat_map(cells_json).collect();
        let runs = runs().map(|(paper, run)| {
            let seconds = (run.estimate.unknown == 0).then_some(run.estimate.cpu.as_secs_f64());
            json!({
                "paper": paper, "target": run.target, "names": run.names, "cells": run.cells, "cpu_seconds": seconds,
            })
        });
        output::json(&json!({ "schema": 1, "cells": cells, "runs": runs.collect::<Vec<_>>() }))?;
        return Ok(Status::Success);
    }
    if runs().next().is_none() {
        output::line("No cell would run.")?;
        return Ok(Status::Success);
    }

    let mut rows = output::headed(&[
        "paper",
        "renews",
        "cells",
        "CPU time",
        "experiments or claims",
    ]);
    rows.extend(runs().map(|(paper, run)| {
        let (target, cells) = (run.target.clone(), run.cells.to_string());
        vec![
            paper.to_owned(),
            target,
            cells,
            cpu_time(run),
            run.listed_names(),
        ]
    }));
    output::line(output::columns(&rows).trim_end())?;
    output::line(&output::wrapped(&format!(
        "This takes {}. A claim whose numbers stay the same will not run on other seeds.",
        total_time(plans)
    )))?;
    Ok(Status::Success)
}

/// Formats a run's time. Cells of a new experiment have no estimate.
fn cpu_time(run: &PlannedRun) -> String {
    let time = approximate_time(run.estimate.cpu);
    match run.estimate.unknown {
        0 => time,
        unknown if unknown >= run.cells => "unknown".to_owned(),
        _ => format!("at least {time}"),
    }
}
