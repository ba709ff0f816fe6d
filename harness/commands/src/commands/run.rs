//! `reproduce run`: runs cells and prints the verdicts.

use anyhow::Result;
use harness_project::RunRequest;
use harness_scheduler::LastRun;

use super::cell::print_cells;
use super::plan::print_plan;
use crate::args::RunArguments;
use crate::changes::differences;
use crate::exit::Status;
use crate::output;
use crate::session::Session;
use crate::summary::summary;
use crate::verdicts::Shown;

/// Runs the selected cells, or prints the plan.
pub(crate) fn run(session: &Session, arguments: RunArguments) -> Result<Status> {
    let only_plan = arguments.plan;
    let mut request = RunRequest::from(arguments).resolved()?;
    request.papers = session.project()?.expand_core(&request.papers)?;
    if only_plan {
        return print_plan(session, &session.project()?.plan(&request)?);
    }
    run_request(session, &request)
}

/// Runs a request and prints its outcome.
pub(crate) fn run_request(session: &Session, request: &RunRequest) -> Result<Status> {
    let project = session.project()?;
    if let Some(cell) = &request.cell {
        return print_cells(session, cell, &project.run_cells(request)?);
    }

    // The output of an earlier run can be repeated only in the same style.
    let style = (
        session.quiet,
        session.verbose,
        output::width(),
        crate::call::typed(),
        crate::remedies::options(),
    );
    let last = if session.json {
        None
    } else {
        project.last_run(request, &format!("{style:?}"))
    };
    if let Some(printed) = last.as_ref().and_then(LastRun::printed) {
        if !session.quiet {
            output::error_line("nothing has changed since the last run");
            output::line(&printed)?;
        }
        return Ok(Status::Success);
    }

    let outcome = project.run(request)?;
    // The text summary includes these.
    if session.quiet || session.json {
        for line in differences(project, &outcome, &Shown::default()) {
            output::error_line(&line);
        }
    }

    let printed = summary(session, &outcome)?;
    if !printed.is_empty() {
        output::line(&printed)?;
    }
    if let Some(last) = last {
        outcome.remember(last, &printed);
    }

    let status = Status::success_if(outcome.is_success);
    // The process is about to exit, which frees the memory faster than dropping it.
    std::mem::forget(outcome);
    Ok(status)
}
